/** A task of the S3 sink. It gives each record to the files of its partition, and keeps all files within `s3.buffer.bytes`. */
import type { SinkRecord, TopicPartition } from '../../plugin/data.ts'
import type { SinkWriter } from '../../plugin/plugins.ts'
import { Bucket } from './bucket.ts'
import { type Entry, entryMaker } from './layout.ts'
import { PartitionFiles } from './partition-files.ts'
import type { S3Context } from './s3-sink.ts'

const DROP_TIMEOUT_MS = 2000

const idOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`

export async function openS3Writer(context: S3Context, now: () => number = Date.now): Promise<S3Writer> {
  const bucket = new Bucket(context)
  try {
    await bucket.check()
    return new S3Writer(context, bucket, now)
  } catch (error) {
    bucket.close()
    throw error
  }
}

export class S3Writer implements SinkWriter {
  readonly #context: S3Context
  readonly #bucket: Bucket
  readonly #now: () => number
  readonly #entryOf: (record: SinkRecord) => Entry
  readonly #partitions = new Map<string, PartitionFiles>()

  constructor(context: S3Context, bucket: Bucket, now: () => number) {
    this.#context = context
    this.#bucket = bucket
    this.#now = now
    this.#entryOf = entryMaker(context, now)
  }

  async write(records: readonly SinkRecord[]): Promise<void> {
    const { settings, reject } = this.#context
    let roomBytes = await this.#makeRoom()
    for (const record of records) {
      if (record.value === null && settings['behavior.on.null.values'] === 'ignore') continue
      let entry: Entry
      try {
        entry = this.#entryOf(record)
      } catch (error) {
        await reject(record, error as Error)
        continue
      }
      const files = this.#filesOf(idOf(record.origin))
      const before = files.memoryBytes
      await files.add(entry)
      roomBytes -= files.memoryBytes - before
      if (roomBytes < 0) roomBytes = await this.#makeRoom()
    }
  }

  async tick(): Promise<void> {
    for (const files of this.#partitions.values()) await files.tick()
  }

  firstHeld(partition: TopicPartition): number | undefined {
    return this.#partitions.get(idOf(partition))?.firstHeld
  }

  revoked(partitions: readonly TopicPartition[]): Promise<void> {
    return this.#drop(partitions.map(idOf))
  }

  async close(): Promise<void> {
    await this.#drop([...this.#partitions.keys()])
    this.#bucket.close()
  }

  #filesOf(id: string): PartitionFiles {
    if (!this.#partitions.has(id))
      this.#partitions.set(id, new PartitionFiles(this.#context, this.#bucket, this.#now))
    return this.#partitions.get(id)!
  }

  /** Closes the files of the fullest partitions until the rest fits. Returns the free bytes. */
  async #makeRoom(): Promise<number> {
    const all = [...this.#partitions.values()]
    const roomBytes = all.reduce(
      (room, files) => room - files.memoryBytes,
      this.#context.settings['s3.buffer.bytes'],
    )
    if (roomBytes >= 0) return roomBytes
    await all.reduce((a, b) => (b.memoryBytes > a.memoryBytes ? b : a)).finish()
    return this.#makeRoom()
  }

  async #drop(ids: readonly string[]): Promise<void> {
    const signal = AbortSignal.timeout(DROP_TIMEOUT_MS)
    for (const id of ids) {
      await this.#partitions.get(id)?.drop(signal)
      this.#partitions.delete(id)
    }
  }
}
