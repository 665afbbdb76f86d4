/** Finds records that are lost or have a copy fewer: files were removed, a disk went back, or an election was unclean. Each cause stands once, for all partitions. */
import type { PartitionLoss, RemovedRecords, RevertedRecords, Symptoms } from '../common/runtime/symptoms.ts'
import { counted, nounFor, shellWord } from '../common/runtime/words.ts'
import type { Problem } from './known-problems.ts'
import { fix, type Fix, say } from './steps.ts'

const RUNBOOK = 'docs/runbooks/removed-files.md'
const RESTORE_RUNBOOK = 'docs/runbooks/restore-one-disk.md'
const NAMED_RANGES = 3
const READ_AGAIN = 'A group that has skipped them reads them later only if you reset its offsets.'

type Report = RemovedRecords & { readonly broker: number }
type Reverted = RevertedRecords & { readonly broker: number }

export function removalProblems(
  brokers: readonly Pick<Symptoms, 'broker' | 'removed' | 'reverted'>[],
): Problem[] {
  const reports = brokers
    .flatMap(({ broker, removed = [] }) => removed.map((one) => ({ ...one, broker })))
    .sort((a, b) => urgency(b) - urgency(a) || a.topic.localeCompare(b.topic) || a.partition - b.partition)
  const { lost, open } = Object.groupBy(reports, ({ state }) => (state === 'lost' ? state : 'open'))
  const { kept, unsure, gone, unclean } = Object.groupBy(
    brokers
      .flatMap(({ broker, reverted = [] }) => reverted.map((one) => ({ ...one, broker })))
      .sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition),
    ({ setAside, isUnclean }) =>
      setAside ? (setAside.isUnsure ? 'unsure' : 'kept') : isUnclean ? 'unclean' : 'gone',
  )
  return [
    lost && lostRecords(lost),
    kept && setAsideRecords(kept),
    gone && olderCopies(gone),
    unclean && uncleanElections(unclean),
    unsure && unsureRecords(unsure),
    open && incompleteReplicas(open),
  ].filter((problem) => problem !== undefined)
}

function urgency({ consumers, state, isCompacted }: Report): number {
  return (consumers ? 4 : 0) + (state === 'copying' ? 0 : 2) + Number(isCompacted)
}

function rangeOf({
  offset,
  endOffset,
  topic,
  partition,
}: Pick<Report, 'offset' | 'endOffset' | 'topic' | 'partition'>): string {
  return `offsets ${offset} to ${endOffset - 1} of ${topic}-${partition}`
}

function topicsOf(reports: readonly PartitionLoss[]): string[] {
  return [...new Set(reports.map(({ topic }) => topic))]
}

function more(count: number, what: string): string {
  return count > 0 ? `, and ${counted(count, `more ${what}`)}` : ''
}

function missingState(reports: readonly PartitionLoss[]): string {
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

function setAsideRecords(reports: readonly Reverted[]): Problem {
  return {
    kind: 'records-lost',
    about: 'set-aside',
    ...keptRanges(reports, 'acknowledged records are lost', 'Produce them again'),
    cause:
      'a replica without them has led and taken new records: after an unclean election, or because a disk or the quorum went back.',
    why: `consumers do not get them, and their offsets are used again.${missingState(reports)}`,
  }
}

function unsureRecords(reports: readonly Reverted[]): Problem {
  const action = 'Produce only those again that the topic lacks and their producer counts as sent'
  return {
    kind: 'records-set-aside',
    ...keptRanges(reports, 'records that may have been acknowledged are set aside', action),
  }
}

function keptRanges(reports: readonly Reverted[], what: string, action: string): Omit<Problem, 'kind'> {
  const ranges = [...new Set(reports.map((one) => rangeOf({ ...one, ...one.setAside! })))]
  return {
    names: { topics: topicsOf(reports) },
    count: ranges.length,
    text: `${what}: ${ranges.slice(0, NAMED_RANGES).join(', ')}${more(ranges.length - NAMED_RANGES, 'range')}`,
    ...readAgain(reports, action),
  }
}

function readAgain(reports: readonly Reverted[], action: string): Fix {
  const runbook = `${RESTORE_RUNBOOK}#the-leader-lacks-acknowledged-records`
  const keeper = reports.find((one) => one.setAside!.files.length > 0)
  if (keeper === undefined) return say(`the disk had no room to keep them. ${action}: ${runbook}`)
  const file = keeper.setAside!.files[0]!
  // The tool reads only files with the name of a segment.
  const copy = `${String(keeper.offset).padStart(20, '0')}.log`
  return fix`broker ${keeper.broker} has kept them. On its machine: [[cp ${shellWord(file)} ${copy}]], then [[kafka-dump-log --print-data-log --files ${copy}]]. ${action}. For further files: ${runbook}`
}

/** Returns one report of each partition, by `choose` from their offsets. The topics of users come first. */
function oneOfEach(all: readonly Reverted[], choose: (...offsets: number[]) => number): Reverted[] {
  return Array.from(
    Map.groupBy(all, ({ topic, partition }) => `${topic}-${partition}`).values(),
    (reports) => ({ ...reports[0]!, offset: choose(...reports.map(({ offset }) => offset)) }),
  ).sort((a, b) => +a.topic.startsWith('_') - +b.topic.startsWith('_'))
}

function lostTails(reports: readonly Reverted[], what: string): Problem {
  const tails = reports
    .slice(0, NAMED_RANGES)
    .map(({ topic, partition, offset }) => `${topic}-${partition} from offset ${offset} on`)
  return {
    kind: 'records-lost',
    names: { topics: topicsOf(reports) },
    count: reports.length,
    text: `${what}: ${tails.join(', ')}${more(reports.length - NAMED_RANGES, 'partition')}`,
  }
}

function uncleanElections(all: readonly Reverted[]): Problem {
  const reports = oneOfEach(all, Math.min)
  return {
    ...lostTails(reports, 'records may be lost after an unclean election'),
    about: 'unclean-election',
    cause:
      'kafka-leader-election or unclean.leader.election.enable let a replica lead that may lack acknowledged records.',
    why: `what was written from that offset on before the election is gone, and its offsets are used again.${missingState(reports)}`,
    ...say(
      `restore the records from the bucket, or produce them again. The finding ends after 24 hours, or with its topic: ${RESTORE_RUNBOOK}#an-unclean-election-may-have-lost-records`,
    ),
  }
}

function olderCopies(all: readonly Reverted[]): Problem {
  const brokers = [...new Set(all.map(({ broker }) => broker))].sort((a, b) => a - b)
  // The furthest copy leads.
  const reports = oneOfEach(all, Math.max)
  return {
    ...lostTails(reports, 'records may be lost'),
    about: 'older-copy',
    cause: `${nounFor(brokers.length, 'broker')} ${brokers.join(', ')} started from an older copy of a disk, and no other replica was in sync.`,
    why: `what only that disk took after the copy is gone, and its offsets are used again.${missingState(reports)}`,
    ...say(
      `keep the newer disk if you have it. Print its records and produce them again: ${RESTORE_RUNBOOK}#an-older-copy-of-a-log-directory-has-the-only-in-sync-replica`,
    ),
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
