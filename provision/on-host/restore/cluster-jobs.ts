/** The jobs that need a running cluster. */
import {
  deletedTopicIds,
  type GroupOffset,
  readDeletion,
  removeMarks,
} from '../../../broker/bucket/deletions.ts'
import type { LogEnds, LoweredOffset } from '../../../broker/bucket/restore/group-offsets.ts'
import { giveBack } from '../../../broker/bucket/restore/rewind.ts'
import {
  CALLS_AT_ONCE,
  partitionsOf,
  storedTopicIds,
  unlessDamaged,
} from '../../../broker/bucket/restore/survey.ts'
import type { PlaceableBroker } from '../../../broker/metadata/assignment.ts'
import { ImageFold } from '../../../broker/metadata/image-fold.ts'
import { brokerKey, topicConfigKey, topicKey } from '../../../broker/metadata/keys.ts'
import { decodeConfigs, encodeConfigs } from '../../../broker/metadata/json-values.ts'
import type { KeyValue } from '../../../broker/metadata/snapshot.ts'
import { MAX_OPERATIONS } from '../../../broker/metadata/store.ts'
import { LATEST, listOffsets } from '../../../client/admin/offsets.ts'
import { Cluster } from '../../../client/cluster.ts'
import { STATE_KEY } from '../../../common/mirror.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { lastingSettings, RESERVED_KEY } from '../../../common/schemas-topic.ts'
import { commitOffsets, presentOffsets } from './commit-offsets.ts'
import type { JobContext } from './context.ts'
import type { MetadataImage } from '../../../broker/metadata/image.ts'
import { atOnce } from '../../../common/runtime/at-once.ts'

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
  /** The settings of all brokers in the quorum. */
  readonly overrides: Readonly<Record<string, string>>
  /** A topic whose metadata cannot be read has no id. */
  readonly topics: readonly { readonly name: string; readonly id?: string }[]
}

export async function readCluster(context: JobContext): Promise<LiveCluster> {
  const { clusterId, brokers, brokerConfigs, topics, unreadableTopics } = await readImage(context)
  if (clusterId === undefined)
    throw new Error('the quorum knows no cluster. To see why: npm run provision -- doctor')
  return {
    clusterId,
    overrides: Object.fromEntries(brokerConfigs.get('') ?? []),
    brokers: [...brokers.values()].flatMap((broker) => {
      const { id, rack, node = id } = broker
      return broker.shuttingDown ? [] : { id, rack, node, revision: broker.revision }
    }),
    topics: [
      ...topics.values().map(({ name, id }) => ({ name, id })),
      ...unreadableTopics.values().map((name) => ({ name })),
    ],
  }
}

function readImage({ withQuorum }: JobContext): Promise<MetadataImage> {
  return withQuorum(async ({ revision, entries }) => {
    const fold = new ImageFold(silentLogger)
    fold.apply({ revision, reset: true, changes: entries.map((entry) => ({ key: entry.key, entry })) })
    return fold.image
  })
}

/** Lets this cluster's leaders write all manifests again. It must own the prefix. */
export async function takeBack(context: JobContext, { clusterId }: { clusterId: string }): Promise<void> {
  const { store, clock } = context
  const [{ topics, topicNames }, nowMs] = [await readImage(context), clock.now()]
  await atOnce(CALLS_AT_ONCE, await partitionsOf(store, await storedTopicIds(store)), async (at) => {
    const partition = topics.get(topicNames.get(at.topicId) ?? '')?.partitions[at.partition]
    await giveBack(store, { ...at, clusterId }, partition?.leaderEpoch, nowMs)
  })
  // The other cluster may have deleted a topic that this one has.
  for (const id of await Array.fromAsync(deletedTopicIds(store)))
    if (topicNames.has(id)) await removeMarks(store, id)
}

/**
 * Writes a topic's keys. Its own key is the last of `entries`, and brokers ignore the others until then. Resolves to false
 * if the name is taken, or if one of the brokers has registered anew: it may have lost its download.
 */
