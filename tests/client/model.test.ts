/**
 * The client's two rules, and `transform`, under overlapping calls, throws, closes, rebalances and dying brokers. The model is what
 * the application knows: the outcome of each call, and the records that it has finished. A seed repeats the choices, not their timing.
 */
import { setTimeout as sleep } from 'node:timers/promises'

import { jest } from '@jest/globals'

import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import {
  Cluster,
  type ConsumedRecord,
  Consumer,
  type ConsumerOptions,
  cooperativeStickyAssignor,
  createTopics,
  Producer,
  transform,
} from '../../client/api.ts'
import { Connection } from '../../client/connection.ts'
import { ClosedError } from '../../client/errors.ts'
import { randomFrom } from '../support/seeded-random.ts'
import { isSoak, SEED } from '../support/soak.ts'
import { useCluster } from '../support/use-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'
import { QUICK_GROUPS } from './consumer/scene.ts'
import { readBack, valuesOf } from './producer/read-back.ts'

const used = useCluster({
  ...QUICK_GROUPS,
  'min.insync.replicas': '2',
  'group.min.session.timeout.ms': '100',
  'group.consumer.min.session.timeout.ms': '100',
  'group.consumer.session.timeout.ms': '2000',
})
const GROUPS: ConsumerOptions[] = [
  {},
  { assignors: [cooperativeStickyAssignor] },
  { groupProtocol: 'consumer' },
]
const PLANNED = new Error('a planned failure')

class World {
  readonly name: string
  readonly cluster = connect()
  readonly resolved: string[] = []
  readonly violations: string[] = []
  /** `partition offset` of the records whose handling has ended well. */
  readonly finished = new Set<string>()
  readonly counts = { rejections: 0, throws: 0, closesInHand: 0, commits: 0, transformed: 0 }
  readonly end = new AbortController()
  isStormy = true
  readonly #group: ConsumerOptions
  #producer = new Producer(this.cluster, { batchBytes: 200 })
  #values = 0

  constructor(seed: number) {
    this.name = `seed${seed}`
    this.#group = {
      ...GROUPS[seed % 3],
      autoCommit: true,
      heartbeatIntervalMs: 50,
      sessionTimeoutMs: 2000,
      maxPollIntervalMs: 4000,
      fetchMaxWaitMs: 50,
    }
  }

  /** The topic is compacted, so the broker refuses a record without a key. */
  async write(random: () => number): Promise<void> {
    while (this.isStormy) {
      const [producer, way] = [this.#producer, pick(random, ['send', 'sendAll', 'flush'])]
      const records = Array.from({ length: 1 + random() * 5 }, () => {
        const value = String(this.#values++)
        return { topic: this.name, key: random() < 0.03 ? null : value, value }
      })
      if (way === 'flush') for (const record of records) producer.write(record)
      const call =
        way === 'flush'
          ? producer.flush()
          : way === 'sendAll'
            ? producer.sendAll(records)
            : Promise.all(records.map((one) => producer.send(one)))
      if (random() < 0.02) {
        this.#producer = new Producer(this.cluster, { batchBytes: 200 })
        producer.close({ timeoutMs: random() * 10 }).catch(() => {})
      }
      try {
        await call
        this.resolved.push(...records.map(({ value }) => value))
      } catch (error) {
        this.counts.rejections += 1
        if (way !== 'flush' && !(error instanceof ClosedError) && records.every(({ key }) => key !== null))
          this.violations.push(`${way} got the error of another call: ${String(error)}`)
      }
      await sleep(random() * 40)
    }
  }

  async read(random: () => number): Promise<void> {
    while (!this.end.signal.aborted) {
      const consumer = new Consumer(this.cluster, {
        ...this.#group,
        groupId: this.name,
        autoCommitIntervalMs: 20,
      })
      let isHandling = false
      const handle = async ({ partition, offset }: ConsumedRecord): Promise<void> => {
        isHandling = true
        await this.#work(random)
        this.finished.add(`${partition} ${offset}`)
        isHandling = false
      }
      const outside = setInterval(
        () => {
          if (!this.isStormy || !isHandling) return
          this.counts.closesInHand += 1
          consumer.close().catch(() => {})
        },
        50 + random() * 400,
      )
      const [way, { signal }] = [pick(random, ['run', 'iterate', 'poll']), this.end]
      consumer.subscribe(this.name)
      try {
        if (way === 'run') await consumer.run(handle, { signal })
        else if (way === 'iterate')
          for await (const record of consumer.records({ signal })) await handle(record)
        else
          while (!signal.aborted)
            for (const record of await consumer.poll({ signal, maxRecords: 20 })) await handle(record)
      } catch (error) {
        this.#expectPlanned(error)
      }
      clearInterval(outside)
      await consumer.close().catch((error: Error) => {
        // Three consumers in a row may fail with the same records in hand.
        if (!error.message.includes('makes no progress')) throw error
      })
    }
  }

  /** Closing the cluster under `transform` stands for a crash. */
  async copy(random: () => number, transactionalId: string): Promise<void> {
    while (!this.end.signal.aborted) {
      const [cluster, stop] = [connect(), new AbortController()]
      const signal = AbortSignal.any([stop.signal, this.end.signal])
      const options = {
        groupId: `${this.name}-copy`,
        topics: this.name,
        transactionalId,
        consumer: this.#group,
        signal,
      }
      await transform(cluster, options, async ({ partition, value }) => {
        await this.#work(random)
        this.counts.transformed += 1
        if (this.isStormy && random() < 0.01)
          setTimeout(() => (random() < 0.4 ? cluster.close() : stop.abort()), random() * 100)
        return { topic: `${this.name}-out`, partition, value }
      }).catch((error: unknown) => this.#expectPlanned(error))
      cluster.close()
    }
  }

  /** Sees each commit before it leaves. */
  onCommit({ topics }: RequestOf<typeof OffsetCommit>): void {
    this.counts.commits += 1
    for (const { partitionIndex, committedOffset } of topics.flatMap(({ partitions }) => partitions))
      for (let offset = 0; offset < committedOffset; offset++)
        if (!this.finished.has(`${partitionIndex} ${offset}`))
          this.violations.push(`offset ${offset} of ${partitionIndex} is committed too early`)
  }

  async closeProducer(): Promise<void> {
    await this.#producer.close().catch(() => {})
  }

  async #work(random: () => number): Promise<void> {
    if (!this.isStormy) return
    await sleep(random() * 4)
    if (random() > 0.01) return
    this.counts.throws += 1
    throw PLANNED
  }

  #expectPlanned(error: unknown): void {
    if (error !== PLANNED && !(error instanceof ClosedError))
      this.violations.push(`a loop has ended with ${String(error)}`)
  }
}

