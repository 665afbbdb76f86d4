/**
 * One run of three nodes and a quorum, with clients that write and read, an operator, and faults. At the end all
 * faults are mended, and the logs are compared with the answers to the clients. The seed decides everything.
 */
import { isIncomplete } from '../../broker/metadata/unavailable-replicas.ts'
import path from 'node:path'
import { disuseOf, parseFutureDirectory } from '../../broker/storage/file-names.ts'
import { BackupCheck } from './backup-check.ts'
import { BitRot, NOT_WITH_ROT, ROT_SETTINGS } from './bit-rot.ts'
import { Cluster, START_LIMIT_MS } from './cluster.ts'
import { DAY_MS } from './clock-faults.ts'
import { Faults } from './faults.ts'
import { GroupReaders } from './groups/group-readers.ts'
import { Operator } from './operator.ts'
import { furthest, segmentsOn, wholeEnd } from './logs-on-disk.ts'
import { LOG_DIRECTORIES, type SimulatedBroker } from './simulated-broker.ts'
import { BUCKET_SETTINGS } from './simulated-bucket.ts'
import { DeadProcessError } from './simulated-process.ts'
import type { PartitionContent, Seen } from './history.ts'
import { compareReplicas, type Replica } from './replica-comparison.ts'
import { CopyWorkload } from './transactions/copy-workload.ts'
import { between } from './random.ts'
import { type Incarnation, topicPlans, withTiers, WORK, type Work } from './topics.ts'
import { EARLIEST, fetchFrom, offsetAt } from './reads.ts'
import { letNextLead } from './turns.ts'
import { Workload } from './workload.ts'

/** How long a mended cluster may take until all replicas are in sync and all writes are done. */
const RECOVERY_LIMIT_MS = 120_000
/** How long a transaction may stay open after its producer has gone. */
const STABLE_LIMIT_MS = 15_000
const CHECK_MS = 200
/** With bit rot, the other faults begin after this time, so that all replicas have old segments. */
const AGEING_MS = 3_000
const COMPARE_MS = 3_000

/** Puts a bug into the simulation, for a test that shows that the bug is found. */
export type Plant = (cluster: Cluster) => void

export interface SimulationOptions {
  readonly seed: number
  /** How long faults go on, in simulated time. */
  readonly durationMs: number
  /** The number of partitions of the topic `steady`. */
  readonly partitions: number
  /** The number of brokers on each node. Default: 1. */
  readonly processes?: number
  /** What clients do. Default: the seed decides. */
  readonly work?: ReadonlySet<Work> | undefined
  /** Whether brokers acknowledge only what is on disk. Default: as the seed says. */
  readonly isDurable?: boolean | undefined
  /** Whether brokers keep a backup in a bucket. */
  readonly hasBucket?: boolean | undefined
  /** Whether the disk of one broker changes old bytes. */
  readonly hasRot?: boolean | undefined
  readonly plant?: Plant
  /** The names of the only faults to make. Default: all. */
  readonly faults?: readonly string[] | undefined
}

export interface SimulationResult {
  readonly seed: number
  readonly violations: readonly string[]
  readonly story: readonly string[]
  /** A digest of the whole story. Two runs of one seed have equal digests. */
  readonly digest: string
  readonly acknowledged: number
  /** The number of offsets that members of groups have committed. */
  readonly committed: number
  /** The number of records that transactions have copied. */
  readonly copied: number
  readonly faults: number
  readonly flippedBytes?: number | undefined
  readonly simulatedMs: number
  readonly happenings: number
}

export class Simulation extends Cluster {
  readonly #options: SimulationOptions
  readonly #operator: Operator
  readonly #work: ReadonlySet<Work>
  /** When a log last moved to another directory of its broker, keyed by broker. */
  readonly #movedMs = new Map<number, number>()
  readonly #backup: BackupCheck | undefined
  #rot: BitRot | undefined
  #groups: GroupReaders | undefined
  #copying: CopyWorkload | undefined

