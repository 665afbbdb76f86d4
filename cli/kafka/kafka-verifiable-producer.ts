/** kafka-verifiable-producer: sends rising numbers, and prints the outcome of each as a line of JSON. */
import type { DeliveryCallback } from '../../client/producer/record.ts'
import type { Producer } from '../../client/producer/producer.ts'
import { clientProperties, CONNECTION_OPTIONS } from '../connect.ts'
import { exceptionOf, messageOf, UsageError } from '../failures.ts'
import type { Given, OptionTable } from '../options.ts'
import {
  deprecation,
  JAVA_DEFAULTS,
  openProducer,
  PRODUCER_CONFIG_OPTION,
  producerConfigOf,
} from '../produce.ts'
import { Throttle } from '../throttle.ts'
import { defineTool, type Terminal } from '../tool.ts'

const OPTIONS = {
  ...CONNECTION_OPTIONS,
  'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], formerNames: ['broker-list'] },
  topic: { value: 'TOPIC', help: 'The topic that gets the records.' },
  'max-messages': {
    value: 'COUNT',
    help: 'End after this many records. Default: -1, which continues until Ctrl+C.',
  },
  throughput: {
    value: 'RATE',
    help: 'The maximum number of records per second. Default: -1, which means no limit.',
  },
  acks: {
    value: '-1|0|1',
    choices: ['-1', '0', '1'],
    help: 'Sets acks. Default: -1, which is all in-sync replicas.',
  },
  'message-create-time': {
    value: 'MS',
    help: 'The timestamp of the first record, in milliseconds since the epoch.',
  },
  'value-prefix': { value: 'NUMBER', help: 'Put this number and a dot before each value.' },
  'repeating-keys': { value: 'COUNT', help: 'Give the records the keys 0 to COUNT-1 in turn.' },
  ...PRODUCER_CONFIG_OPTION,
} as const satisfies OptionTable
type Name = keyof typeof OPTIONS

export const tool = defineTool({
  summary:
    'Sends increasing numbers without retries, and prints for each whether the cluster has acknowledged it.',
  examples: {
    '--bootstrap-server localhost:9092 --topic test --max-messages 1000 --throughput 100':
      'Send 100 records a second for ten seconds',
  },
  shortenedNames: true,
  options: OPTIONS,
  async run(given, terminal) {
    const plan = planOf(given)
    if (given.has('producer.config') && given.has('command-config'))
      throw new UsageError('Options --producer.config and --command-config are mutually exclusive.')
    if (given.has('producer.config')) terminal.out(deprecation('producer.config', 'command-config'))
    const properties = await clientProperties(given, terminal, {
      defaults: [...JAVA_DEFAULTS, ['client.id', 'producer-1'], ['acks', plan.acks], ['retries', '0']],
      overrides: await producerConfigOf(given),
    })
    await sendNumbers(await openProducer(given, terminal, properties), plan, terminal)
  },
})

interface Plan {
  readonly topic: string
  readonly acks: string
  readonly count: number
  readonly perSecond: number
  readonly firstTimestamp: number | undefined
  readonly prefix: string
  readonly keyCount: number | undefined
}

function planOf(given: Given<Name>): Plan {
  const [topic, acks] = [given.required('topic'), given.text('acks') ?? '-1']
  const [count = -1, createTime = -1] = [given.integer('max-messages'), given.integer('message-create-time')]
  if (!['-1', '0', '1'].includes(acks)) throw new UsageError(`--acks must be -1, 0 or 1, not "${acks}".`)
  return {
    topic,
    acks,
    count: count < 0 ? Infinity : count,
    perSecond: given.integer('throughput') ?? -1,
    firstTimestamp: createTime < 0 ? undefined : createTime,
    prefix: given.has('value-prefix') ? `${given.integer('value-prefix')}.` : '',
    keyCount: given.integer('repeating-keys'),
  }
}

async function sendNumbers(producer: Producer, plan: Plan, terminal: Terminal): Promise<void> {
  const { topic, keyCount, firstTimestamp } = plan
  const print = (name: string, fields: object = {}): void =>
    terminal.out(JSON.stringify({ timestamp: Date.now(), name, ...fields }))
  const reportOn =
    (key: string | null, value: string): DeliveryCallback =>
    (error, delivery) => {
      if (delivery !== undefined)
        return print('producer_send_success', {
          key,
          value,
          offset: delivery.offset,
          topic,
          partition: delivery.partition,
        })
      const exception = `class ${exceptionOf(error).split(':', 1)[0]}`
      print('producer_send_error', { topic, key, value, exception, message: messageOf(error) })
    }

  const [stop, startMs, throttle] = [terminal.streams.stopSignal(), Date.now(), new Throttle(plan.perSecond)]
  let sent = 0
  print('startup_complete')
  while (sent < plan.count && !stop.aborted) {
    const nowMs = Date.now()
    const key = keyCount === undefined ? null : String(keyCount > 0 ? sent % keyCount : sent)
    const value = `${plan.prefix}${sent++}`
    const timestamp =
      firstTimestamp === undefined ? nowMs : firstTimestamp + (sent === 1 ? 0 : Math.max(nowMs - startMs, 0))
    if (!producer.write({ topic, key, value, timestamp }, reportOn(key, value))) await producer.room()
    if (sent < plan.count && throttle.pauseMs(sent, nowMs) > 0) await throttle.pause(sent, stop)
  }
  await producer.close()
  print('shutdown_complete')
  const acked = producer.metrics.records
  const average = (1000 * acked) / Math.max(Date.now() - startMs, 1)
  print('tool_data', { sent, acked, target_throughput: plan.perSecond, avg_throughput: average })
}
