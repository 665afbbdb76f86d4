/** Two clusters of one broker and a mirror between them, all in the process of the test. */
import { cpSync, rmSync } from 'node:fs'

import { alterGroupOffsets, listGroupOffsets } from '../../client/admin/groups.ts'
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import { deleteRecords } from '../../client/admin/records.ts'
import { createTopics } from '../../client/admin/topic-changes.ts'
import { Cluster } from '../../client/cluster.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import { allChecked } from '../../client/errors.ts'
import { Producer } from '../../client/producer/producer.ts'
import type { MirrorProblem, MirrorStatus } from '../../common/mirror.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import type { Command, Reports } from '../../mirror/commands/reports.ts'
import { runCommand } from '../../mirror/commands/run.ts'
import { offsetAt, withLeader } from '../../mirror/requests.ts'
import { type RunningMirror, startMirror } from '../../mirror/service.ts'
import type { MirrorOptions } from '../../mirror/settings.ts'
import { overridesOf } from '../../mirror/sync/settings.ts'
import { changeSettings, settingsOf } from '../../mirror/topic-admin.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'

export const DAY_MS = 86_400_000
export const COMPACTED = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
export type Settings = Readonly<Record<string, string>>

const ONE_BROKER = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
  'log.initial.task.delay.ms': '0',
  'log.cleaner.backoff.ms': '50',
}

export class Side {
  readonly brokers: InProcessCluster
  readonly client: Cluster

  constructor(brokers: InProcessCluster) {
    this.brokers = brokers
    this.client = new Cluster({ bootstrap: brokers.address(1) })
  }

  async create(name: string, configs: Settings = {}, partitions = 1): Promise<void> {
    allChecked(await createTopics(this.client, [{ name, partitions, configs }]))
  }

  /** Each call is one batch of a new producer. `k=v` has the key k, and `k=` is a tombstone. */
  async write(topic: string, ...values: string[]): Promise<void> {
    const producer = new Producer(this.client)
    const records = values.map((value) => ({
      topic,
      partition: 0,
      key: value.split('=')[0]!,
      value: value.endsWith('=') ? null : value,
    }))
    await producer.sendAll(records)
    await producer.close()
  }

  /** Leaves a transaction open. */
  async begin(transactionalId: string, topic: string, value: string): Promise<Producer> {
    const producer = new Producer(this.client, { transactionalId })
    await producer.begin()
    await producer.send({ topic, partition: 0, key: value, value })
    return producer
  }

  /** The committed records of partition 0, as `OFFSET VALUE`. No transaction may be open. */
  async read(topic: string): Promise<string[]> {
    const [consumer, place, lines] = [
      new Consumer(this.client, { readCommitted: true }),
      { topic, partition: 0 },
      [] as string[],
    ]
    const [start, end] = await this.bounds(topic)
    consumer.assign([{ ...place, offset: start }])
    await waitUntil(async () => {
      for (const { offset, value } of await consumer.poll({ timeoutMs: 20 }))
        lines.push(`${offset} ${String(value)}`)
      return (await consumer.position(place)) >= end
    }, `${topic} is read`)
    await consumer.close()
    return lines
  }

  bounds(topic: string): Promise<[number, number]> {
    return withLeader(this.client, { topic, partition: 0 }, (from) =>
      Promise.all([offsetAt(from, EARLIEST), offsetAt(from, LATEST)]),
    )
  }

  async deleteBefore(topic: string, offset: number): Promise<void> {
    allChecked(await deleteRecords(this.client, [{ topic, partition: 0, offset }]))
  }

  /** Writes to the topic users until compaction has removed the value. */
  compactAway(value: string): Promise<void> {
    return waitUntil(async () => {
      await this.write('users', 'ben=1')
      return !(await this.read('users')).join().includes(value)
    }, `compaction has removed ${value}`)
  }

