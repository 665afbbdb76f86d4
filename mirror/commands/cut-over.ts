/** Ends the mirror of topics whose clients have left the source. It loses nothing, or it refuses. */
import { forEachKey } from '../../client/admin/coordinators.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import type { LateGroup, MirrorProblem } from '../../common/mirror.ts'
import { counted } from '../../diagnosis/words.ts'
import { unverifiedGaps } from '../copy/gaps.ts'
import { continuation, tailOf } from '../copy/log-ends.ts'
import { type EndedNote, type NoteUpdate, partitionKey } from '../notes.ts'
import { atSource, command as commandText, diverged, listed, problem } from '../problems.ts'
import { readTopics, readTopicsOrThrow } from '../read-topics.ts'
import { withLeader } from '../requests.ts'
import { NOT_RUNNING, runningNodes } from '../status.ts'
import { syncAcls } from '../sync/acls.ts'
import { filterOffsets, mustSeeAllGroups, readGroups } from '../sync/group-offsets.ts'
import { noteEarly } from '../sync/groups.ts'
import { syncTopics } from '../sync/topics.ts'
import { offsetsOf } from '../topic-admin.ts'
import { lateWrites, lostCopy } from '../topic-problems.ts'
import { hasEnded, isLinked, type LinkedPair, namesOf, partitionsOf, type TopicPair } from '../topics.ts'
import { activeClients, type Activity, activityOf } from './activity.ts'
import { type CommandContext, Refused, refuseFor, setState } from './context.ts'
import { close, NOT_DONE, release, reportOf, unfinished } from './ending.ts'
import { commitLast, dropDeleted } from './last-offsets.ts'
import type { EndReport } from './reports.ts'

/** The source must be quiet for so many intervals. */
const QUIET_INTERVALS = 2

export async function cutOver(context: CommandContext): Promise<EndReport> {
  const { mirror, snapshot, chosen, command } = context
  const done = { groups: [] as string[], remarks: [] as string[] }
  try {
    refuseFor(chosen.flatMap((pair) => lostCopy(mirror, pair) ?? []))
    if (chosen.length === 0 || !chosen.every(hasEnded)) {
      if (snapshot.sourceFailure) throw snapshot.sourceFailure
      if (chosen.length === 0)
        refuseFor([problem('not-running', {}, 'The mirror has no topic.', `See: ${commandText('check')}`)])
      Object.assign(done, await move(context))
    }
  } catch (error) {
    return { ...NOT_DONE, problems: error instanceof Refused ? error.problems : [unfinished(error)] }
  }
  const sourceSeenAtMs = snapshot.sourceFailure ? null : mirror.clock.now()
  if (command.dryRun)
    return { ...NOT_DONE, ...done, sourceSeenAtMs, topics: chosen.map(({ name }) => ({ name, lag: 0 })) }
  const report = reportOf(
    context,
    new Map(chosen.map(({ name }) => [name, mirror.store.get('ended', name)!])),
  )
  const problems = snapshot.sourceFailure ? [] : await findLateWrites(context).catch(() => [])
  return {
    ...report,
    ...done,
    remarks: [...done.remarks, ...report.remarks],
    isDone: true,
    sourceSeenAtMs,
    problems,
  }
}

