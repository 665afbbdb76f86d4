/** Builds the answer to `mirror status` from the measured lag and the reports of all nodes. */
import type { MirroredTopic, MirrorStatus } from '../common/mirror.ts'
import { counted } from '../common/runtime/words.ts'
import { isRepartition } from './application-topics.ts'
import type { Report } from './commands/reports.ts'
import { unverifiedGaps } from './copy/gaps.ts'
import type { Mirror } from './mirror.ts'
import type { LagSnapshot, TopicLag } from './notes.ts'
import { command, distinct, problem } from './problems.ts'
import { aclText } from './sync/acls.ts'
import { NO_GROUPS } from './sync/groups.ts'
import { startDelayMs } from './sync/log-starts.ts'
import { hasEnded } from './topics.ts'

/** The notes of the nodes whose mirrors run, by node number. */
export function runningNodes({ store, clock, staleAfterMs }: Mirror): Map<number, Report> {
  const fresh = store.all('node').filter(([, { atMs }]) => Math.abs(clock.now() - atMs) < staleAfterMs)
  return new Map(fresh.map(([node, note]) => [Number(node), note]))
}

export const NOT_RUNNING = problem(
  'not-running',
  {},
  'No mirror reports to this cluster.',
  `To find the cause: npm run provision -- doctor. To start the mirror: ${command('start')}`,
)

export function statusOf(mirror: Mirror, found: LagSnapshot, nodes = runningNodes(mirror)): MirrorStatus {
  const { store, source, clock } = mirror
  const { count, copiedAtMs, late, missing, early, lacking } = store.get('groups') ?? NO_GROUPS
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
      ...[...nodes.values()].flatMap(({ problems }) => problems).filter(({ kind }) => kind === 'late-reads'),
    ]),
    remarks: [
      ...new Set([
        ...found.remarks,
        ...unverifiedGaps(store, found.topics),
        ...(early.length > 0 && !isOver ? [doubt] : []),
        ...reports.flatMap(({ remarks }) => remarks),
      ]),
    ],
  }
}

function summaryOf({ store, staleAfterMs }: Mirror, topic: TopicLag, nowMs: number): MirroredTopic {
  const { name, state, partitions } = topic
  const known = { name, state, partitions: partitions.length }
  if (hasEnded(topic))
    return { ...known, lag: store.get('ended', name)?.lag ?? 0, lagMs: 0, isFirstCopy: false }
  const lag = partitions.reduce((sum, { sourceEnd, end }) => sum + Math.max(0, sourceEnd - end), 0)
  const ageMs = partitions.reduce((most, { completeAtMs }) => Math.max(most, nowMs - completeAtMs), 0)
  return {
    ...known,
    lag,
    lagMs: lag > 0 || ageMs > staleAfterMs ? ageMs : 0,
    isFirstCopy: partitions.some(({ isFirstCopy }) => isFirstCopy),
  }
}

/** The source's destructive changes that wait for the delay: configs, deleted records and removed ACLs. */
export function heldChanges(
  mirror: Mirror,
  topics: ReadonlySet<string>,
  isTrimmed: (topic: string) => boolean = () => false,
): MirrorStatus['held'] {
  const { store, settings } = mirror
  const ofTopics = store
    .all('topic')
    .filter(([topic]) => topics.has(topic))
    .flatMap(([topic, { held, starts, written }]) => [
      ...Object.entries(held).map(([key, { value, sinceMs }]) => ({
        topic,
        what: `${topic} has ${key}=${value} at the source, and ${written[key]?.at(-1) || 'no cleanup at all'} here.`,
        dueAtMs: sinceMs + settings.delayMs,
      })),
      ...starts
        .filter(({ sinceMs }) => sinceMs > 0 && !isRepartition(topic) && !isTrimmed(topic))
        .slice(0, 1)
        .map(({ sinceMs }) => ({
          topic,
          what: `The source has deleted records of ${topic} that are still here.`,
          dueAtMs: sinceMs + startDelayMs(mirror, topic),
        })),
    ])
  const ofAcls = (topics.size > 0 && settings.acls ? (store.get('acls') ?? []) : []).flatMap(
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
