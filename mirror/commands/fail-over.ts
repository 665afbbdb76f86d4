/** Ends the mirror of topics without the source, and says what that may cost. */
import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST } from '../../client/admin/offsets.ts'
import type { LateGroup } from '../../common/mirror.ts'
import { listed, shellWord } from '../../common/runtime/words.ts'
import { isChangelog, isConnectConfigs, isOfQuix, ownersOf } from '../application-topics.ts'
import { measureLag } from '../lag.ts'
import type { Mirror } from '../mirror.ts'
import { type EndedNote, type LagSnapshot, partitionKey } from '../notes.ts'
import { command as commandText, FAIL_OVER_RUNBOOK, problem, toolHere } from '../problems.ts'
import { notedShareGroups, unmovedRemarks } from '../share-groups.ts'
import { filterOffsets, type Groups, readGroups } from '../sync/group-offsets.ts'
import { NO_GROUPS } from '../sync/groups.ts'
import { keptRecordsRemarks } from '../sync/log-starts.ts'
import { missingUsersRemarks } from '../sync/users.ts'
import { type Offsets, offsetsOf } from '../topic-admin.ts'
import { hasEnded, isMirrored, namesOf } from '../topics.ts'
import type { CommandContext } from './context.ts'
import { close, type ClosedTopic, NOT_DONE, release, reportOf } from './ending.ts'
import type { EndReport } from './reports.ts'

export async function failOver(context: CommandContext): Promise<EndReport> {
  const { mirror, snapshot, chosen, command, progress } = context
  const { store } = mirror
  if (!chosen.some((pair) => isMirrored(pair) || hasEnded(pair)))
    return {
      ...NOT_DONE,
      problems: [
        problem(
          'not-running',
          {},
          'This cluster has no such mirrored topic.',
          `See: ${commandText('status')}`,
        ),
      ],
    }
  if (!command.dryRun) progress('ending the copy')
  const { closed, problems } = await close(
    context,
    chosen.filter(isMirrored).map(({ ours }) => ours),
  )
  await store.refresh()
  const [found, groups] = await Promise.all([measureLag(mirror, snapshot), readGroups(mirror, mirror.target)])
  const starts = await offsetsOf(mirror.target, closed, EARLIEST)
  const doubtfulGroups = [
    ...statefulGroups(mirror, closed, groups, found),
    ...doubtsAbout(mirror, closed, starts, groups, found),
  ]
  const ended = new Map(
    chosen
      .filter(({ state }) => state === 'failed-over')
      .map(({ name }) => [name, store.get('ended', name)!]),
  )
  const measured = new Map(found.topics.map(({ name, partitions }) => [name, partitions]))
  for (const [index, { name, id, state, source, ends, aborted }] of closed.entries()) {
    const lag = measured
      .get(name)!
      .reduce((sum, { sourceEnd }, partition) => sum + Math.max(0, sourceEnd - (ends[partition] ?? 0)), 0)
    // An interrupted fail-over may have appended its markers already.
    const first = state === 'closing' ? store.get('ended', name) : undefined
    const note: EndedNote =
      first?.how === 'failed-over'
        ? first
        : { how: 'failed-over', id, source: source!, ends, aborted, lag, doubtfulGroups: [] }
    // The doubts are about all topics, so one note is enough.
    ended.set(
      name,
      index === 0 ? { ...note, doubtfulGroups: [...note.doubtfulGroups, ...doubtfulGroups] } : note,
    )
  }
  if (!command.dryRun) {
    progress('aborting the open transactions, and opening the topics for writers')
    problems.push(...(await release(context, closed, ({ name }) => ended.get(name)!)))
  }
  const report = reportOf(context, ended)
  return {
    ...report,
    isDone: !command.dryRun && problems.length === 0,
    sourceSeenAtMs: found.sourceSeenAtMs,
    groups: [...filterOffsets(groups.offsets, ({ topic }) => ended.has(topic)).keys()].sort(),
    problems,
    remarks: [
      ...remarksOn(context, found),
      ...keptRecordsRemarks(mirror, starts),
      ...(await missingUsersRemarks(mirror)),
      ...report.remarks,
    ],
  }
}

