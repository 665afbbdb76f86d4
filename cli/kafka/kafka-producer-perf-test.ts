/** kafka-producer-perf-test: measures how fast a cluster takes records. */
import type { Producer } from '../../client/producer/producer.ts'
import { clientProperties, CONNECTION_OPTIONS, OUTPUT_OPTION, type Pairs, wantsJson } from '../connect.ts'
import { exceptionOf, ToolError, UsageError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import {
  deprecation,
  JAVA_DEFAULTS,
  openProducer,
  PRODUCER_CONFIG_OPTION,
  producerConfigOf,
} from '../produce.ts'
import { metricsTable } from '../text/metrics-table.ts'
import { defineTool } from '../tool.ts'
import { runLoad } from './kafka-producer-perf-test/load.ts'
import { type Payloads, piecesOf, randomLetters, risingNumbers } from './kafka-producer-perf-test/payloads.ts'
import { summaryLine } from './kafka-producer-perf-test/tally.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  topic: { value: 'TOPIC', help: 'The topic that gets the records.' },
  'num-records': { value: 'COUNT', help: 'The number of records to send.' },
  throughput: { value: 'RATE', help: 'The maximum number of records per second, or -1 for no limit.' },
  'record-size': { value: 'BYTES', help: 'Send random capital letters, this many in each record.' },
  'payload-file': { value: 'FILE', help: 'Send a random line of this text file in each record.' },
  'payload-delimiter': {
    value: 'PATTERN',
    help: 'What separates the payloads in the file. Default: the end of a line.',
  },
  'payload-monotonic': { help: 'Send the numbers 0, 1, 2 and so on.' },
  'command-property': {
    value: 'KEY=VALUE…',
    manyValues: true,
    help: 'Settings of the producer, such as acks=1 linger.ms=10. They replace those in --command-config.',
  },
  'transactional-id': { value: 'ID', help: 'Send in transactions, with this id.' },
  'transaction-duration-ms': {
    value: 'MS',
    help: 'Send in transactions, and commit each after this time. Default: 3000.',
  },
  'warmup-records': { value: 'COUNT', help: 'Print a second summary that leaves out the first records.' },
  'reporting-interval': { value: 'MS', help: 'The time between two lines of progress. Default: 5000.' },
  'print-metrics': { help: "Print the producer's metrics at the end." },
  ...OUTPUT_OPTION,
  'producer-props': {
    value: 'KEY=VALUE…',
    manyValues: true,
    help: 'The deprecated name of --command-property.',
  },
  ...PRODUCER_CONFIG_OPTION,
} as const satisfies OptionTable
type Name = keyof typeof OPTIONS

const PAYLOAD_OPTIONS = ['record-size', 'payload-file', 'payload-monotonic'] as const
const RENAMED: readonly (readonly [Name, Name])[] = [
  ['producer-props', 'command-property'],
  ['producer.config', 'command-config'],
]
const TRANSACTION_MS = 3000
const REPORT_EVERY_MS = 5000
/** No broker takes a larger record. */
const MAX_RECORD_BYTES = 2 ** 31 - 1

export const tool = defineTool({
  summary: 'Sends records as fast as it may, and prints their rate and their latency.',
  examples: {
    '--bootstrap-server localhost:9092 --topic test --num-records 1000000 --record-size 100 --throughput -1':
      'Find the highest rate',
    '--bootstrap-server localhost:9092 --topic test --num-records 60000 --record-size 1000 --throughput 1000 --command-property linger.ms=0':
      'Measure the latency at a given rate',
  },
  shortenedNames: true,
  options: OPTIONS,
  async run(given, terminal) {
    const isJson = wantsJson(given)
    const say = (line: string): void => (isJson ? terminal.err(line) : terminal.out(line))
    const plan = planOf(given)
    const payloads = await payloadsOf(given, plan.records, say)
    for (const [former, present] of RENAMED) if (given.has(former)) say(deprecation(former, present))
    const properties = await clientProperties(given, terminal, {
      defaults: defaultsOf(given),
      overrides: await overridesOf(given),
    })
    const producer = await openProducer(given, terminal, properties)
    if (plan.warmupRecords > 0)
      say(
        `Warmup first ${plan.warmupRecords} records. Steady state results will print after the complete test summary.`,
      )

    const startMs = Date.now()
    const { all, steadyState } = await runLoad(producer, {
      ...plan,
      payloads,
      transactionMs: producer.settings.transactionalId === undefined ? undefined : plan.transactionMs,
      onProgress: say,
      onFailure: (error) => terminal.err(exceptionOf(error)),
    })

    const metrics = given.has('print-metrics') ? metricsOf(producer, Date.now() - startMs) : undefined
    const { failedRecords } = producer.metrics
    if (isJson) terminal.json({ ...all, failedRecords, steadyState, metrics })
    else {
      say(summaryLine(all, 'records'))
      if (steadyState !== undefined) say(summaryLine(steadyState, 'steady state records'))
      if (metrics !== undefined) say(metricsTable('producer-metrics', properties.text('client.id')!, metrics))
    }
    return failedRecords > 0 ? 1 : 0
  },
})

