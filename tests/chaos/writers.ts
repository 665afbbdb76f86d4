/**
 * Three kinds of writers with acks=all: kafkajs and @platformatic/kafka through their promises, and kcat (librdkafka)
 * through its standard input. They retry without end, as a careful application does.
 *
 * A fourth writer is careless: kafkajs without idempotence and without retries. It never sends its unacknowledged records
 * of a deposed leader to the next leader. So a reader that got such a record from the deposed leader reveals the mistake.
 *
 * If another client gives up a send, a new client with another name replaces it. How a client reuses the sequence numbers
 * of such a send is not the broker's responsibility. (kafkajs reuses them if the Metadata of a deposed leader, which does
 * not know yet that it is deposed, leads kafkajs back there and that leader finds the sequence too high.)
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { Producer as PlatformaticProducer, stringSerializers } from '@platformatic/kafka'
import { Kafka, logLevel } from 'kafkajs'
import type { Kcat } from '../setup/kcat.ts'
import { startClient } from '../support/client-process.ts'
import { valueOf } from './history.ts'
import type { Recorder } from './recorder.ts'

const ASKED_AGAIN_MS = 40
const MAX_RECORDS_PER_SEND = 5
const MAX_PADDING_BYTES = 300
const ENDLESS = 1_000_000
/** The number of attempts of kafkajs without a known leader. They take about five seconds. */
const TRIES_THAT_SEND_NOTHING = 120

export interface WriterOptions {
  readonly name: string
  readonly bootstrap: readonly string[]
  readonly topic: string
  readonly partitions: readonly number[]
  readonly recorder: Recorder
  readonly random: () => number
  /** The average time between two sends to a partition. */
  readonly pauseMs: number
}

export interface Writer {
  /** Every name under which the writer has written. */
  readonly names: readonly string[]
  /** Resolves when the last send is acknowledged or given up. */
  stop(): Promise<void>
}

/** One client of a library. */
interface Client {
  /**
   * Resolves to the offset of the first record. Undefined if the library does not return it. Rejects when the client
   * gives up.
   */
  send(partition: number, values: readonly string[]): Promise<number | undefined>
  close(): Promise<void>
}

type Connect = (name: string) => Promise<Client>

export function kafkajsWriter(options: WriterOptions): Promise<Writer> {
  return LibraryWriter.start(options, (name) => connectKafkajs(options, name))
}

export function carelessWriter(options: WriterOptions): Promise<Writer> {
  return LibraryWriter.start(options, (name) => connectKafkajs(options, name, false), true)
}

