/** kafka-consumer-perf-test: measures how fast one consumer reads. */
import type { Consumer } from '../../client/consumer/consumer.ts'
import type { ClientProperties } from '../../client/properties.ts'
import { clientProperties, connect, wantsJson } from '../connect.ts'
import { consumerConfigOf, openConsumer, topicsOf } from '../consume.ts'
import { messageOf } from '../failures.ts'
import type { Given } from '../options.ts'
import { metricsTable } from '../text/metrics-table.ts'
import { defineTool, type Terminal } from '../tool.ts'
import {
  deprecations,
  type Name,
  OPTIONS,
  type Plan,
  planOf,
  timeoutWarning,
} from './kafka-consumer-perf-test/options.ts'

const COLUMNS =
  'data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec'
const POLL_MS = 100
const MiB = 1024 * 1024

/** What has happened from the start of the test until `timeMs`. */
interface Tally {
  timeMs: number
  records: number
  bytes: number
  rebalanceMs: number
}

export const tool = defineTool({
  summary: 'Reads records as fast as it can, and prints their rate.',
  examples: {
    '--bootstrap-server localhost:9092 --topic test --num-records 1000000': 'Read a million records',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const [topics, isJson, isDetailed] = [
      await topicsOf(given),
      wantsJson(given),
      given.has('show-detailed-stats'),
    ]
    const say = (line: string): void => (isJson ? terminal.err(line) : terminal.out(line))
    const plan = planOf(given)
    const { date } = plan
    const properties = await propertiesOf(given, terminal)
    const consumer = openConsumer(await connect(given, terminal, properties), terminal, properties)
    deprecations(given).forEach(say)
    if (!given.has('hide-header') && (isDetailed || !isJson))
      say(`${isDetailed ? 'time, threadId' : 'start.time, end.time'}, ${COLUMNS}`)

    const stop = terminal.streams.stopSignal()
    const [start, end] = await measure(consumer, topics, plan, stop, (from, to) => {
      if (isDetailed) say(`${date(to.timeMs)}, 0, ${columnsOf(figuresOf(from, to), to)}`)
    })
    if (end.records < plan.records && !stop.aborted) say(timeoutWarning(plan))
    const figures = figuresOf(start, end)
    const metrics = given.has('print-metrics') ? metricsOf(consumer, figures) : undefined
    if (isJson) return terminal.json({ ...figures, metrics })
    if (!isDetailed) say(`${date(start.timeMs)}, ${date(end.timeMs)}, ${columnsOf(figures, end)}`)
    if (metrics !== undefined)
      say(metricsTable('consumer-fetch-manager-metrics', properties.text('client.id')!, metrics))
  },
  report(error, terminal) {
    terminal.err(messageOf(error))
  },
})

async function propertiesOf(given: Given<Name>, terminal: Terminal): Promise<ClientProperties> {
  return clientProperties(given, terminal, {
    defaults: [['client.id', 'perf-consumer-client']],
    overrides: [
      ...(await consumerConfigOf(given)),
      ...given.pairs('command-property'),
      ['group.id', given.text('group') ?? `perf-consumer-${Math.floor(Math.random() * 100_000)}`],
      ['max.partition.fetch.bytes', String(given.integer('fetch-size') ?? MiB)],
      ['auto.offset.reset', given.has('from-latest') ? 'latest' : 'earliest'],
      ['check.crcs', 'false'],
    ],
  })
}

async function measure(
  consumer: Consumer,
  topics: Parameters<Consumer['subscribe']>[0],
  plan: Plan,
  signal: AbortSignal,
  onInterval: (from: Tally, to: Tally) => void,
): Promise<[start: Tally, end: Tally]> {
  const start: Tally = { timeMs: Date.now(), records: 0, bytes: 0, rebalanceMs: 0 }
  const now = { ...start }
  let [reported, joinedFromMs, lastRecordMs] = [start, start.timeMs, start.timeMs]
  consumer.subscribe(topics, {
    onRevoked: () => (joinedFromMs = Date.now()),
    onAssigned() {
      if (!Number.isNaN(joinedFromMs)) now.rebalanceMs += Date.now() - joinedFromMs
      joinedFromMs = NaN
    },
  })
  while (now.records < plan.records && now.timeMs - lastRecordMs <= plan.timeoutMs && !signal.aborted) {
    const records = await consumer.poll({ timeoutMs: POLL_MS, signal })
    now.timeMs = Date.now()
    if (records.length === 0) continue
    lastRecordMs = now.timeMs
    now.records += records.length
    for (const { key, value } of records) now.bytes += (key?.length ?? 0) + (value?.length ?? 0)
    if (now.timeMs - reported.timeMs >= plan.intervalMs) onInterval(reported, (reported = { ...now }))
  }
  return [start, now]
}

type Figures = ReturnType<typeof figuresOf>

function figuresOf(from: Tally, to: Tally) {
  const [records, bytes, elapsedMs] = [
    to.records - from.records,
    to.bytes - from.bytes,
    to.timeMs - from.timeMs,
  ]
  const rebalanceMs = to.rebalanceMs - from.rebalanceMs
  const fetchMs = elapsedMs - rebalanceMs
  const rate = (amount: number, timeMs: number): number => (1000 * amount) / Math.max(timeMs, 1)
  return {
    startMs: from.timeMs,
    endMs: to.timeMs,
    records,
    bytes,
    recordsPerSecond: rate(records, elapsedMs),
    bytesPerSecond: rate(bytes, elapsedMs),
    rebalanceMs,
    fetchMs,
    fetchRecordsPerSecond: rate(records, fetchMs),
    fetchBytesPerSecond: rate(bytes, fetchMs),
  }
}

/** The amounts count from the start of the test, also in the row of an interval. */
function columnsOf(figures: Figures, total: Tally): string {
  const megabytes = (bytes: number): string => (bytes / MiB).toFixed(4)
  return [
    megabytes(total.bytes),
    megabytes(figures.bytesPerSecond),
    total.records,
    figures.recordsPerSecond.toFixed(4),
    figures.rebalanceMs,
    figures.fetchMs,
    megabytes(figures.fetchBytesPerSecond),
    figures.fetchRecordsPerSecond.toFixed(4),
  ].join(', ')
}

/** The metrics of Java's consumer that this tool can tell, by their names there. */
function metricsOf(consumer: Consumer, figures: Figures): Record<string, number> {
  return {
    'bytes-consumed-rate': figures.bytesPerSecond,
    'bytes-consumed-total': figures.bytes,
    'records-consumed-rate': figures.recordsPerSecond,
    'records-consumed-total': figures.records,
    'records-lag-max': consumer.assignment().reduce((most, one) => Math.max(most, consumer.lag(one) ?? 0), 0),
  }
}
