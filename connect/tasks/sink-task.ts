/** Brings records from Kafka to a sink, one batch at a time. It commits only offsets whose records are safe, or are dead letters. */
import { setTimeout as sleep } from 'node:timers/promises'

import { removeGroupMembers } from '../../client/admin/groups.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import type { Cluster } from '../../client/cluster.ts'
import {
  type ConsumedRecord,
  Consumer,
  consumerOptionsOf,
  type PartitionOffset,
} from '../../client/consumer/consumer.ts'
import { cooperativeStickyAssignor } from '../../client/consumer/group/assignors.ts'
import { CommitFailedError } from '../../client/consumer/group/offsets.ts'
import { SINK_TABLE, type SinkSettings } from '../config/connector-keys.ts'
import type { SinkRecord, TopicPartition } from '../plugin/data.ts'
import type { Sink, SinkWriter } from '../plugin/plugins.ts'
import { settingsOf } from '../plugin/read-settings.ts'
import { DeadLetters } from './dead-letters.ts'
import { contextOf, type TaskParts } from './task-parts.ts'

const TICK_MS = 1000
const MiB = 2 ** 20

export async function runSink(sink: Sink, parts: TaskParts): Promise<void> {
  await new SinkTask(sink, parts, await parts.clients.connect('consumer')).run()
}

class SinkTask {
  readonly #sink: Sink
  readonly #parts: TaskParts
  readonly #settings: SinkSettings
  readonly #cluster: Cluster
  readonly #consumer: Consumer
  readonly #letters: DeadLetters
  /** By the name of the partition. */
  readonly #safe = new Map<string, PartitionOffset>()
  readonly #committed = new Map<string, number>()
  readonly #topics = new Set<string>()
  #batch: readonly ConsumedRecord[] = []
  #rejections: Promise<void>[] = []

