/**
 * The part `failover`: measures for how long a producer gets no acknowledgements when the leader is killed, frozen,
 * disconnected from the network, or restarted as planned. If the machine allows it, each node has its own network
 * namespace. If not, the cases that disconnect a node are left out.
 *
 * The cases take turns until each one has had its trials, or until the time of the cluster is up. So a run always
 * ends. Apache Kafka takes most of a minute for most trials, and gets fewer of them.
 */
import { isInsideNamespaces, placeOfNode, setCable } from '../../tests/chaos/namespaces.ts'
import type { ContenderName } from '../contenders.ts'
import { NODES, startBenchCluster } from '../kafka-cluster.ts'
import { goal, type Goal } from '../goals.ts'
import { markdownTable } from '../markdown.ts'
import { median } from '../measures.ts'
import type { ClusterPart, PartOptions, PartResults } from '../parts.ts'
import { describeRatio, type Line } from '../report.ts'
import { overStarts, ratioOfMeans } from '../starts.ts'
import { type Fault, FAULTS } from './faults.ts'
import { Trials } from './trials.ts'

const TRIALS = { ours: 20, kafka: 3 }
const QUICK_TRIALS = { ours: 4, kafka: 1 }
const MINUTES = { ours: 14, kafka: 10 }
const RESTART = 'planned restart of the leader, which is the controller'
const P99_GOAL_SECONDS = 1
const HEADINGS = [
  'case',
  'measure',
  'ours: median',
  'worst',
  'trials',
  'Apache Kafka: median',
  'worst',
  'trials',
  'ratio of means',
]

const METHOD = `kcat (librdkafka) sends a record every 5 ms with acks=all to a partition with three replicas, of which two must be in
sync, with \`socket.timeout.ms=1000\` and back-offs of 20 to 100 ms, so that little of the time is its own; measured is the
longest gap between two acknowledgements. A planned restart has kcat, kafkajs and \`@platformatic/kafka\` at work at once,
each with its default retries and timeouts, from SIGTERM until the node's replica is in sync again. Nodes are network
namespaces; one is a broker and a member of etcd, or Apache Kafka's server in combined mode, with its default settings.`

/** One line of the table, with the values of all trials by cluster. */
interface Row extends Line {
  readonly digits: number
  /** The worst trial must be below this value. If it is 0, the worst trial must be 0. */
  readonly goal: number | undefined
  readonly ours: number[]
  readonly kafka: number[]
}

export const FAILOVER: ClusterPart = {
  name: 'failover',
  doc: 'how long producers wait when a leader is killed, frozen, unplugged or restarted',
  isolated: true,
  takesStarts: true,
  async run(options) {
    const failures: string[] = []
    const compare = async (order: readonly ContenderName[]): Promise<Row[]> => {
      const rows = new Rows()
      for (const name of order) await runCluster(name, options, rows, failures)
      return rows.all
    }
    return resultsOf(await overStarts(options.starts, options.report, compare, ratioOfMeans), failures)
  },
}

class Rows {
  readonly #rows = new Map<string, Row>()

  add(cluster: ContenderName, row: Omit<Row, 'ours' | 'kafka'>, value: number): void {
    const key = `${row.case} ${row.measure}`
    const known = this.#rows.get(key) ?? { ...row, ours: [], kafka: [] }
    known[cluster].push(value)
    this.#rows.set(key, known)
  }

