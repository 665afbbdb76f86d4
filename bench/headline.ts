/** Summarizes the tables of BENCHMARKS.md: its headline, the rows that Apache Kafka wins, and the figures of the README. */
import { markdownTable, tablesIn } from './markdown.ts'

/** The text of each part of BENCHMARKS.md, by its name. */
export type Parts = ReadonlyMap<string, string>

interface Headline {
  readonly what: string
  /** The section, and the beginnings of the first two cells of the row there. */
  readonly part: string
  readonly row: readonly [string, string]
  readonly inReadme?: true
}

const HEADLINES: readonly Headline[] = [
  {
    what: 'records that three brokers take in, MB/s',
    part: 'replication',
    row: ['1000 B, acks=all, 12 partitions', 'produced'],
    inReadme: true,
  },
  {
    what: 'processor time for that, seconds per GB',
    part: 'replication',
    row: ['1000 B, acks=all, 12 partitions', 'processor'],
  },
  {
    what: 'records that a consumer reads from one broker, MB/s',
    part: 'consume',
    row: ['perf test consumes 1000 B, 12 partitions', 'consumed'],
  },
  {
    what: 'from producer to consumer, 99 % within, ms',
    part: 'latency',
    row: ['end to end at 500 records/s', 'p99,'],
  },
  {
    what: 'memory of one idle broker, MiB',
    part: 'resources',
    row: ['one server', 'resident memory, idle'],
    inReadme: true,
  },
  { what: 'start of a broker, s', part: 'resources', row: ['one server', 'start-up'] },
  {
    what: 'processor time of `kafka-topics --list` from the tarball, ms',
    part: 'tools',
    row: ['kafka-topics --list', 'processor'],
    inReadme: true,
  },
  {
    what: 'pause of a producer after `kill -9` of the leader, s',
    part: 'failover',
    row: ['kill -9 of the leader', 'gap'],
    inReadme: true,
  },
  {
    what: 'failed sends during a planned restart',
    part: 'failover',
    row: ['planned restart of the leader', 'kcat: failed sends'],
  },
]

/** A row that has figures of both servers. */
interface Comparison {
  readonly name: string
  readonly measure: string
  /** The part `cores` has a figure for each number of processes. */
  readonly ours: readonly string[]
  readonly kafka: string
}

export function headlineTable(parts: Parts): string {
  return tableOf(HEADLINES, parts, '')
}

export function readmeTable(parts: Parts): string {
  return tableOf(
    HEADLINES.filter(({ inReadme }) => inReadme),
    parts,
    'BENCHMARKS.md',
  )
}

export function lossesTable(parts: Parts): string {
  const rows = [...parts].flatMap(([part, text]) =>
    comparisonsIn(text)
      .filter(isLoss)
      .map(({ name, measure, ours, kafka }) => [
        `[${part}](#${part})`,
        name,
        measure,
        ours.join(' / '),
        kafka,
      ]),
  )
  return markdownTable([['section', 'case', 'measure', 'brokerkit', 'Apache Kafka'], ...rows])
}

/** The links lead to `page`. Rows of parts that were never run are left out. */
function tableOf(headlines: readonly Headline[], parts: Parts, page: string): string {
  const rows = headlines.flatMap(({ what, part, row }) => {
    const text = parts.get(part) ?? ''
    const found = comparisonsIn(text).find(
      ({ name, measure }) => name.startsWith(row[0]) && measure.startsWith(row[1]),
    )
    return found === undefined
      ? []
      : [[what, found.ours[0]!, found.kafka, `[${hardwareIn(text)}](${page}#${part})`]]
  })
  return markdownTable([['', 'brokerkit', 'Apache Kafka', 'measured on'], ...rows])
}

/** Reads the line about the machine that keep.ts writes. */
function hardwareIn(text: string): string {
  const [, cores, model] = /^(\d+) × (.*), \d+ GiB,/m.exec(text) ?? []
  if (model === undefined) throw new Error('a section of BENCHMARKS.md does not name its machine')
  return `${cores} cores, ${model.replaceAll(/\((?:R|TM)\)| Processor| @/g, '')}`
}

/** A table names its measures in the second column. A table of one measure names it above the first column. */
function comparisonsIn(text: string): Comparison[] {
  const figure = (cell: string): string => cell.split(' ')[0]!
  return tablesIn(text).flatMap(({ heading, rows }) => {
    const kafka = heading.findIndex((title) => title.startsWith('Apache Kafka'))
    return rows
      .filter((cells) => kafka !== -1 && cells[kafka] !== '')
      .map((cells) => ({
        name: cells[0]!,
        measure: heading[1] === 'measure' ? cells[1]! : heading[0]!,
        ours: cells.filter((_cell, column) => /^(?:ours|\d+ process)/.test(heading[column]!)).map(figure),
        kafka: figure(cells[kafka]!),
      }))
  })
}

/** More is better for a rate. Less is better for every other measure. */
function isLoss({ measure, ours, kafka }: Comparison): boolean {
  const valueOf = (figure: string): number => Number(figure.replaceAll(',', ''))
  return ours
    .map(valueOf)
    .some((value) => (measure.endsWith('/s') ? value < valueOf(kafka) : value > valueOf(kafka)))
}
