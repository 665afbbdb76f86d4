/** The word count of the runtime's tests. It has the topology of tests/compat/clients/kafka-streams/WordCount.java. */
import { type Cluster, Consumer, createTopics, Producer } from '../../../client/api.ts'
import { StreamsBuilder, type Topology } from '../../../streams/api.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { waitUntil } from '../../support/wait-until.ts'

/** Reads NAME.lines, and writes records such as "word 3" to NAME.counts. */
export function wordCount(name: string, store = 'counts'): Topology {
  const builder = new StreamsBuilder()
  builder
    .stream(`${name}.lines`)
    .flatMapValues((line) => line.split(' '))
    .groupBy((word) => word)
    .count(store)
    .toStream()
    .map((count, word) => ({ key: word, value: `${word} ${count}` }))
    .to(`${name}.counts`)
  return builder.build()
}

/** Writes lines, and holds the committed counts against them. */
export class Tally {
  readonly written = new Map<string, number>()
  /** The counts of each word, in the order of their arrival. */
  readonly seen = new Map<string, number[]>()
  seenRecords = 0
  readonly #name: string
  readonly #partitions: number
  readonly #producer: Producer
  readonly #reader: Consumer
  readonly #reading: Promise<void>
  readonly #random = randomFrom(1)
  #lines = 0

  static async start(cluster: Cluster, name: string, partitions: number): Promise<Tally> {
    const topics = [
      { name: `${name}.lines`, partitions },
      { name: `${name}.counts`, partitions: 1 },
    ]
    for (const { error } of await createTopics(cluster, topics)) if (error) throw error
    return new Tally(cluster, name, partitions)
  }

  private constructor(cluster: Cluster, name: string, partitions: number) {
    this.#name = name
    this.#partitions = partitions
    this.#producer = new Producer(cluster)
    this.#reader = new Consumer(cluster, { readCommitted: true, autoOffsetReset: 'none' })
    this.#reader.assign([{ topic: `${name}.counts`, partition: 0, offset: 0 }])
    this.#reading = this.#read()
  }

  /** The words whose counts are not 1, 2, 3 and so on up to the written number. */
  get gapsAndRepeats(): string[] {
    return [...this.written].flatMap(([word, count]) => {
      const seen = this.seen.get(word) ?? []
      const at = seen.findIndex((one, index) => one !== index + 1)
      return at < 0 && seen.length === count
        ? []
        : `${word}: ${seen.length} of ${count} counts; ${seen[at]} follows ${at}`
    })
  }

  get latest(): Map<string, number> {
    return new Map(Array.from(this.seen, ([word, counts]) => [word, counts.at(-1)!]))
  }

  async write(...lines: string[]): Promise<void> {
    for (const word of lines.flatMap((line) => line.split(' ')))
      this.written.set(word, (this.written.get(word) ?? 0) + 1)
    await this.#producer.sendAll(
      lines.map((value) => ({
        topic: `${this.#name}.lines`,
        partition: this.#lines++ % this.#partitions,
        value,
      })),
    )
  }

  writeRandom(lines: number, words = 50): Promise<void> {
    const line = (): string => [1, 2, 3].map(() => `w${Math.floor(this.#random() * words)}`).join(' ')
    return this.write(...Array.from({ length: lines }, line))
  }

  /** Lines keep coming until `work` has ended. */
  async whileWriting(work: () => Promise<void>, words?: number): Promise<void> {
    const done = new AbortController()
    const writing = async (): Promise<void> => {
      while (!done.signal.aborted)
        await Promise.all([this.writeRandom(10, words), new Promise((resolve) => setTimeout(resolve, 30))])
    }
    await Promise.all([writing(), work().finally(() => done.abort())])
  }

  /** Waits for the counts of the lines that are written by now. */
  async counted(timeoutMs?: number): Promise<void> {
    const written = [...this.written]
    await waitUntil(
      () => written.every(([word, count]) => (this.seen.get(word)?.at(-1) ?? 0) >= count),
      'all words are counted',
      timeoutMs,
    )
  }

  async close(): Promise<void> {
    await Promise.all([this.#producer.close({ timeoutMs: 0 }), this.#reader.close(), this.#reading])
  }

  async #read(): Promise<void> {
    for await (const { value } of this.#reader) {
      const [word, count] = String(value).split(' ') as [string, string]
      if (!this.seen.has(word)) this.seen.set(word, [])
      this.seen.get(word)!.push(Number(count))
      this.seenRecords += 1
    }
  }
}
