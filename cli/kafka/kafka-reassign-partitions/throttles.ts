/** Sets and removes the settings that limit the speed of a reassignment (KIP-73). */
import {
  alterConfigs,
  changesOf,
  type ConfigChange,
  type ConfigResource,
} from '../../../client/admin/configs.ts'
import { partitionName } from '../../../client/admin/leaders.ts'
import type { Reassignment } from '../../../client/admin/reassignments.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { allChecked } from '../../../client/errors.ts'
import { ALL_RATES, DISK_RATE, LISTS, RATES } from '../../../common/throttles.ts'
import { nounFor } from '../../../common/runtime/words.ts'
import type { PlacedPartition } from '../../partitions.ts'
import { inHashOrder, stringHash } from '../../text/hash-order.ts'
import type { Plan } from './plan.ts'
import { type Session } from './session.ts'

type Change = ConfigResource & { readonly changes: readonly ConfigChange[] }

/** `replicas` have the records, and `addingReplicas` copy them. */
type Copy = PlacedPartition & Pick<Reassignment, 'addingReplicas'>

/** A topic has one list of throttled replicas, so the lists also get the reassignments that are under way. */
export async function throttleReplication(
  cluster: Cluster,
  bytesPerSecond: string,
  partitions: Record<'wanted' | 'current', readonly PlacedPartition[]> & {
    underWay: readonly Reassignment[]
  },
): Promise<void> {
  const copies = new Map<string, Copy>()
  for (const one of partitions.underWay)
    copies.set(partitionName(one), {
      ...one,
      replicas: one.replicas.filter((id) => !one.addingReplicas.includes(id)),
    })
  const current = new Map(partitions.current.map((one) => [partitionName(one), one]))
  for (const wanted of partitions.wanted) {
    const name = partitionName(wanted)
    const { replicas } = copies.get(name) ?? current.get(name)!
    copies.set(name, {
      ...wanted,
      replicas,
      addingReplicas: wanted.replicas.filter((id) => !replicas.includes(id)),
    })
  }

  const listOf = (own: Copy[], side: 'replicas' | 'addingReplicas'): string =>
    own
      .flatMap((copy) => copy[side].map((id) => `${copy.partition}:${id}`))
      .sort()
      .join()
  const topics = [...Map.groupBy(copies.values(), ({ topic }) => topic)].map(([name, own]): Change => ({
    type: 'topic',
    name,
    changes: changesOf(LISTS.map((key, at) => [key, listOf(own, at === 0 ? 'replicas' : 'addingReplicas')])),
  }))
  const ids = [...copies.values()].flatMap(({ replicas, addingReplicas }) => [...replicas, ...addingReplicas])
  await change(cluster, [...topics, ...onBrokers(cluster, ids, RATES, bytesPerSecond)])
}

export function throttleDirMoves(cluster: Cluster, bytesPerSecond: string, { dirs }: Plan): Promise<void> {
  const ids = dirs.map(({ nodeId }) => nodeId)
  return change(cluster, onBrokers(cluster, ids, [DISK_RATE], bytesPerSecond))
}

/** Removes the throttles of all brokers, and of the plan's topics. */
export async function clearThrottles({ cluster, say, warn }: Session, { partitions }: Plan): Promise<void> {
  const running = (await cluster.metadata([])).brokers.map(({ nodeId }) => nodeId)
  const ids = inHashOrder(
    [...new Set([...running, ...partitions.flatMap(({ replicas }) => replicas)])],
    Number,
  )
  say(`Clearing broker-level throttles on ${nounFor(ids.length, 'broker')} ${ids.join()}`)
  await change(cluster, onBrokers(cluster, ids, ALL_RATES, null))
  for (const id of ids.filter((one) => !running.includes(one)))
    warn(`Broker ${id} is not running, so it keeps its throttles. Run --verify when it is back.`)

  const topics = inHashOrder([...new Set(partitions.map(({ topic }) => topic))], stringHash)
  say(`Clearing topic-level throttles on ${nounFor(topics.length, 'topic')} ${topics.join()}`)
  await change(
    cluster,
    topics.map((name) => ({ type: 'topic', name, changes: changesOf(LISTS.map((key) => [key, null])) })),
  )
}

/** Only a running broker takes a change of its settings. A reassignment often moves replicas away from a broker that is lost. */
function onBrokers(
  { brokers }: Cluster,
  ids: readonly number[],
  keys: readonly string[],
  value: string | null,
): Change[] {
  const changes = changesOf(keys.map((key) => [key, value]))
  return brokers
    .filter(({ nodeId }) => ids.includes(nodeId))
    .map(({ nodeId }) => ({ type: 'broker', name: String(nodeId), changes }))
}

async function change(cluster: Cluster, changes: readonly Change[]): Promise<void> {
  allChecked(await alterConfigs(cluster, changes))
}
