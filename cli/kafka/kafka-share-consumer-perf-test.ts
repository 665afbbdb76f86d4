/** kafka-share-consumer-perf-test: measures how fast the members of a share group read and accept. */
import type { ShareConsumer } from '../../client/share/share-consumer.ts'
import { clientProperties, connect, CONNECTION_OPTIONS, wantsJson } from '../connect.ts'
import { closeShareConsumer, openShareConsumer } from '../consume-shares.ts'
import { consumerConfigOf } from '../consume.ts'
import { messageOf } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import { metricsTable } from '../text/metrics-table.ts'
import { defineTool, type Terminal } from '../tool.ts'
import {
  deprecations,
  OPTIONS as PERF,
  type Plan,
  planOf,
  timeoutWarning,
} from './kafka-consumer-perf-test/options.ts'

const GROUP = 'perf-share-consumer'
const OPTIONS = {
  ...CONNECTION_OPTIONS,
  topic: PERF.topic,
  'num-records': PERF['num-records'],
  group: {
    value: 'GROUP',
    help: `The share group to join. Unless it has share.auto.offset.reset=earliest, a new one reads only new records. Default: ${GROUP}.`,
  },
  threads: { value: 'COUNT', help: 'The number of consumers. They run in one thread. Default: 1.' },
  'fetch-size': { value: 'BYTES', help: 'The maximum bytes in one fetch. Default: 1048576.' },
  timeout: PERF.timeout,
  'command-property': PERF['command-property'],
  'show-consumer-stats': { help: 'Also print a row for each consumer.' },
  'show-detailed-stats': { help: 'Also print a row for each interval and consumer.' },
  'reporting-interval': PERF['reporting-interval'],
  'date-format': PERF['date-format'],
  'hide-header': PERF['hide-header'],
  'print-metrics': PERF['print-metrics'],
  output: PERF.output,
  'socket-buffer-size': PERF['socket-buffer-size'],
  messages: PERF.messages,
  'consumer.config': PERF['consumer.config'],
} as const satisfies OptionTable

const HEADER =
  'start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms'
const MAX_CONSUMERS = 1000
const POLL_MS = 100
const MiB = 1024 * 1024

/** What has been read from the start of the test until `timeMs`. */
interface Tally {
  timeMs: number
  records: number
  bytes: number
}

interface Member {
  readonly clientId: string
  readonly consumer: ShareConsumer
  readonly tally: Tally
}

export const tool = defineTool({
  summary: 'Reads and accepts the records of a share group as fast as it can, and prints their rate.',
  examples: {
    '--bootstrap-server localhost:9092 --topic test --num-records 1000000 --threads 4':
      'Read a million records with four consumers',
  },
  options: OPTIONS,
  async run(given, terminal) {
    const [topic, plan, isJson] = [given.required('topic'), planOf(given), wantsJson(given)]
    const say = (line: string): void => (isJson ? terminal.err(line) : terminal.out(line))
    const members = await membersOf(given, terminal)
    deprecations(given).forEach(say)
    if (!given.has('hide-header') && !isJson) say(HEADER)

    const stop = terminal.streams.stopSignal()
    const start: Tally = { timeMs: Date.now(), records: 0, bytes: 0 }
    const total = { ...start }
    const reads = members.map((member, index) => {
      member.consumer.subscribe(topic)
      return measure(member, total, plan, stop, (from, to) => {
        if (given.has('show-detailed-stats')) say(`${rowOf(plan, from, to)} for share consumer ${index + 1}`)
      })
    })
    await Promise.all(reads)
    total.timeMs = Date.now()
    for (const { consumer, tally } of members) {
      tally.timeMs = total.timeMs
      await consumer.commit().catch((error: Error) => terminal.log('WARN', error.message))
      await closeShareConsumer(consumer, terminal)
    }

    if (given.has('show-consumer-stats') && !isJson)
      for (const [index, { clientId, tally }] of members.entries())
        say(
          `Share consumer ${index + 1} having client id ${clientId} consumption metrics- ${rowOf(plan, start, tally)}`,
        )
    if (total.records < plan.records && !stop.aborted) say(timeoutWarning(plan))
    const consumers = members.map(({ clientId, tally }) => ({ clientId, ...figuresOf(start, tally) }))
    if (isJson) return terminal.json({ ...figuresOf(start, total), consumers })
    say(rowOf(plan, start, total))
    for (const one of given.has('print-metrics') ? consumers : [])
      say(
        metricsTable('consumer-share-fetch-manager-metrics', one.clientId, {
          'bytes-consumed-rate': one.bytesPerSecond,
          'bytes-consumed-total': one.bytes,
          'records-consumed-rate': one.recordsPerSecond,
          'records-consumed-total': one.records,
        }),
      )
  },
  report(error, terminal) {
    terminal.err(messageOf(error))
  },
})