async function move(context: CommandContext): Promise<Pick<EndReport, 'groups' | 'remarks'>> {
  const { mirror, command, progress } = context
  const open = context.chosen.filter((pair) => !hasEnded(pair))
  refuseFor(open.flatMap((pair) => pair.problem ?? []))
  await mustSeeAllGroups(mirror)
  const topics = open.map(({ theirs }) => theirs!)
  const names = new Set(namesOf(topics))
  const known = new Set(
    filterOffsets((await readGroups(mirror, mirror.target)).offsets, ({ topic }) => names.has(topic)).keys(),
  )
  const watch = async (): Promise<Activity> => {
    const activity = await activityOf(mirror, topics, known)
    for (const group of activity.groups.keys()) known.add(group)
    return activity
  }
  progress(`watching the source for ${(QUIET_INTERVALS * mirror.settings.intervalMs) / 1000} s`)
  const first = await watch()
  const [remarks] = await Promise.all([syncSettings(context), mirror.sleepIntervals(QUIET_INTERVALS)])
  const quiet = await watch()
  refuseFor(await activeClients(mirror, first, quiet))
  const pairs = await untilCopied(context, quiet)
  progress(`comparing the last batches of ${counted(quiet.partitions.length, 'partition')}`)
  await compareTails(context, pairs)
  remarks.push(...(await shorterLogs(context, pairs, quiet)))
  const groups = [...quiet.groups.keys()].sort()
  if (command.dryRun)
    return {
      groups,
      remarks: [
        ...remarks,
        ...unverifiedGaps(
          mirror.store,
          pairs.map(({ ours }) => ours),
        ),
      ],
    }

  progress(`copying the last offsets of ${counted(groups.length, 'group')}`)
  await noteEarly(
    mirror,
    groups,
    namesOf(context.snapshot.pairs.filter((pair) => !hasEnded(pair) && !names.has(pair.name))),
  )
  const { closed, problems } = await close(
    context,
    pairs.map(({ ours }) => ours),
  )
  let doubts: LateGroup[]
  try {
    refuseFor(problems)
    const ends = new Map(closed.map(({ name, ends: own }) => [name, own]))
    doubts = await commitLast(context, quiet, ends)
    remarks.push(...(await dropDeleted(context, quiet, known, names)))
    refuseFor(await activeClients(mirror, quiet, await watch()))
    refuseFor(
      quiet.partitions
        .filter(({ topic, partition, end }) => ends.get(topic)![partition] !== end)
        .map((topicPartition) => diverged(topicPartition, topicPartition.end)),
    )
  } catch (error) {
    await reopen(context, pairs)
    throw error
  }
  const noteOf = ({ name, id, source, ends, aborted }: (typeof closed)[number]): EndedNote => ({
    how: 'cut-over',
    id,
    source: source!,
    ends,
    aborted,
    lag: 0,
    doubtfulGroups: doubts.filter(({ group }) =>
      quiet.groups.get(group)!.some(({ topic }) => topic === name),
    ),
  })
  refuseFor(await release(context, closed, noteOf))
  return { groups, remarks }
}

async function syncSettings({ mirror, chosen, command }: CommandContext): Promise<string[]> {
  const { problems, remarks } = await syncTopics(mirror, chosen, command.dryRun)
  refuseFor(problems)
  return command.dryRun ? remarks : [...remarks, ...(await syncAcls(mirror, await readTopicsOrThrow(mirror)))]
}

/** Returns the topics as they are now. */
async function untilCopied(
  { mirror, progress }: CommandContext,
  { partitions }: Activity,
): Promise<LinkedPair[]> {
  const counts = new Map(partitions.map(({ topic, partition }) => [topic, partition + 1]))
  for (const endMs = mirror.clock.monotonicMs() + mirror.staleAfterMs; ; await mirror.sleepIntervals(0.2)) {
    const all = (await readTopicsOrThrow(mirror)).pairs.filter(({ name }) => counts.has(name))
    refuseFor(all.flatMap((pair) => pair.problem ?? []))
    const pairs = all.filter(isLinked).filter(({ name, theirs }) => theirs.partitions === counts.get(name))
    const ends = await offsetsOf(
      mirror.target,
      pairs.map(({ ours }) => ours),
      LATEST,
    )
    const behind = partitions.filter(
      ({ topic, partition, end }) => (ends.get(topic)?.[partition] ?? -1) < end,
    )
    if (behind.length === 0) return pairs
    const lagOf = (some: typeof behind): string =>
      counted(
        some.reduce((sum, { topic, partition, end }) => sum + end - (ends.get(topic)?.[partition] ?? 0), 0),
        'offset',
      )
    progress(`waiting for the last ${lagOf(behind)}`)
    if (mirror.clock.monotonicMs() < endMs) continue
    const [nodes, behindByTopic] = [runningNodes(mirror), Map.groupBy(behind, ({ topic }) => topic)]
    refuseFor([
      ...(nodes.size === 0 ? [NOT_RUNNING] : []),
      ...[...nodes.values()]
        .flatMap((node) => node.problems)
        .filter(({ topic }) => topic === undefined || behindByTopic.has(topic)),
      ...[...behindByTopic].map(([topic, own]) => {
        const stands = all.some(
          ({ name, state }) => name === topic && (state === 'paused' || state === 'closing'),
        )
        const remedy = stands
          ? `Its copy stands still. Run: ${commandText('resume', topic)}`
          : `Repeat the cut-over when this shows no lag: ${commandText('status')}`
        return problem(
          'behind',
          { topic },
          `${topic} lacks ${lagOf(own)} of the source, in ${listed(own.map(partitionName))}.`,
          remedy,
        )
      }),
    ])
  }
}

