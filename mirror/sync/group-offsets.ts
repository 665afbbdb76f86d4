/** Reads the offsets of all groups of a cluster, and commits copies of them here. */
import { askCoordinator, forEachKey } from '../../client/admin/coordinators.ts'
import { listGroupOffsets } from '../../client/admin/groups.ts'
import { byTopic } from '../../client/admin/leaders.ts'
import { type FetchedOffsets, fetchOffsetsOfGroups } from '../../client/admin/many-groups.ts'
import type { Cluster, TopicPartition } from '../../client/cluster.ts'
import { checked, errorOf } from '../../client/errors.ts'
import type { LateGroup, MirrorState } from '../../common/mirror.ts'
import { ListGroups } from '../../common/protocol/apis/list-groups.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { shellWord } from '../../diagnosis/words.ts'
import type { Mirror } from '../mirror.ts'
import { isError, problem, Stop, toolHere } from '../problems.ts'
import { mustTakeCopies } from '../requests.ts'
import { aclsOf } from './acls.ts'

const GROUPS_AT_ONCE = 200
/** Workers, registries and share groups commit no offsets. */
const WITHOUT_OFFSETS = new Set(['connect', 'sr', 'share'])
const COMMIT_WITH_NAMES = { minVersion: 9, maxVersion: 9 }

export interface GroupOffset extends TopicPartition {
  readonly offset: number
  readonly metadata: string
}

export interface Groups {
  /** For each group. */
  readonly offsets: ReadonlyMap<string, readonly GroupOffset[]>
  readonly failures: ReadonlyMap<string, KafkaError>
  /** The groups that may have members. */
  readonly active: readonly string[]
  /** A broker has not listed its groups, so some may be missing. */
  readonly unlisted: KafkaError | undefined
}

/** No broker lists a group while its coordinator changes. So this also asks for the `known` groups. */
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
  let unlisted: KafkaError | undefined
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
  const asked = (await cluster.metadata([])).brokers.map(async (broker) => {
    const connection = cluster.connection(broker, 'groups')
    const { groups } = checked(await connection.request(ListGroups, { statesFilter: [], typesFilter: [] }))
    const own = groups.filter(
      ({ groupId, protocolType }) => mirror.takesGroup(groupId) && !WITHOUT_OFFSETS.has(protocolType),
    )
    for (const { groupId, groupState } of own) {
      ids.add(groupId)
      if (!/^(empty|dead)$/i.test(groupState)) active.add(groupId)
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
  return { offsets, failures, active: [...active], unlisted }
}

/** Without Describe on the cluster, the source lists only the groups that the user may describe, and gives no error. */
export async function mustSeeAllGroups({ source, settings }: Mirror): Promise<void> {
  const isRefused = (call: Promise<unknown>): Promise<boolean> =>
    call.then(
      () => false,
      (error: unknown) => isError(error, 'CLUSTER_AUTHORIZATION_FAILED', 'GROUP_AUTHORIZATION_FAILED'),
    )
  if (!settings.groups.includes('.*') || !(await isRefused(aclsOf(source)))) return
  if (!(await isRefused(listGroupOffsets(source, 'brokerkit-any-group')))) return
  const remedy =
    "Give the mirror's user Describe on all groups at the source. Or list the groups that it may describe under groups of the mirror."
  throw new Stop(
    problem(
      'forbidden',
      {},
      'The source may hide groups from the mirror. Their offsets would stay behind.',
      remedy,
    ),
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

/** The copies have no leader epoch, because a consumer would wait for the source's epoch here. */
export async function commitCopies(
  mirror: Mirror,
  groups: ReadonlyMap<string, readonly GroupOffset[]>,
  mirrorState: MirrorState,
): Promise<Refusal[]> {
  const timeLeft = deadline(mirror)
  const refusals = await forEachKey([...groups], ([groupId, offsets]) => {
    const topics = byTopic(offsets, ({ partition, offset, metadata }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedMetadata: metadata,
    }))
    return askCoordinator(
      mirror.target,
      'OffsetCommit',
      ['group', groupId],
      timeLeft(),
      async (coordinator) => {
        await mustTakeCopies(coordinator)
        const response = await coordinator.request(
          OffsetCommit,
          { groupId, memberId: '', topics, mirrorState },
          COMMIT_WITH_NAMES,
        )
        const errors = response.topics.flatMap(({ partitions }) =>
          partitions.flatMap((one) => errorOf(one) ?? []),
        )
        const error =
          errors.find(({ retriable }) => retriable) ??
          errors.find((one) => !isError(one, 'POLICY_VIOLATION')) ??
          errors[0]
        if (error !== undefined) throw error
      },
    ).then(
      () => [],
      (error: KafkaError) => [refusalOf(groupId, error)],
    )
  })
  return refusals.flat()
}

function refusalOf(group: string, error: KafkaError): Refusal {
  if (isError(error, 'POLICY_VIOLATION'))
    return {
      group,
      isOurs: true,
      why: `has committed offsets here, and keeps them. To get the source's while it is mirrored: ${toolHere('kafka-consumer-groups', `--delete --group ${shellWord(group)}`)}`,
    }
  if (isError(error, 'UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'REBALANCE_IN_PROGRESS'))
    return { group, isOurs: true, why: "has members here, so it does not get the source's offsets." }
  return { group, isOurs: false, why: `did not get its offsets here: ${error.text}` }
}

/** Thousands of groups may wait for the same broker. So they share the time for their retries. */
function deadline({ clock, patienceMs }: Mirror): () => { timeoutMs: number } {
  const endMs = clock.monotonicMs() + patienceMs
  return () => ({ timeoutMs: Math.ceil(Math.max(1000, endMs - clock.monotonicMs())) })
}
