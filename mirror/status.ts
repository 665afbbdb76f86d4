/** Measures the lag, and sums up the notes of all nodes. */
import { LATEST } from '../client/admin/offsets.ts'
import type { MirroredTopic, MirrorProblem, MirrorStatus } from '../common/mirror.ts'
import { counted } from '../diagnosis/words.ts'
import type { Report } from './commands/reports.ts'
import { unverifiedGaps } from './copy/gaps.ts'
import { isInternal, type Mirror } from './mirror.ts'
import type { Survey, SurveyedPartition, SurveyedTopic } from './notes.ts'
import { command, distinct, listed, problem } from './problems.ts'
import { aclText } from './sync/acls.ts'
import { NO_GROUPS } from './sync/groups.ts'
import { startDelayMs } from './sync/log-starts.ts'
import {
  hasEnded,
  isMirrored,
  isRepartition,
  lateWrites,
  lostCopy,
  type Offsets,
  offsetsOf,
  type Pair,
  type Scene,
} from './topics.ts'

/** A busy partition is never at the source's end. It has caught up if it reaches a goal within this time. */
const CAUGHT_UP_MS = 30_000

/** What a silent cluster does not tell stays as the last survey had it. */
export async function survey(mirror: Mirror, { pairs, leftOut, sourceFailure }: Scene): Promise<Survey> {
  const { source, target, notes, clock } = mirror
  const nowMs = clock.now()
  const offered = pairs.flatMap((pair) => (pair.problem && isMirrored(pair) ? [] : (pair.theirs ?? [])))
  const sourceEnds = await offsetsOf(source, offered, LATEST).catch((): Offsets => new Map())
  const ends = await offsetsOf(
    target,
    pairs.filter(isMirrored).map(({ ours }) => ours),
    LATEST,
  )
  const last = notes.get('survey')
  const former = new Map(last?.topics.map((topic) => [topic.name, topic]))
  const topics = pairs.map(({ name, state, ours, theirs }): SurveyedTopic => {
    const id = (state !== 'waiting' && ours?.id) || ''
    const known = former.get(name)
    const before = known && ['', id].includes(known.id) ? known.partitions : []
    const sinceMs = notes.get('topic', name)?.sinceMs ?? nowMs
    const length = Math.max(ours?.partitions ?? 0, theirs?.partitions ?? before.length)
    const partitions = Array.from({ length }, (_, index) => {
      const fresh = {
        sourceEnd: 0,
        end: 0,
        completeAtMs: sinceMs,
        completeEnd: 0,
        isFirstCopy: true,
        goal: [sinceMs, 0],
      } as const
      return advanced(before[index] ?? fresh, sourceEnds.get(name)?.[index], ends.get(name)?.[index], nowMs)
    })
    return { name, id, state, partitions }
  })
  const names = new Set(pairs.map(({ name }) => name))
  if (sourceFailure)
    topics.push(...[...former.values()].filter(({ name, state }) => state === 'waiting' && !names.has(name)))
  const isOver = topics.length > 0 && topics.every(hasEnded)
  const unwanted = pairs.filter(({ name }) => !mirror.takesTopic(name)).map(({ name }) => name)
  const others = leftOut.filter((name) => !isInternal(name))
  const remarks = [
    ...(unwanted.length > 0
      ? [
          `The mirror's settings no longer name ${listed(unwanted)}. The copy goes on until you delete the topic here, or cut it over.`,
        ]
      : []),
    ...(others.length > 0
      ? [`The mirror leaves out ${counted(others.length, 'topic')} of the source: ${listed(others)}.`]
      : []),
  ]
  return {
    sourceSeenAtMs: sourceFailure ? (last?.sourceSeenAtMs ?? null) : nowMs,
    topics,
    problems: [
      ...(sourceFailure && !isOver ? [withFailOver(sourceFailure.problem, pairs)] : []),
      ...pairs.flatMap(
        (pair) =>
          pair.problem ??
          lostCopy(mirror, pair) ??
          unfinishedEnd(pair) ??
          lateWrites(mirror, pair, sourceEnds),
      ),
    ],
    remarks: sourceFailure ? (last?.remarks ?? []) : remarks,
  }
}

function unfinishedEnd({ name: topic, state }: Pair): MirrorProblem | undefined {
  if (state !== 'closing') return undefined
  const what = `A cut-over or fail-over of ${topic} has begun and not ended. The topic gets neither copies nor clients' records.`
  return problem(
    'unfinished',
    { topic },
    what,
    `If the command no longer runs, repeat it. To go on copying instead: ${command('resume', topic)}`,
  )
}

function withFailOver(found: MirrorProblem, pairs: readonly Pair[]): MirrorProblem {
  if (found.kind !== 'unreachable' || !pairs.some(isMirrored)) return found
  return { ...found, remedy: `${found.remedy} If the source is lost: ${command('fail-over')}` }
}