/** A changelog is copied independently of the offsets. So the state may include records that the application processes again. */
function statefulGroups(
  { store }: Mirror,
  closed: readonly ClosedTopic[],
  groups: Groups,
  found: LagSnapshot,
): LateGroup[] {
  const ending = new Set(namesOf(closed))
  const ids = [...groups.offsets.keys(), ...(store.get('groups')?.missing ?? [])]
  const changelogs = [
    ...namesOf(found.topics.filter((topic) => !hasEnded(topic))).filter(isChangelog),
    ...(found.leftOutChangelogs ?? []),
  ]
  return [...Map.groupBy(changelogs, (topic) => ownersOf(topic, ids)[0])].flatMap(([group, own]) => {
    if (group === undefined) return []
    const read = [...new Set(groups.offsets.get(group)?.map(({ topic }) => topic))]
    if (![...own, ...read].some((topic) => ending.has(topic))) return []
    const inputs = read.filter((topic) => ownersOf(topic, [group]).length === 0)
    const how = own.some(isOfQuix)
      ? ''
      : `, with: ${toolHere('kafka-streams-application-reset', `--application-id ${shellWord(group)} --input-topics ${inputs.join() || 'TOPICS'}`)}`
    return {
      group,
      why: `must rebuild its state to be exact. ${listed(own)} may not match its offsets, so counts and sums would stay wrong, also with exactly-once. If you can accept that error, keep the state. A rebuild loses the effects of records that its inputs no longer have. To rebuild, delete the local state of each instance, and reset it as ${FAIL_OVER_RUNBOOK} describes${how}`,
    }
  })
}

function doubtsAbout(
  mirror: Mirror,
  closed: readonly ClosedTopic[],
  starts: Offsets,
  groups: Groups,
  found: LagSnapshot,
): LateGroup[] {
  const { store } = mirror
  const { early, lacking, missing, late } = store.get('groups') ?? NO_GROUPS

  const ends = new Map(closed.map(({ name, ends: own }) => [name, own]))
  // The ends of such a topic say nothing about the output that has arrived.
  const unsure = found.topics.filter(({ id, partitions }) =>
    partitions.some((_, index) => store.get('stop', partitionKey(id, index))?.kind === 'diverged'),
  )
  const ahead = new Set([
    ...early,
    ...(unsure.length > 0 ? filterOffsets(groups.offsets, ({ topic }) => ends.has(topic)).keys() : []),
  ])
  const outside = filterOffsets(
    groups.offsets,
    ({ topic, partition, offset }) =>
      offset < (starts.get(topic)?.[partition] ?? 0) || offset > (ends.get(topic)?.[partition] ?? Infinity),
  )
  return [
    ...[...ahead].map((group) => ({
      group,
      why: `may be ahead of its output. It got its offsets while records were missing, last in ${listed(namesOf(unsure)) || lacking}. If it writes to Kafka, move it back with kafka-consumer-groups --reset-offsets. It then repeats some output.`,
    })),
    ...missing.map((group) => ({
      group,
      why: 'may lack offsets here. It then begins where its auto.offset.reset says.',
    })),
    ...[...outside].map(([group, offsets]) => ({
      group,
      why: `has offsets outside of ${listed(offsets.map(partitionName))}. It begins where its auto.offset.reset says.`,
    })),
    ...late,
  ]
}

function remarksOn({ mirror, snapshot, chosen, chooses }: CommandContext, found: LagSnapshot): string[] {
  const copiedAtMs = mirror.store.get('groups')?.copiedAtMs ?? null
  const absent = namesOf(found.topics.filter(({ name, state }) => state === 'waiting' && chooses(name)))
  const stale = namesOf(
    found.topics.filter(
      (topic) =>
        !hasEnded(topic) &&
        chooses(topic.name) &&
        topic.partitions.some(
          ({ completeAtMs }) => completeAtMs < (found.sourceSeenAtMs ?? 0) - 3 * mirror.staleAfterMs,
        ),
    ),
  )
  const ofConnect = namesOf(chosen).filter((name) => /connect.*offsets?$/i.test(name))
  return [
    copiedAtMs === null
      ? 'No group offsets were copied. Each group begins where its auto.offset.reset says.'
      : `The groups have their offsets of ${new Date(copiedAtMs).toISOString()}, so they process the later records again. A newer group has no offsets here.`,
    ...unmovedRemarks(notedShareGroups(mirror)),
    'Each partition was copied separately. So one of the last transactions may be whole in one partition and missing in another.',
    ...(snapshot.sourceFailure
      ? []
      : ['The source still answers. Stop its writers, because their records no longer arrive here.']),
    ...(stale.length > 0
      ? [
          `These topics were stopped or behind while the source still answered, so they may lack more than their known lag: ${listed(stale)}.`,
        ]
      : []),
    ...chosen.filter(isMirrored).flatMap((pair) => pair.problem?.what ?? []),
    ...(absent.length > 0 ? [`These topics were never copied: ${listed(absent)}.`] : []),
    ...(ofConnect.length > 0
      ? [
          `The source offsets of Connect in ${listed(ofConnect)} may be ahead of the records that have arrived.`,
        ]
      : []),
    ...namesOf(chosen)
      .filter(isConnectConfigs)
      .map(
        (topic) =>
          `After the fail-over, Connect workers here start the connectors in ${topic}. Stop the source's workers first.`,
      ),
    ...found.remarks,
  ]
}
