/** Says what each host gets for its worker of Connect, and when the connectors change. */
import path from 'node:path'

import { formatProperties } from '../../common/properties/properties-file.ts'
import { CONNECT } from '../cluster-file/connectors.ts'
import { askWorker, firstWorker } from '../cluster/worker-calls.ts'
import { CONNECT_FILES, CONNECT_PLUGINS } from '../commands/host-layout.ts'
import { isRunning } from '../commands/units.ts'
import { workerSettingsOf, type DesiredWorkers } from '../plan/workers.ts'
import { passwordOf, textsOf } from '../secrets/service-secrets.ts'
import { on } from './companion.ts'
import type { Besides, CompanionFile, HostPlace, Installer, Scene, Wanted } from './companions/installer.ts'
import { wantedWorkers } from './companions/wanted-workers.ts'
import {
  connectorRemovals,
  connectorUpdates,
  handMadeRemarks,
  laterComparison,
  secretRemarks,
  type Connectors,
} from './connectors.ts'

export interface WantedWorkers extends Wanted<DesiredWorkers> {
  /** Without them, the connectors stay as they are. */
  readonly connectors?: Connectors
  readonly warnings?: readonly string[]
}

const nameOf = (file: string): string => path.posix.relative(CONNECT.folder, file)

export const workerInstaller: Installer<WantedWorkers> = {
  companion: CONNECT,
  requiredKeys: ['grants', 'plugins'],
  showsDesired: false,
  folders: [nameOf(CONNECT_PLUGINS)],
  wanted: wantedWorkers,
  grants: ({ grants }) => grants,
  files,
  awaitReady: (node) => askWorker(node, 'GET', '/'),
  async besides(scene) {
    const { wanted, hosts, ofUser } = scene
    if (hosts.length === 0) return {}
    const { remarks = [], ...changes } = await lookAtConnectors(scene)
    return {
      ...changes,
      remarks: [...(wanted?.warnings ?? []), ...remarks],
      weakened: ofUser.some(({ after }) => after?.includes('Topic:*'))
        ? ['connectors get permissions for all topics']
        : [],
    }
  },
}

function files(desired: DesiredWorkers, place: HostPlace): CompanionFile[] {
  const { secrets, trust, login } = place
  const settings = workerSettingsOf(desired, place, login)
  const hidden = { isSecret: true, shownAs: 'secrets of the worker' } as const
  return [
    {
      name: nameOf(CONNECT_FILES.references),
      text: formatProperties(Object.entries(textsOf(secrets, 'connectors'))),
      ...hidden,
    },
    { name: nameOf(CONNECT_FILES.restUsers), text: `admin=${passwordOf(secrets, 'rest')}\n`, ...hidden },
    ...('ssl.truststore.location' in settings
      ? [
          {
            name: nameOf(CONNECT_FILES.trust),
            text: desired.trust ?? trust,
            shownAs: "the brokers' authorities",
          },
        ]
      : []),
    ...Object.entries(desired.plugins).map(([name, text]) => ({
      name: nameOf(`${CONNECT_PLUGINS}/${name}`),
      text,
    })),
    { name: CONNECT.settingsFile, text: formatProperties(Object.entries(settings)), isSecret: true },
  ]
}

/** A connector goes before its rights and its plugin do, and comes after them. */
async function lookAtConnectors({ wanted, kept, hosts, secrets }: Scene<WantedWorkers>): Promise<Besides> {
  const connectors = wanted === null ? {} : wanted.connectors
  if (connectors === undefined) return {}
  const remarks = secretRemarks(connectors, secrets)
  const asked = await firstWorker(hosts.filter(({ found }) => isRunning(found.state)))
  const { node = hosts[0]!, present = new Map() } = asked ?? {}
  if (asked === undefined && kept !== undefined && wanted !== null)
    return { last: on(node, [laterComparison(node, connectors, secrets)]), remarks }
  return {
    first: on(node, connectorRemovals(node, connectors, present)),
    last: on(node, connectorUpdates(node, connectors, present, secrets)),
    remarks: [...remarks, ...handMadeRemarks(wanted?.connectors, present)],
  }
}