function planOf(given: Given<Name>): {
  topic: string
  records: number
  warmupRecords: number
  perSecond: number
  transactionMs: number
  reportEveryMs: number
} {
  const [topic, , throughput] = (['topic', 'num-records', 'throughput'] as const).map((name) =>
    given.required(name),
  )
  const [records, warmupRecords] = [positive(given, 'num-records')!, given.integer('warmup-records') ?? 0]
  const perSecond = Number(throughput!.trim() || NaN)
  if (Number.isNaN(perSecond))
    throw new UsageError(`--throughput must be a number, or -1 for no limit, not "${throughput}".`)
  if (warmupRecords >= records)
    throw new UsageError(
      'The value for --warmup-records must be strictly fewer than the number of records in the test, --num-records.',
    )
  for (const [former, present] of RENAMED)
    if (given.has(former) && given.has(present))
      throw new UsageError(`--${present} and --${former} cannot be specified together.`)
  return {
    topic: topic!,
    records,
    warmupRecords,
    perSecond,
    transactionMs: positive(given, 'transaction-duration-ms') ?? TRANSACTION_MS,
    reportEveryMs: positive(given, 'reporting-interval') ?? REPORT_EVERY_MS,
  }
}

function positive(given: Given<Name>, name: Name): number | undefined {
  const value = given.integer(name)
  if (value !== undefined && value <= 0) throw new UsageError(`--${name} should be greater than zero.`)
  return value
}

async function payloadsOf(
  given: Given<Name>,
  records: number,
  say: (line: string) => void,
): Promise<Payloads> {
  if (PAYLOAD_OPTIONS.filter((name) => given.has(name)).length !== 1)
    throw new UsageError('Give exactly one of --record-size, --payload-file and --payload-monotonic.')
  const [bytes, file] = [positive(given, 'record-size'), given.text('payload-file')]
  if (file !== undefined) return piecesOf(file, given.text('payload-delimiter'), say)
  if (bytes === undefined) return risingNumbers
  if (bytes > MAX_RECORD_BYTES)
    throw new UsageError(`--record-size must be at most ${MAX_RECORD_BYTES}, not ${bytes}.`)
  return randomLetters(bytes, records)
}

function defaultsOf(given: Given<Name>): Pairs {
  const id = given.has('transaction-duration-ms') ? `performance-producer-${crypto.randomUUID()}` : undefined
  return [...JAVA_DEFAULTS, ['client.id', 'perf-producer-client'], ...transactionalId(id)]
}

async function overridesOf(given: Given<Name>): Promise<Pairs> {
  const wrong = [...given.all('producer-props'), ...given.all('command-property')].find(
    (pair) => !/^[^=]+=./s.test(pair),
  )
  if (wrong !== undefined) throw new ToolError(`Invalid property: ${wrong}`)
  return [
    ...(await producerConfigOf(given)),
    ...given.pairs('producer-props'),
    ...given.pairs('command-property'),
    ...transactionalId(given.text('transactional-id')),
  ]
}

function transactionalId(id: string | undefined): Pairs {
  return id === undefined ? [] : [['transactional.id', id]]
}

/** The metrics of Java's producer that ours also has, by their names there. */
function metricsOf({ metrics, settings }: Producer, elapsedMs: number): Record<string, number> {
  const counter = (name: string, total: number): Record<string, number> => ({
    [`${name}-rate`]: (1000 * total) / Math.max(elapsedMs, 1),
    [`${name}-total`]: total,
  })
  return {
    'batch-size-avg': metrics.wireBytes / metrics.batches,
    ...counter('batch-split', metrics.splitBatches),
    'buffer-available-bytes': settings.bufferBytes - metrics.bufferedBytes,
    'buffer-total-bytes': settings.bufferBytes,
    'compression-rate-avg': metrics.wireBytes / metrics.plainBytes,
    ...counter('outgoing-byte', metrics.wireBytes),
    ...counter('record-error', metrics.failedRecords),
    ...counter('record-retry', metrics.retriedRecords),
    ...counter('record-send', metrics.records),
    'record-size-avg': metrics.plainBytes / metrics.records,
    'records-per-request-avg': metrics.records / metrics.requests,
    'request-latency-avg': metrics.requestMs / metrics.requests,
    ...counter('request', metrics.requests),
    'request-size-avg': metrics.wireBytes / metrics.requests,
  }
}
