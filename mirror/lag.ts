/** Measures how far each partition is behind the source, in offsets and in time. */
import { LATEST } from '../client/admin/offsets.ts'
import type { MirrorProblem } from '../common/mirror.ts'
import { counted, listed } from '../common/runtime/words.ts'
import { isChangelog } from './application-topics.ts'
import { isInternal, type Mirror } from './mirror.ts'
import type { LagSnapshot, PartitionLag, TopicLag } from './notes.ts'
import { command } from './problems.ts'
import { type Offsets, offsetsOf } from './topic-admin.ts'
import { lateWrites, lostCopy, unfinishedEnd } from './topic-problems.ts'
import { hasEnded, isMirrored, type TopicPair, type TopicSnapshot } from './topics.ts'

/** A busy partition is never at the source's end. It has caught up if it reaches a goal within this time. */
const CAUGHT_UP_MS = 30_000

/** If a leader does not answer, its partitions keep the values of the last measurement. */
export async function measureLag(
  mirror: Mirror,
  { pairs, leftOut, sourceFailure }: TopicSnapshot,
): Promise<LagSnapshot> {
  const { source, target, store, clock } = mirror
  const nowMs = clock.now()
  const offered = pairs.flatMap((pair) => (pair.problem && isMirrored(pair) ? [] : (pair.theirs ?? [])))
  const sourceEnds = await offsetsOf(source, offered, LATEST).catch((): Offsets => new Map())
  const ends = await offsetsOf(
    target,
    pairs.filter(isMirrored).map(({ ours }) => ours),
    LATEST,
  )
  const last = store.get('survey')
  const former = new Map(last?.topics.map((topic) => [topic.name, topic]))
  const topics = pairs.map(({ name, state, ours, theirs }): TopicLag => {
    const id = (state !== 'waiting' && ours?.id) || ''
    const known = former.get(name)
    const before = known && ['', id].includes(known.id) ? known.partitions : []
    const sinceMs = store.get('topic', name)?.sinceMs ?? nowMs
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
          `The mirror's settings no longer name ${listed(unwanted)}. The copy continues until you cut the topic over, or delete it here with its records.`,
        ]
      : []),
    ...(others.length > 0
      ? [`The mirror leaves out ${counted(others.length, 'topic')} of the source: ${listed(others)}.`]
      : []),
  ]
  return {
    sourceSeenAtMs: sourceFailure ? (last?.sourceSeenAtMs ?? null) : nowMs,
    topics,
    leftOutChangelogs: sourceFailure ? last?.leftOutChangelogs : others.filter(isChangelog),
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

function withFailOver(found: MirrorProblem, pairs: readonly TopicPair[]): MirrorProblem {
  if (found.kind !== 'unreachable' || !pairs.some(isMirrored)) return found
  return { ...found, remedy: `${found.remedy} If the source is lost: ${command('fail-over')}` }
}

/**
 * Updates a partition's lag with the two end offsets. Record timestamps come from producers, so they cannot give the lag in time.
 * Instead, the source's end offset and the present time become a goal. Once our log reaches that offset, the copy is complete
 * as of that time, and gets the next goal.
 */
function advanced(
  before: PartitionLag,
  sourceEnd: number | undefined,
  found: number | undefined,
  nowMs: number,
): PartitionLag {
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
