/** Reads the offsets of all groups of a cluster, and commits copies of them here. */
import { askCoordinator, forEachKey } from '../../client/admin/coordinators.ts'
import { type alterGroupOffsets, listGroupOffsets } from '../../client/admin/groups.ts'
import { byTopic, partitionName } from '../../client/admin/leaders.ts'
import { type FetchedOffsets, fetchOffsetsOfGroups } from '../../client/admin/many-groups.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../../client/cluster.ts'
import { checked, errorOf } from '../../client/errors.ts'
import type { LateGroup, MirrorState } from '../../common/mirror.ts'
import { ListGroups } from '../../common/protocol/apis/list-groups.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { shellWord } from '../../common/runtime/words.ts'
import type { Mirror } from '../mirror.ts'
import { atSource, CopyError, isError, problem, toolHere } from '../problems.ts'
import { isBeforeKafka28, mustTakeCopies } from '../requests.ts'
import { aclsOf } from './acls.ts'

const GROUPS_AT_ONCE = 200
/** Workers, registries and share groups commit no offsets. */
const WITHOUT_OFFSETS = new Set(['connect', 'sr', 'share'])
const WITHOUT_MEMBERS = /^(empty|dead)$/i
const OFFSETS_TOPIC = '__consumer_offsets'
/** Group ids with consecutive hashes. They reach every coordinator if the offsets topic has up to 94 partitions (default: 50). */
const PROBES = Array.from(
  { length: 94 },
  (_, index) => `brokerkit-any-group${String.fromCodePoint(33 + index)}`,
)
const UNKNOWN_MEMBER = { memberId: 'brokerkit-mirror-probe', generationIdOrMemberEpoch: 0 }
const COMMIT_WITH_NAMES = { minVersion: 9, maxVersion: 9 }

export interface GroupOffset extends TopicPartition {
  readonly offset: number
  readonly metadata: string
}

export interface Groups {
  /** For each group. */
  readonly offsets: ReadonlyMap<string, readonly GroupOffset[]>
  readonly failures: ReadonlyMap<string, KafkaError>
  /** All groups, also those that are excluded or commit no offsets. `protocolType` is empty until a member has joined. */
  readonly listing: readonly {
    readonly groupId: string
    readonly protocolType: string
    readonly hasMembers: boolean
  }[]
  /** The mirrored groups that may have members. */
  readonly active: readonly string[]
  /** A coordinator has not listed its groups, so some may be missing. */
  readonly unlisted: KafkaError | undefined
}

/**
 * Reads the committed offsets of all mirrored groups. ListGroups omits a group while its coordinator moves, so the `known`
 * groups are also fetched by name.
 */
export async function readGroups(
  mirror: Mirror,
  cluster: Cluster,
  {
    known = [],
    requireStable = false,
  }: { readonly known?: Iterable<string>; readonly requireStable?: boolean } = {},
): Promise<Groups> {
  const [offsets, failures] = [new Map<string, GroupOffset[]>(), new Map<string, KafkaError>()]
  const [ids, active] = [new Set(known), new Set<string>()]
  const listing: Groups['listing'][number][] = []
  const [offsetsTopic] = (await cluster.metadata([OFFSETS_TOPIC])).topics
  // An answer about named topics may also list brokers that have just left.
  const { brokers } = await cluster.metadata([])
  const offline = offsetsTopic!.partitions.find(
    ({ leaderId }) => !brokers.some(({ nodeId }) => nodeId === leaderId),
  )
  let unlisted =
    offline &&
    new KafkaError(
      'COORDINATOR_NOT_AVAILABLE',
      `${OFFSETS_TOPIC}-${offline.partitionIndex} has no leader, so no broker lists its groups.`,
    )
  const take = (id: string, answer: FetchedOffsets): void => {
    const topics = isError(errorOf(answer), 'GROUP_ID_NOT_FOUND') ? [] : checked(answer).topics
    const all = topics.flatMap(({ name, partitions }) =>
      partitions.map((one) => ({
        topic: name,
        partition: one.partitionIndex,
        offset: unstableAs(one),
        metadata: one.metadata ?? '',
      })),
    )
    offsets.set(
      id,
      all.filter(({ offset }) => offset !== -1),
    )
  }
  const asked = brokers.map(async (broker) => {
    const connection = cluster.connection(broker, 'groups')
    const { groups } = checked(await connection.request(ListGroups, { statesFilter: [], typesFilter: [] }))
    for (const { groupId, protocolType, groupState } of groups)
      listing.push({ groupId, protocolType, hasMembers: !WITHOUT_MEMBERS.test(groupState) })
    if (await isBeforeKafka28(connection)) for (const id of namedGroups(mirror)) ids.add(id)
    const own = groups.filter(
      ({ groupId, protocolType }) => mirror.takesGroup(groupId) && !WITHOUT_OFFSETS.has(protocolType),
    )
    for (const { groupId, groupState } of own) {
      ids.add(groupId)
      if (!WITHOUT_MEMBERS.test(groupState)) active.add(groupId)
    }
    for (let from = 0; from < own.length; from += GROUPS_AT_ONCE) {
      const some = own.slice(from, from + GROUPS_AT_ONCE).map(({ groupId }) => groupId)
      for (const [id, answer] of await fetchOffsetsOfGroups(connection, some, { requireStable }))
        if (answer.errorCode === 0) take(id, answer)
    }
  })
  for (const outcome of await Promise.allSettled(asked))
    if (outcome.status === 'rejected') unlisted = outcome.reason as KafkaError
  const timeLeft = deadline(mirror)
  await forEachKey(
    [...ids].filter((id) => !offsets.has(id)),
    (id) =>
      askCoordinator(cluster, 'OffsetFetch', ['group', id], timeLeft(), async (coordinator) =>
        take(id, (await fetchOffsetsOfGroups(coordinator, [id], { requireStable })).get(id)!),
      ).catch((error: KafkaError) => failures.set(id, error)),
  )
  return { offsets, failures, listing, active: [...active], unlisted }
}