const connect = (): Cluster => new Cluster({ bootstrap: used.cluster.bootstrap, onWarning: () => {} })
const pick = <const T>(random: () => number, choices: readonly T[]): T =>
  choices[Math.floor(random() * choices.length)]!

afterEach(() => void jest.restoreAllMocks())

test.each(Array.from({ length: isSoak ? 18 : 3 }, (_, index) => SEED + index))(
  'seed %i: no record is lost, and transform doubles none',
  async (seed) => {
    const [world, random] = [new World(seed), randomFrom(seed)]
    const { name, cluster, counts } = world
    const own = (): (() => number) => randomFrom(Math.floor(random() * 2 ** 31))
    const request = Reflect.get(Connection.prototype, 'request')
    jest.spyOn(Connection.prototype, 'request').mockImplementation(function (
      this: Connection,
      api,
      body,
      options,
    ) {
      if (api === OffsetCommit) world.onCommit(body as never)
      return request.call(this, api, body, options)
    })
    await createTopics(cluster, [
      { name, partitions: 4, configs: { 'cleanup.policy': 'compact' } },
      { name: `${name}-out`, partitions: 4 },
    ])
    const writers = Promise.all([1, 2, 3, 4].map(() => world.write(own())))
    const readers = Promise.all([
      ...[1, 2, 3].map(() => world.read(own())),
      ...[1, 2].map((id) => world.copy(own(), `${name}-${id}`)),
    ])
    const everythingHappens = async (): Promise<void> => {
      const before = Object.values(counts)
      await waitUntil(
        () => Object.values(counts).every((count, index) => count > before[index]! + 1),
        'each kind of event happens',
        90_000,
      )
      expect(world.violations.slice(0, 5)).toEqual([])
    }
    try {
      await everythingHappens()
      for (let round = 0; round < 2; round++) {
        const id = pick(random, [1, 2, 3])
        await used.cluster.kill(id)
        await everythingHappens()
        await used.cluster.start(id)
        for (const topic of [name, `${name}-out`, '__consumer_offsets', '__transaction_state'])
          await used.client.waitForIsr(topic, 3)
      }
      world.isStormy = false
      await writers
      await world.closeProducer()
      const input = await readBack(cluster, name)
      const stored = input.map(({ value }) => String(value))
      const distinct = new Set(stored)
      expect([world.resolved.filter((value) => !distinct.has(value)), distinct.size]).toEqual([
        [],
        stored.length,
      ])
      await waitUntil(
        () => input.every(({ partition, offset }) => world.finished.has(`${partition} ${offset}`)),
        'the group handles every record',
      )
      await waitUntil(
        async () => new Set(await valuesOf(cluster, `${name}-out`)).size >= stored.length,
        'every record is copied',
      )
      world.end.abort()
      await readers
      expect(await valuesOf(cluster, `${name}-out`)).toEqual(stored)
      expect(world.violations.slice(0, 5)).toEqual([])
    } finally {
      world.isStormy = false
      world.end.abort()
      await Promise.allSettled([writers, readers])
      cluster.close()
    }
  },
  300_000,
)
