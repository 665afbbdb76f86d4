/**
 * An operator removes files on one, two or all brokers, running or stopped. Crashes, power cuts and elections follow. The run checks
 * the two promises of docs/design/removed-files.md, with each replica as the leader.
 */
import { markerOf, missingJournals } from '../../../broker/storage/log/journal-file.ts'
import { holdersOf } from '../../../broker/metadata/eligible-replicas.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { Cluster } from '../cluster.ts'
import { Coordinator } from '../coordinators.ts'
import { Operator } from '../operator.ts'
import { between, pick } from '../random.ts'
import { LOG_DIRECTORIES, type SimulatedBroker } from '../simulated-broker.ts'
import { BUCKET_SETTINGS } from '../simulated-bucket.ts'
import type { Plant, SimulationResult } from '../simulation.ts'
import type { TopicPlan } from '../topics.ts'
import { letNextLead } from '../turns.ts'
import { Ledger } from './ledger.ts'
import { offsetIn, Remover, type RuleName, RULES } from './remover.ts'

const LIMIT_MS = 60_000
const PAUSE_MS = 400
const OFFSETS = '__consumer_offsets'
const SEGMENTS = { 'segment.ms': '2000' }
const TIERED = { ...SEGMENTS, 'remote.storage.enable': 'true', 'local.retention.ms': '4000' }
const PLANS: readonly TopicPlan[] = [
  { name: 'plain', partitions: 1, configs: SEGMENTS },
  { name: 'idle', partitions: 1, configs: SEGMENTS },
  { name: 'keyed', partitions: 1, configs: { ...SEGMENTS, 'cleanup.policy': 'compact' }, isCompacted: true },
  { name: 'tiered', partitions: 1, configs: TIERED, isTiered: true },
]
const CRASHES = ['kill', 'stop']

export interface Removal {
  readonly victims: number
  /** One for each round. */
  readonly rules: readonly RuleName[]
  readonly when: 'running' | 'each stopped' | 'each killed' | 'all stopped' | 'all killed'
  /** The share of the log directories' own files that go too. */
  readonly topShare: number
  /** The last broker is down from early on, so the victims may be all in-sync replicas. */
  readonly hasLaggard: boolean
  /** Machines lose power in place of the kills before a removal, and beside the crashes after it. */
  readonly hasPowerCuts?: boolean
}

