/**
 * One seed: a topology, its input, one to three members, and their mishaps. The members run in this process, behind a proxy. The proxy
 * slows a member down, holds its requests as a freeze would, or drops them as a kill would. A seed fixes the plan, but not the timing.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'

import { Consumer, createTopics, deleteTopics, Producer } from '../../../client/api.ts'
import { json, KafkaStreams, type KStream, StreamsBuilder, type Topology } from '../../../streams/api.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Scene } from '../runtime/scene.ts'
import { END_MS, type Event, type Events, type Job, JOBS } from './jobs.ts'

export const MODES = ['defaults', 'no-transactions'] as const
type Mode = (typeof MODES)[number]
type Side = 'left' | 'right'

interface Member {
  readonly id: string
  readonly folder: string
  readonly streams: KafkaStreams
}

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
const SESSION_MS = 3000
const PATIENCE_MS = 120_000
const PLANNED = 'a planned failure'

export class Trial {
  /** What has happened, for the message of a failure. */
  readonly #story: string[] = []
  readonly #scene: Scene
  readonly #mode: Mode
  readonly #name: string
  readonly #random: () => number
  readonly #job: Job
  readonly #topology: Topology
  readonly #members = new Set<Member>()
  readonly #events: Record<Side, Event[]> = { left: [], right: [] }
  readonly #failures: string[] = []
  readonly #standbys: number
  #started = 0
  #resultsUntilThrow = Infinity

  constructor(scene: Scene, seed: number, mode: Mode) {
    this.#scene = scene
    this.#mode = mode
    this.#name = `${mode}-${seed}.app`
    this.#random = randomFrom(seed)
    const jobs = Object.entries(JOBS).filter(([, job]) => job.bearsRepeats || mode !== 'no-transactions')
    const [name, job] = jobs[seed % jobs.length]!
    this.#story.push(name)
    this.#job = job
    this.#standbys = this.#pick(0, 0, 1)
    this.#topology = this.#build()
  }

  /** Returns what is wrong. */
  async run(): Promise<string[]> {
    const { cluster } = this.#scene
    const partitions = this.#pick(1, 2, 3)
    await createTopics(
      cluster,
      ['left', 'right', 'out'].map((end) => ({
        name: `${this.#name}.${end}`,
        partitions: end === 'out' ? 1 : partitions,
        configs: { 'retention.ms': '-1' },
      })),
    )
    const [producer, consumer] = [new Producer(cluster), new Consumer(cluster, { readCommitted: true })]
    consumer.assign([{ topic: `${this.#name}.out`, partition: 0, offset: 0 }])
    try {
      await this.#play(producer)
      await this.#compare(consumer)
    } catch (error) {
      this.#failures.push(
        String(error),
        ...Array.from(this.#members, ({ streams }) => JSON.stringify(streams.status())),
      )
    }
    await Promise.all([
      producer.close(),
      consumer.close(),
      ...Array.from(this.#members, (member) => this.#kill(member)),
    ])
    await deleteTopics(
      cluster,
      (await cluster.metadata(null)).topics.flatMap(({ name }) => (name?.startsWith(this.#name) ? name : [])),
    )
    return this.#failures.length === 0 ? [] : [this.#name, this.#story.join(', '), ...this.#failures]
  }

  #pick<const T>(...choices: T[]): T {
    return choices[Math.floor(this.#random() * choices.length)]!
  }

  #build(): Topology {
    const builder = new StreamsBuilder()
    const detour = <V>(stream: KStream<string, V>, kind: string) => {
      this.#story.push(kind)
      if (kind === 'repartition') return stream.repartition()
      return kind === 'mapAsync'
        ? stream.mapAsync((value, key) => sleep(key.charCodeAt(0) % 3, value))
        : stream
    }
    const read = (side: Side): Events =>
      detour(
        builder.stream<string, Event>(`${this.#name}.${side}`, { value: json() }),
        this.#pick('plain', 'plain', 'mapAsync', 'repartition'),
      )
    detour(
      this.#job.build(read('left'), () => read('right')),
      this.#pick('plain', 'plain', 'mapAsync'),
    )
      .peek(() => {
        if (this.#resultsUntilThrow-- === 0) throw new Error(PLANNED)
      })
      .to(`${this.#name}.out`, { value: json() })
    return builder.build()
  }

  async #play(producer: Producer): Promise<void> {
    let at = 0
    const write = (events: readonly (readonly [Side, Event])[]) => {
      for (const [side, event] of events) this.#events[side].push(event)
      return producer.sendAll(
        events.map(([side, event]) => ({
          topic: `${this.#name}.${side}`,
          key: event.key,
          value: JSON.stringify(event),
          timestamp: event.at,
        })),
      )
    }
    // Some bursts leave partitions idle.
    const burst = (length: number, keys = KEYS.slice(this.#pick(0, 0, 5))) =>
      write(
        Array.from({ length }, () => [
          this.#pick('left', 'right'),
          { at: (at += this.#pick(1, 2, 7, 30)), key: this.#pick(...keys), to: this.#pick(...KEYS) },
        ]),
      )
    await burst(this.#pick(1, 50, 400))
    for (let count = this.#pick(1, 2, 3); count > 0; count--) this.#start()
    for (let count = this.#pick(1, 2, 3); count > 0; count--) {
      await waitUntil(
        () => [...this.#members].some(({ streams }) => streams.status().state === 'running'),
        'a member runs',
        PATIENCE_MS,
      )
      await burst(this.#pick(5, 100))
      await sleep(this.#pick(0, 30, 150, 1200))
      await this.#mishap(() => burst(50))
    }
    for (at of [END_MS, 2 * END_MS, 3 * END_MS])
      await write(
        KEYS.flatMap((key) =>
          (['left', 'right'] as const).map((side) => [side, { at: at++, key, to: key }] as const),
        ),
      )
  }

  async #mishap(burst: () => Promise<unknown>): Promise<void> {
    const member = this.#pick(...this.#members)
    // Without transactions, nothing can stop a request that is on its way. The application warns of that.
    const kind = this.#pick(
      'none',
      'throw',
      'kill',
      'stop',
      this.#mode === 'no-transactions' ? 'throw' : 'freeze',
    )
    this.#story.push(kind)
    if (kind === 'throw') this.#resultsUntilThrow = this.#pick(0, 3, 20)
    if (kind === 'kill') await this.#kill(member)
    if (kind === 'stop') await this.#stop(member)
    if (kind === 'freeze') {
      const frozen = sleep(SESSION_MS + 2000)
      this.#scene.proxy.delays.set(member.id, () => frozen)
      await burst()
      await frozen
    } else await burst()
    if (kind === 'kill' || kind === 'stop') this.#start(this.#pick(member.folder, undefined))
  }

  #start(folder = this.#scene.newPath('state')): void {
    const id = `${this.#name}-${(this.#started += 1)}`
    if (this.#started % 2 === 0) this.#scene.proxy.delays.set(id, () => sleep(15))
    const streams = new KafkaStreams(this.#topology, {
      'application.id': this.#name,
      'bootstrap.servers': this.#scene.cluster.settings.bootstrap,
      'client.id': id,
      'state.dir': folder,
      'session.timeout.ms': SESSION_MS,
      'num.standby.replicas': this.#standbys,
      'heartbeat.interval.ms': 300,
      ...(this.#mode === 'no-transactions' && { 'processing.guarantee': 'at_least_once' }),
      onWarning: (message) =>
        message.includes('Give each store a name') || this.#story.push(`(${message.slice(0, 120)})`),
      onRestore() {},
    })
    const member = { id, folder, streams }
    this.#members.add(member)
    streams.run({ signal: new AbortController().signal }).catch((error: Error) => {
      if (!this.#members.delete(member)) return
      if (error.message.includes(PLANNED)) this.#start(folder)
      else this.#failures.push(error.stack!)
    })
  }

  async #stop(member: Member, timeoutMs?: number): Promise<void> {
    this.#members.delete(member)
    await member.streams.close({ timeoutMs }).catch(() => {})
  }

  #kill(member: Member): Promise<void> {
    this.#scene.proxy.delays.set(member.id, () => new Promise(() => {}))
    return this.#stop(member, 0)
  }

  /** The results must become right, and still be right when all members have stopped. */
  async #compare(consumer: Consumer): Promise<void> {
    const mayRepeat = this.#mode === 'no-transactions'
    const right = new Map(this.#job.compute(this.#events.left, this.#events.right))
    const got = new Map<string, unknown>()
    const wrong = () =>
      [...new Set([...right.keys(), ...got.keys()])]
        .filter(
          (key) =>
            !isDeepStrictEqual(got.get(key), right.get(key)) &&
            !(mayRepeat && Number(got.get(key)) > Number(right.get(key))),
        )
        .map((key) => `${key} is ${JSON.stringify(got.get(key))}, not ${JSON.stringify(right.get(key))}`)
    const read = async () => {
      for (const { key, value } of await consumer.poll({ timeoutMs: 50, maxRecords: Infinity })) {
        if (this.#job.isFinal && !mayRepeat && got.has(String(key)))
          this.#failures.push(`${String(key)} comes twice`)
        got.set(String(key), value === null ? undefined : JSON.parse(String(value)))
      }
    }
    const isDrained = () =>
      [...this.#members].every(
        ({ streams }) =>
          streams.status().state === 'running' && streams.status().tasks.every(({ lag }) => lag === 0),
      )
    let calmPolls = 0
    try {
      await waitUntil(
        async () => {
          await read()
          calmPolls = wrong().length === 0 && isDrained() ? calmPolls + 1 : 0
          return calmPolls === 3
        },
        'the results are right',
        PATIENCE_MS,
      )
      await Promise.all(Array.from(this.#members, (member) => this.#stop(member)))
      await read()
    } finally {
      if (wrong().length > 0)
        this.#failures.push(
          `${wrong().length} of ${right.size} results are wrong: ${wrong().slice(0, 4).join('; ')}`,
        )
    }
  }
}
