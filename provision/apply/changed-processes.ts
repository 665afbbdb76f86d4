/**
 * Finds in a look what a changed `broker.processes` means for the replicas. Restarts alone move none: new
 * brokers begin empty, and a leaving broker must be emptied first. `set-brokers` does both.
 */
import { brokerIdsOf, nodeOfBroker } from '../../common/broker-ids.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import { counted } from '../../common/runtime/words.ts'
import { replicaCounts } from '../cluster/brokers-of-node.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../commands/host-layout.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { PROCESSES, processesOf } from '../plan/plan.ts'
import type { PlannedHost } from '../steps/services.ts'
import type { ClusterLook } from './look.ts'

interface ChangedNode {
  readonly id: number
  readonly before: number
  readonly after: number
}

/** The brokers that the look adds to nodes that have run before. */
export function addedBrokers(look: Pick<ClusterLook, 'changes'>): number[] {
  return changedNodes(look)
    .flatMap(({ id, before, after }) => brokerIdsOf(id, after).slice(before))
    .toSorted((a, b) => a - b)
}

/** One line for each broker that the look removes although it has replicas. */
export function leavingWithReplicas(
  hosts: readonly PlannedHost[],
  look: Pick<ClusterLook, 'changes' | 'view'>,
): string[] {
  const [changed, image] = [changedNodes(look), look.view?.image]
  if (changed.length === 0 || image === undefined) return []
  const ids = hosts.map(({ inventory }) => inventory.id)
  const counts = [...replicaCounts(image)].toSorted(([a], [b]) => a - b)
  return changed.flatMap(({ id, before, after }) =>
    counts
      .filter(([broker]) => after <= before && nodeOfBroker(broker, ids) === id)
      .filter(([broker]) => !brokerIdsOf(id, after).includes(broker))
      .map(([broker, count]) => `broker ${broker} on node ${id} has ${counted(count, 'replica')}`),
  )
}

/** Throws ProvisionError if the look removes a broker that has replicas. Call it before any change. */
export function refuseLeavingWithReplicas(hosts: readonly PlannedHost[], look: ClusterLook): void {
  const lines = leavingWithReplicas(hosts, look)
  if (lines.length === 0) return
  const processes = processesOf(hosts[0]!.plan.settings)
  throw new ProvisionError(
    [
      `${PROCESSES} cannot go down to ${processes} yet, because brokers that would leave have replicas:`,
      ...lines.map((line) => `  ${line}`),
      `To move the replicas and then lower the number: npm run provision -- set-brokers ${processes}`,
    ].join('\n'),
  )
}

function changedNodes({ changes }: Pick<ClusterLook, 'changes'>): ChangedNode[] {
  return changes.flatMap(({ host: { inventory, plan }, pending }) => {
    if (pending.name !== CONFIG_FILES[BROKER_UNIT] || pending.before === null) return []
    const before = parseProperties(pending.before)
    if (!before.has('listeners') || before.get(PROCESSES) === plan.settings.get(PROCESSES)) return []
    return [{ id: inventory.id, before: processesOf(before), after: processesOf(plan.settings) }]
  })
}