async function connectKafkajs(
  { bootstrap, topic }: WriterOptions,
  clientId: string,
  careful = true,
): Promise<Client> {
  const kafka = new Kafka({
    clientId,
    brokers: [...bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 2_000,
    requestTimeout: 5_000,
    retry: { initialRetryTime: 50, maxRetryTime: 500, retries: ENDLESS },
  })
  const retry = careful ? {} : { retry: { retries: 0 } }
  const producer = kafka.producer({
    idempotent: careful,
    maxInFlightRequests: 1,
    metadataMaxAge: 2_000,
    ...retry,
  })
  await producer.connect()
  return {
    async send(partition, values) {
      const messages = values.map((value) => ({ value, partition }))
      const tries = careful ? TRIES_THAT_SEND_NOTHING : 1
      for (let count = 0; count < tries; count += 1) {
        const [told] = await producer.send({ topic, acks: -1, timeout: 4_000, messages })
        if (told !== undefined) return placeOf(Number(told.baseOffset ?? -1))
        // While kafkajs knows no leader of a partition, `send` resolves without a result and sends nothing.
        await sleep(ASKED_AGAIN_MS)
      }
      // kafkajs may not notice when the partition has a leader again. Only a new client looks for the leader.
      throw new Error('nothing was sent: the client knows no leader of the partition')
    },
    close: () => producer.disconnect(),
  }
}

export function platformaticWriter(options: WriterOptions): Promise<Writer> {
  const { bootstrap, topic } = options
  return LibraryWriter.start(options, (clientId) => {
    const producer = new PlatformaticProducer({
      clientId,
      bootstrapBrokers: [...bootstrap],
      serializers: stringSerializers,
      connectTimeout: 2_000,
      requestTimeout: 5_000,
      timeout: 4_000,
      retries: true,
      retryDelay: 100,
    })
    return Promise.resolve({
      async send(partition, values) {
        const messages = values.map((value) => ({ topic, partition, value }))
        const { offsets } = await producer.send({ acks: -1, idempotent: true, messages })
        return placeOf(Number(offsets?.[0]?.offset ?? -1))
      },
      close: () => producer.close(),
    })
  })
}

/** The acknowledgement of a duplicate may have no offset. */
function placeOf(offset: number): number | undefined {
  return offset < 0 ? undefined : offset
}

/** The text after the blank is padding that makes segments roll. It is not part of the value. */
function padded(value: string, random: () => number): string {
  return `${value} ${'.'.repeat(Math.floor(random() * MAX_PADDING_BYTES))}`
}

/** Each partition has its own loop, so a partition without a leader does not delay the others. */
export class LibraryWriter implements Writer {
  readonly names: string[] = []
  readonly #options: WriterOptions
  readonly #connect: Connect
  readonly #careless: boolean
  readonly #loops: Promise<unknown>
  #stopping = false

  static async start(options: WriterOptions, connect: Connect, careless = false): Promise<Writer> {
    // All partitions share one client. So trouble with one partition may affect another, and the test notices.
    return new LibraryWriter(options, connect, await connect(options.name), careless)
  }

  private constructor(options: WriterOptions, connect: Connect, client: Client, careless: boolean) {
    this.#options = options
    this.#careless = careless
    this.#connect = connect
    this.names.push(options.name)
    const shared = { client, users: options.partitions.length }
    this.#loops = Promise.all(options.partitions.map((partition) => this.#write(partition, shared)))
  }

  async stop(): Promise<void> {
    this.#stopping = true
    await this.#loops
  }

  async #write(partition: number, shared: { readonly client: Client; users: number }): Promise<void> {
    const { name, topic, recorder, random, pauseMs } = this.#options
    let { client } = shared
    let writer = name
    let next = 0
    while (!this.#stopping) {
      await sleep(pauseMs * (0.5 + random()))
      const count = 1 + Math.floor(random() * MAX_RECORDS_PER_SEND)
      const records = { partition: `${topic}-${partition}`, writer, first: next, count }
      const values = Array.from({ length: count }, (_unused, at) =>
        padded(valueOf(writer, next + at), random),
      )
      recorder.record({ kind: 'sent', ...records })
      next += count
      try {
        const offset = await client.send(partition, values)
        recorder.record({ kind: 'acknowledged', offset, ...records })
      } catch (error) {
        recorder.gaveUp(name, error)
        if (this.#careless) continue
        recorder.ended(writer)
        writer = `${name}.${this.names.length}.${partition}`
        this.names.push(writer)
        client = await this.#connect(writer)
        next = 0
      }
    }
    recorder.ended(writer)
    shared.users -= 1
    if (client !== shared.client || shared.users === 0) await client.close().catch(() => {})
  }
}

/** Runs one kcat process for each partition. An idempotent producer reports the records in order. */
export function kcatWriter(options: WriterOptions, kcat: Kcat): Writer {
  const writers = options.partitions.map((partition) => new KcatWriter(options, partition, kcat))
  return {
    names: [options.name],
    async stop() {
      await Promise.all(writers.map((writer) => writer.stop()))
    },
  }
}

const DELIVERED = /^% Message delivered to partition \d+ \(offset (-?\d+)\)/

class KcatWriter {
  readonly #options: WriterOptions
  readonly #partition: number
  readonly #process: ChildProcess
  readonly #exited: Promise<unknown>
  readonly #loop: Promise<void>
  #stopping = false
  #delivered = 0
  /** The last line of its output that is not a report. */
  #lastWords = ''

  constructor(options: WriterOptions, partition: number, kcat: Kcat) {
    this.#options = options
    this.#partition = partition
    const settings = {
      'client.id': options.name,
      'enable.idempotence': 'true',
      'message.timeout.ms': '0',
      'request.timeout.ms': '4000',
      'socket.timeout.ms': '6000',
      'reconnect.backoff.max.ms': '1000',
      'linger.ms': '0',
    }
    const args = ['-P', '-E', '-vvv', '-b', options.bootstrap.join(','), '-t', options.topic]
    const more = Object.entries(settings).flatMap(([key, value]) => ['-X', `${key}=${value}`])
    this.#process = startClient(
      kcat.path,
      [...args, '-p', String(partition), ...more],
      ['pipe', 'ignore', 'pipe'],
    )
    this.#exited = once(this.#process, 'exit')
    // Ignores errors of the pipe to an ended process. The writer reports undelivered records when the process has
    // ended.
    this.#process.stdin!.on('error', () => {})
    createInterface({ input: this.#process.stderr! }).on('line', (line) => this.#report(line))
    this.#loop = this.#write()
  }

  async stop(): Promise<void> {
    this.#stopping = true
    await this.#loop
    this.#process.stdin!.end()
    await this.#exited
  }

  #place(first: number): { partition: string; writer: string; first: number; count: number } {
    const { name, topic } = this.#options
    return { partition: `${topic}-${this.#partition}`, writer: name, first, count: 1 }
  }

  async #write(): Promise<void> {
    const { recorder, random, name, pauseMs } = this.#options
    for (let next = 0; !this.#stopping && this.#process.exitCode === null; next += 1) {
      recorder.record({ kind: 'sent', ...this.#place(next) })
      this.#process.stdin!.write(`${padded(valueOf(name, next), random)}\n`)
      await sleep(pauseMs * (0.5 + random()))
    }
    if (!this.#stopping) {
      const { exitCode } = this.#process
      recorder.gaveUp(name, new Error(`kcat exited with ${exitCode}: ${this.#lastWords}`))
    }
    recorder.ended(name)
  }

  #report(line: string): void {
    const [, offset] = DELIVERED.exec(line) ?? []
    if (offset === undefined) {
      this.#lastWords = line
      return
    }
    const place = this.#place(this.#delivered)
    this.#delivered += 1
    this.#options.recorder.record({ kind: 'acknowledged', offset: placeOf(Number(offset)), ...place })
  }
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms))
}
