/**
 * The last steps of a cut-over and of a fail-over. `close` fences the copiers, and `release` opens the topics for clients.
 * Both are idempotent, so the operator can repeat an interrupted command.
 */
import { forEachKey } from '../../client/admin/coordinators.ts'
import { LATEST } from '../../client/admin/offsets.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import { COPIED_PRODUCERS, type LateGroup, type MirrorProblem } from '../../common/mirror.ts'
import { SCHEMAS_TOPIC } from '../../common/schemas-topic.ts'
import { listed } from '../../common/runtime/words.ts'
import { isChangelog } from '../application-topics.ts'
import { abortMarkers } from '../copy/batches.ts'
import { unverifiedGaps } from '../copy/gaps.ts'
import { openTransactionsAt } from '../copy/log-ends.ts'
import type { Mirror } from '../mirror.ts'
import { type EndedNote, type NoteUpdate, partitionKey } from '../notes.ts'
import { toCopyError } from '../problems.ts'
import { appendOne, offsetAt, withLeader } from '../requests.ts'
import { heldChanges } from '../status.ts'
import { aclText, covers } from '../sync/acls.ts'
import { standstillAfter } from '../topic-problems.ts'
import { namesOf, partitionsOf, type TargetTopic, type TopicPair } from '../topics.ts'
import { type CommandContext, setState } from './context.ts'
import type { EndReport } from './reports.ts'
import { protectSchemas } from './schemas-topic.ts'

export const NOT_DONE: EndReport = {
  isDone: false,
  topics: [],
  sourceSeenAtMs: null,
  groups: [],
  doubtfulGroups: [],
  aborted: [],
  problems: [],
  remarks: [],
}

export interface ClosedTopic extends TargetTopic, Pick<EndedNote, 'ends' | 'aborted'> {}

/** Afterwards no copier can add a record, and all in-sync replicas have the same end. A dry run only reads the ends. */
export async function close(
  { mirror, command }: CommandContext,
  topics: readonly TargetTopic[],
): Promise<{ closed: ClosedTopic[]; problems: MirrorProblem[] }> {
  const problems = command.dryRun ? [] : await setState(mirror, namesOf(topics), 'closing')
  if (problems.length > 0) return { closed: [], problems }
  const closed = await forEachKey(topics, async (topic) => {
    try {
      // The mirror may have added partitions since the snapshot.
      const partitions = Math.max(
        topic.partitions,
        (await mirror.target.metadata([topic.name])).topics[0]!.partitions.length,
      )
      const found = await forEachKey(partitionsOf({ ...topic, partitions }), (topicPartition) =>
        withLeader(
          mirror.target,
          topicPartition,
          async (to) => {
            const end = await offsetAt(to, LATEST)
            if (!command.dryRun) await appendOne({ to, end }, 'closing')
            const open = await openTransactionsAt(to)
            return {
              end,
              open: open.map((one) => ({
                ...topicPartition,
                producerId: one.producerId - COPIED_PRODUCERS,
                firstOffset: one.transactionStartOffset,
              })),
            }
          },
          topic.id,
        ),
      )
      return [
        {
          ...topic,
          partitions,
          ends: found.map(({ end }) => end),
          aborted: found.flatMap(({ open }) => open),
        },
      ]
    } catch (error) {
      problems.push(unfinished(error, topic.name))
      return []
    }
  })
  return { closed: closed.flat(), problems }
}

/** Writes the notes, aborts the open transactions, and lets clients write. */
export async function release(
  { mirror, snapshot }: CommandContext,
  topics: readonly ClosedTopic[],
  noteOf: (topic: ClosedTopic) => EndedNote,
): Promise<MirrorProblem[]> {
  try {
    for (const { name, ends } of topics) if (name === SCHEMAS_TOPIC) await protectSchemas(mirror, ends[0]!)
    await mirror.store.write(
      ...topics.map((topic): NoteUpdate => ['ended', topic.name, noteOf(topic)]),
      ...standstillAfter(mirror, snapshot, namesOf(topics), 'end'),
    )
    await forEachKey(topics, async ({ id, aborted }) => {
      for (const topicPartition of new Map(aborted.map((one) => [one.partition, one])).values())
        await abortAt(mirror, topicPartition, id)
    })
  } catch (error) {
    return [unfinished(error)]
  }
  return setState(mirror, namesOf(topics), undefined)
}

