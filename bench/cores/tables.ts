/** Turns the rounds of the part `cores` into its tables, and compares them with the goals. */
import { median } from '../measures.ts'
import type { PartResults } from '../parts.ts'
import { markdownTable, summaryOf } from '../report.ts'
import { type Idle, IDLE_PARTITIONS } from './idle.ts'
import {
  CONNECTIONS,
  FETCHED_BYTES,
  MANY_BATCHES,
  MAX_WRITTEN_BYTES,
  RECORD_BYTES,
  type Round,
  UNDER_WAY,
} from './loads.ts'
import { type ServerKind, titleOf } from './servers.ts'

export const KINDS: readonly ServerKind[] = [1, 2, 4, 'kafka']
const OURS = [1, 2, 4] as const

/** The machines that the product is made for, and the processes that `broker.processes=auto` starts on them. */
const LARGE_MACHINE = { cores: 8, processes: 4 } as const

export interface LoadResult {
  readonly load: string
  readonly rounds: Readonly<Record<ServerKind, readonly Round[]>>
}

/** A value as it is shown, and whether it reaches its goal. */
interface Judged {
  readonly text: string
  readonly reached: boolean
}

const MiB = 2 ** 20
const METHOD = `The client sends requests that are encoded already, over ${CONNECTIONS} connections with ${UNDER_WAY} requests under way on each (one in "one at a time").
It checks the size and the error codes of each response, and decodes nothing else. Each connection has partitions of its own, and the
connections are spread evenly over the brokers. Records have ${RECORD_BYTES} bytes, and the replication factor is 1. A round writes at most
${MAX_WRITTEN_BYTES / MiB} MiB, and fetches read ${FETCHED_BYTES / MiB} MiB from the page cache in order, so the disk's speed does not count. "2 processes" means \`broker.processes=2\`.`

/** `cores`: those of this machine. */
export function tablesOf(
  results: readonly LoadResult[],
  idle: Idle | undefined,
  cores: number,
): Omit<PartResults, 'values'> {
  const compared = results.map((result) => ({ load: result.load, ...ratiosOf(result) }))
  const limits = limitsOf(results, idle)
  const judged = [...compared.flatMap(({ two, best, large }) => [two, best, large]), ...limits]
  const parts = [
    ...(results.length === 0
      ? []
      : [METHOD, ...measuredTables(results, cores), ...comparedTables(compared, cores)]),
    ...(limits.length === 0 ? [] : ['### Limits', limitsTable(limits)]),
  ]
  return { summary: summaryOf(judged.map(({ reached }) => reached)), tables: parts.join('\n\n') }
}

function middle({ rounds }: LoadResult, kind: ServerKind, value: keyof Round): number {
  return median(rounds[kind].map((round) => round[value]))
}

function whole(value: number): string {
  return Math.round(value).toLocaleString('en-US')
}

function measuredTables(results: readonly LoadResult[], cores: number): string[] {
  const table = (cell: (result: LoadResult, kind: ServerKind) => string): string =>
    markdownTable([
      ['load', ...KINDS.map(titleOf)],
      ...results.map((result) => [result.load, ...KINDS.map((kind) => cell(result, kind))]),
    ])
  return [
    '### Measured',
    `Requests a second. The client runs on the same ${cores} cores, and took the share of them that stands in parentheses.`,
    table((result, kind) => {
      const perSecond = middle(result, kind, 'perSecond')
      const clientShare = (perSecond * middle(result, kind, 'clientMicros')) / 1e6 / cores
      return `${whole(perSecond)} (${whole(100 * clientShare)} %)`
    }),
    'Processor time of a request in µs, in all processes of the server together.',
    table((result, kind) => middle(result, kind, 'serverMicros').toFixed(1)),
  ]
}

interface Ratios {
  readonly two: Judged
  readonly best: Judged
  readonly large: Judged
  /** Requests a second on the large machine: ours, and Apache Kafka's. */
  readonly largeRates: readonly [number, number]
}

