/** One run with a bucket, a bank, faults, and an operator who errs. Then the bucket of many moments is restored. */
import assert from 'node:assert/strict'
import type { Manifest } from '../../../broker/bucket/manifest.ts'
import { findPoint } from '../../../broker/bucket/restore/find-point.ts'
import { viewOf } from '../../../broker/bucket/restore/moment.ts'
import { batchesIn, manifestIn } from '../../support/bucket-content.ts'
import { MemoryBucket } from '../../support/memory-bucket.ts'
import { Cluster } from '../cluster.ts'
import { Operator } from '../operator.ts'
import { between, pick } from '../random.ts'
import { fetchFrom, recordsOf } from '../reads.ts'
import { BUCKET_SETTINGS, LATE_MS } from '../simulated-bucket.ts'
import type { Plant, SimulationResult } from '../simulation.ts'
import { Bank, PLANS, type Topics } from './bank.ts'
import { MISTAKES } from './mistakes.ts'
import { checkAllPoints, checkRestore } from './restores.ts'
import { PositionNotes, STEPS } from '../../../broker/bucket/points/note-positions.ts'

const FAULTS = [
  'kill',
  'pause',
  'isolation',
  'slow link',
  'stalled watch',
  'bucket away',
  'bucket unreliable',
  'kill at a call to the bucket',
  'pause at a call to the bucket',
]
const ROUNDS = 2
const FAULTS_MS = 6_000
const LIMIT_MS = 400_000
const RESTORES = 3
/** Brokers hear of a pause this much apart, so that clients get something done in between. */
const SKEW_MS = 30
const answer = Reflect.get(PositionNotes.prototype, 'answer')

export class MistakesRun extends Cluster {
  readonly #seed: number
  /** The bucket as a loss of all disks would have left it. */
  readonly #disasters: { readonly atMs: number; readonly objects: Map<string, Buffer> }[] = []
  /** For each record of the diary, the time of the first manifest that had it. */
  readonly #uploaded = new Map<string, number>()
  #mayLose = false
  #faults = 0

  constructor(seed: number, plant?: Plant) {
    super(seed)
    this.#seed = seed
    Object.assign(this.settings, BUCKET_SETTINGS)
    this.bucket.onManifest = (manifest, former) => this.#watch(manifest, former)
    const { world } = this
    PositionNotes.prototype.answer = async function answerLater(request) {
      if (request.step === STEPS.pause && world.random() < 0.4) await world.sleep(SKEW_MS)
      return answer.call(this, request)
    }
    plant?.(this)
  }

  async run(): Promise<SimulationResult> {
    const play = () => this.world.until(this.#play(), LIMIT_MS, 'the run ends with a complete backup')
    const copied = (await this.guarded(async () => this.#check(await play()))) ?? 0
    const counts = { acknowledged: this.#uploaded.size, committed: copied, copied, faults: this.#faults }
    return { ...this.outcome, seed: this.#seed, ...counts }
  }

  #valuesOf(manifest: Manifest): string[] {
    return Array.from(
      recordsOf(batchesIn(this.bucket.objects, manifest)),
      ([offset, { value }]) => `${offset} ${value}`,
    )
  }

  #watch(manifest: Manifest, former: Manifest | undefined): void {
    if (manifest.topic.name !== 'diary') return
    for (const value of this.#valuesOf(manifest))
      if (!this.#uploaded.has(value)) this.#uploaded.set(value, manifest.updatedMs)
    const hasShrunk = manifest.startOffset > 0 || manifest.endOffset < (former?.endOffset ?? 0)
    if (hasShrunk && !this.#mayLose) this.story.violation('the backup of the diary has lost records')
  }

  /** Resolves to the last manifest of the diary. */
  async #play(): Promise<Manifest> {
    const { world, story, client } = this
    const operator = new Operator({ ...this.ground, nodes: this.nodes })
    const topics = {} as Topics
    for (const [name, plan] of Object.entries(PLANS))
      topics[name as keyof Topics] = await operator.create({ name, ...plan })
    const bank = new Bank(this, topics)
    bank.open()
    await this.poll(() => bank.transfers > 2)
    await this.#nextPoint()
    this.#noteDisasters()
    for (let round = 0; round < ROUNDS; round++) {
      await this.#withFaults()
      const [name, { loses, make }] = pick(world.random, Object.entries(MISTAKES))
      story.tell('MISTAKE', name)
      this.#mayLose ||= loses
      await make(this, bank)
    }
    const { transfers } = bank
    await this.poll(() => bank.transfers > transfers + 2)
    await bank.close()
    await world.sleep(LATE_MS)
    await this.#nextPoint()
    const { topicId } = topics.diary
    const manifest = manifestIn(this.bucket.objects, { topicId, partition: 0 })!
    const served: string[] = []
    for (let offset = manifest.startOffset, end = Infinity; offset < end; await world.sleep(10)) {
      const leader = await client.leaderOf(topicId, 0)
      const found = leader && (await fetchFrom(client, leader, { topicId, index: 0, offset }))
      if (found?.error !== 'NONE') continue
      served.push(...Array.from(found.records, ([at, { value }]) => `${at} ${value}`))
      ;[offset, end] = [found.next, found.highWatermark]
    }
    assert.deepEqual(this.#valuesOf(manifest), served, 'the backup of the diary differs from the cluster')
    return manifest
  }

  async #withFaults(): Promise<void> {
    const faults = this.faults(FAULTS)
    await this.world.sleep(FAULTS_MS)
    faults.stop()
    this.#faults += faults.count
    await this.recovered()
  }

  /** Waits until the last point is complete, and has all that clients have written. */
  async #nextPoint(): Promise<void> {
    const store = new MemoryBucket(this.bucket.objects)
    const sinceMs = this.client.process.clock.now() - LATE_MS - 1000
    const isComplete = async (): Promise<boolean> => {
      const { point, lastOrder } = await findPoint(store, {})
      return point !== undefined && point.takenMs >= Math.max(sinceMs, lastOrder - 2)
    }
    while (!(await isComplete())) await this.world.sleep(300)
  }

  #noteDisasters(): void {
    this.#disasters.push({ atMs: this.client.process.clock.now(), objects: new Map(this.bucket.objects) })
    this.world.after(between(this.world.random, 0, 2000), () => this.#noteDisasters())
  }

  /** Resolves to the number of transfers in the last restore. */
  async #check(diary: Manifest): Promise<number> {
    const { objects } = this.bucket
    for (const [atMs, values] of Map.groupBy(this.#uploaded, ([, ms]) => ms)) {
      const had = new Set(this.#valuesOf(viewOf(diary, { atMs, withLater: true }).manifest))
      assert.deepEqual(
        values.filter(([value]) => !had.has(value)),
        [],
        'uploaded records cannot be had',
      )
    }
    for (let left = RESTORES; left > 0; left--) {
      const disaster = pick(this.world.random, this.#disasters)
      this.story.tell('CHECK', `restores the bucket of ${disaster.atMs}, and the last one at that time`)
      await checkRestore(disaster.objects)
      await checkRestore(objects, disaster.atMs)
    }
    await checkAllPoints(objects)
    return checkRestore(objects)
  }
}