/** A repeated command reports the same, because the notes have it. */
export function reportOf(
  { mirror, chosen }: CommandContext,
  ended: ReadonlyMap<string, EndedNote>,
): Pick<EndReport, 'topics' | 'aborted' | 'doubtfulGroups' | 'remarks'> {
  const doubts = [...ended.values()].flatMap(({ doubtfulGroups }) => doubtfulGroups)
  const lossy = withAcceptedLoss(mirror, chosen)
  const names = [...ended.keys()]
  const changelogs = names.filter((name) => isChangelog(name) && ended.get(name)!.how === 'cut-over')
  const denials = (mirror.store.get('acls') ?? []).filter(
    ({ acl }) =>
      acl.permission === 'deny' && (acl.resourceType !== 'Topic' || names.some((name) => covers(acl, name))),
  )
  return {
    topics: [...ended].map(([name, { lag }]) => ({ name, lag })),
    aborted: [...ended.values()].flatMap(({ aborted }) => aborted),
    doubtfulGroups: [
      ...new Map(doubts.map((one): [string, LateGroup] => [`${one.group} ${one.why}`, one])).values(),
    ],
    remarks: [
      ...(changelogs.length > 0
        ? [
            `DELETE THE LOCAL STATE of each application instance that has not last run against the source, such as one that has been stopped since a fail-over. Kafka Streams (state.dir) and Quix Streams (state_dir) would compute wrong results from it. They restore the right state from: ${listed(changelogs)}.`,
          ]
        : []),
      ...heldChanges(mirror, new Set(names), (name) => ended.get(name)?.isTrimmed === true).map(
        ({ what, topic }) =>
          `${what} ${topic === undefined ? 'The clients that move now keep it here.' : 'That remains in effect until you change it here, with kafka-configs or kafka-delete-records.'}`,
      ),
      ...(lossy.length > 0 ? [`${ACCEPTED_LOSS}: ${listed(lossy)}.`] : []),
      ...unverifiedGaps(
        mirror.store,
        chosen.flatMap(({ ours }) => ours ?? []),
      ),
      ...(denials.length > 0
        ? [
            `These ACLs were copied too: ${listed(denials.map(({ acl }) => aclText(acl)))}. If one only had to stop clients at the source, remove it here with kafka-acls.`,
          ]
        : []),
    ],
  }
}

export const ACCEPTED_LOSS =
  'These topics may lack records or tombstones, because of an earlier resume --accept-loss'

export function withAcceptedLoss({ store }: Mirror, pairs: readonly TopicPair[]): string[] {
  return namesOf(pairs.filter(({ ours }) => ours && store.get('accepted', ours.id)))
}

function abortAt(
  { target, clock, store }: Mirror,
  topicPartition: TopicPartition,
  topicId: string,
): Promise<void> {
  return withLeader(
    target,
    topicPartition,
    async (to) => {
      const end = await offsetAt(to, LATEST)
      const open = await openTransactionsAt(to)
      // If the command dies now, no copy may go on after these markers.
      await store.write([
        'stop',
        partitionKey(topicId, topicPartition.partition),
        { end: end + open.length, kind: 'aborted' },
      ])
      await appendOne({ to, end, records: abortMarkers(open, end, clock.now()) }, 'closing')
    },
    topicId,
  )
}

export function unfinished(error: unknown, topic?: string): MirrorProblem {
  const { problem } = toCopyError(error, topic === undefined ? {} : { topic })
  return problem.kind === 'refused'
    ? { ...problem, remedy: 'Repeat the command. To find the cause: npm run provision -- doctor' }
    : problem
}