  constructor(sink: Sink, parts: TaskParts, cluster: Cluster) {
    const { order, clients, over } = parts
    this.#sink = sink
    this.#parts = parts
    this.#cluster = cluster
    this.#settings = settingsOf(SINK_TABLE, order.properties)
    this.#letters = new DeadLetters(parts, this.#settings)
    const options = consumerOptionsOf(clients.propertiesOf('consumer'))
    this.#consumer = new Consumer(cluster, {
      groupId: clients.groupId,
      autoOffsetReset: 'earliest',
      readCommitted: true,
      assignors: [cooperativeStickyAssignor],
      heartbeatIntervalMs: 1000,
      sessionTimeoutMs: Math.max(15_000, 3 * (options.heartbeatIntervalMs ?? 0)),
      metadataMaxAgeMs: 5000,
      fetchMaxBytes: 4 * MiB,
      maxBufferedBytes: 8 * MiB,
      ...options,
      // After a crash, a static member gets its partitions back at once, and fences its former self.
      groupInstanceId: order.instanceId,
      autoCommit: false,
    })
    over.addEventListener('abort', () => void this.#consumer.close({ timeoutMs: 0 }).catch(() => {}))
  }

  async run(): Promise<void> {
    const { order, link, signal, over } = this.#parts
    let writer
    try {
      await this.#letters.open()
      const reject = (record: SinkRecord, error: Error): Promise<void> => this.#reject(record, error)
      const done = ({ origin }: SinkRecord): void =>
        void this.#safe.set(partitionName(origin), { ...origin, offset: origin.offset + 1 })
      writer = await this.#sink.open({ ...contextOf(this.#sink, order, link, signal), reject, done })
      this.#subscribe(writer)
      await this.#work(writer)
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      const graceMs = order.worker['task.shutdown.graceful.timeout.ms']
      const warn = (error: Error): Promise<void> =>
        link.log('WARN', `The task has not ended cleanly: ${error.message}`)
      await this.#leave(graceMs).catch(warn)
      await Promise.race([writer?.close?.(), sleep(graceMs, undefined, { signal: over })]).catch(warn)
    }
  }

  #subscribe(writer: SinkWriter): void {
    const { topics, 'topics.regex': pattern } = this.#settings
    const drop = async (partitions: readonly TopicPartition[]): Promise<void> => {
      for (const name of partitions.map(partitionName))
        for (const map of [this.#safe, this.#committed]) map.delete(name)
      await writer.revoked?.(partitions)
    }
    this.#consumer.subscribe(pattern ? (topic) => pattern.matches(topic) : topics, {
      onAssigned: async (partitions) => {
        if (partitions.length === 0 || !writer.assigned) return
        await this.#cluster.metadata([...new Set(partitions.map(({ topic }) => topic))])
        const assigned = partitions.map((one) => {
          const known = this.#cluster.topic(one.topic)
          return { ...one, topicId: known?.errorCode ? undefined : known?.topicId }
        })
        for (const start of await writer.assigned(assigned)) this.#consumer.seek(start, start.offset)
      },
      onRevoked: (partitions) => this.#commit().then(() => drop(partitions)),
      onLost: drop,
    })
  }

  async #work(writer: SinkWriter): Promise<void> {
    const { order, link, signal } = this.#parts
    const intervalMs = Math.max(10, order.worker['offset.flush.interval.ms'])
    let [tickMs, commitMs] = [0, 0]
    while (!signal.aborted) {
      this.#batch = await this.#consumer.poll({
        signal,
        timeoutMs: Math.min(tickMs, commitMs) - performance.now(),
      })
      await this.#write(writer)
      this.#markSafe(writer, this.#consumer.positions())
      if (performance.now() >= tickMs) {
        await writer.tick?.()
        this.#markSafe(writer, this.#consumer.positions())
        tickMs = performance.now() + TICK_MS
      }
      if (performance.now() < commitMs) continue
      if ((await this.#commit()) && this.#topics.size > 0) {
        await link.delivered([...this.#topics])
        this.#topics.clear()
      }
      commitMs = performance.now() + intervalMs
    }
  }

  async #write(writer: SinkWriter): Promise<void> {
    const { pipeline } = this.#parts
    const records: SinkRecord[] = []
    const deliver = async (): Promise<void> => {
      // A destination that stores offsets must not get past a dead letter that Kafka lacks.
      await Promise.all(this.#rejections.splice(0))
      if (records.length > 0) await writer.write(records)
      await Promise.all(this.#rejections.splice(0))
    }
    for (const [index, consumed] of this.#batch.entries())
      try {
        this.#topics.add(consumed.topic)
        const record = pipeline.fromKafka(consumed)
        if (record !== null) records.push(record)
      } catch (error) {
        if (!this.#letters.isTolerant) {
          // The task stops exactly at the bad record, so that its restarts repeat nothing.
          await deliver()
          this.#markSafe(
            writer,
            this.#batch
              .slice(0, index)
              .map(({ topic, partition, offset }) => ({ topic, partition, offset: offset + 1 })),
          )
          await this.#letters.take(consumed, pipeline.stage, error)
        }
        this.#rejections.push(this.#letters.take(consumed, pipeline.stage, error))
      }
    await deliver()
  }

  /** The task awaits the outcome too, because a plugin may forget to. */
  #reject({ origin }: SinkRecord, error: Error): Promise<void> {
    const consumed = this.#batch.find(
      (one) => one.offset === origin.offset && partitionName(one) === partitionName(origin),
    )
    if (consumed === undefined) throw new Error('A sink can reject only a record of the current write.')
    const outcome = this.#letters.take(
      consumed,
      { name: 'TASK_PUT', plugin: this.#sink.name!, title: 'the destination' },
      error,
    )
    outcome.catch(() => {})
    this.#rejections.push(outcome)
    return outcome
  }

  /** Runs only after a call that has succeeded: a writer that failed may have dropped what it held. */
  #markSafe(writer: SinkWriter, positions: readonly PartitionOffset[]): void {
    for (const { topic, partition, offset } of positions) {
      const held = writer.firstHeld?.({ topic, partition }) ?? offset
      this.#safe.set(partitionName({ topic, partition }), {
        topic,
        partition,
        offset: Math.min(offset, held),
      })
    }
  }

  /** Resolves with whether an offset has moved. */
  async #commit(): Promise<boolean> {
    const changed = [...this.#safe].filter(([name, { offset }]) => this.#committed.get(name) !== offset)
    if (changed.length === 0) return false
    try {
      await this.#consumer.commit(changed.map(([, offset]) => offset))
    } catch (error) {
      if (!(error instanceof CommitFailedError)) throw error
      await this.#parts.link.log('WARN', `Some records will come again: ${error.message}`)
      return false
    }
    for (const [name, { offset }] of changed) this.#committed.set(name, offset)
    return true
  }

  /** A static member stays in its group when it closes. A failed task makes use of that, but a stopped task must go. */
  async #leave(timeoutMs: number): Promise<void> {
    const { groupId, memberId, groupInstanceId } = this.#consumer.groupMetadata()
    await this.#consumer.close({ timeoutMs })
    if (this.#parts.signal.aborted)
      await removeGroupMembers(this.#cluster, groupId, [{ memberId, groupInstanceId }], { timeoutMs }).catch(
        () => {},
      )
  }
}
