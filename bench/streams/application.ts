/** One word count with its topics. It writes the input, runs a process of either kind, and checks each count of the output. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import path from 'node:path'

import {
  type Cluster,
  Consumer,
  createTopics,
  describeGroup,
  Producer,
  removeGroupMembers,
} from '../../client/api.ts'
import { startClient } from '../../tests/support/client-process.ts'
import type { BrokerProcess } from '../../tests/support/start-broker.ts'
import { cpuSeconds, peakResidentBytes } from '../process-usage.ts'

/** Java's default. */
export const CACHE_MIB = 10
export const WORDS_IN_LINE = 10
const SILENCE_MS = 180_000
const SETTINGS = {
  'commit.interval.ms': 100,
  'statestore.cache.max.bytes': CACHE_MIB * 2 ** 20,
  'session.timeout.ms': 45_000,
  'transaction.timeout.ms': 60_000,
}

export interface Usage {
  readonly seconds: number
  readonly cpuSeconds: number
}

/** A word is its number in six letters, the lowest first. So new words spread over the whole store. */
function wordOf(number: number): string {
  let word = ''
  for (let rest = number; word.length < 6; rest = Math.floor(rest / 26))
    word += String.fromCharCode(97 + (rest % 26))
  return word
}

function numberOf(word: Buffer): number {
  return word.reduceRight((number, letter) => number * 26 + letter - 97, 0)
}

export class Application {
  readonly #id = crypto.randomUUID()
  readonly #input = `lines-${this.#id}`
  readonly #output = `counts-${this.#id}`
  readonly #broker: BrokerProcess
  readonly #cluster: Cluster
  readonly #producer: Producer
  readonly #consumer: Consumer
  readonly #written: Uint32Array
  readonly #counted: Uint32Array
  #uncounted = 0
  #child: ChildProcess | undefined
  #printed = ''

  constructor(broker: BrokerProcess, cluster: Cluster, distinctWords: number) {
    this.#broker = broker
    this.#cluster = cluster
    this.#producer = new Producer(cluster, { transactionalId: this.#input })
    this.#consumer = new Consumer(cluster)
    this.#written = new Uint32Array(distinctWords)
    this.#counted = new Uint32Array(distinctWords)
  }

  get pid(): number {
    return this.#child!.pid!
  }

  get peakMegabytes(): number {
    return peakResidentBytes(this.pid) / 1e6
  }

  get restoreSeconds(): number {
    return Number(/^restored in (\S+)/m.exec(this.#printed)?.[1]) / 1000
  }

  /** Ends the former process, and starts one without local state. Returns the seconds until its first result. */
  async start([program, ...args]: readonly string[]): Promise<number> {
    await (this.#child === undefined ? this.#createTopics() : this.#leave())
    await this.#write(1, () => 0)
    await this.#producer.commit()
    const settings = Object.entries({
      ...SETTINGS,
      'application.id': this.#id,
      'bootstrap.servers': this.#broker.address,
      'state.dir': mkdtempSync(path.join(this.#broker.folder, 'state-')),
    }).map((pair) => pair.join('='))
    const startMs = performance.now()
    this.#printed = ''
    this.#child = startClient(
      program!,
      [...args, this.#input, this.#output, ...settings],
      ['ignore', 'pipe', 'inherit'],
    )
    this.#child.stdout!.on('data', (chunk) => (this.#printed += chunk))
    await this.#readCounts()
    return (performance.now() - startMs) / 1000
  }

  /** The words come in one transaction, so the time to write them does not count. */
  async count(words: number, numberAt: (index: number) => number): Promise<Usage> {
    await this.#write(words, numberAt)
    const [startMs, startCpu] = [performance.now(), cpuSeconds(this.pid)]
    await this.#producer.commit()
    await this.#readCounts()
    return { seconds: (performance.now() - startMs) / 1000, cpuSeconds: cpuSeconds(this.pid) - startCpu }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#stop(), this.#producer.close(), this.#consumer.close()])
  }

  async #createTopics(): Promise<void> {
    await createTopics(
      this.#cluster,
      [this.#input, this.#output].map((name) => ({ name, partitions: 1 })),
    )
    this.#consumer.assign([{ topic: this.#output, partition: 0 }])
  }

  async #write(words: number, numberAt: (index: number) => number): Promise<void> {
    const lines = Array.from({ length: Math.ceil(words / WORDS_IN_LINE) }, (_, line) => {
      const first = line * WORDS_IN_LINE
      const numbers = Array.from({ length: Math.min(WORDS_IN_LINE, words - first) }, (_, at) =>
        numberAt(first + at),
      )
      for (const number of numbers) this.#written[number]! += 1
      return { topic: this.#input, value: numbers.map(wordOf).join(' ') }
    })
    this.#uncounted += words
    await this.#producer.begin()
    await this.#producer.sendAll(lines)
  }

  /** No count may be too high, and their sum must be right. So each final count is right. */
  async #readCounts(): Promise<void> {
    for (let heardMs = performance.now(); this.#uncounted > 0;) {
      const records = await this.#consumer.poll({ timeoutMs: 1000 })
      if (records.length > 0) heardMs = performance.now()
      else if (!this.#isRunning || performance.now() - heardMs > SILENCE_MS)
        throw new Error(`The word count has stopped, and ${this.#uncounted} words are not counted.`)
      for (const { key, value } of records) {
        const [number, count] = [numberOf(key!), value!.readUInt32BE(4)]
        const [before = 0, most = 0] = [this.#counted[number], this.#written[number]]
        if (count <= before || count > most)
          throw new Error(
            `The count of ${String(key)} went from ${before} to ${count}, and the input has ${most}.`,
          )
        this.#uncounted -= count - before
        this.#counted[number] = count
      }
    }
  }

  get #isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null
  }

  async #stop(): Promise<void> {
    if (!this.#isRunning) return
    this.#child!.kill()
    await once(this.#child!, 'exit')
  }

  /** Java's process stays in its group when it ends. */
  async #leave(): Promise<void> {
    await this.#stop()
    await removeGroupMembers(this.#cluster, this.#id, (await describeGroup(this.#cluster, this.#id)).members)
  }
}
