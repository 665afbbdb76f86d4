/** Turns the status of the mirror into problems. All partitions with the same cause share one problem. */
import type { MirroredTopic, MirrorProblem, MirrorStatus } from '../common/mirror.ts'
import { counted } from '../common/runtime/words.ts'
import { spanText } from './group-problems.ts'
import type { Problem } from './known-problems.ts'
import { MAX_NAMED_TOPICS } from './partition-problems.ts'
import { fix, say } from './steps.ts'
import { inLine } from './words.ts'

const BEHIND_MS = 60_000
const MAX_CHARS = 1_000

/** Takes the body of the answer to GET /status. Returns null if that is no status. */
export function mirrorStatusIn(body: string): MirrorStatus | null {
  try {
    const status = JSON.parse(body) as MirrorStatus
    return Array.isArray(status.topics) && Array.isArray(status.problems) ? status : null
  } catch {
    return null
  }
}

export function mirroredTopics({ topics }: MirrorStatus): MirroredTopic[] {
  return topics.filter(({ state }) => state !== 'cut-over' && state !== 'failed-over')
}

export function mirrorProblems(status: MirrorStatus | null | undefined): Problem[] {
  if (!status) return []
  const byKind = Map.groupBy(status.problems, ({ kind }) => kind)
  const stopped = new Set(status.problems.map(({ topic }) => topic))
  const isAllStopped = status.problems.some(({ kind, topic }) => topic === undefined && STOP_ALL.has(kind))
  const going = isAllStopped ? [] : mirroredTopics(status).filter(({ name }) => !stopped.has(name))
  return [...Array.from(byKind.values(), reported), ...behind(going)]
}

const STOP_ALL = new Set<MirrorProblem['kind']>(['unreachable', 'wrong-source', 'not-running'])

function reported(alike: readonly MirrorProblem[]): Problem {
  const { kind, what, remedy } = alike[0]!
  const topics = [...new Set(alike.flatMap(({ topic }) => topic ?? []))]
  const where = topics.length === 0 ? undefined : namesText(topics)
  const more =
    alike.length === 1 ? '' : ` The mirror has ${counted(alike.length - 1, 'more problem')} of this kind.`
  return {
    ...(kind === 'late-writes' || kind === 'late-reads'
      ? {
          kind: 'mirror-late-writes',
          text:
            kind === 'late-reads'
              ? `a group still reads ${where} at the source`
              : `the source has records in ${where ?? 'a topic'} that did not arrive here`,
        }
      : { kind: 'mirror-stopped', text: `the mirror cannot copy ${where ?? 'from the source'}` }),
    about: kind,
    names: { topics: topics.slice(0, MAX_NAMED_TOPICS) },
    cause: inLine(what, MAX_CHARS) + more,
    // A remedy may delete records, so the page must not offer it as a command to copy.
    ...say(inLine(remedy, MAX_CHARS)),
  }
}

function behind(topics: readonly MirroredTopic[]): Problem[] {
  const late = topics
    .filter(({ lagMs, isFirstCopy }) => lagMs >= BEHIND_MS && !isFirstCopy)
    .toSorted((a, b) => b.lagMs - a.lagMs)
  return Array.from(
    Map.groupBy(late, ({ state }) => state === 'paused'),
    ([isPaused, own]): Problem => {
      const names = own.map(({ name }) => name)
      return {
        kind: 'mirror-behind',
        names: { topics: names.slice(0, MAX_NAMED_TOPICS) },
        text: `the mirror is ${spanText(own[0]!.lagMs)} behind in ${namesText(names)}`,
        ...(isPaused
          ? {
              about: 'paused',
              severity: 'notice',
              cause: 'somebody has paused it.',
              ...fix`to continue: [[npm run provision -- mirror resume]]`,
            }
          : fix`[[npm run provision -- mirror status]]; if the lag grows, raise mirror.maxRate, or check the network to the source`),
      }
    },
  )
}

function namesText([first, ...others]: readonly string[]): string {
  return inLine(first!) + (others.length === 0 ? '' : ` and ${counted(others.length, 'more topic')}`)
}

/** One line for `status`. */
export function mirrorText(status: MirrorStatus | null): string {
  if (status === null) return 'the lag is not known, because no mirror reports it'
  const topics = mirroredTopics(status)
  if (topics.length === 0) return 'no topic is mirrored'
  const lag = topics.reduce((sum, one) => sum + one.lag, 0)
  const lagMs = topics.reduce((most, one) => Math.max(most, one.lagMs), 0)
  const time = topics.some(({ isFirstCopy }) => isFirstCopy) ? 'first copy' : spanText(lagMs)
  return `${counted(topics.length, 'topic')}, ${counted(lag, 'offset')} behind (${time})`
}
