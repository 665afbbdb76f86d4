/** The jobs that need a running cluster. */
import { type GroupOffset, readDeletion, removeMarks } from '../../../broker/bucket/deletions.ts'
import type { LogEnds, LoweredOffset } from '../../../broker/bucket/restore/group-offsets.ts'
import { unlessDamaged } from '../../../broker/bucket/restore/survey.ts'
import type { PlaceableBroker } from '../../../broker/metadata/assignment.ts'
import { ImageFold } from '../../../broker/metadata/image-fold.ts'
import { brokerKey, topicKey } from '../../../broker/metadata/keys.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import { MAX_OPERATIONS } from '../../../broker/metadata/store.ts'
import { alterGroupOffsets, listGroupOffsets } from '../../../client/admin/groups.ts'
import { LATEST, listOffsets } from '../../../client/admin/offsets.ts'
import { Cluster } from '../../../client/cluster.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import type { JobContext } from './context.ts'

const ANSWER_MS = 5_000
const LEADERS_MS = 120_000
const POLL_MS = 100

export interface LiveBroker extends PlaceableBroker {
  /** That of its registration. */
  readonly revision: number
}

export interface LiveCluster {
  readonly clusterId: string
  readonly brokers: readonly LiveBroker[]
  /** A topic whose metadata cannot be read has no id. */
  readonly topics: readonly { readonly name: string; readonly id?: string }[]
}

export function readCluster({ withQuorum }: JobContext): Promise<LiveCluster> {
  return withQuorum(async ({ revision, entries }) => {
    const fold = new ImageFold(silentLogger)
    fold.apply({ revision, reset: true, changes: entries.map((entry) => ({ key: entry.key, entry })) })
    const { clusterId, brokers, topics, unreadableTopics } = fold.image
    if (clusterId === undefined)
      throw new Error('the quorum knows no cluster. To see why: npm run provision -- doctor')
    return {
      clusterId,
      brokers: [...brokers.values()].flatMap((broker) => {
        const { id, rack, node = id } = broker
        return broker.shuttingDown ? [] : { id, rack, node, revision: broker.revision }
      }),
      topics: [
        ...topics.values().map(({ name, id }) => ({ name, id })),
        ...unreadableTopics.values().map((name) => ({ name })),
      ],
    }
  })
}

/**
 * Writes a topic's keys. Its own key is the last of `entries`, and brokers ignore the others until then. Resolves to false
 * if the name is taken, or if one of the brokers has registered anew: it may have lost its download.
 */
export function publish(
  { withQuorum }: JobContext,
  { name, entries, brokers }: { name: string; entries: readonly KeyValue[]; brokers: readonly LiveBroker[] },
): Promise<boolean> {
  const isFree = { key: topicKey(name), modRevision: 0 }
  const unchanged = brokers.map(({ id, revision }) => ({ key: brokerKey(id), modRevision: revision }))
  const conditions = [isFree, ...unchanged].slice(0, MAX_OPERATIONS)
  return withQuorum(async ({ store }) => {
    // An interrupted run may have left keys.
    await store.commit({ conditions, changes: [{ key: `${isFree.key}/`, value: null, prefix: true }] })
    for (let from = 0; from < entries.length; from += MAX_OPERATIONS) {
      const changes = entries.slice(from, from + MAX_OPERATIONS).map(([key, value]) => ({ key, value }))
      if (!(await store.commit({ conditions, changes })).committed) return false
    }
    return true
  })
}

/** The high watermarks of all partitions. -1 stands for a partition whose leader does not answer. */
export function readEnds(context: JobContext): Promise<{ clusterId: string; topics: LogEnds }> {
  return withBrokers(context, (cluster) => endsOf(cluster))
}

export interface GroupsBack {
  readonly groups: readonly string[]
  readonly lowered: readonly LoweredOffset[]
  /** Offsets from before the deletion that their groups did not get. `hasNewer`: the group has committed another since. */
  readonly left: readonly (GroupOffset & { readonly hasNewer: boolean })[]
}

/** Waits until a restored topic is served, and commits the offsets of its marks. Removes the marks unless a group refuses. */
export function finishTopic(
  context: JobContext,
  { name, id }: { name: string; id: string },
): Promise<GroupsBack> {
  const { store } = context
  return withBrokers(context, async (cluster) => {
    const ends = await awaitLeaders(cluster, name, context)
    const marked = (await readDeletion(store, id).catch(unlessDamaged))?.offsets ?? []
    const back = {
      groups: [] as string[],
      lowered: [] as LoweredOffset[],
      left: [] as GroupsBack['left'][number][],
    }
    const known = marked.filter(({ partition }) => partition < ends.length)
    for (const [group, offsets] of Map.groupBy(known, (each) => each.group)) {
      const committed = (await listGroupOffsets(cluster, group)).filter(({ topic }) => topic === name)
      const present = new Map(committed.map(({ partition, offset }) => [partition, offset]))
      const due = offsets.flatMap((each) => {
        const [now, end] = [present.get(each.partition) ?? Infinity, ends[each.partition]!]
        const offset = Math.min(each.offset, end)
        if (now > end) return { ...each, topic: name, offset, from: each.offset }
        if (now !== offset) back.left.push({ ...each, hasNewer: true })
        return []
      })
      const results = due.length === 0 ? [] : await alterGroupOffsets(cluster, group, due)
      const refused = new Set(
        results.flatMap(({ error, partition }) => (error === undefined ? [] : partition)),
      )
      for (const { topic, from, ...each } of due) {
        const { partition, offset: to } = each
        if (refused.has(partition)) back.left.push({ ...each, hasNewer: false })
        else if (to < from) back.lowered.push({ group, topic, partition, from, to })
      }
      if (back.left.at(-1)?.group !== group) back.groups.push(group)
    }
    if (back.left.every(({ hasNewer }) => hasNewer)) await removeMarks(store, id)
    return back
  })
}

async function awaitLeaders(
  cluster: Cluster,
  name: string,
  { clock }: JobContext,
): Promise<readonly number[]> {
  const deadlineMs = clock.monotonicMs() + LEADERS_MS
  while (clock.monotonicMs() < deadlineMs) {
    const ends = (await endsOf(cluster, [name]).catch(() => undefined))?.topics[0]?.ends ?? []
    if (ends.length > 0 && !ends.includes(-1)) return ends
    await clock.sleep(POLL_MS)
  }
  throw new Error(
    `${name} exists again, but not all of its leaders answer. See npm run provision -- doctor, and run this again`,
  )
}

async function endsOf(
  cluster: Cluster,
  names: readonly string[] | null = null,
): Promise<{ clusterId: string; topics: LogEnds }> {
  const { clusterId, topics } = await cluster.metadata(names, { timeoutMs: ANSWER_MS })
  const queries = topics.flatMap(({ name, partitions }) =>
    partitions.map((_, partition) => ({ topic: name!, partition, timestamp: LATEST })),
  )
  const results = Map.groupBy(
    await listOffsets(cluster, queries, { timeoutMs: ANSWER_MS }),
    ({ topic }) => topic,
  )
  return {
    clusterId: clusterId ?? '',
    topics: topics.map(({ name, topicId: id }) => ({
      name: name!,
      id,
      ends: (results.get(name!) ?? []).map((result) => (result.error === undefined ? result.offset : -1)),
    })),
  }
}

async function withBrokers<T>({ route }: JobContext, work: (cluster: Cluster) => Promise<T>): Promise<T> {
  const cluster = new Cluster({ clientId: 'brokerkit-restore', ...(await route()) })
  try {
    return await work(cluster)
  } finally {
    cluster.close()
  }
}
