/**
 * Two kinds of readers, each of all partitions from the first record on. kcat (librdkafka) reads without a group.
 * kafkajs reads as a group with one member and commits its progress, which also reveals lost commits.
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { Kafka, logLevel, type Consumer, type LogEntry } from 'kafkajs'
import type { Kcat } from '../setup/kcat.ts'
import { startClient } from '../support/client-process.ts'
import { type Placed, valueOf } from './history.ts'
import { JAVA_PREFIX, JAVA_WRITER } from './java-writer.ts'
import type { Recorder } from './recorder.ts'

const ENDLESS = 1_000_000

export interface ReaderOptions {
  readonly name: string
  readonly bootstrap: readonly string[]
  readonly topic: string
  readonly recorder: Recorder
}

export interface Reader {
  readonly name: string
  /** The offset after the last record that the reader got, keyed by `topic-partition`. */
  readonly positions: ReadonlyMap<string, number>
  stop(): Promise<void>
}

/** The value `writer:number`, without the padding. */
export function recordValue(text: string): string {
  const [value] = text.split(' ', 1) as [string]
  const [prefix, number] = value.split('.')
  return prefix === JAVA_PREFIX ? valueOf(JAVA_WRITER, Number(number)) : value
}

export class Positions extends Map<string, number> {
  readonly #options: ReaderOptions

  constructor(options: ReaderOptions) {
    super()
    this.#options = options
  }

  polled(partition: string, records: readonly Placed[]): void {
    const { recorder, name } = this.#options
    recorder.record({ kind: 'polled', reader: name, partition, records })
    this.set(partition, records.at(-1)![0] + 1)
  }
}

/** Prints `%t-%p %o %s`. If kcat gives up, it is started again from the beginning. */
export function kcatReader(options: ReaderOptions, kcat: Kcat): Reader {
  const positions = new Positions(options)
  let stopping = false
  let child: ChildProcess
  const start = (): void => {
    options.recorder.record({ kind: 'assigned', reader: options.name })
    const args = ['-C', '-E', '-q', '-u', '-b', options.bootstrap.join(','), '-t', options.topic]
    const settings = ['client.id=chaos-reader', 'auto.offset.reset=error', 'reconnect.backoff.max.ms=1000']
    const more = settings.flatMap((setting) => ['-X', setting])
    const format = ['-o', 'beginning', '-f', '%t-%p %o %s\\n']
    child = startClient(kcat.path, [...args, ...format, ...more], ['ignore', 'pipe', 'ignore'])
    createInterface({ input: child.stdout! }).on('line', (line) => {
      const [partition, offset, value] = line.split(' ')
      positions.polled(partition!, [[Number(offset), recordValue(value ?? '')]])
    })
    child.once('close', () => {
      if (!stopping) start()
    })
  }
  start()
  return {
    name: options.name,
    positions,
    async stop() {
      stopping = true
      if (child.exitCode !== null) return
      child.kill('SIGKILL')
      await once(child, 'close')
    },
  }
}

export async function kafkajsReader(options: ReaderOptions): Promise<Reader> {
  const { name, bootstrap, topic, recorder } = options
  const positions = new Positions(options)
  const kafka = new Kafka({
    clientId: name,
    brokers: [...bootstrap],
    logLevel: logLevel.WARN,
    logCreator: () => (entry) => noteReset(options, entry),
    connectionTimeout: 2_000,
    requestTimeout: 5_000,
    retry: { initialRetryTime: 50, maxRetryTime: 500, retries: ENDLESS },
  })
  const consumer = kafka.consumer({ groupId: name, sessionTimeout: 10_000, maxWaitTimeInMs: 500 })
  consumer.on(consumer.events.GROUP_JOIN, () => recorder.record({ kind: 'assigned', reader: name }))
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    partitionsConsumedConcurrently: 1,
    // After an error in here kafkajs delivers the batch again.
    eachBatch: async ({ batch }) => {
      const partition = `${batch.topic}-${batch.partition}`
      const records = batch.messages.map(({ offset, value }): Placed => [
        Number(offset),
        recordValue(value?.toString() ?? ''),
      ])
      if (records.length === 0) return
      positions.polled(partition, records)
      await commit(consumer, options, batch.partition, positions.get(partition)!)
    },
  })
  return { name, positions, stop: () => consumer.disconnect() }
}

/**
 * kafkajs can follow a deposed leader that does not know yet that it is deposed. If the reader's position is ahead of
 * that leader, the leader answers that the offset is out of range. kafkajs then commits the beginning instead.
 */
function noteReset({ name, recorder }: ReaderOptions, { log }: LogEntry): void {
  if (!log.message.startsWith('Offset out of range')) return
  recorder.record({ kind: 'reset', reader: name, partition: `${log['topic']}-${log['partition']}` })
}

/** The next commit repeats a failed one. */
async function commit(
  consumer: Consumer,
  { name, topic, recorder }: ReaderOptions,
  partition: number,
  offset: number,
): Promise<void> {
  try {
    await consumer.commitOffsets([{ topic, partition, offset: String(offset) }])
  } catch {
    // kafkajs joins the group again in here, and may continue from an earlier committed offset.
    recorder.record({ kind: 'assigned', reader: name })
    return
  }
  recorder.record({ kind: 'committed', reader: name, partition: `${topic}-${partition}`, offset })
}