/** Like `readGroups`, but it retries until every coordinator has listed its groups. */
export function readAllGroups(...[mirror, cluster, options]: Parameters<typeof readGroups>): Promise<Groups> {
  return cluster.retry('ListGroups', async () => {
    const groups = await readGroups(mirror, cluster, options)
    if (groups.unlisted !== undefined) throw groups.unlisted
    return groups
  })
}

/** The patterns under `groups` that are plain names. A service with an old protocol may list only the groups that have members. */
function namedGroups({ settings, takesGroup }: Mirror): string[] {
  return settings.groups
    .map((pattern) => pattern.replaceAll(/\\(.)/g, '$1'))
    .filter((name) => /^[\w$.-]+$/.test(name) && takesGroup(name))
}

/** Without Describe on the cluster, the source lists only the groups that the user may describe, and gives no error. */
export async function mustSeeAllGroups({ source, settings }: Mirror): Promise<void> {
  await atSource(mustReachCoordinators(source))
  const isRefused = (call: Promise<unknown>): Promise<boolean> =>
    call.then(
      () => false,
      (error: unknown) => isError(error, 'CLUSTER_AUTHORIZATION_FAILED', 'GROUP_AUTHORIZATION_FAILED'),
    )
  if (!settings.groups.includes('.*') || !(await isRefused(aclsOf(source)))) return
  if (!(await isRefused(listGroupOffsets(source, 'brokerkit-any-group')))) return
  const remedy =
    "Give the mirror's user Describe on all groups at the source. Or list the groups that it may describe under groups of the mirror."
  throw new CopyError(
    problem(
      'forbidden',
      {},
      'The source may hide groups from the mirror. Their offsets would stay behind.',
      remedy,
    ),
  )
}

/** `readGroups` misses a dead coordinator if the user may not describe the topic of the offsets. */
async function mustReachCoordinators(source: Cluster): Promise<void> {
  const { topics } = await source.metadata([OFFSETS_TOPIC])
  if (!isError(errorOf(topics[0]!), 'TOPIC_AUTHORIZATION_FAILED')) return
  await forEachKey(PROBES, (group) =>
    listGroupOffsets(source, group).catch((error: unknown) => {
      if (!isError(error, 'GROUP_AUTHORIZATION_FAILED', 'GROUP_ID_NOT_FOUND')) throw error
    }),
  )
}

/** With `requireStable`, this stands for an offset that waits for the end of a transaction. */
export const UNSTABLE = -2

function unstableAs(partition: FetchedOffsets['topics'][number]['partitions'][number]): number {
  return isError(errorOf(partition), 'UNSTABLE_OFFSET_COMMIT')
    ? UNSTABLE
    : Math.max(-1, checked(partition).committedOffset)
}

export interface Refusal extends LateGroup {
  /** The group runs or has run here. Otherwise another try may succeed. */
  readonly isOurs: boolean
}

export async function commitCopies(
  mirror: Mirror,
  groups: ReadonlyMap<string, readonly GroupOffset[]>,
  mirrorState: MirrorState,
): Promise<Refusal[]> {
  const timeLeft = deadline(mirror)
  const refusals = await forEachKey([...groups], async ([group, offsets]) => {
    const refused = await commitCopy(mirror.target, group, offsets, mirrorState, timeLeft()).catch(
      (error: KafkaError) => [{ error }],
    )
    const worst = refused.find(({ error }) => !isError(error, 'POLICY_VIOLATION')) ?? refused[0]
    return worst === undefined ? [] : [refusalOf(group, worst.error)]
  })
  return refusals.flat()
}

