/** Makes the first table of BENCHMARKS.md: a few rows of the sections below it, in words that need no explanation. */
import { markdownTable } from './report.ts'

interface Headline {
  readonly what: string
  /** The section, and the beginnings of the first two cells of the row there. */
  readonly part: string
  readonly row: readonly [string, string]
}

const HEADLINES: readonly Headline[] = [
  {
    what: 'records that three brokers take in, MB/s',
    part: 'replication',
    row: ['1000 B, acks=all, 12 partitions', 'produced'],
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
  { what: 'memory of an idle broker, MiB', part: 'resources', row: ['one server', 'resident memory, idle'] },
  { what: 'start of a broker, s', part: 'resources', row: ['one server', 'start-up'] },
  {
    what: 'processor time of `kafka-topics --list`, ms',
    part: 'tools',
    row: ['kafka-topics --list', 'processor'],
  },
  {
    what: 'pause of a producer after `kill -9` of the leader, s',
    part: 'failover',
    row: ['kill -9 of the leader', 'gap'],
  },
  {
    what: 'failed sends during a planned restart',
    part: 'failover',
    row: ['planned restart of the leader', 'kcat: failed sends'],
  },
]

/** `sections` has the text of each part. Rows of parts that were never run are left out. */
export function headlineTable(sections: ReadonlyMap<string, string>): string {
  const rows = HEADLINES.flatMap(({ what, part, row }) => {
    const found = cellsOf(sections.get(part) ?? '', row)
    return found === undefined ? [] : [[what, ...found, `[${part}](#${part})`]]
  })
  return markdownTable([['', 'brokerkit', 'Apache Kafka', 'more'], ...rows])
}

/** Returns the values of both servers in the row whose first two cells begin like this. */
function cellsOf(section: string, [first, second]: Headline['row']): readonly string[] | undefined {
  const [heading, ...rows] = section
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .map((line) =>
      line
        .slice(1, -1)
        .split('|')
        .map((cell) => cell.trim()),
    )
  const row = rows.find((cells) => cells[0]!.startsWith(first) && cells[1]!.startsWith(second))
  const columns = ['ours', 'Apache Kafka'].map(
    (name) => heading?.findIndex((cell) => cell.startsWith(name)) ?? -1,
  )
  return row === undefined || columns.includes(-1) ? undefined : columns.map((column) => row[column]!)
}