  constructor(options: SimulationOptions) {
    super(options.seed, options.processes)
    this.#options = options
    this.#operator = new Operator({ ...this.ground, nodes: this.nodes })
    const { random } = this.world
    this.#work = options.work ?? new Set(random() < 0.5 ? WORK : ['records', 'keys'])
    if (options.isDurable !== undefined) this.isDurable = options.isDurable
    if (options.hasRot === true) Object.assign(this.settings, ROT_SETTINGS)
    if (options.hasBucket === true) {
      Object.assign(this.settings, BUCKET_SETTINGS)
      this.#backup = new BackupCheck(this, this.bucket, this.#operator.incarnations)
    }
    // A client clock that is days ahead or behind also writes records that are older than their retention.
    if (random() < 0.5) this.client.clockOffsetMs = Math.round(between(random, -5, 5) * DAY_MS)
    for (const broker of this.brokers) {
      broker.disk.onRename = (from, to) => {
        if (parseFutureDirectory(path.basename(from)) !== undefined)
          this.#movedMs.set(broker.id, this.world.nowMs)
        this.#checkDeletion(broker, to)
      }
      // Recovery cuts a log at a damaged batch. Nothing is promised if that is the only in-sync copy (docs/what-you-can-lose.md).
      broker.onStart = () => {
        if (this.#rot === undefined && this.#holdsAlone(broker.node)) broker.disk.forgetDamages()
      }
    }
    options.plant?.(this)
  }

  /** Resolves with the result. A run that does not end in time counts as a violation. */
  async run(): Promise<SimulationResult> {
    const { world, network, quorum, brokers, story } = this
    const mayTear = !this.isDurable && (this.#work.has('groups') || this.#work.has('copies'))
    const faults = new Faults({
      world,
      network,
      quorum,
      brokers,
      story,
      isWhole: () => this.isWhole(),
      holdsAlone: ({ node }) => this.#holdsAlone(node),
      powerWentEverywhere: () => this.#forgetWhatNoDiskHas(),
      diskWentBack: ({ node }) => this.#forgetWhatOnlyHad(node),
      isDurable: this.isDurable,
      progress: () => this.#progress(),
      bucket: this.#backup && this.bucket,
      only: this.#options.faults,
      without: this.#options.hasRot ? NOT_WITH_ROT : mayTear ? ['power cut everywhere'] : [],
    })
    const onStray = (error: unknown): void => {
      if (!(error instanceof DeadProcessError))
        story.violation(`nobody caught ${(error as Error)?.stack ?? String(error)}`)
    }
    process.on('unhandledRejection', onStray)
    process.on('uncaughtException', onStray)
    try {
      await this.#play(faults)
    } catch (error) {
      if (story.violations.length === 0) {
        this.tellUnwell()
        story.violation((error as Error).message)
      }
    } finally {
      for (const broker of brokers) broker.kill()
      process.off('unhandledRejection', onStray)
      process.off('uncaughtException', onStray)
    }
    const histories = this.#operator.incarnations.flatMap((incarnation) => incarnation.histories)
    return {
      seed: this.#options.seed,
      violations: story.violations,
      story: story.lines,
      digest: story.digest,
      acknowledged: histories.reduce((sum, { acknowledgedCount }) => sum + acknowledgedCount, 0),
      committed: this.#groups?.committed ?? 0,
      copied: this.#copying?.copied ?? 0,
      faults: faults.count,
      flippedBytes: this.#rot?.count,
      simulatedMs: world.nowMs,
      happenings: world.happenings,
    }
  }

  async #play(faults: Faults): Promise<void> {
    const { world, story } = this
    await this.start()
    const topics = await world.until(this.#createTopics(), START_LIMIT_MS, 'the topics are there')
    const workload = new Workload({
      world,
      story,
      client: this.client,
      openedMs: (id) => Math.max(this.broker(id).startedMs, this.#movedMs.get(id) ?? 0),
    })
    const operation = this.#operate(topics, workload)
    this.#groups = this.#startGroups(topics)
    this.#copying = this.#startCopying(topics)
    if (this.#options.hasRot === true) {
      this.#rot = new BitRot(this, topics)
      await world.until(world.sleep(AGEING_MS), AGEING_MS + 1, 'segments are closed')
    }
    faults.start()
    this.#compareLater()
    const { durationMs } = this.#options
    await world.until(world.sleep(durationMs), durationMs + 1, 'time passes')
    story.tell('FAULT', 'no more; all is mended')
    faults.stop()
    this.#rot?.stop()
    this.#operator.stop()
    await world.until(operation, RECOVERY_LIMIT_MS, 'what the operator does is carried out')
    await world.until(
      this.poll(() => this.allServe()),
      RECOVERY_LIMIT_MS,
      'all brokers serve',
    )
    await world.until(
      this.#electOverMissing(),
      RECOVERY_LIMIT_MS,
      'somebody leads where replicas are missing',
    )
    await world.until(this.recovered(), RECOVERY_LIMIT_MS, 'all replicas in sync again')
    if (this.#rot === undefined) for (const { disk } of this.brokers) disk.forgetDamages()
    await world.until(workload.stop(), RECOVERY_LIMIT_MS, 'every write is acknowledged')
    await this.#finishGroupsAndCopies()
    if (this.#rot) await world.until(this.#rot.repaired(), RECOVERY_LIMIT_MS, 'all damage is repaired')
    await world.until(this.recovered(), RECOVERY_LIMIT_MS, 'all replicas in sync at the end')
    // A disk that failed without a reboot may have lost unsynced records, which an in-sync replica copies again.
    const isComplete = (): boolean =>
      this.quorum.image.brokers.values().every(({ incompleteReplicas }) => !incompleteReplicas?.size)
    await world.until(this.poll(isComplete), RECOVERY_LIMIT_MS, 'all replicas are complete')
    await world.until(this.#checkEnd(), RECOVERY_LIMIT_MS, 'everything is read once more')
    await this.#backup?.checkEnd()
    await this.#checkOtherLeaders()
  }

  /**
   * Repeats the checks with each other replica as leader. Each replica compacts or tiers its own log, and rebuilds committed
   * offsets from it.
   */
  async #checkOtherLeaders(): Promise<void> {
    const { world } = this
    const differing = this.#present().filter(
      ({ plan }) => (plan.isCompacted ?? plan.isTiered) === true && plan.holdsCopies !== true,
    )
    if (differing.length === 0 && this.#groups === undefined && this.#copying === undefined) return
    const check = async (): Promise<void> => {
      await letNextLead(this)
      for (const incarnation of differing) await this.#readAndCheck(incarnation)
      await this.#groups?.checkOffsets()
      await this.#copying?.checkAgain()
    }
    for (const _turn of this.nodes.slice(1)) {
      await world.until(check(), RECOVERY_LIMIT_MS, 'everything is read from another leader')
    }
  }

  /** Topics that hold copies are skipped here. The copy workload checks them. */
  async #readAndCheck(incarnation: Incarnation): Promise<void> {
    if (incarnation.plan.holdsCopies === true) return
    for (const [index, history] of incarnation.histories.entries()) {
      history.checkEnd(await this.#readAll(incarnation, index))
    }
  }

  async #createTopics(): Promise<Incarnation[]> {
    const topics: Incarnation[] = []
    const { partitions } = this.#options
    const plans = topicPlans(partitions, this.#work, this.world.random)
    for (const plan of this.#backup === undefined ? plans : withTiers(plans, this.world.random))
      topics.push(await this.#operator.create(plan))
    await this.recovered()
    return topics
  }

  /** Clients write and read, and the operator does what the plans of the topics ask for. */
  async #operate(topics: readonly Incarnation[], workload: Workload): Promise<void> {
    for (const topic of topics) {
      const { isCounted, holdsCopies } = topic.plan
      if (isCounted !== true && holdsCopies !== true) workload.add(topic)
    }
    const operations = topics.map(async (topic) => {
      const { isTrimmed, isMoving, isFleeting } = topic.plan
      if (isTrimmed === true) await this.#operator.trim(topic)
      if (isMoving === true) await this.#operator.move(topic)
      if (isFleeting === true) await this.#operator.recreate(topic, (made) => workload.add(made))
    })
    await Promise.all([
      ...operations,
      this.#operator.electPreferred(),
      this.#operator.relocate(topics),
      this.#operator.moveWithinNodes(() => this.quorum.image),
    ])
  }

  #startGroups(topics: readonly Incarnation[]): GroupReaders | undefined {
    const topic = topics.find(({ plan }) => plan.isCounted === true)
    if (topic === undefined) return undefined
    const { topicId, plan } = topic
    const { name, partitions } = plan
    return new GroupReaders({ ...this.ground, groupId: 'counters', topic: name, topicId, partitions })
  }

  #startCopying(topics: readonly Incarnation[]): CopyWorkload | undefined {
    const input = topics.find(({ plan }) => plan.isCopied === true)
    const output = topics.find(({ plan }) => plan.holdsCopies === true)
    if (input === undefined || output === undefined) return undefined
    return new CopyWorkload({ ...this.ground, input, output })
  }

  async #finishGroupsAndCopies(): Promise<void> {
    const { world } = this
    const [groups, copying] = [this.#groups, this.#copying]
    if (groups !== undefined) {
      await world.until(groups.stop(), RECOVERY_LIMIT_MS, 'every partition of a group is committed again')
    }
    if (copying !== undefined) {
      await world.until(copying.finish(), RECOVERY_LIMIT_MS, 'everything is copied')
      await world.until(copying.readToTheEnd(), STABLE_LIMIT_MS, 'no transaction is open any more')
    }
  }

  /**
   * Elects a leader uncleanly, as the warning about a missing replica says (docs/design/replication.md). A topic that
   * was created while its last in-sync replica was down has no replica there, and so no leader. Partitions with
   * acknowledged records are skipped, because the election would lose these records.
   */
  async #electOverMissing(): Promise<void> {
    const { topics, brokers } = this.quorum.image
    for (const { plan, topicId, histories } of this.#present()) {
      const topic = topics.get(plan.name)
      if (topic?.id !== topicId || plan.holdsCopies === true) continue
      for (const { index, leader, isr } of topic.partitions) {
        const isMissing = isr.every((id) => brokers.get(id)?.missingReplicas.get(topicId)?.has(index))
        if (leader !== -1 || !isMissing || histories[index]!.acknowledgedCount > 0) continue
        await this.#operator.electUncleanly(plan.name, index)
      }
    }
  }

  /** Whether the node has the only in-sync replicas of a partition that still acknowledges records. */
  #holdsAlone(node: number): boolean {
    const { topics } = this.quorum.image
    return [...topics.values()].some(
      ({ configs, partitions }) =>
        configs.get('min.insync.replicas') === '1' &&
        partitions.some(({ isr }) => isr.every((id) => this.broker(id).node === node)),
    )
  }

  /** Reports the deletion of a log whose topic still exists. `folder`: the new name of the log's folder. */
  #checkDeletion(broker: SimulatedBroker, folder: string): void {
    if (disuseOf(path.basename(folder)) !== 'delete') return
    const { disk, id } = broker
    const topicId = /topic_id: (\S+)/.exec(String(disk.contentOf(`${folder}/partition.metadata`)))?.[1] ?? ''
    const incarnation = this.#operator.incarnations.find((made) => made.topicId === topicId)
    if (incarnation?.isEnded === true || incarnation?.plan.isMoving === true) return
    const partition = path.basename(folder).replace(/\.[^.]*$/, '')
    if (this.#operator.spread.has(partition)) return
    const hadRecords = disk
      .filesIn(folder)
      .some((file) => file.endsWith('.log') && disk.contentOf(file)!.length > 0)
    // The log may have moved to the other directory.
    if (!hadRecords || segmentsOn(broker, partition, topicId).length > 0) return
    this.story.violation(`broker ${id} deletes the log of ${partition}, and nobody deleted its topic`)
  }

  /** After a power cut of all machines, the in-sync replica with the longest log decides which records remain. */
  #forgetWhatNoDiskHas(): void {
    if (this.isDurable) return
    const { topics } = this.quorum.image
    for (const { plan, topicId, histories } of this.#present()) {
      for (const [index, history] of histories.entries()) {
        const isr = topics.get(plan.name)?.partitions[index]?.isr ?? []
        const logs = isr.map((id) => segmentsOn(this.broker(id), `${plan.name}-${index}`, topicId))
        history.lostFrom(furthest(logs.map(wholeEnd))?.offset ?? 0)
      }
    }
  }

  /** Where only this node was in sync, the longest log of all replicas decides which records remain. */
  #forgetWhatOnlyHad(node: number): void {
    const { topics } = this.quorum.image
    for (const { plan, topicId, histories } of this.#present()) {
      if (plan.configs['min.insync.replicas'] !== '1') continue
      for (const { index, replicas, isr } of topics.get(plan.name)?.partitions ?? []) {
        if (!isr.every((id) => this.broker(id).node === node)) continue
        const logs = replicas.map((id) => segmentsOn(this.broker(id), `${plan.name}-${index}`, topicId))
        histories[index]!.lostFrom(furthest(logs.map(wholeEnd))?.offset ?? 0)
      }
    }
  }