  /** Returns a function that restarts the broker with partition 0 as it is now. No cleaner may work on it at this moment. */
  remember(topic: string): () => Promise<void> {
    const [log, kept] = [`${this.brokers.logDir(1)}/${topic}-0`, `${this.brokers.logDir(1)}.kept`]
    cpSync(log, kept, { recursive: true })
    return async () => {
      await this.brokers.stop()
      rmSync(log, { recursive: true })
      cpSync(kept, log, { recursive: true })
      // With these, the broker would know of the loss, and continue at its former end.
      for (const name of ['recovery-point', 'replication'])
        rmSync(`${log}/../${name}-offset-checkpoint`, { force: true })
      await this.brokers.start(1)
    }
  }

  async settings(name: string): Promise<Settings> {
    return overridesOf((await settingsOf(this.client, [{ name }]))[0]!.entries)
  }

  async set(name: string, settings: Readonly<Record<string, string | null>>): Promise<void> {
    const [problem] = await changeSettings(this.client, [[name, settings]])
    if (problem !== undefined) throw new Error(problem.what)
  }

  async commit(group: string, topic: string, offset: number): Promise<void> {
    allChecked(
      await alterGroupOffsets(this.client, group, [
        { topic, partition: 0, offset, leaderEpoch: 0, metadata: 'm' },
      ]),
    )
  }

  async offsetOf(group: string): Promise<number | undefined> {
    return (await listGroupOffsets(this.client, group))[0]?.offset
  }
}

export class TwoClusters {
  readonly source: Side
  readonly target: Side
  options: MirrorOptions
  /** The mirror's clock is so far ahead. */
  laterMs = 0
  #service: RunningMirror | undefined

  constructor(source: Side, target: Side) {
    this.source = source
    this.target = target
    const clock = { ...systemClock, now: () => Date.now() + this.laterMs }
    const [from, to] = [source, target].map(({ brokers }) => ({
      bootstrap: [brokers.address(1)],
    }))
    this.options = { source: from!, target: to!, intervalMs: 50, clock }
  }

  start(more: Partial<MirrorOptions> = {}): void {
    this.#service = startMirror((this.options = { ...this.options, ...more }))
  }

  async stop(): Promise<void> {
    await this.#service?.stop()
  }

  run<Name extends keyof Reports>(name: Name, more: Omit<Command, 'name'> = {}): Promise<Reports[Name]> {
    return runCommand(this.options, { name, ...more })
  }

  async until(holds: (status: MirrorStatus) => unknown): Promise<MirrorStatus> {
    let status: MirrorStatus | undefined
    await waitUntil(() => Boolean((status = this.#service!.status()) && holds(status)), String(holds)).catch(
      (error: Error) => {
        throw new Error(`${error.message}; the status is ${JSON.stringify(status)}`)
      },
    )
    return status!
  }

  async problem(kind: MirrorProblem['kind']): Promise<MirrorProblem> {
    const fits = (one: MirrorProblem): boolean => one.kind === kind
    return (await this.until(({ problems }) => problems.some(fits))).problems.find(fits)!
  }

  /** Waits until partition 0 ends where the source's does. */
  async copied(topic: string): Promise<void> {
    const [, end] = await this.source.bounds(topic)
    await waitUntil(async () => (await this.target.bounds(topic))[1] === end, `${topic} is copied`)
  }
}

/** To be called at the top level of a test file. */
export function useTwoClusters(): (ofSource?: Settings, ofTarget?: Settings) => Promise<TwoClusters> {
  const folder = tempFolder()
  const all: TwoClusters[] = []
  afterEach(async () => {
    for (const two of all.splice(0)) {
      await two.stop()
      for (const { client, brokers } of [two.source, two.target]) {
        client.close()
        await brokers.stop()
      }
    }
  })
  const side = async (settings: Settings = {}): Promise<Side> => {
    const brokers = new InProcessCluster(folder('cluster'), { ...ONE_BROKER, ...settings })
    await brokers.start(1)
    return new Side(brokers)
  }
  return async (ofSource, ofTarget) => {
    all.push(new TwoClusters(await side(ofSource), await side(ofTarget)))
    return all.at(-1)!
  }
}