async function membersOf(given: Given<keyof typeof OPTIONS>, terminal: Terminal): Promise<Member[]> {
  const count = given.integer('threads', { min: 1, max: MAX_CONSUMERS }) ?? 1
  const overrides = [
    ...(await consumerConfigOf(given)),
    ...given.pairs('command-property'),
    ['group.id', given.text('group') ?? GROUP],
    ['fetch.max.bytes', String(given.integer('fetch-size') ?? MiB)],
    ['check.crcs', 'false'],
  ] as const
  const name = (await clientProperties(given, terminal, { overrides })).text('client.id') ?? `${GROUP}-client`
  const members: Member[] = []
  while (members.length < count) {
    const clientId = count === 1 ? name : `${name}-${members.length + 1}`
    const properties = await clientProperties(given, terminal, {
      overrides: [...overrides, ['client.id', clientId]],
    })
    const consumer = openShareConsumer(await connect(given, terminal, properties), terminal, properties, {
      acknowledgement: 'implicit',
    })
    members.push({ clientId, consumer, tally: { timeMs: 0, records: 0, bytes: 0 } })
  }
  return members
}

/** Adds what the member reads to its tally and to `total`. */
async function measure(
  { consumer, tally }: Member,
  total: Tally,
  plan: Plan,
  signal: AbortSignal,
  onInterval: (from: Tally, to: Tally) => void,
): Promise<void> {
  tally.timeMs = Date.now()
  let reported = { ...tally }
  while (total.records < plan.records && Date.now() - tally.timeMs <= plan.timeoutMs && !signal.aborted) {
    const records = await consumer.poll({ timeoutMs: POLL_MS, signal })
    if (records.length === 0) continue
    const bytes = records.reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0), 0)
    for (const one of [tally, total]) {
      one.records += records.length
      one.bytes += bytes
    }
    tally.timeMs = Date.now()
    if (tally.timeMs - reported.timeMs >= plan.intervalMs) onInterval(reported, (reported = { ...tally }))
  }
}

function figuresOf(from: Tally, to: Tally) {
  const [records, bytes] = [to.records - from.records, to.bytes - from.bytes]
  const seconds = Math.max(to.timeMs - from.timeMs, 1) / 1000
  const rates = { recordsPerSecond: records / seconds, bytesPerSecond: bytes / seconds }
  return { startMs: from.timeMs, endMs: to.timeMs, records, bytes, ...rates }
}

/** The amounts count from the start of the test, also in the row of an interval. */
function rowOf({ date }: Plan, from: Tally, to: Tally): string {
  const { bytesPerSecond, recordsPerSecond } = figuresOf(from, to)
  const decimals = [to.bytes / MiB, bytesPerSecond / MiB, recordsPerSecond].map((one) => one.toFixed(4))
  return [date(from.timeMs), date(to.timeMs), ...decimals, to.records, to.timeMs - from.timeMs].join(', ')
}