/** Equal ends do not prove equal records. */
async function compareTails(
  { mirror: { source, target, store } }: CommandContext,
  pairs: readonly LinkedPair[],
): Promise<void> {
  const places = pairs.flatMap((pair) =>
    partitionsOf(pair.ours).map((topicPartition) => ({ topicPartition, pair })),
  )
  const found = await forEachKey(places, async ({ topicPartition, pair }) => {
    const tail = await withLeader(target, topicPartition, tailOf, pair.ours.id)
    const key = partitionKey(pair.ours.id, topicPartition.partition)
    const { continues } = await atSource(
      withLeader(source, topicPartition, (theirs) => continuation(store, key, theirs, tail), pair.theirs.id),
      topicPartition,
    )
    return continues ? [] : [diverged(topicPartition, tail.end - 1)]
  })
  refuseFor(found.flat())
}

/** Retention removes whole segments, and the segments of the two clusters differ. A client may also have deleted records here. */
async function shorterLogs(
  { mirror }: CommandContext,
  pairs: readonly LinkedPair[],
  { partitions, groups }: Activity,
): Promise<string[]> {
  const topics = pairs.map(({ ours }) => ours)
  const [ours, theirs] = await Promise.all([
    offsetsOf(mirror.target, topics, EARLIEST),
    atSource(offsetsOf(mirror.source, topics, EARLIEST)),
  ])
  const lacksFrom = ({ topic, partition }: TopicPartition, offset = 0): boolean =>
    Math.max(offset, theirs.get(topic)![partition] ?? 0) < (ours.get(topic)![partition] ?? 0)
  const shorter = partitions.filter((topicPartition) => lacksFrom(topicPartition)).map(partitionName)
  const readers = [...filterOffsets(groups, (one) => lacksFrom(one, one.offset)).keys()]
  const unread = readers.length > 0 ? ` These groups have not read them: ${listed(readers)}.` : ''
  return shorter.length > 0
    ? [
        `Retention or a client has removed old records of ${listed(shorter)} here, which the source still has.${unread}`,
      ]
    : []
}

/** Nothing was written to the topics yet, so their copy can go on. */
async function reopen({ mirror }: CommandContext, pairs: readonly LinkedPair[]): Promise<void> {
  const problems = [
    ...(await setState(mirror, namesOf(pairs.filter(({ state }) => state === 'paused')), 'paused')),
    ...(await setState(mirror, namesOf(pairs.filter(({ state }) => state !== 'paused')), 'copying')),
  ]
  refuseFor(problems)
  await mirror.store.write(...pairs.map(({ name }): NoteUpdate => ['ended', name, null]))
}

async function findLateWrites({ mirror, chooses }: CommandContext): Promise<MirrorProblem[]> {
  const pairs = (await readTopics(mirror)).pairs.filter(({ name }) => chooses(name))
  const ends = await offsetsOf(
    mirror.source,
    pairs.flatMap(({ theirs }) => theirs ?? []),
    LATEST,
  )
  const newcomer = ({ name: topic }: TopicPair): MirrorProblem =>
    problem(
      'late-writes',
      { topic },
      `The source has got the topic ${topic} during the cut-over, and it is still mirrored.`,
      `Stop its clients, and run: ${commandText('cut-over', topic)}`,
    )
  return pairs.flatMap(
    (pair) => pair.problem ?? (hasEnded(pair) ? lateWrites(mirror, pair, ends) : newcomer(pair)),
  )
}