export function publish(
  { withQuorum }: JobContext,
  {
    name,
    entries: given,
    brokers,
  }: { name: string; entries: readonly KeyValue[]; brokers: readonly LiveBroker[] },
): Promise<boolean> {
  const isFree = { key: topicKey(name), modRevision: 0 }
  const unchanged = brokers.map(({ id, revision }) => ({ key: brokerKey(id), modRevision: revision }))
  const conditions = [isFree, ...unchanged].slice(0, MAX_OPERATIONS)
  return withQuorum(async ({ store, entries: tree }) => {
    const left = tree.find(({ key }) => key === topicConfigKey(name))
    const entries = given.map(
      ([key, value]) => [key, key === left?.key ? withIdsOf(left.value, value) : value] as const,
    )
    // An interrupted run may have left keys.
    await store.commit({ conditions, changes: [{ key: `${isFree.key}/`, value: null, prefix: true }] })
    for (let from = 0; from < entries.length; from += MAX_OPERATIONS) {
      const changes = entries.slice(from, from + MAX_OPERATIONS).map(([key, value]) => ({ key, value }))
      if (!(await store.commit({ conditions, changes })).committed) return false
    }
    return true
  })
}

/** A deleted topic of the same name may have reserved more ids of schemas. Both are encoded settings. */
function withIdsOf(left: string, settings: string): string {
  if (!left.includes(RESERVED_KEY)) return settings
  const [former, next] = [decodeConfigs(left), decodeConfigs(settings)]
  const isHigher = Number(former.get(RESERVED_KEY)) > Number(next.get(RESERVED_KEY) ?? 0)
  return isHigher ? encodeConfigs(new Map([...next, ...lastingSettings(former)])) : settings
}

/** The high watermarks of all partitions. -1 stands for a partition whose leader does not answer. */
export function readEnds(context: JobContext): Promise<{ clusterId: string; topics: LogEnds }> {
  return withBrokers(context, (cluster) => endsOf(cluster))
}

interface Restored {
  readonly name: string
  /** The leaders must have these records. */
  readonly downloaded?: readonly { readonly partition: number; readonly endOffset: number }[] | undefined
}

export interface GroupsBack {
  readonly groups: readonly string[]
  readonly lowered: readonly LoweredOffset[]
  /** Offsets from before the deletion that their groups did not get. `hasNewer`: the group has committed another since. */
  readonly left: readonly (GroupOffset & { readonly hasNewer: boolean })[]
}

/** Waits until a restored topic is served, and commits `offsets`, or else those of its marks. Removes the marks unless a group refuses. */
export function finishTopic(
  context: JobContext,
  {
    name,
    id,
    downloaded,
    offsets: given,
  }: Restored & { id: string; offsets?: readonly GroupOffset[] | undefined },
): Promise<GroupsBack> {
  const { store } = context
  return withBrokers(context, async (cluster) => {
    const ends = await awaitLeaders(cluster, { name, downloaded }, context)
    const mirrorState = (await readImage(context)).topics.get(name)?.configs.get(STATE_KEY)
    const marked = given ?? (await readDeletion(store, id).catch(unlessDamaged))?.offsets ?? []
    const back = {
      groups: [] as string[],
      lowered: [] as LoweredOffset[],
      left: [] as GroupsBack['left'][number][],
    }
    const known = marked.filter(({ partition }) => partition < ends.length)
    for (const [group, offsets] of Map.groupBy(known, (each) => each.group)) {
      const present = await presentOffsets(cluster, offsets[0]!, name)
      const due = offsets.flatMap((each) => {
        const [now, end] = [present.get(each.partition) ?? Infinity, ends[each.partition]!]
        const offset = Math.min(each.offset, end)
        if (now > end) return { ...each, topic: name, offset, from: each.offset }
        if (now !== offset) back.left.push({ ...each, hasNewer: true })
        return []
      })
      const refused = new Set(await commitOffsets(cluster, group, due, mirrorState))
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

export async function awaitTopic(context: JobContext, { name, downloaded }: Restored): Promise<void> {
  await withBrokers(context, (cluster) => awaitLeaders(cluster, { name, downloaded }, context))
}

async function awaitLeaders(
  cluster: Cluster,
  { name, downloaded = [] }: Restored,
  { clock }: JobContext,
): Promise<readonly number[]> {
  const deadlineMs = clock.monotonicMs() + LEADERS_MS
  while (clock.monotonicMs() < deadlineMs) {
    const ends = (await endsOf(cluster, [name]).catch(() => undefined))?.topics[0]?.ends ?? []
    if (
      ends.length > 0 &&
      !ends.includes(-1) &&
      downloaded.every(({ partition, endOffset }) => ends[partition]! >= endOffset)
    )
      return ends
    await clock.sleep(POLL_MS)
  }
  throw new Error(
    `${name} exists again, but some of its leaders do not answer, or have lost their download. See npm run provision -- doctor, and run this again`,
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
