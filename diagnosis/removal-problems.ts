/** Finds the records whose files somebody has removed. Each kind of finding stands once, for all partitions. */
import type { RemovedRecords, Symptoms } from '../common/runtime/symptoms.ts'
import { counted, nounFor } from '../common/runtime/words.ts'
import type { Problem } from './known-problems.ts'
import { say } from './steps.ts'

const RUNBOOK = 'docs/runbooks/removed-files.md'
const NAMED_RANGES = 3
const READ_AGAIN = 'A group that has skipped them reads them later only if you reset its offsets.'

type Report = RemovedRecords & { readonly broker: number }

export function removalProblems(brokers: readonly Pick<Symptoms, 'broker' | 'removed'>[]): Problem[] {
  const reports = brokers
    .flatMap(({ broker, removed = [] }) => removed.map((one) => ({ ...one, broker })))
    .sort((a, b) => urgency(b) - urgency(a) || a.topic.localeCompare(b.topic) || a.partition - b.partition)
  const { lost, open } = Object.groupBy(reports, ({ state }) => (state === 'lost' ? state : 'open'))
  return [...(lost ? [lostRecords(lost)] : []), ...(open ? [incompleteReplicas(open)] : [])]
}

function urgency({ consumers, state, isCompacted }: Report): number {
  return (consumers ? 4 : 0) + (state === 'copying' ? 0 : 2) + Number(isCompacted)
}

function rangeOf({ offset, endOffset, topic, partition }: Report): string {
  return `offsets ${offset} to ${endOffset - 1} of ${topic}-${partition}`
}

function topicsOf(reports: readonly Report[]): string[] {
  return [...new Set(reports.map(({ topic }) => topic))]
}

function more(count: number, what: string): string {
  return count > 0 ? `, and ${counted(count, `more ${what}`)}` : ''
}

function missingState(reports: readonly Report[]): string {
  const topics = topicsOf(reports.filter(({ isCompacted }) => isCompacted))
  if (topics.length === 0) return ''
  const groups = topics.includes('__consumer_offsets') ? ' Groups may have lost their committed offsets.' : ''
  const schemas = topics.includes('_schemas')
    ? ` A running schema registry may have the last copy of the schemas. Before you restart one, follow ${RUNBOOK}#schemas-are-lost`
    : ''
  return ` State may be missing in ${topics.slice(0, NAMED_RANGES).join(', ')}: keys can be gone, or have an older value.${groups}${schemas}`
}

function lostRecords(reports: readonly Report[]): Problem {
  const ranges = reports.slice(0, NAMED_RANGES).map(rangeOf).join(', ')
  return {
    kind: 'records-lost',
    names: { topics: topicsOf(reports) },
    count: reports.length,
    text: `records are lost: ${ranges}${more(reports.length - NAMED_RANGES, 'range')}`,
    why: `consumers continue after these offsets.${missingState(reports)}`,
  }
}

function incompleteReplicas(reports: readonly Report[]): Problem {
  const worst = reports[0]!
  const { broker, brokers, state, consumers } = worst
  const others = `${nounFor(brokers.length, 'broker')} ${brokers.join(', ')}`
  const maySkip = state !== 'copying' && state !== 'no-space'
  const advice =
    state === 'copying'
      ? `wait: broker ${broker} is copying them from ${others}. Remove no files there`
      : state === 'no-space'
        ? `the records are still on ${others}, but the disks are too full to copy them. Enlarge the disks, or give up old records on all replicas: ${RUNBOOK}#no-space-for-the-copy`
        : brokers.length === 0
          ? 'the bucket may have them, but does not answer: docs/runbooks/bucket.md'
          : `start ${others}, which may still have them. If that is not possible: ${RUNBOOK}#a-replica-does-not-answer`
  return {
    kind: 'replica-incomplete',
    names: { topics: topicsOf(reports) },
    text: `broker ${broker} lacks ${rangeOf(worst)}${more(reports.length - 1, 'range')}`,
    ...(consumers === 'wait' && {
      why: `no intact replica can lead, so consumers wait at these offsets.${maySkip ? ` They may skip them after 30 s (replica.lag.time.max.ms). ${READ_AGAIN}` : ''}`,
    }),
    ...(consumers === 'skip' && {
      why: `consumers skip these records. ${READ_AGAIN}${missingState([worst])}`,
    }),
    ...(consumers && state !== 'copying' && { severity: 'critical' }),
    ...say(advice),
  }
}