export class RemovalsRun extends Cluster {
  readonly #seed: number
  readonly #removal: Removal
  readonly #operator = new Operator({ ...this.ground, nodes: this.nodes })
  readonly #ledgers: Ledger[] = []
  readonly #remover = new Remover(
    this,
    (topic) => this.#ledgers.find(({ name }) => name === topic)?.acknowledged.at(-1)?.offset ?? Infinity,
  )
  readonly #coordinator = new Coordinator({ ...this.ground, kind: 'group', key: 'any', lane: 'group' })
  readonly #alerts: { topic: string; offset: number; endOffset: number }[] = []
  /** The topics with missing offsets that may not have been removed. They get a warning, but no alert. */
  readonly #suspected = new Set<string>()
  /** The topics whose leader has warned that it has lost its last files. */
  readonly #lostEnds = new Set<string>()
  /** The offsets that a broker had not flushed when it lost power. */
  readonly #unflushed: { id: number; topic: string; from: number; to: number }[] = []
  /** Each group commits once. */
  #groups = 0
  #faults = 0
  /** Whether each partition had an in-sync or eligible replica that lost no file. */
  #hasIntact = true

  constructor(seed: number, plant?: Plant, removal?: Removal) {
    super(seed)
    this.#seed = seed
    const { random } = this.world
    const rules = Object.keys(RULES).slice(0, -1) as RuleName[]
    const victims = pick(random, [1, 2, 3])
    this.#removal = removal ?? {
      victims,
      rules: [pick(random, rules), pick(random, rules)].slice(0, pick(random, [1, 2])),
      when: pick(random, ['running', 'each stopped', 'each killed', 'all stopped', 'all killed']),
      topShare: pick(random, [0, 0, 0, 0.3, 1]),
      hasLaggard: victims === 2 && random() < 0.3,
      hasPowerCuts: seed % 4 === 0,
    }
    for (const broker of this.brokers) broker.onPowerCut = () => this.#noteCut(broker)
    Object.assign(this.settings, BUCKET_SETTINGS, {
      'offsets.topic.num.partitions': '1',
      'bucket.backup.interval.ms': '5000',
    })
    this.story.onLog = (message, fields) => {
      if (message.startsWith('records are lost')) this.#alerts.push(fields as never)
      const { topic } = fields as { topic: string }
      if (message.startsWith('no replica has these offsets')) this.#suspected.add(topic)
      if (message.startsWith('the last segments were removed')) this.#lostEnds.add(topic)
    }
    plant?.(this)
  }

  async run(): Promise<SimulationResult> {
    this.story.tell('FAULT', JSON.stringify(this.#removal))
    await this.guarded(() => this.#play())
    const acknowledged = this.#ledgers.reduce((sum, ledger) => sum + ledger.acknowledged.length, 0)
    const counts = { acknowledged, committed: this.#groups, copied: 0, faults: this.#faults }
    return { ...this.outcome, ...counts, seed: this.#seed }
  }

  #until<T>(what: string, work: Promise<T>): Promise<T> {
    return this.world.until(work, LIMIT_MS, what)
  }

  /** Returns a function that ends the repetition. */
  #repeat(work: () => Promise<unknown>, pauseMs = PAUSE_MS): () => Promise<void> {
    const state = { isOver: false }
    const running = (async () => {
      for (; !state.isOver; await this.world.sleep(pauseMs)) await work()
    })()
    return () => {
      state.isOver = true
      return running
    }
  }

  async #play(): Promise<void> {
    const { world, brokers } = this
    const { rules, hasLaggard, victims, hasPowerCuts, when } = this.#removal
    const pass = (ms: number): Promise<void> => this.#until('time passes', world.sleep(ms))
    for (const plan of PLANS)
      this.#ledgers.push(new Ledger(this, await this.#until('a topic exists', this.#operator.create(plan))))
    const [plain, idle] = this.#ledgers as [Ledger, Ledger]
    const ends = [
      ...this.#ledgers.map((one) => this.#repeat(() => one.write())),
      this.#repeat(() => this.#commit()),
    ]
    await pass(3000)
    if (hasLaggard) brokers[2]!.stop()
    await pass(5000)
    await this.#until('a topic is idle', ends[1]!())
    await pass(between(world.random, 3000, 6000))
    // Consumers must not skip records while an intact replica is in sync or eligible.
    // After a power cut of all machines, they would wait for offsets that no log has.
    if (victims === 1 && !(hasPowerCuts && when === 'all killed'))
      for (const one of [plain, idle]) ends.push(this.#repeat(() => this.#check(one), 1000))
    void this.#operator.electPreferred()
    for (const rule of rules) {
      await this.#until('the brokers restart', this.#remove(rule))
      await pass(between(world.random, 0, 4000))
    }
    const faults = this.faults(hasPowerCuts ? [...CRASHES, 'power cut'] : CRASHES)
    await pass(between(world.random, 0, 6000))
    faults.stop()
    this.#faults += faults.count
    this.#operator.stop()
    ends.push(this.#repeat(() => this.#followAdvice(), 2000))
    await this.#until('all replicas are in sync', this.recovered())
    await this.#until('writes and commits go on', Promise.all([idle.write(), ...ends.map((end) => end())]))
    for (const _leader of brokers) {
      await this.#until('each replica can lead', letNextLead(this))
      for (const one of this.#ledgers) await this.#until(`a consumer reads ${one.name}`, this.#check(one))
      await this.#until('groups get their offsets', this.#checkGroups())
    }
    await this.#until('retention goes on', this.#expire(plain))
  }

  async #remove(rule: RuleName): Promise<void> {
    const { world } = this
    const { when, topShare, hasLaggard, hasPowerCuts } = this.#removal
    const end = when.endsWith('stopped') ? 'stop' : hasPowerCuts ? 'cutPower' : 'kill'
    const victims = this.brokers.slice(0, this.#removal.victims)
    const up = this.brokers.slice(0, hasLaggard ? 2 : 3)
    const turns: (readonly SimulatedBroker[])[] = when.startsWith('all') ? [up] : victims.map((one) => [one])
    for (const turn of turns) {
      for (const broker of when === 'running' ? [] : turn) broker[end]()
      await this.poll(() => when === 'running' || turn.every(({ isRunning }) => !isRunning))
      this.#hasIntact &&= [...this.quorum.image.topics.values()].every(({ partitions }) =>
        [...holdersOf(partitions[0]!).keys()].some((id) => id > victims.length),
      )
      for (const broker of turn.filter((one) => victims.includes(one)))
        this.#remover.strike(broker, rule, topShare)
      for (const broker of turn) {
        broker.start()
        await world.sleep(between(world.random, 0, 2000))
      }
      await this.poll(() => {
        // No directory of the broker opens, so nothing else would follow the advice.
        for (const broker of turn) if (!broker.isRunning) this.#removeMarkers(broker)
        return turn.every(({ isServing }) => isServing)
      })
      this.#faults += 1
    }
  }

  #noteCut({ id, disk }: SimulatedBroker): void {
    const files = LOG_DIRECTORIES.map((one) => disk.contentOf(`${one}/recovery-point-offset-checkpoint`))
    for (const topic of [...PLANS.map(({ name }) => name), OFFSETS]) {
      const from = Math.max(...files.map((file) => offsetIn(file, topic)))
      this.#unflushed.push({ id, topic, from, to: this.#remover.endOf(topic) })
    }
  }

  /** Whether power cuts may have taken the copies that the operator has left. Without `offset`: of any record. */
  #wasCutOff(topic: string, offset?: number): boolean {
    const { victims, hasLaggard } = this.#removal
    const cuts = this.#unflushed.filter(
      (cut) => cut.topic === topic && (offset === undefined || (cut.from <= offset && offset < cut.to)),
    )
    const lacks = (id: number): boolean =>
      cuts.some((cut) => cut.id === id) || (id <= victims && this.#remover.wasRemoved(topic, offset))
    return cuts.length > 0 && (hasLaggard ? [1, 2] : [1, 2, 3]).every(lacks)
  }

  /** A log directory without any file counts as a new disk. If all replicas were on such disks, a person must decide. */
  async #followAdvice(): Promise<void> {
    for (const broker of this.brokers) {
      const files = broker.disk.of(this.client.process)
      for (const file of LOG_DIRECTORIES.map((directory) => `${directory}/meta.properties`))
        if (broker.hasOfflineDirectory && !files.exists(file))
          files.open(file, { create: true }).write([Buffer.from('version=1\n')], 0)
      this.#removeMarkers(broker)
      broker.start()
      broker.restartIfOffline()
    }
    if (this.#hasIntact || this.#removal.topShare === 0) return
    const { topics, brokers } = this.quorum.image
    for (const { name, id, partitions } of topics.values()) {
      const { leader, isr } = partitions[0]!
      if (leader === -1 && isr.every((one) => brokers.get(one)?.missingReplicas.has(id)))
        await this.#operator.electUncleanly(name, 0)
    }
  }

  /** A directory that has lost its hidden files starts once the markers of its journal are removed. */
  #removeMarkers({ disk, hasOfflineDirectory }: SimulatedBroker): void {
    const files = disk.of(this.client.process)
    for (const directory of hasOfflineDirectory ? LOG_DIRECTORIES : [])
      for (const journal of missingJournals(files, directory)) files.remove(markerOf(journal))
  }

  async #check(ledger: Ledger): Promise<void> {
    const { name, acknowledged } = ledger
    const { rules, topShare } = this.#removal
    const wrong = await ledger.wrong()
    // No disk has a trace of the partition, so it begins again as after an unclean election.
    const isTraceless = topShare > 0 && rules.some((rule) => rule === 'all files' || rule === 'the folders')
    if (isTraceless && !this.#hasIntact && ledger.topic.plan.isTiered) return
    for (const { key, offset } of wrong.filter((one) => !this.#wasCutOff(name, one.offset))) {
      const what = `key ${key} of ${name}, last written at offset ${offset}, is lost or wrong`
      const wasRemoved = acknowledged.some(
        (one) => one.key === key && this.#remover.wasRemoved(name, one.offset),
      )
      if (this.#hasIntact) this.story.violation(`${what}, although a replica was intact`)
      else if (!wasRemoved) this.story.violation(`${what}, although its file was not removed`)
      else this.#mustBeAlerted(name, what, offset)
    }
    const alerts = this.#alerts.filter(({ topic, offset }) => !this.#wasCutOff(topic, offset))
    if (this.#hasIntact && alerts.length > 0) this.story.violation('a false alert about lost records')
  }

  /** The checkpoints are the evidence. After a kill, they do not have the last offsets. */
  #mustBeAlerted(topic: string, what: string, offset?: number): void {
    const { topShare, when } = this.#removal
    // A log with one empty segment looks like that of a follower that was killed while it dropped its log.
    if (when.endsWith('killed') && this.#removal.rules.length > 1 && this.#suspected.has(topic)) return
    // The bucket may have all earlier records of a tiered topic, so that nothing is known to be lost.
    const isUnknown = topic === 'tiered' && !this.#remover.wasCheckpointed(topic, offset!)
    if (when.endsWith('killed') && isUnknown && this.#lostEnds.has(topic)) return
    const names = (alert: { offset: number; endOffset: number }): boolean =>
      offset === undefined ||
      !when.endsWith('stopped') ||
      (alert.offset <= offset && offset < alert.endOffset)
    if (topShare === 0 && !this.#alerts.some((alert) => alert.topic === topic && names(alert)))
      this.story.violation(`${what}, without an alert`)
  }

  async #commit(): Promise<void> {
    const partitions = [{ partitionIndex: 0, committedOffset: this.#groups, committedMetadata: '' }]
    const request = { groupId: `g${this.#groups}`, memberId: '', topics: [{ name: 'plain', partitions }] }
    while ((await this.#coordinator.ask(OffsetCommit, 8, request))?.topics[0]!.partitions[0]!.errorCode !== 0)
      await this.#pauseGroups()
    this.#groups += 1
  }

  #pauseGroups(): Promise<void> {
    this.#coordinator.told('NOT_COORDINATOR')
    return this.world.sleep(PAUSE_MS)
  }

  async #checkGroups(): Promise<void> {
    const topics = [{ name: 'plain', partitionIndexes: [0] }]
    const groups = Array.from({ length: this.#groups }, (_, index) => ({ groupId: `g${index}`, topics }))
    const answer = await this.#coordinator.ask(OffsetFetch, 8, { groups })
    if (answer?.groups.every(({ errorCode }) => errorCode === 0) !== true)
      return this.#pauseGroups().then(() => this.#checkGroups())
    const lost = answer.groups.find(
      (one) => `g${one.topics[0]!.partitions[0]!.committedOffset}` !== one.groupId,
    )
    if (lost === undefined || this.#wasCutOff(OFFSETS)) return
    const what = `group ${lost.groupId} has lost its offset`
    if (this.#hasIntact || !this.#remover.wasRemoved(OFFSETS)) this.story.violation(what)
    else this.#mustBeAlerted(OFFSETS, what)
  }

  async #expire(ledger: Ledger): Promise<void> {
    const configs = [{ name: 'retention.ms', configOperation: 0, value: '1000' }]
    const resources = [{ resourceType: 2, resourceName: ledger.name, configs }]
    await this.client.send('admin', 1, IncrementalAlterConfigs, 1, { resources, validateOnly: false })
    while (((await ledger.startOffset()) ?? 0) <= ledger.acknowledged.at(-1)!.offset)
      await this.world.sleep(PAUSE_MS)
  }
}
