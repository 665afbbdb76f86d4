/** Writes the records of all tasks, and commits them with the input offsets. With exactly once, a transaction is always open. */
import {
  type Consumer,
  type DeliveryCallback,
  KafkaError,
  type PartitionOffset,
  Producer,
  type ProducerRecord,
} from '../../client/api.ts'
import type { Surroundings } from './surroundings.ts'

export function transactionalIdOf(applicationId: string, processId: string): string {
  return `${applicationId}-${processId}`
}

export class Writer {
  /** Whether there are records since the last commit. */
  hasWritten = false
  hasRoom = true
  readonly producer: Producer
  readonly #around: Surroundings
  #failure: KafkaError | undefined

  constructor(around: Surroundings) {
    const { applicationId, isExactlyOnce, producer } = around.settings
    this.#around = around
    this.producer = new Producer(around.cluster, {
      ...producer,
      ...(isExactlyOnce && { transactionalId: transactionalIdOf(applicationId, around.processId) }),
      onFailure: (error, record) => this.#fail(error, record),
    })
  }

  /** The first call also settles the transaction of the writer before this one. */
  async begin(): Promise<void> {
    if (this.#around.settings.isExactlyOnce) await this.producer.begin()
  }

  readonly write = (record: ProducerRecord, callback?: DeliveryCallback): void => {
    this.hasWritten = true
    if (this.#failure !== undefined) return
    try {
      if (!this.producer.write(record, callback && this.#watched(record, callback))) this.hasRoom = false
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      this.#failure = error
    }
  }

  async room(): Promise<void> {
    await this.#checked(this.producer.room())
    this.hasRoom = true
  }

  /** `offsets` must not be empty. Only offsets let the group refuse the transaction of a member that it has replaced. */
  async commit(offsets: readonly PartitionOffset[], consumer: Consumer): Promise<void> {
    const { settings, topics } = this.#around
    const { producer } = this
    // The next owner of a task waits for pending offsets, so it sees all records of their transaction.
    const sent = settings.isExactlyOnce ? producer.sendOffsets(offsets, consumer) : Promise.resolve()
    await this.#checked(Promise.all([producer.flush(), sent.then(() => topics.check())]))
    await (settings.isExactlyOnce ? producer.commit() : consumer.commit(offsets))
    this.hasWritten = false
    await this.begin()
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
