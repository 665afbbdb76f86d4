/**
 * Consume–transform–produce applications under faults: a topic with a writer, two copiers that copy the topic in
 * transactions, and a read_committed reader of each copy. One copier uses our own client. The other is a program, which
 * is started again whenever it ends.
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import process from 'node:process'
import type { KafkaTools } from '../setup/kafka-tools.ts'
import type { Kcat } from '../setup/kcat.ts'
import { startClient } from '../support/client-process.ts'
import { JVM } from '../support/tool-jvm.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'
import { checkCopies } from './copies.ts'
import { checkHistory, type Placed, type Violation } from './history.ts'
import { ownCopier, ownReader } from './own-client.ts'
import { kafkajsReader, kcatReader, type Reader } from './readers.ts'
import type { Recorder } from './recorder.ts'
import { committedRecordsOf, recordsOf } from './wholeness.ts'
import { platformaticWriter, type Writer } from './writers.ts'

const INPUT = 'chaos-input'
const OUTPUT = 'chaos-copies'
const OWN_OUTPUT = 'chaos-own-copies'
const PARTITIONS = 2
const WRITER = 'copied'
const READER = 'committed-reader'
const GROUP = 'chaos-copiers'
const TRANSACTIONAL_ID = 'chaos-copier'
const AGAIN_AFTER_MS = 4_000
const COPIER = path.resolve(import.meta.dirname, '../compat/clients/javascript/copy-with-platformatic.ts')

export interface CopyingOptions {
  readonly bootstrap: readonly string[]
  /** Undefined to run without kcat clients. */
  readonly kcat: Kcat | undefined
  readonly kafkaTools: KafkaTools | undefined
  readonly recorder: Recorder
  readonly random: () => number
  /** See `WriterOptions`. */
  readonly pauseMs: number
}

interface Copy {
  readonly topic: string
  readonly copier: { stop(): Promise<void> }
  readonly reader: Reader
}

export class Copying {
  readonly #recorder: Recorder
  readonly #writer: Writer
  readonly #copies: readonly Copy[]

  static async start(options: CopyingOptions): Promise<Copying> {
    const { bootstrap, kcat, recorder } = options
    const client = new WireClient(bootstrap)
    for (const topic of [INPUT, OUTPUT, OWN_OUTPUT])
      await client.createTopic(topic, { partitions: PARTITIONS })
    await client.close()
    const from = { name: READER, bootstrap, topic: OUTPUT, recorder }
    const reader = kcat === undefined ? await kafkajsReader(from) : kcatReader(from, kcat)
    const partitions = Array.from({ length: PARTITIONS }, (_unused, partition) => partition)
    const writer = await platformaticWriter({ ...options, name: WRITER, topic: INPUT, partitions })
    const own = {
      topic: OWN_OUTPUT,
      copier: ownCopier({ ...options, name: 'own-copier', input: INPUT, output: OWN_OUTPUT }),
      reader: ownReader({ ...from, name: `own-${READER}`, topic: OWN_OUTPUT }),
    }
    return new Copying(recorder, writer, [{ topic: OUTPUT, copier: new Copier(options), reader }, own])
  }

  private constructor(recorder: Recorder, writer: Writer, copies: readonly Copy[]) {
    this.#recorder = recorder
    this.#writer = writer
    this.#copies = copies
  }

  /** Resolves when the last record of the input is acknowledged or given up. */
  async stopWriting(): Promise<void> {
    await this.#writer.stop()
  }

  /** Resolves when each copy has as many committed records as the input has records, and its reader has read them. */
  async untilCopied(logDir: string, timeoutMs: number): Promise<void> {
    const missing = ({ topic, reader }: Copy): boolean =>
      partitions().some((partition) => {
        const committed = committedRecordsOf(logDir, topic, partition)
        const end = (committed.at(-1)?.[0] ?? -1) + 1
        const isRead = (reader.positions.get(`${topic}-${partition}`) ?? 0) >= end
        return committed.length < recordsOf(logDir, INPUT, partition).length || !isRead
      })
    await waitUntil(
      () => !this.#copies.some(missing),
      'everything is copied in transactions and read',
      timeoutMs,
    )
  }

  async stop(): Promise<void> {
    for (const { copier, reader } of this.#copies) {
      await copier.stop()
      await reader.stop()
    }
  }

  check(logDir: string): Violation[] {
    const { operations } = this.#recorder
    const inputs = partitions().map((partition) => recordsOf(logDir, INPUT, partition))
    const logs = new Map(inputs.map((log, partition) => [`${INPUT}-${partition}`, log]))
    const copied = this.#copies.flatMap(({ topic }) =>
      inputs.flatMap((input, index) => {
        const partition = `${topic}-${index}`
        const given = operations.flatMap((operation): readonly Placed[] =>
          operation.kind === 'polled' && operation.partition === partition ? operation.records : [],
        )
        return checkCopies({ partition, input, committed: committedRecordsOf(logDir, topic, index), given })
      }),
    )
    return [...checkHistory({ operations, logs, withoutSequence: new Set(), readers: [] }), ...copied]
  }
}

function partitions(): number[] {
  return Array.from({ length: PARTITIONS }, (_unused, partition) => partition)
}

/** Runs Apache Kafka's copier if it is installed, otherwise one with @platformatic/kafka. Both abort some transactions. */
class Copier {
  readonly #command: Command
  #child: ChildProcess | undefined
  #stopping = false
  readonly #running: Promise<void>

  constructor({ bootstrap, kafkaTools }: CopyingOptions) {
    this.#command = kafkaTools === undefined ? platformatic(bootstrap) : java(bootstrap, kafkaTools)
    this.#running = this.#run()
  }

  async stop(): Promise<void> {
    this.#stopping = true
    this.#child?.kill('SIGKILL')
    await this.#running
  }

  async #run(): Promise<void> {
    const [program, ...args] = this.#command
    while (!this.#stopping) {
      const child = startClient(program, args, ['ignore', 'ignore', 'ignore'])
      this.#child = child
      await once(child, 'exit')
      await new Promise((resolve) => setTimeout(resolve, AGAIN_AFTER_MS))
    }
  }
}

type Command = readonly [program: string, ...args: string[]]

function platformatic(bootstrap: readonly string[]): Command {
  return [process.execPath, COPIER, bootstrap.join(','), INPUT, OUTPUT, GROUP, TRANSACTIONAL_ID]
}

function java(bootstrap: readonly string[], tools: KafkaTools): Command {
  const copier = ['-cp', tools.classPath, 'org.apache.kafka.tools.TransactionalMessageCopier']
  // The copier reads all partitions as a group, but still requires this option.
  const from = ['--broker-list', bootstrap.join(','), '--input-topic', INPUT, '--input-partition', '0']
  const to = ['--output-topic', OUTPUT, '--consumer-group', GROUP, '--transactional-id', TRANSACTIONAL_ID]
  const how = ['--group-mode', '--use-group-metadata', '--enable-random-aborts', '--transaction-size', '50']
  return [tools.java, ...JVM, ...copier, ...from, ...to, ...how]
}
