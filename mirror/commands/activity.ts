/** Finds the clients that still use topics at the source. Kafka does not list its writers, so this compares two moments. */
import { forEachKey } from '../../client/admin/coordinators.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { LATEST, listOffsets } from '../../client/admin/offsets.ts'
import { describeProducers, listTransactions, type ProducerState } from '../../client/admin/transactions.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import { counted, listed } from '../../common/runtime/words.ts'
import type { Mirror } from '../mirror.ts'
import { atSource, CopyError, problem, sourceError } from '../problems.ts'
import { membersOf } from '../readers.ts'
import {
  type ByGroup,
  filterOffsets,
  type Groups,
  offsetLookup,
  readAllGroups,
  UNSTABLE,
} from '../sync/group-offsets.ts'
import { SHORT_TIMEOUT } from '../topic-admin.ts'
import { partitionsOf, type Topic } from '../topics.ts'

interface PartitionActivity extends TopicPartition {
  readonly end: number
  readonly stableEnd: number
  readonly producers: readonly ProducerState[]
}

/** The source's end offsets, producers and groups at one moment. */
export interface Activity {
  readonly partitions: readonly PartitionActivity[]
  /** The offsets in these topics. */
  readonly groups: ByGroup
  readonly allGroups: Groups
  /** For each group, its members that read these topics. */
  readonly members: ReadonlyMap<string, readonly string[]>
}

const THEN = 'Then repeat the cut-over.'

/** Throws a CopyError unless the source answers for every partition and group. */
export async function activityOf(
  mirror: Mirror,
  topics: readonly Topic[],
  known: Iterable<string>,
): Promise<Activity> {
  const { source } = mirror
  const names = new Set(topics.map(({ name }) => name))
  const found = await atSource(readAllGroups(mirror, source, { known, requireStable: true }))
  for (const [group, error] of found.failures) {
    const { problem: cause } = sourceError(error)
    throw new CopyError({
      ...cause,
      what: `The source does not show the group ${group}: ${error.text}`,
      remedy: `To leave the group behind, add it to excludeGroups of the mirror. ${cause.remedy}`,
    })
  }
  const groups = filterOffsets(found.offsets, ({ topic }) => names.has(topic))
  const members = await atSource(
    forEachKey(
      found.active,
      async (group) => [group, await membersOf(mirror, group, names, groups.has(group))] as const,
    ),
  )
  const queries = topics
    .flatMap(partitionsOf)
    .map((topicPartition) => ({ ...topicPartition, timestamp: LATEST }))
  const ends = await atSource(listOffsets(source, queries))
  const stable = await atSource(listOffsets(source, queries, { readCommitted: true }))
  // The producers only give the writers their names.
  const described = await describeProducers(source, queries, SHORT_TIMEOUT).catch(() => [])
  const producers = new Map(described.map((one) => [partitionName(one), one.error ? [] : one.producers]))
  const partitions = queries.map(({ topic, partition }, index) => {
    const [end, stableEnd] = [ends[index]!, stable[index]!].map((one) => {
      if (one.error) throw sourceError(one.error, one)
      return one.offset
    })
    return {
      topic,
      partition,
      end: end!,
      stableEnd: stableEnd!,
      producers: producers.get(partitionName({ topic, partition })) ?? [],
    }
  })
  return {
    partitions,
    groups,
    allGroups: found,
    members: new Map(members.filter(([, own]) => own.length > 0)),
  }
}

/** Names each writer, reader and open transaction. Both moments must have the same partitions. */
export async function activeClients(
  { source }: Mirror,
  before: Activity,
  after: Activity,
): Promise<MirrorProblem[]> {
  const written = after.partitions.flatMap((now, index) => {
    const former = before.partitions[index]!
    const states = new Set(former.producers.map((one) => JSON.stringify(one)))
    return now.end === former.end
      ? []
      : {
          ...now,
          added: now.end - former.end,
          producers: now.producers.filter((one) => !states.has(JSON.stringify(one))),
        }
  })
  const open = after.partitions
    .filter(({ end, stableEnd }) => stableEnd < end)
    .map((one) => ({
      ...one,
      producers: one.producers.filter(({ transactionStartOffset }) => transactionStartOffset !== null),
    }))
  const idsOf = (partitions: readonly PartitionActivity[]): number[] => [
    ...new Set(partitions.flatMap(({ producers }) => producers.map(({ producerId }) => producerId))),
  ]
  const producerIds = idsOf([...written, ...open])
  const transactions =
    producerIds.length > 0
      ? await listTransactions(source, { producerIds }, SHORT_TIMEOUT).catch(() => [])
      : []
  const labels = new Map(
    transactions.map(({ producerId, transactionalId }) => [
      producerId,
      ` (transactional id ${transactionalId})`,
    ]),
  )
  const who = (partitions: readonly PartitionActivity[]): string =>
    listed(idsOf(partitions).map((id) => `producer ${id}${labels.get(id) ?? ''}`)) ||
    'a producer that the source does not name'
  const former = offsetLookup(before.groups)
  const committing = filterOffsets(
    after.groups,
    (one, group) =>
      !after.members.has(group) && (one.offset === UNSTABLE || former(group, one)?.offset !== one.offset),
  )
  return [
    ...[...Map.groupBy(written, ({ topic }) => topic)].map(([topic, own]) =>
      problem(
        'writer',
        { topic },
        `${topic} has just received ${counted(
          own.reduce((sum, { added }) => sum + added, 0),
          'record',
        )} at the source, from ${who(own)}.`,
        `Stop the programs that write to ${topic}. ${THEN}`,
      ),
    ),
    ...[...Map.groupBy(open, ({ topic }) => topic)].map(([topic, own]) =>
      problem(
        'open-transaction',
        { topic },
        `${listed(own.map(partitionName))} has an open transaction at the source, from ${who(own)}.`,
        `Wait until it ends or times out. If it hangs, end it there with kafka-transactions abort. ${THEN}`,
      ),
    ),
    ...[...after.members].map(([group, members]) =>
      problem(
        'reader',
        {},
        `The group ${group} reads at the source, with ${listed(members)}.`,
        `Stop these consumers. A killed consumer stays a member until its session ends. ${THEN}`,
      ),
    ),
    ...[...committing].map(([group, [one]]) =>
      problem(
        'reader',
        { topic: one!.topic },
        `The group ${group} has just committed offsets of ${one!.topic} at the source.`,
        `Stop its consumers. ${THEN}`,
      ),
    ),
  ]
}
