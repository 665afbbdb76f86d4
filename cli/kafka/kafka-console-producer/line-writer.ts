/** Takes the lines of stdin to the producer, no faster than the brokers take them, and reports the records that fail. */
import { addAbortSignal } from 'node:stream'

import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Producer } from '../../../client/producer/producer.ts'
import type { ProducerRecord } from '../../../client/producer/record.ts'
import { exceptionOf, ToolError } from '../../failures.ts'
import type { Terminal } from '../../tool.ts'
import { Lines, type LongLine } from './lines.ts'

/** A line is longer than its record by its separators. This is the room for them. */
const SEPARATOR_BYTES = 64 * 1024

interface Format {
  readonly topic: string
  /** How many times longer than its record a line can be. Default: 1. */
  readonly maxGrowth?: number
  /** Undefined if the line has no record. */
  recordOf(line: Buffer, lineNumber: number): ProducerRecord | undefined
}

export class LineWriter {
  lineNumber = 0
  #longLines = 0
  readonly #producer: Producer
  readonly #format: Format
  readonly #terminal: Terminal

  constructor(producer: Producer, format: Format, terminal: Terminal) {
    this.#producer = producer
    this.#format = format
    this.#terminal = terminal
  }

  get failures(): number {
    return this.#longLines + this.#producer.metrics.failedRecords
  }

  /** Reads until the input ends or the user presses Ctrl+C, and resolves when all records are settled. */
  async writeInput(isSync: boolean): Promise<void> {
    const { streams } = this.#terminal
    const stop = streams.stopSignal()
    const prompts = streams.stdin.isTTY === true && 'isTTY' in streams.stdout && streams.stdout.isTTY === true
    if (prompts) streams.stdout.write('>')
    for await (const lines of this.#input(stop))
      for (const line of lines) {
        if (stop.aborted) break
        this.lineNumber += 1
        if (isSync) await this.#writeAndWait(line)
        else if (!this.#write(line)) await this.#producer.room()
        if (prompts) streams.stdout.write('>')
      }
    await this.#producer.flush()
  }

  async *#input(stop: AbortSignal): AsyncGenerator<(Buffer | LongLine)[]> {
    const lines = new Lines(
      this.#producer.settings.maxRequestBytes * (this.#format.maxGrowth ?? 1) + SEPARATOR_BYTES,
    )
    try {
      for await (const chunk of addAbortSignal(stop, this.#terminal.streams.stdin))
        yield lines.push(chunk as Buffer)
      yield lines.end()
    } catch (error) {
      if (!stop.aborted)
        throw new ToolError(`The input cannot be read: ${(error as Error).message}`, 'java.io.IOException')
    }
  }

  /** Returns false if the producer needs a pause. */
  #write(line: Buffer | LongLine): boolean {
    if ('longBytes' in line) {
      this.#longLines += 1
      logFailure(this.#terminal, this.#tooLong(line), this.#format.topic, undefined, line.longBytes)
      return true
    }
    const record = this.#format.recordOf(line, this.lineNumber)
    return record === undefined || this.#producer.write(record)
  }

  async #writeAndWait(line: Buffer | LongLine): Promise<void> {
    if ('longBytes' in line) throw syncFailure(this.#tooLong(line))
    const record = this.#format.recordOf(line, this.lineNumber)
    if (record === undefined) return
    await Promise.all([this.#producer.send(record), this.#producer.flush()]).catch((error: unknown) => {
      throw syncFailure(error)
    })
  }

  #tooLong({ longBytes }: LongLine): KafkaError {
    const limit = this.#producer.settings.maxRequestBytes
    return new KafkaError(
      'MESSAGE_TOO_LARGE',
      `Line ${this.lineNumber} has ${longBytes} bytes, which is larger than ${limit}, which is the value of the max.request.size configuration.`,
    )
  }
}

export function logFailure(
  terminal: Terminal,
  error: KafkaError,
  topic: string,
  keyBytes?: number,
  valueBytes?: number,
): void {
  const size = (bytes: number | undefined): string => (bytes === undefined ? 'null' : `${bytes} bytes`)
  terminal.log(
    'ERROR',
    `Error when sending message to topic ${topic} with key: ${size(keyBytes)}, value: ${size(valueBytes)} with error:\n${exceptionOf(error)}`,
  )
}

function syncFailure(error: unknown): ToolError {
  return new ToolError(exceptionOf(error), 'java.util.concurrent.ExecutionException')
}
