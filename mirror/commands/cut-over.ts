/**
 * Ends the mirror of topics whose clients have left the source. It loses nothing, or it refuses.
 *
 *   1. Watch the source for writers and readers, and wait for the last records.
 *   2. Compare the clusters (compare/). A dry run ends here.
 *   3. Fence the copiers, and commit the last offsets.
 *   4. Watch and compare once more. After a refusal, the copy continues.
 *   5. Open the topics for clients.
 */
import { forEachKey } from '../../client/admin/coordinators.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { LATEST } from '../../client/admin/offsets.ts'
import type { LateGroup, MirrorProblem } from '../../common/mirror.ts'
import { counted, listed } from '../../common/runtime/words.ts'
import { compareClusters } from '../compare/compare.ts'
import { unverifiedGaps } from '../copy/gaps.ts'
import type { Mirror } from '../mirror.ts'
import type { EndedNote, NoteUpdate } from '../notes.ts'
import { command as commandText, problem } from '../problems.ts'
import { readTopics, readTopicsOrThrow } from '../read-topics.ts'
import { offsetSums } from '../readers.ts'
import { appendOne, withLeader } from '../requests.ts'
import { notedShareGroups, unmovedRemarks } from '../share-groups.ts'
import { NOT_RUNNING, runningNodes } from '../status.ts'
import { syncAcls } from '../sync/acls.ts'
import {
  type ByGroup,
  commitCopies,
  filterOffsets,
  mustSeeAllGroups,
  readGroups,
} from '../sync/group-offsets.ts'
import { noteEarly } from '../sync/groups.ts'
import { syncTopics } from '../sync/topics.ts'
import { offsetsOf } from '../topic-admin.ts'
import { lateWrites, lostCopy } from '../topic-problems.ts'
import { hasEnded, isLinked, type LinkedPair, namesOf, type TopicPair } from '../topics.ts'
import { activeClients, type Activity, activityOf } from './activity.ts'
import { type CommandContext, Refused, refuseFor, setState } from './context.ts'
import { close, NOT_DONE, release, reportOf, unfinished } from './ending.ts'
import type { EndReport } from './reports.ts'

/** The source must be quiet for so many intervals. */
const QUIET_INTERVALS = 2

export async function cutOver(context: CommandContext): Promise<EndReport> {
  const { mirror, snapshot, chosen, command } = context
  const done = { groups: [] as string[], remarks: [] as string[], trimmed: [] as string[] }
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
    ...done,
    ...report,
    remarks: [...done.remarks, ...report.remarks],
    isDone: true,
    sourceSeenAtMs,
    problems,
  }
}

async function move(
  context: CommandContext,
): Promise<Pick<EndReport, 'groups' | 'remarks' | 'doubtfulGroups' | 'trimmed'>> {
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
  const groups = [...quiet.groups.keys()].sort()
  progress(
    `comparing ${counted(quiet.partitions.length, 'partition')} and ${counted(groups.length, 'group')}`,
  )
  let comparison = await compareClusters(context, pairs, quiet)
  refuseFor(comparison.problems)
  const planned = comparison.remarks
  const result = () => ({
    groups,
    remarks: [
      ...new Set([
        ...planned,
        ...comparison.remarks,
        ...remarks,
        ...unmovedRemarks(notedShareGroups(mirror)),
      ]),
    ],
    doubtfulGroups: comparison.doubtfulGroups,
    trimmed: comparison.trims.map(partitionName),
  })
  if (command.dryRun) {
    remarks.push(
      ...unverifiedGaps(
        mirror.store,
        pairs.map(({ ours }) => ours),
      ),
    )
    return result()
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
  try {
    refuseFor(problems)
    await commitLast(mirror, comparison.commits)
    const closing = pairs.map((pair) => ({ ...pair, ours: { ...pair.ours, state: 'closing' as const } }))
    comparison = await compareClusters(context, closing, quiet)
    refuseFor(await activeClients(mirror, quiet, await watch()))
    refuseFor([
      ...comparison.problems,
      ...[...comparison.outdated].map((group) =>
        notCommitted({ group, why: 'has changed here during the cut-over.' }),
      ),
    ])
    await forEachKey(comparison.trims, (trim) =>
      withLeader(mirror.target, trim, (to) => appendOne({ to, logStartOffset: trim.offset }, 'closing')),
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
    isTrimmed: comparison.trims.some(({ topic }) => topic === name),
    offsetSums: offsetSums(quiet.groups, name),
    doubtfulGroups: comparison.doubtfulGroups.filter(({ group }) =>
      quiet.groups.get(group)!.some(({ topic }) => topic === name),
    ),
  })
  refuseFor(await release(context, closed, noteOf))
  return result()
}

/** If a group refuses because it runs here, the next comparison judges its offsets. */
async function commitLast(mirror: Mirror, commits: ByGroup): Promise<void> {
  const refusals = await commitCopies(mirror, commits, 'closing')
  refuseFor(refusals.filter(({ isOurs }) => !isOurs).map(notCommitted))
}

function notCommitted({ group, why }: LateGroup): MirrorProblem {
  return problem(
    'refused',
    {},
    `The group ${group} ${why}`,
    'Repeat the cut-over. To leave the group behind, add it to excludeGroups of the mirror.',
  )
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
          ? `Its copy is stalled. Run: ${commandText('resume', topic)}`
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
      `The source gained the topic ${topic} during the cut-over, and it is still mirrored.`,
      `Stop its clients, and run: ${commandText('cut-over', topic)}`,
    )
  return pairs.flatMap(
    (pair) => pair.problem ?? (hasEnded(pair) ? lateWrites(mirror, pair, ends) : newcomer(pair)),
  )
}
