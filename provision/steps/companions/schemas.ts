/** Says what each host, and this machine, gets for its schema registry. */
import { formatProperties } from '../../../common/properties/properties-file.ts'
import { OTHER_REGISTRIES_GROUP, SCHEMAS_TOPIC } from '../../../common/schemas-topic.ts'
import { authorityPlace } from '../../certificates/cluster-authority.ts'
import { SCHEMAS, type DesiredRegistry } from '../../cluster-file/companions/schemas.ts'
import { settingsOf } from '../../hosts/fleet.ts'
import { hostAndPort } from '../../operator/host-and-port.ts'
import type { Grant } from '../../plan/connect-rights.ts'
import { plannedMode } from '../../plan/plan.ts'
import { readOwnCertificate } from '../client-certificates.ts'
import { desiredTrust } from '../companion.ts'
import type { CompanionFile, HostPlace, Installer, Place, Wanted } from './installer.ts'

const METHODS = { none: 'NONE', optional: 'OPTIONAL', required: 'BASIC' }

export const schemasInstaller: Installer<Wanted<DesiredRegistry>> = {
  companion: SCHEMAS,
  requiredKeys: ['port', 'memoryMiB'],
  async wanted(target, isSecure) {
    const file = settingsOf(target)
    const desired = SCHEMAS.desired(file)
    if (desired === undefined) return null
    const own = typeof file.schemas === 'object' ? file.schemas.tls : undefined
    return {
      ...target.inventory,
      desired: { ...desired, ...(await desiredTrust(file, isSecure)) },
      certificate: own && (await readOwnCertificate(own, 'schemas.tls')),
      authority: authorityPlace(target),
      secrets: new Map(),
    }
  },
  grants: () => [
    ...(['read', 'write', 'create', 'describeConfigs', 'alterConfigs'] as const).map((operation): Grant => [
      operation,
      'Topic',
      SCHEMAS_TOPIC,
    ]),
    ['describe', 'Group', OTHER_REGISTRIES_GROUP],
  ],
  files(desired, place) {
    const at = (port: number): string => hostAndPort(place.address, port)
    const pem = { name: SCHEMAS.certificateFile!, isSecret: true } as const
    const hasTls = usesTls(desired, place)
    return settingsFile(place, {
      // The first listener is for the other services of this node.
      listeners: `http://127.0.0.1:${desired.port},${hasTls ? 'https' : 'http'}://${at(desired.port)}`,
      ...(desired.metricsPort && { 'metrics.listener': `http://${at(desired.metricsPort)}` }),
      ...(hasTls && { 'ssl.keystore.type': 'PEM', 'ssl.keystore.location': place.pathOf(pem) }),
      'authentication.method': METHODS[plannedMode(place.plan)],
      // The registry must not settle for fewer replicas while a node is down.
      'kafkastore.topic.replication.factor': String(
        Math.min(3, place.kafka['bootstrap.servers']!.split(',').length),
      ),
    })
  },
  localFiles: ({ port }, place) => settingsFile(place, { listeners: `http://127.0.0.1:${port}` }),
  certificate: (desired, place) =>
    usesTls(desired, place)
      ? {
          isOwn: desired.tls === true,
          names: (place.plan.node.listeners ?? []).map(({ advertised }) =>
            advertised.replaceAll(/^\[|\]?:\d+$/g, '').toLowerCase(),
          ),
          isForPrograms: true,
        }
      : undefined,
}

function usesTls({ tls }: DesiredRegistry, { login }: HostPlace): boolean {
  return login !== undefined || tls === true
}

function settingsFile({ kafka }: Place, own: Record<string, string>): CompanionFile[] {
  const ofClient = Object.entries(kafka).map(([key, value]) => [`kafkastore.${key}`, value] as const)
  return [
    {
      name: SCHEMAS.settingsFile,
      text: formatProperties([...Object.entries(own), ...ofClient]),
      isSecret: true,
    },
  ]
}
