/** Real brokers in the process of the test, topics with chosen records, and the calls of api/messages.ts without HTTP. */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import zlib from 'node:zlib'

import { LATEST, listOffsets } from '../../../client/admin/offsets.ts'
import { createTopics, type NewTopic } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/cluster.ts'
import type { ClusterOptions } from '../../../client/cluster-options.ts'
import { allChecked } from '../../../client/errors.ts'
import { Producer } from '../../../client/producer/producer.ts'
import type { ProducerOptions } from '../../../client/producer/options.ts'
import type { ProducerRecord } from '../../../client/producer/record.ts'
import { stampBatch } from '../../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { type Clock, systemClock } from '../../../common/runtime/clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import type { Call, Stream } from '../../../console/api/call.ts'
import {
  type Export,
  exportRecords,
  type Hit,
  readRecord,
  type Search,
  type SearchItem,
  searchRecords,
} from '../../../console/api/messages.ts'
import type { DownloadedFile, Visit } from '../../../console/http/handler.ts'
import { BOUNDS, type Bounds, MiB } from '../../../console/messages/jobs.ts'
import { startMessages } from '../../../console/messages/start.ts'
import type { Served } from '../../../console/parts.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { batchOfBytes } from '../../support/raw-records.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

export type Written = Omit<ProducerRecord, 'topic'>

const SETTINGS = {
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'log.retention.ms': '-1',
  'log.cleaner.backoff.ms': '50',
  'message.max.bytes': String(20 * MiB),
}

export class Scene {
  readonly brokers: InProcessCluster
  cluster!: Cluster
  /** Has the usual bounds. */
  messages!: Messages
  readonly #started: Messages[] = []
  #topics = 0

  /** To be called where tests are declared. */
  constructor(settings: Record<string, string> = {}, client: Partial<ClusterOptions> = {}) {
    this.brokers = new InProcessCluster(tempFolder()('brokers'), { ...SETTINGS, ...settings })
    beforeAll(async () => {
      await this.brokers.start(1)
      this.cluster = new Cluster({ bootstrap: this.bootstrap, retryBackoffMs: 5, ...client })
      this.messages = this.start()
    })
    afterAll(async () => {
      await Promise.all(this.#started.map((one) => one.stop()))
      this.cluster.close()
      await this.brokers.stop()
    })
  }

  get bootstrap(): string {
    return this.brokers.address(1)
  }

  start(bounds: Partial<Bounds> = {}, clock: Clock = systemClock): Messages {
    const served = startMessages({ clock, logger: silentLogger }, { ...BOUNDS, ...bounds })
    this.#started.push(new Messages(served, this))
    return this.#started.at(-1)!
  }

  async topic(fields: Partial<NewTopic> = {}, records: Iterable<Written> = [], options?: ProducerOptions) {
    const name = fields.name ?? `topic-${++this.#topics}`
    const placed = fields.assignment ? {} : { assignment: numbers(fields.partitions ?? 1).map(() => [1]) }
    allChecked(await createTopics(this.cluster, [{ ...fields, partitions: undefined, ...placed, name }]))
    await this.served(name)
    await this.write(name, records, options)
    return name
  }

  served(topic: string): Promise<void> {
    return waitUntil(async () => {
      const { partitions } = (await this.cluster.metadata([topic])).topics[0]!
      const queries = partitions.map((_, partition) => ({ topic, partition, timestamp: LATEST }))
      return partitions.length > 0 && (await listOffsets(this.cluster, queries)).every(({ error }) => !error)
    }, `${topic} is served`)
  }

  async write(topic: string, records: Iterable<Written>, options: ProducerOptions = {}): Promise<void> {
    const producer = new Producer(this.cluster, { idempotent: false, maxRequestBytes: 20 * MiB, ...options })
    await producer.sendAll(Iterator.from(records).map((record) => ({ ...record, topic })))
    await producer.close()
  }

  /** Appends batches of one offset each, which a broker would refuse, to partition 0. Each takes the place of a good batch of its size. */
  async plant(topic: string, ...batches: Buffer[]): Promise<void> {
    const stand = (length: number): Buffer =>
      encodeBatch([{ timestamp: 0, key: null, value: Buffer.alloc(length) }])
    for (const batch of batches) {
      const length = numbers(16)
        .map((less) => batch.length - 68 - less)
        .find((each) => each >= 0 && stand(each).length === batch.length)!
      await this.write(topic, [{ partition: 0, value: Buffer.alloc(length) }])
    }
    await this.write(topic, [{ partition: 0, value: 'behind' }])
    await this.brokers.stop(1)
    const file = path.join(this.brokers.logDir(1), `${topic}-0`, `${'0'.repeat(20)}.log`)
    const log = readFileSync(file)
    let position = log.length - stand('behind'.length).length - Buffer.concat(batches).length
    for (const batch of batches) {
      stampBatch(batch, 0, Number(log.readBigInt64BE(position)), log.readInt32BE(position + 12))
      position += batch.copy(log, position)
    }
    writeFileSync(file, log)
    await this.brokers.start(1)
    await this.served(topic)
  }
}

export class Messages {
  readonly #served: Served
  readonly #scene: Scene