function advanced(
  before: SurveyedPartition,
  sourceEnd: number | undefined,
  found: number | undefined,
  nowMs: number,
): SurveyedPartition {
  const end = found ?? before.end
  if (sourceEnd === undefined || found === undefined)
    return { ...before, sourceEnd: sourceEnd ?? before.sourceEnd, end }
  const next = { ...before, sourceEnd, end, goal: [nowMs, sourceEnd] } as const
  if (end >= sourceEnd) return { ...next, completeAtMs: nowMs, completeEnd: sourceEnd, isFirstCopy: false }
  if (end === 0 && before.isFirstCopy) return { ...next, completeAtMs: nowMs, completeEnd: 0 }
  const [goalAtMs, goalEnd] = before.goal
  if (end < goalEnd) return { ...next, goal: before.goal }
  const hasCaughtUp = goalEnd > 0 && nowMs - goalAtMs < CAUGHT_UP_MS
  return {
    ...next,
    completeAtMs: goalAtMs,
    completeEnd: goalEnd,
    isFirstCopy: before.isFirstCopy && !hasCaughtUp,
  }
}

/** The notes of the nodes whose mirrors run, by node number. */
export function runningNodes({ notes, clock, patienceMs }: Mirror): Map<number, Report> {
  const fresh = notes.all('node').filter(([, { atMs }]) => Math.abs(clock.now() - atMs) < patienceMs)
  return new Map(fresh.map(([node, note]) => [Number(node), note]))
}

export const NOT_RUNNING = problem(
  'not-running',
  {},
  'No mirror reports to this cluster.',
  `To find the cause: npm run provision -- doctor. To start the mirror: ${command('start')}`,
)

export function statusOf(mirror: Mirror, found: Survey, nodes = runningNodes(mirror)): MirrorStatus {
  const { notes, source, clock } = mirror
  const { count, copiedAtMs, late, missing, early, lacking } = notes.get('groups') ?? NO_GROUPS
  const isOver = found.topics.length > 0 && found.topics.every(hasEnded)
  const open = new Set(found.topics.filter((topic) => !hasEnded(topic)).map(({ name }) => name))
  const reports = isOver ? [] : [...nodes.values()]
  // If the whole source is silent, its brokers and partitions need no lines of their own.
  const isSilent = found.problems.some(({ kind }) => kind === 'unreachable')
  const ofNodes = reports
    .flatMap(({ problems }) => problems)
    .filter(
      ({ topic, kind }) => (topic === undefined || open.has(topic)) && !(isSilent && kind === 'unreachable'),
    )
  const doubt = `A fail-over now would leave ${counted(early.length, 'group')} in doubt. They got their offsets while ${lacking} lacked records or had an open transaction.`
  const named = new Set(late.map(({ group }) => group))
  const waiting = missing
    .filter((group) => !named.has(group))
    .map((group) => ({ group, why: 'lacks offsets here, because the records come first.' }))
  return {
    source: source.settings.bootstrap.join(','),
    sourceSeenAtMs: found.sourceSeenAtMs,
    topics: found.topics.map((topic) => summaryOf(mirror, topic, clock.now())),
    groups: { count, copiedAtMs, late: isOver ? [] : [...late, ...waiting] },
    held: heldChanges(mirror, open),
    problems: distinct([
      ...(nodes.size === 0 && !isOver ? [NOT_RUNNING] : []),
      ...found.problems,
      ...ofNodes,
    ]),
    remarks: [
      ...new Set([
        ...found.remarks,
        ...unverifiedGaps(notes, found.topics),
        ...(early.length > 0 && !isOver ? [doubt] : []),
        ...reports.flatMap(({ remarks }) => remarks),
      ]),
    ],
  }
}

function summaryOf({ notes, patienceMs }: Mirror, topic: SurveyedTopic, nowMs: number): MirroredTopic {
  const { name, state, partitions } = topic
  const known = { name, state, partitions: partitions.length }
  if (hasEnded(topic))
    return { ...known, lag: notes.get('ended', name)?.lag ?? 0, lagMs: 0, isFirstCopy: false }
  const lag = partitions.reduce((sum, { sourceEnd, end }) => sum + Math.max(0, sourceEnd - end), 0)
  const ageMs = partitions.reduce((most, { completeAtMs }) => Math.max(most, nowMs - completeAtMs), 0)
  return {
    ...known,
    lag,
    lagMs: lag > 0 || ageMs > patienceMs ? ageMs : 0,
    isFirstCopy: partitions.some(({ isFirstCopy }) => isFirstCopy),
  }
}

export function heldChanges(mirror: Mirror, topics: ReadonlySet<string>): MirrorStatus['held'] {
  const { notes, settings } = mirror
  const ofTopics = notes
    .all('topic')
    .filter(([topic]) => topics.has(topic))
    .flatMap(([topic, { held, starts, written }]) => [
      ...Object.entries(held).map(([key, { value, sinceMs }]) => ({
        topic,
        what: `${topic} has ${key}=${value} at the source, and ${written[key]?.at(-1) || 'no cleanup at all'} here.`,
        dueAtMs: sinceMs + settings.delayMs,
      })),
      ...starts
        .filter(({ sinceMs }) => sinceMs > 0 && !isRepartition(topic))
        .slice(0, 1)
        .map(({ sinceMs }) => ({
          topic,
          what: `The source has deleted records of ${topic} that are still here.`,
          dueAtMs: sinceMs + startDelayMs(mirror, topic),
        })),
    ])
  const ofAcls = (topics.size > 0 && settings.acls ? (notes.get('acls') ?? []) : []).flatMap(
    ({ acl, goneSinceMs }) =>
      goneSinceMs === undefined
        ? []
        : {
            what: `The source has removed the ACL "${aclText(acl)}".`,
            dueAtMs: goneSinceMs + settings.delayMs,
          },
  )
  return [...ofTopics, ...ofAcls]
}