/** Returns the partitions that the group refuses. The copies have no leader epoch, because a consumer would wait for the source's epoch here. */
export function commitCopy(
  cluster: Cluster,
  groupId: string,
  offsets: Parameters<typeof alterGroupOffsets>[2],
  mirrorState: string,
  { member, ...options }: RetryOptions & { readonly member?: typeof UNKNOWN_MEMBER } = {},
): Promise<(TopicPartition & { error: KafkaError })[]> {
  const topics = byTopic(offsets, ({ partition, offset, metadata }) => ({
    partitionIndex: partition,
    committedOffset: offset,
    committedMetadata: metadata ?? '',
  }))
  return askCoordinator(cluster, 'OffsetCommit', ['group', groupId], options, async (coordinator) => {
    await mustTakeCopies(coordinator)
    const request = { groupId, memberId: '', ...member, topics, mirrorState }
    const response = await coordinator.request(OffsetCommit, request, COMMIT_WITH_NAMES)
    return response.topics
      .flatMap(({ name, partitions }) => partitions.map((answer) => ({ ...answer, topic: name })))
      .flatMap((answer) => {
        const error = errorOf(answer)
        if (error?.retriable) throw error
        return error ? { topic: answer.topic, partition: answer.partitionIndex, error } : []
      })
  })
}

/**
 * Returns those of a group's offsets here that a client has committed. OffsetFetch does not tell them from copies, but the broker
 * refuses to replace them, and checks that before the membership. So a commit from an unknown member finds them, and stores nothing.
 */
export async function committedByClients(
  target: Cluster,
  group: string,
  offsets: readonly GroupOffset[],
  states: ReadonlyMap<string, MirrorState>,
): Promise<TopicPartition[]> {
  const found: TopicPartition[] = []
  for (const [state, some] of Map.groupBy(offsets, ({ topic }) => states.get(topic))) {
    if (state === undefined) continue
    for (const { error, ...partition } of await commitCopy(target, group, some, state, {
      member: UNKNOWN_MEMBER,
    })) {
      if (isError(error, 'POLICY_VIOLATION')) found.push(partition)
      else if (!isError(error, 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'GROUP_ID_NOT_FOUND')) throw error
    }
  }
  return found
}

function refusalOf(group: string, error: KafkaError): Refusal {
  if (isError(error, 'POLICY_VIOLATION'))
    return {
      group,
      isOurs: true,
      why: `has committed offsets here, and keeps them. To get the source's while it is mirrored, delete its offsets here, for all topics: ${toolHere('kafka-consumer-groups', `--delete --group ${shellWord(group)}`)}`,
    }
  if (isError(error, 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'REBALANCE_IN_PROGRESS'))
    return { group, isOurs: true, why: "has members here, so it does not get the source's offsets." }
  return { group, isOurs: false, why: `did not get its offsets here: ${error.text}` }
}

/** Thousands of groups may wait for the same broker. So they share the time for their retries. */
function deadline({ clock, staleAfterMs }: Mirror): () => { timeoutMs: number } {
  const endMs = clock.monotonicMs() + staleAfterMs
  return () => ({ timeoutMs: Math.ceil(Math.max(1000, endMs - clock.monotonicMs())) })
}

export type ByGroup = ReadonlyMap<string, readonly GroupOffset[]>

/** Leaves out the groups that keep no offset. */
export function filterOffsets(
  groups: ByGroup,
  keeps: (offset: GroupOffset, group: string) => boolean,
): Map<string, GroupOffset[]> {
  const kept = [...groups].map(
    ([group, offsets]) => [group, offsets.filter((one) => keeps(one, group))] as const,
  )
  return new Map(kept.filter(([, offsets]) => offsets.length > 0))
}

/** Returns a function that finds a group's offset of the same partition. */
export function offsetLookup(groups: ByGroup): (group: string, like: GroupOffset) => GroupOffset | undefined {
  const all = new Map(
    [...groups].map(([group, offsets]) => [group, new Map(offsets.map((one) => [partitionName(one), one]))]),
  )
  return (group, like) => all.get(group)?.get(partitionName(like))
}

/** The sum of one group's offsets in a topic. It grows when the group reads on, and is small enough for a note. */
export function offsetSum(offsets: readonly GroupOffset[], name: string): number {
  return offsets.reduce((sum, { topic, offset }) => (topic === name ? sum + offset : sum), 0)
}