  constructor(served: Served, scene: Scene) {
    this.#served = served
    this.#scene = scene
  }

  call<In, Out>(call: Call<In, Out>, input: NoInfer<In>): Promise<Out> {
    return this.#run(call, input) as Promise<Out>
  }

  stream<In, Item>(
    call: Stream<In, Item>,
    input: NoInfer<In>,
    signal?: AbortSignal,
  ): AsyncGenerator<Item, void> {
    return this.#run(call, input, signal) as AsyncGenerator<Item, void>
  }

  /** The last item, with the hits of all items. */
  async search(input: Omit<Search, 'order'> & Partial<Search>): Promise<SearchItem> {
    const items = await all(this.stream(searchRecords, { order: 'oldest', ...input }))
    return { ...items.at(-1)!, hits: items.flatMap(({ hits }) => hits) }
  }

  /** Goes on until nothing is left. */
  async pages(input: Search): Promise<SearchItem[]> {
    const pages = [await this.search(input)]
    for (let rest; (rest = pages.at(-1)!.rest);) pages.push(await this.search({ ...input, rest }))
    return pages
  }

  async record(topic: string, offset: number): Promise<Hit> {
    return JSON.parse((await all(this.stream(readRecord, { topic, partition: 0, offset }))).join('')) as Hit
  }

  download(input: Export): Promise<DownloadedFile> {
    return this.#run(exportRecords, input) as Promise<DownloadedFile>
  }

  async exported(input: Export): Promise<string> {
    return (await all((await this.download(input)).content)).join('')
  }

  stop(): Promise<void> {
    return this.#served.stop()
  }

  #run({ name }: { name: string }, input: unknown, signal = new AbortController().signal): unknown {
    const visit: Visit = {
      who: 'test',
      signal,
      cluster: () => this.#scene.cluster,
      clientProperties: () => ({ 'bootstrap.servers': this.#scene.bootstrap }),
      sight: () => Promise.reject(new Error('The brokers decide what a visitor reads.')),
      audit: () => {},
    }
    return this.#served.handlers.find(({ call }) => call.name === name)!.run(input as never, visit)
  }
}

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = []
  for await (const item of items) list.push(item)
  return list
}

export function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index)
}

export function valuesOf({ hits }: { hits: readonly Hit[] }): string[] {
  return hits.map((hit) => ('damage' in hit ? hit.damage : (hit.value?.data ?? '(null)')))
}

export function text(data: string): { encoding: 'text'; data: string } {
  return { encoding: 'text', data }
}

/** A batch that decompresses to 1 GiB. */
export function bomb(codec: 'gzip' | 'zstd'): Buffer {
  const part = (codec === 'gzip' ? zlib.gzipSync : zlib.zstdCompressSync)(Buffer.alloc(MiB))
  return batchOfBytes(Buffer.concat(numbers(1024).map(() => part)), { codec, compressed: true })
}

export const HOSTILE = {
  markup: '<img src=x onerror=alert(1)></script>javascript:/?#%\r\n',
  nul: 'a\0b',
  broken: Buffer.from([0x61, 0xc3, 0x28, 0xff]),
  turned: 'invoice\u202Efdp.exe',
  deep: '['.repeat(100_000) + ']'.repeat(100_000),
  long: `${'é€'.repeat(2_000_000)}end`,
}