  get all(): Row[] {
    return [...this.#rows.values()]
  }
}

type Case = (trials: Trials, rows: Rows) => Promise<string>

async function runCluster(
  name: ContenderName,
  options: PartOptions,
  rows: Rows,
  failures: string[],
): Promise<void> {
  const { quick, only, tools, report } = options
  const places = isInsideNamespaces() ? NODES.map(placeOfNode) : []
  const kind = options.against === undefined ? name : 'ours'
  const cases = casesOf(kind, places.length > 0).filter(([title]) => title.includes(only))
  const wanted = (quick ? QUICK_TRIALS : TRIALS)[kind]
  const count = Math.min(options.trials ?? wanted, kind === 'kafka' ? wanted : Infinity)
  const endMs = performance.now() + MINUTES[kind] * 60_000
  report(`${name}: starting three nodes`)
  const cluster = await startBenchCluster(name, { tools, places, report, against: options.against })
  const trials = new Trials(cluster, places.length > 0 ? setCable : undefined)
  try {
    for (let trial = 1; trial <= count; trial += 1) {
      for (const [title, run] of cases) {
        if (performance.now() > endMs) return report(`${name}: the time is up in trial ${trial}`)
        report(`${name}, trial ${trial}, ${title}: ${await run(trials, rows)}`)
      }
    }
  } catch (error) {
    // The values measured so far are worth keeping. The failure is reported together with them.
    failures.push(
      `${name === 'ours' ? 'Ours' : (options.against ?? 'Apache Kafka')} was given up: ${String(error).split('\n')[0]}`,
    )
    report(`${name}: ${String(error)}`)
  } finally {
    await trials.close()
    await cluster.stop()
  }
}

function casesOf(name: ContenderName, withCables: boolean): [title: string, run: Case][] {
  const faults = FAULTS.filter(
    ({ oursOnly, needsCable }) => (name === 'ours' || !oursOnly) && (withCables || !needsCable),
  )
  return [
    ...faults.map((fault): [string, Case] => [fault.name, (trials, rows) => runFault(fault, trials, rows)]),
    [RESTART, runRestart],
  ]
}

async function runFault(fault: Fault, trials: Trials, rows: Rows): Promise<string> {
  const seconds = await trials.gapOf(fault)
  const row = { case: fault.name, measure: 'gap, s', digits: 2, goal: fault.goalSeconds }
  rows.add(trials.cluster.name, row, seconds)
  return `${seconds.toFixed(2)} s`
}

async function runRestart(trials: Trials, rows: Rows): Promise<string> {
  const { name } = trials.cluster
  const restarts = await trials.restart()
  for (const { client, failed, p99Seconds, longestGapSeconds } of restarts) {
    const about = { case: RESTART, digits: 2 }
    rows.add(name, { ...about, measure: `${client}: failed sends`, digits: 0, goal: 0 }, failed)
    rows.add(name, { ...about, measure: `${client}: p99 of send, s`, goal: P99_GOAL_SECONDS }, p99Seconds)
    rows.add(name, { ...about, measure: `${client}: gap, s`, goal: undefined }, longestGapSeconds)
  }
  return restarts
    .map(
      ({ client, failed, p99Seconds, longestGapSeconds }) =>
        `${client} ${failed} failed, p99 ${p99Seconds.toFixed(2)} s, gap ${longestGapSeconds.toFixed(2)} s`,
    )
    .join('; ')
}

function resultsOf(rows: readonly Row[], failures: readonly string[]): PartResults {
  const table = markdownTable([HEADINGS, ...rows.map(cells)])
  const cables = isInsideNamespaces()
    ? []
    : [
        'Without network namespaces (they need Linux and root), no cable was pulled and all nodes shared the loopback.',
      ]
  return {
    goals: rows.flatMap(goalOf),
    text: [METHOD, ...cables, ...failures, table].join('\n\n'),
    values: rows,
  }
}

function goalOf(row: Row): Goal[] {
  if (row.goal === undefined) return []
  const worst = row.ours.length === 0 ? Infinity : Math.max(...row.ours)
  return [goal(`${row.case}, ${row.measure}, worst`, worst, row.goal === 0 ? '≤' : '<', row.goal)]
}

function cells(row: Row): string[] {
  const of = (values: readonly number[]): string[] =>
    values.length === 0
      ? ['', '', '0']
      : [median(values).toFixed(row.digits), Math.max(...values).toFixed(row.digits), String(values.length)]
  return [row.case, row.measure, ...of(row.ours), ...of(row.kafka), ratioCell(row)]
}

/** Empty if there is no ratio: a cluster had no trial, or no send failed. */
function ratioCell(row: Row): string {
  const ratios = row.ratioByStart ?? [ratioOfMeans(row)]
  if (!ratios.every((ratio) => ratio > 0 && ratio < Infinity)) return ''
  return row.ratioByStart === undefined ? ratios[0]!.toFixed(2) : describeRatio(row)
}