  #progress(): number[] {
    const steady = this.#present().filter(({ plan }) => plan.name === 'steady')
    const acknowledged = steady.flatMap(({ histories }) => histories.map((each) => each.acknowledgedCount))
    return [...acknowledged, this.#groups?.committed ?? 0, this.#copying?.copied ?? 0]
  }

  #present(): Incarnation[] {
    return this.#operator.incarnations.filter(({ isEnded }) => !isEnded)
  }

  #compareLater(): void {
    this.world.after(COMPARE_MS, () => {
      this.#compareInSync()
      this.#compareLater()
    })
  }

  /**
   * Checks that each in-sync replica has all records below the high watermark. It skips replicas whose machine lost data,
   * replicas that have told the quorum that they are incomplete, and replicas with a damaged byte that nobody has had to copy yet.
   */
  #compareInSync(): void {
    const { topics } = this.quorum.image
    for (const incarnation of this.#present()) {
      const topic = topics.get(incarnation.plan.name)
      // Each replica compacts its log by itself.
      if (topic?.id !== incarnation.topicId || incarnation.plan.isCompacted === true) continue
      for (const [index, history] of incarnation.histories.entries()) {
        const isr = topic.partitions[index]?.isr ?? []
        const folders = LOG_DIRECTORIES.map((directory) => `${directory}/${topic.name}-${index}`)
        const replicas = this.#replicas(incarnation, index).filter(({ brokerId }) => {
          const { isHarmed, disk } = this.broker(brokerId)
          if (isIncomplete(this.quorum.image.brokers.get(brokerId), topic.id, index)) return false
          return isr.includes(brokerId) && !isHarmed && !folders.some((folder) => disk.isDamagedIn(folder))
        })
        const { highestStart: start, highWatermark } = history
        compareReplicas(this.story, history.name, replicas, { start, highWatermark })
      }
    }
  }

  #replicas({ plan, topicId }: Incarnation, index: number): Replica[] {
    const partition = `${plan.name}-${index}`
    return this.brokers.map((broker) => ({
      brokerId: broker.id,
      segments: segmentsOn(broker, partition, topicId),
    }))
  }

  /** All replicas have acknowledged all writes, so their logs must hold the same bytes. */
  async #checkEnd(): Promise<void> {
    const { topics } = this.quorum.image
    for (const incarnation of this.#present()) {
      await this.#readAndCheck(incarnation)
      if (incarnation.plan.isCompacted === true) continue
      for (const [index, history] of incarnation.histories.entries()) {
        const assigned = topics.get(incarnation.plan.name)?.partitions[index]?.replicas ?? []
        const replicas = this.#replicas(incarnation, index).filter(({ brokerId }) =>
          assigned.includes(brokerId),
        )
        const start = history.highestStart
        compareReplicas(this.story, history.name, replicas, { start, highWatermark: Infinity })
      }
    }
  }

  async #readAll({ plan, topicId }: Incarnation, index: number): Promise<PartitionContent> {
    const records = new Map<number, Seen>()
    for (let offset = 0; ;) {
      const leader = await this.client.leaderOf(topicId, index)
      const found = leader && (await fetchFrom(this.client, leader, { topicId, index, offset }))
      if (found?.error === 'NONE') {
        for (const [at, record] of found.records) records.set(at, record)
        offset = found.next
        if (offset >= found.highWatermark) return { startOffset: found.startOffset, records }
        continue
      }
      if (found?.error === 'OFFSET_OUT_OF_RANGE') {
        const start = await offsetAt(this.client, leader!, { name: plan.name, index, timestamp: EARLIEST })
        offset = start ?? offset
      }
      await this.world.sleep(CHECK_MS)
    }
  }
}
