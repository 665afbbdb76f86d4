/**
 * Keeps the number of a node's brokers when it goes back to an earlier release. The files that were kept of that release may
 * have another number, but the replicas lie where the present number has put them.
 */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import { replicaCounts } from '../cluster/brokers-of-node.ts'
import { BROKER_UNIT } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { PROCESSES, processesOf, propertiesText, type NodePlan } from '../plan/plan.ts'
import { SIGNS } from '../release/features.ts'
import { releaseCan } from './files.ts'
import { textsOn } from './settings.ts'

export const SIGN_OF_PROCESSES = SIGNS.processes
/** The parts of the broker's unit that share out the node's memory. */
const MEMORY_LIMITS = [/--max-old-space-size=\d+/, /^MemoryHigh=.*$/m, /^MemoryMax=.*$/m]

type Texts = Pick<NodePlan, 'serverProperties' | 'quorumConfig' | 'units'>

/**
 * Returns the `kept` texts of a release with `processes`, the node's present number. If that changes the number, the present
 * memory limits come with it. Throws ProvisionError if the release cannot run that many brokers.
 */
export async function withPresentProcesses(
  node: Node,
  release: string,
  kept: Texts,
  processes: number,
  holder = node,
): Promise<Texts> {
  const settings = parseProperties(kept.serverProperties)
  if (processesOf(settings) === processes) return kept
  if (processes > 1) await demandProcesses(holder, release)
  const present = (await textsOn(node)).units[BROKER_UNIT]
  const unit = MEMORY_LIMITS.reduce(
    (text, limit) => text.replace(limit, (former) => limit.exec(present)?.[0] ?? former),
    kept.units[BROKER_UNIT],
  )
  const lines = [...settings].filter(([key]) => key !== PROCESSES)
  // A plan has the number in the same place, so the next one finds no difference.
  if (processes > 1) lines.splice(1, 0, [PROCESSES, String(processes)])
  const serverProperties = propertiesText(new Map(lines))
  return { ...kept, serverProperties, units: { ...kept.units, [BROKER_UNIT]: unit } }
}

/**
 * Throws ProvisionError if extra brokers have replicas, and the release cannot run them. A node runs such a broker whatever its
 * settings say. `places` are all nodes of the cluster.
 */
export async function refuseStrandedReplicas(
  node: Node,
  release: string,
  places: readonly PlannedNode[],
  image: Pick<MetadataImage, 'topics'> | undefined,
): Promise<void> {
  const ids = places.map(({ id }) => id)
  const brokers = image === undefined ? [] : [...replicaCounts(image).keys()]
  if (brokers.some((broker) => nodeOfBroker(broker, ids) !== broker)) await demandProcesses(node, release)
}

export function lacksProcesses(release: string): ProvisionError {
  return new ProvisionError(
    [
      `release ${release} cannot run several brokers on a node (${PROCESSES}). Nothing was changed.`,
      'To roll back to that release, first run this with the current one: npm run provision -- set-brokers 1',
      'To run several brokers, use the release of this checkout: npm run provision -- upgrade',
    ].join('\n'),
  )
}

/** True if this release on the host can run several brokers on a node. */
export function knowsProcesses({ host }: Node, release: string): Promise<boolean> {
  return releaseCan(host, release, 'processes')
}

async function demandProcesses(node: Node, release: string): Promise<void> {
  if (!(await knowsProcesses(node, release))) throw lacksProcesses(release)
}