const GOALS = { two: 1.8, best: 2, large: 1.5 } as const

function ratiosOf(result: LoadResult): Ratios {
  const rate = (kind: ServerKind): number => middle(result, kind, 'perSecond')
  const fastest = OURS.reduce((one, other) => (rate(other) > rate(one) ? other : one))
  const { cores, processes } = LARGE_MACHINE
  const ours = (processes * 1e6) / middle(result, processes, 'serverMicros')
  const kafka = (cores * 1e6) / middle(result, 'kafka', 'serverMicros')
  return {
    two: atLeast(rate(2) / rate(1), GOALS.two),
    best: atLeast(rate(fastest) / rate('kafka'), GOALS.best, ` (${titleOf(fastest)})`),
    large: atLeast(ours / kafka, GOALS.large),
    largeRates: [ours, kafka],
  }
}

function atLeast(ratio: number, goal: number, note = ''): Judged {
  const reached = ratio >= goal
  return { text: `${ratio.toFixed(2)}${note}, ${reached ? 'reached' : 'missed'}`, reached }
}

function comparedTables(compared: readonly (Ratios & { readonly load: string })[], cores: number): string[] {
  const { cores: largeCores, processes } = LARGE_MACHINE
  return [
    `Ratios of the measured rates. The processes share the ${cores} cores with the client, which limits what a second process can add.`,
    markdownTable([
      ['load', `2 processes / 1, goal ≥ ${GOALS.two}`, `our fastest / Apache Kafka, goal ≥ ${GOALS.best}`],
      ...compared.map(({ load, two, best }) => [load, two.text, best.text]),
    ]),
    `### Computed for ${largeCores} cores`,
    `These rates are not measured. They are cores divided by the processor time of a request, so they assume that this time stays the same,
and that neither disk nor network is the limit. Ours has ${processes} cores, one for each of the ${processes} processes that \`broker.processes=auto\` starts
on such a machine. Apache Kafka has all ${largeCores}. The last column is for \`broker.processes=${largeCores}\`, with the processor time of ${processes} processes.`,
    markdownTable([
      [
        'load',
        'ours, requests/s',
        'Apache Kafka',
        `ratio, goal ≥ ${GOALS.large}`,
        `ratio with ${largeCores} processes`,
      ],
      ...compared.map(({ load, largeRates: [ours, kafka], large }) => {
        const withAllCores = (ours * largeCores) / processes / kafka
        return [load, whole(ours), whole(kafka), large.text, withAllCores.toFixed(2)]
      }),
    ]),
  ]
}

interface Limit extends Judged {
  readonly what: string
  readonly atMost: number
}

function limitsOf(results: readonly LoadResult[], idle: Idle | undefined): Limit[] {
  const limit = (what: string, value: number, digits: number, atMost: number): Limit => ({
    what,
    atMost,
    text: value.toFixed(digits),
    reached: value <= atMost,
  })
  const many = results.find(({ load }) => load === MANY_BATCHES)
  const filled = `${whole(IDLE_PARTITIONS)} partitions`
  return [
    many && limit(`${MANY_BATCHES}, 1 process: processor, µs`, middle(many, 1, 'serverMicros'), 1, 60),
    idle && limit('4 idle processes, no topic: processor, % of a core', idle.emptyPercent, 2, 1),
    idle && limit(`4 idle processes, ${filled}: processor, % of a core`, idle.filledPercent, 2, 1),
    idle &&
      limit(`4 processes, ${filled} with a record each: resident memory, MiB`, idle.residentMiB, 0, 5120),
  ].filter((one) => one !== undefined)
}

function limitsTable(limits: readonly Limit[]): string {
  return markdownTable([
    ['measure', 'ours', 'goal', ''],
    ...limits.map(({ what, text, atMost, reached }) => [
      what,
      text,
      `≤ ${atMost}`,
      reached ? 'reached' : 'missed',
    ]),
  ])
}
