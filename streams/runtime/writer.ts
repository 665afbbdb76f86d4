/** Writes the records of all tasks, and commits them with the input offsets. With transactions, one is always open. */
import { Buffer } from 'node:buffer'

import {
  type Consumer,
  type DeliveryCallback,
  KafkaError,
  type PartitionOffset,
  Producer,
  type ProducerRecord,
} from '../../client/api.ts'
import { pack } from '../packed.ts'
import type { StreamsContext } from './context.ts'

type Entry = readonly [ProducerRecord, DeliveryCallback | undefined]

/** With more kept records, a commit is due. */
const MAX_KEPT_BYTES = 16 * 1024 * 1024
const RECORD_BYTES = 200

export function transactionalIdOf(applicationId: string, processId: string): string {
  return `${applicationId}-${processId}`
}

export class Writer {
  /** Whether there are records since the last commit. */
  hasWritten = false
  hasRoom = true
  readonly producer: Producer
  readonly #context: StreamsContext
  /**
   * The records that wait for the commit. Without transactions, the commit writes them in a safe order. With `mapAsync`, no
   * transaction may be open while calls run, because one record can start any number of calls.
   */
  readonly #kept: Entry[] | undefined
  #keptBytes = 0
  #failure: KafkaError | undefined

  constructor(context: StreamsContext) {
    const { applicationId, isExactlyOnce, producer } = context.settings
    const hasAsync = context.topology.subtopologies.some(({ nodes }) =>
      nodes.some(({ kind }) => kind === 'async'),
    )
    this.#context = context
    this.#kept = (isExactlyOnce ? hasAsync : context.topics.changelogs.size > 0) ? [] : undefined
    this.producer = new Producer(context.cluster, {
      ...producer,
      ...(isExactlyOnce && { transactionalId: transactionalIdOf(applicationId, context.processId) }),
      onFailure: (error, record) => this.#fail(error, record),
    })
  }

  get isFull(): boolean {
    return this.#keptBytes > MAX_KEPT_BYTES
  }

  /** The first call also settles the transaction of the writer before this one. */
  async begin(): Promise<void> {
    if (this.#context.settings.isExactlyOnce) await this.producer.begin()
  }

  readonly write = (record: ProducerRecord, callback?: DeliveryCallback): void => {
    this.hasWritten = true
    if (this.#kept === undefined) return this.#send(record, callback)
    // A serde may use its buffer again.
    const [key, value] = [record.key, record.value].map((part) =>
      ArrayBuffer.isView(part) ? Buffer.from(part) : part,
    )
    this.#kept.push([{ ...record, key, value: value ?? null }, callback])
    this.#keptBytes += RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  }

  async room(): Promise<void> {
    await this.#checked(this.producer.room())
    this.hasRoom = true
  }

  /**
   * `offsets` must not be empty. Only offsets let the group refuse a member that it has replaced. `former` are the offsets that the
   * group has now.
   */
  async commit(
    offsets: readonly PartitionOffset[],
    consumer: Consumer,
    former: readonly PartitionOffset[] = [],
  ): Promise<void> {
    const { settings, topics } = this.#context
    const { producer } = this
    const kept = this.#kept?.splice(0) ?? []
    this.#keptBytes = 0
    if (settings.isExactlyOnce) await this.#sendAll(kept)
    else
      for (const entries of inSafeOrder(kept, [...topics.changelogs.keys()])) {
        await consumer.commit(former)
        await this.#sendAll(entries)
        await this.#checked(producer.flush())
      }
    // The next owner of a task waits for pending offsets, so it sees all records of their transaction.
    const sent = settings.isExactlyOnce ? producer.sendOffsets(offsets, consumer) : Promise.resolve()
    await this.#checked(Promise.all([producer.flush(), sent.then(() => topics.check())]))
    await (settings.isExactlyOnce ? producer.commit() : consumer.commit(offsets))
    this.hasWritten = false
    await this.begin()
  }

  async #sendAll(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) {
      this.#send(...entry)
      if (!this.hasRoom) await this.room()
    }
  }

  #send(record: ProducerRecord, callback?: DeliveryCallback): void {
    if (this.#failure !== undefined) return
    try {
      if (!this.producer.write(record, callback && this.#watched(record, callback))) this.hasRoom = false
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      this.#failure = error
    }
  }

  /** The failure of a record says more than the failure of its transaction. */
  async #checked(work: Promise<unknown>): Promise<void> {
    await work.catch((error: unknown) => Promise.reject(this.#failure ?? error))
    if (this.#failure !== undefined) throw this.#failure
  }

  #watched(record: ProducerRecord, callback: DeliveryCallback): DeliveryCallback {
    return (error, delivery) => (error === undefined ? callback(error, delivery) : this.#fail(error, record))
  }

  #fail(error: KafkaError, { topic, partition }: ProducerRecord): void {
    const where = partition === undefined ? `topic ${topic}` : `topic ${topic}, partition ${partition},`
    this.#failure ??= new KafkaError(error.error, `A record for ${where} cannot be written: ${error.text}`)
  }
}

/**
 * A row may tell a repeated record that its work is done. So no row is durable before its effects: results come first, and then the
 * stores, the last one first. Within a store, new rows come before the tombstones of the rows that they replace.
 */
function inSafeOrder(entries: readonly Entry[], changelogs: readonly string[]): Entry[][] {
  const byStore = Map.groupBy(entries, ([{ topic }]) => (changelogs.includes(topic) ? topic : ''))
  const ofStores = changelogs.toReversed().map((topic) =>
    [...Map.groupBy(byStore.get(topic) ?? [], ([{ partition }]) => partition).values()].flatMap((own) => {
      const latest = new Set(new Map(own.map(([record]) => [pack(record.key!), record])).values())
      const records = own.map(([record]) => record).filter((record) => latest.has(record))
      // The callback notes the end of the changelog.
      return records
        .sort((a, b) => Number(a.value === null) - Number(b.value === null))
        .map((record, index): Entry => [record, index === records.length - 1 ? own.at(-1)![1] : undefined])
    }),
  )
  return [byStore.get('') ?? [], ...ofStores].filter((stage) => stage.length > 0)
}
