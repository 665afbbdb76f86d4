/**
 * The disk of one broker changes bytes of old segments and their indexes, whatever other faults last. A consumer then
 * asks that broker for half of the damaged records. The other half is left to the scrub.
 */
import path from 'node:path'
import { RECOVERY_POINTS } from '../../broker/storage/directories/log-directory.ts'
import { offsetFileName } from '../../broker/storage/file-names.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import type { Cluster } from './cluster.ts'
import { segmentsOn } from './logs-on-disk.ts'
import { between, pick } from './random.ts'
import { fetchBatches, recordsOf } from './reads.ts'
import { replace } from './replace.ts'
import { LOG_DIRECTORIES, type SimulatedBroker } from './simulated-broker.ts'
import { type Incarnation, REPLICATION_FACTOR } from './topics.ts'

export const ROT_SETTINGS = {
  'log.roll.ms': '1000',
  'log.scrub.interval.ms': '4000',
  'log.flush.offset.checkpoint.interval.ms': '1000',
}
/** Other faults that could destroy the good copies. */
export const NOT_WITH_ROT = [
  'damaged byte',
  'power cut everywhere',
  'power cut everywhere and one stays off',
  'older copy while all are down',
]

/** The bytes of a batch before its checksum. */
const UNCOVERED_BYTES = 17
const READS = 3

export class BitRot {
  count = 0
  readonly #cluster: Cluster
  readonly #topics: readonly Incarnation[]
  readonly #victim: SimulatedBroker
  /** The lines of the log that ask for a new copy. */
  readonly #requests: string[] = []
  #isStopped = false

  constructor(cluster: Cluster, topics: readonly Incarnation[]) {
    this.#cluster = cluster
    this.#topics = topics.filter(
      ({ plan }) => !(plan.isMoving ?? plan.isTrimmed ?? plan.isFleeting ?? plan.holdsCopies),
    )
    this.#victim = pick(cluster.world.random, cluster.brokers)
    const { story } = cluster
    replace(story, 'tell', (tell) => (who, what) => {
      tell.call(story, who, what)
      if (typeof who === 'number') this.#hear(who, what)
    })
    this.#strikeLater()
  }

  #hear(brokerId: number, line: string): void {
    if (line.includes('copied again')) this.#requests.push(line)
    const isAlarm = /may be failing|is damaged on the disk/.test(line) && !line.includes('EIO')
    if (isAlarm && (brokerId !== this.#victim.id || line.includes('a segment is damaged')))
      this.#cluster.story.violation(`broker ${brokerId} takes intact data for damaged: ${line}`)
  }

  #strikeLater(): void {
    const { world } = this.#cluster
    world.after(between(world.random, 50, 500), () => {
      if (this.#isStopped) return
      const topic = pick(world.random, this.#topics)
      this.#strike(topic, Math.floor(world.random() * topic.plan.partitions))
      this.#strikeLater()
    })
  }

  /** Takes only records that all replicas have, in segments that a recovery does not read. */
  #strike(topic: Incarnation, index: number): void {
    const { world, story, brokers } = this.#cluster
    const { random } = world
    const { disk, id } = this.#victim
    const { name } = topic.plan
    const history = topic.histories[index]!
    const [folder, ...others] = this.#folders(topic, index)
    if (folder === undefined || others.length > 0 || disk.isDamagedIn(folder)) return
    const checkpoint = String(disk.contentOf(`${path.dirname(folder)}/${RECOVERY_POINTS}`))
    const flushed = Number(new RegExp(`^${name} ${index} (\\d+)$`, 'm').exec(checkpoint)?.[1] ?? 0)
    const logs = brokers.map((broker) => segmentsOn(broker, `${name}-${index}`, topic.topicId))
    const ends = logs.flatMap((segments) => segments.at(-1)?.baseOffset ?? [])
    const end = Math.min(flushed - 1, history.highWatermark, ...ends)
    const old = logs[brokers.indexOf(this.#victim)]!.filter(
      ({ bytes }, at, all) => bytes.length > 0 && (all[at + 1]?.baseOffset ?? Infinity) <= end,
    )
    if (old.length === 0 || ends.length < REPLICATION_FACTOR) return
    const { baseOffset, bytes } = pick(random, old)
    const { position, sizeBytes, baseOffset: offset } = pick(random, splitBatches(bytes))
    const suffix = random() < 0.8 ? '.log' : pick(random, ['.index', '.timeindex'] as const)
    const file = `${folder}/${offsetFileName(baseOffset, suffix)}`
    const fileBytes = disk.contentOf(file)?.length ?? 0
    if (fileBytes === 0) return
    const inBatch = between(random, 0, random() < 0.5 ? UNCOVERED_BYTES : sizeBytes)
    const at = Math.floor(suffix === '.log' ? position + inBatch : random() * fileBytes)
    disk.damageAt(file, at)
    this.count += 1
    story.tell('FAULT', `byte ${at} of ${file} of broker ${id} rots; offset ${offset} is at byte ${position}`)
    if (random() < 0.5) void this.#read(topic, index, Math.max(0, offset + pick(random, [-3, 0, 0, 3])))
  }

  async #read({ topicId, histories }: Incarnation, index: number, from: number): Promise<void> {
    const { client, story } = this.#cluster
    const history = histories[index]!
    const replica = { brokerId: this.#victim.id, leaderEpoch: -1 }
    for (let count = 0, offset = from; count < READS; count++) {
      const found = await fetchBatches(client, replica, { topicId, index, offset }, { lane: 'rot' })
      if (found?.isDamaged)
        story.violation(`${history.name}: a consumer got a damaged batch at offset ${offset}`)
      for (const batch of found?.batches ?? []) {
        if (batch.lastOffset < offset || (batch.baseOffset > offset && !history.hasGaps))
          story.violation(`${history.name}: a consumer got offset ${batch.baseOffset} for ${offset}`)
        for (const [at, record] of recordsOf([batch])) history.read(at, record)
        offset = batch.lastOffset + 1
      }
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Resolves when no damage is left. Has compacted replicas copied again if the broker asks for it, as the runbook says. */
  async repaired(): Promise<void> {
    const cluster = this.#cluster
    const victim = this.#victim
    const needsCopy = (folder: string): boolean => this.#requests.some((line) => line.includes(`${folder}/`))
    await cluster.poll(() => this.#damaged(false).length === 0 && this.#damaged(true).every(needsCopy))
    if (this.#damaged(true).length === 0) return
    await cluster.recovered()
    victim.stop()
    await cluster.poll(() => !victim.isRunning)
    for (const folder of this.#damaged(true)) victim.disk.wipe(folder)
    victim.start()
    await cluster.recovered()
  }

  #damaged(areCompacted: boolean): string[] {
    return this.#topics
      .filter(({ plan }) => (plan.isCompacted ?? false) === areCompacted)
      .flatMap((topic) => topic.histories.flatMap((_, index) => this.#folders(topic, index)))
      .filter((folder) => this.#victim.disk.isDamagedIn(folder))
  }

  #folders({ plan }: Incarnation, index: number): string[] {
    const all = LOG_DIRECTORIES.map((directory) => `${directory}/${plan.name}-${index}`)
    return all.filter((folder) => this.#victim.disk.filesIn(folder).length > 0)
  }
}
