/** Says what each host, and this machine, gets for its mirror. */
import { existsSync } from 'node:fs'

import { formatProperties, parseProperties } from '../../../common/properties/properties-file.ts'
import { CLUSTER_NAME } from '../../../common/protocol/acl-codes.ts'
import {
  MIRROR,
  mirrorKeys,
  type MirrorSettings,
  type DesiredMirror,
} from '../../cluster-file/companions/mirror.ts'
import { clusterFolder } from '../../cluster-file/inventory.ts'
import { settingsOf } from '../../hosts/fleet.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import type { Grant } from '../../plan/connect-rights.ts'
import type { Pending } from '../../plan/difference.ts'
import { readSource, sourceFileOf, sourceSecretName } from '../../secrets/mirror-source.ts'
import { keepInFolder, parseSecrets, secretsInFolder } from '../../secrets/service-secrets.ts'
import { on, desiredTrust } from '../companion.ts'
import type { MetadataImage } from '../../../broker/metadata/image.ts'
import { SOURCE_KEY } from '../../../common/mirror.ts'
import { listed } from '../../../common/runtime/words.ts'
import type { CompanionFile, Installer, Place, Wanted } from './installer.ts'

interface WantedMirror extends Wanted<DesiredMirror> {
  /** What the file `from` gives on this machine. Undefined if the file is not here. */
  readonly inFile?: string | Error | undefined
  /** The cluster's folder on this machine. */
  readonly folder?: string
}

const OF_TOPICS = ['read', 'write', 'create', 'delete', 'alter', 'describeConfigs', 'alterConfigs'] as const

export const mirrorInstaller: Installer<WantedMirror> = {
  companion: MIRROR,
  requiredKeys: ['from', 'port', 'memoryMiB'],
  async wanted(target, isSecure) {
    const file = settingsOf(target)
    const desired = MIRROR.desired(file)
    if (desired === undefined) return null
    const [name, from] = [sourceSecretName(desired.from), sourceFileOf(desired.from, file.path)]
    const inFile = existsSync(from) ? await readSource(from).catch((error: Error) => error) : undefined
    return {
      ...target.inventory,
      desired: { ...desired, ...(await desiredTrust(file, isSecure)) },
      inFile,
      folder: clusterFolder(file),
      secrets:
        typeof inFile === 'string'
          ? new Map([[name, { text: inFile, setMs: 0 }]])
          : await secretsInFolder(clusterFolder(file), [name]),
    }
  },
  grants: ({ acls = true }) => [
    ...OF_TOPICS.map((operation): Grant => [operation, 'Topic', '*']),
    ['read', 'Group', '*'],
    ['describe', 'Cluster', CLUSTER_NAME],
    ...(acls ? [['alter', 'Cluster', CLUSTER_NAME] as const] : []),
  ],
  files: (desired, place) => settingsFile(desired, place, place.inventory.id),
  localFiles: (desired, place) => settingsFile(desired, place, 1),
  async localSecrets({ from }, servicesFile, kept) {
    const [name, file] = [sourceSecretName(from), sourceFileOf(from, servicesFile)]
    if (kept.has(name) && !existsSync(file)) return new Map()
    return new Map([[name, { text: await readSource(file), setMs: 0 }]])
  },
  refuseRemoval: refuseMirrorRemoval,
  async besides({ wanted, hosts, secrets }) {
    if (wanted === null || hosts.length === 0) return {}
    const { inFile, desired, folder } = wanted
    const name = sourceSecretName(desired.from)
    const used = secrets.get(name)?.text
    if (used === undefined) {
      const why =
        inFile instanceof Error
          ? inFile.message
          : `${desired.from} does not exist, and the hosts have no copy of it`
      throw new ProvisionError(
        `mirror.from: ${why}\nThe mirror needs that file once, with the settings of a Java client for the source. Nothing was changed.`,
      )
    }
    const isNew = !hosts.some(({ found }) => parseSecrets(found.secrets?.text ?? '').has(name))
    if (isNew && inFile === used && folder !== undefined)
      return { first: on(hosts[0]!, await keeping(folder, name, used)) }
    if (inFile === undefined || inFile === used) return {}
    const why =
      inFile instanceof Error
        ? inFile.message
        : `${desired.from} has different ones. To use them: npm run provision -- mirror start`
    return { remarks: [`the mirror keeps its settings for the source. ${why}`] }
  },
}

/** A restore has neither the hosts nor the file `from`. It has the secrets file, which gets each secret of the cluster's folder. */
async function keeping(folder: string, name: string, text: string): Promise<Pending[]> {
  if ((await secretsInFolder(folder, [name])).get(name)?.text === text) return []
  const done = "kept the source's settings among the cluster's secrets"
  return [
    {
      kind: 'file',
      name,
      before: null,
      after: 'a copy on this machine',
      done,
      carryOut: () => keepInFolder(folder, name, text),
    },
  ]
}

/** The keys of mirror.properties that are the same for the service and for the commands. */
export function sharedKeys(settings: MirrorSettings, source: string): [string, string][] {
  return [...mirrorKeys(settings), ...under('source', parseProperties(source))]
}

function under(prefix: string, keys: Iterable<readonly [string, string]>): [string, string][] {
  return Array.from(keys, ([key, value]) => [`${prefix}.${key}`, value])
}

function settingsFile(desired: DesiredMirror, { kafka, secrets }: Place, node: number): CompanionFile[] {
  const text = formatProperties([
    ['node', String(node)],
    ['port', String(desired.port)],
    ...sharedKeys(desired, secrets.get(sourceSecretName(desired.from))?.text ?? ''),
    ...under('target', Object.entries(kafka)),
  ])
  return [
    { name: MIRROR.settingsFile, text, isSecret: true, shownAs: 'the settings and logins of the mirror' },
  ]
}

/** Throws ProvisionError if a topic is mirrored. */
function refuseMirrorRemoval(file: string, image: Pick<MetadataImage, 'topics'> | undefined): void {
  const mirrored = [...(image?.topics.values() ?? [])].flatMap(({ name, configs }) =>
    configs.get(SOURCE_KEY) ? name : [],
  )
  if (mirrored.length === 0) return
  throw new ProvisionError(
    [
      `${file} lacks the key mirror, but these topics are mirrored: ${listed(mirrored.toSorted(), 10)}. Nothing was changed.`,
      'They would get no more records, and clients could not write to them. Put the key back, or end the copy:',
      '  if the clients move here: npm run provision -- mirror cut-over',
      '  if the source is gone, or the clients stay there: npm run provision -- mirror fail-over',
    ].join('\n'),
  )
}
