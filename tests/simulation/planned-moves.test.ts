/** Leaders move on purpose while a client writes with acks=1, and the followers are behind because of a slow network. */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { batchOfTexts, textsIn } from '../support/records.ts'
import { Cluster } from './cluster.ts'
import { segmentsOn } from './logs-on-disk.ts'
import { Operator } from './operator.ts'

const SEEDS = Array.from({ length: Number(process.env['SEEDS'] ?? 1) }, (_, index) => index + 1)
const SLOW_MS = 200
const TIMEOUT_MS = 120_000

class Scene {
  readonly cluster: Cluster
  readonly acknowledged: string[] = []
  #sent = 0
  #isOver = false

  constructor(seed: number, settings: Readonly<Record<string, string>> = {}) {
    this.cluster = new Cluster(seed)
    Object.assign(this.cluster.settings, settings)
  }

  get state() {
    return this.cluster.quorum.image.topics.get('t')!.partitions[0]!
  }

  get followers(): number[] {
    return this.state.replicas.filter((id) => id !== this.state.leader)
  }

  async write(): Promise<void> {
    const { client } = this.cluster
    if (this.state.leader === -1) return
    const text = `record ${this.#sent++}`
    const records = batchOfTexts([text], { timestamp: client.process.clock.now() })
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
    const request = { acks: 1, timeoutMs: 2_000, topicData }
    const answer = await client.send('write', this.state.leader, Produce, 9, request)
    if (answer?.responses[0]!.partitionResponses[0]!.errorCode === 0) this.acknowledged.push(text)
  }

  async reassign(replicas: number[]): Promise<void> {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas }] }]
    await this.cluster.client.send('admin', this.followers[0]!, AlterPartitionReassignments, 0, { topics })
    await this.cluster.poll(() => this.state.replicas.join() === replicas.join())
  }

  preferFollower(): Promise<void> {
    return this.reassign([...this.followers, this.state.leader])
  }

  async elect(brokerId: number, timeoutMs = 2_500): Promise<string> {
    const request = { electionType: 0, topicPartitions: null, timeoutMs }
    const answer = await this.cluster.client.send('admin', brokerId, ElectLeaders, 2, request)
    return errorName(answer!.replicaElectionResults[0]!.partitionResult[0]!.errorCode)
  }

  async stop(...ids: number[]): Promise<void> {
    const brokers = ids.map((id) => this.cluster.broker(id))
    for (const broker of brokers) broker.stop()
    await this.cluster.poll(() => brokers.every(({ isRunning }) => !isRunning))
  }

  links(change: (from: string, to: string) => void): void {
    const { brokers } = this.cluster
    for (const from of brokers) for (const to of brokers) if (from !== to) change(from.host, to.host)
  }

  /** Resolves to the acknowledged records that the last leader lacks. */
  async lostBy(move: () => Promise<void>): Promise<string[] | undefined> {
    const { cluster } = this
    const lost = await cluster.guarded(() => cluster.world.until(this.#run(move), 60_000, 'the move is over'))
    expect(cluster.story.violations).toEqual([])
    return lost
  }

  async #run(move: () => Promise<void>): Promise<string[]> {
    const { cluster } = this
    const operator = new Operator({ ...cluster.ground, nodes: cluster.nodes })
    const { topicId } = await operator.create({ name: 't', partitions: 1, configs: {} })
    await cluster.recovered()
    this.links((from, to) => cluster.network.slowDown(from, to, SLOW_MS))
    const writing = (async () => {
      for (; !this.#isOver; await cluster.world.sleep(20)) await this.write()
    })()
    await this.#writesAtFullSpeed()
    await move()
    await this.#writesAtFullSpeed()
    this.#isOver = true
    await writing
    const segments = segmentsOn(cluster.broker(this.state.leader), 't-0', topicId)
    const stored = new Set(segments.flatMap(({ bytes }) => textsIn(bytes)).map((text) => text.split(':')[1]))
    return this.acknowledged.filter((text) => !stored.has(text))
  }

  /** A leader that waited for its followers would acknowledge about five records a second. */
  async #writesAtFullSpeed(): Promise<void> {
    const before = this.acknowledged.length
    await this.cluster.poll(() => this.acknowledged.length > before + 1)
    await this.cluster.world.sleep(1_000)
    expect(this.acknowledged.length - before).toBeGreaterThan(25)
  }
}

async function electByHand(scene: Scene): Promise<void> {
  await scene.preferFollower()
  expect(await scene.elect(scene.followers[0]!)).toBe('NONE')
}

const MOVES: [name: string, move: (scene: Scene) => Promise<void>, settings: Record<string, string>][] = [
  ['a clean stop', (scene) => scene.stop(scene.state.leader), {}],
  [
    'a restart of all brokers',
    async (scene) => {
      await scene.stop(1, 2, 3)
      for (const broker of scene.cluster.brokers) broker.start()
      await scene.cluster.recovered()
    },
    {},
  ],
  [
    'an automatic election',
    async (scene) => {
      await scene.preferFollower()
      await scene.cluster.poll(() => scene.state.leader === scene.state.replicas[0])
    },
    { 'leader.imbalance.check.interval.seconds': '1' },
  ],
  ['a manual election', electByHand, {}],
  [
    'an election below min.insync.replicas',
    async (scene) => {
      await scene.stop(scene.followers[1]!)
      await electByHand(scene)
    },
    { 'min.insync.replicas': '3' },
  ],
  [
    'an election that must wait for the followers',
    async (scene) => {
      const { network, world } = scene.cluster
      await scene.preferFollower()
      const { leader } = scene.state
      scene.links((from, to) => network.cut(from, to))
      await world.sleep(SLOW_MS)
      expect(await scene.elect(leader, 500)).toBe('PREFERRED_LEADER_NOT_AVAILABLE')
      expect(scene.state.leader).toBe(leader)
      scene.links((from, to) => network.heal(from, to))
      expect(await scene.elect(leader)).toBe('NONE')
    },
    {},
  ],
  ['a reassignment', (scene) => scene.reassign(scene.followers), {}],
]

describe.each(SEEDS)('a planned change of leader loses no record with acks=1, seed %i', (seed) => {
  test.each(MOVES)(
    '%s',
    async (_name, move, settings) => {
      const scene = new Scene(seed, settings)
      expect(await scene.lostBy(() => move(scene))).toEqual([])
    },
    TIMEOUT_MS,
  )
})

test(
  'a broker whose followers do not catch up stops in time, and warns of the records that they lack',
  async () => {
    const scene = new Scene(1, { 'replica.lag.time.max.ms': '30000' })
    const { network, world, story } = scene.cluster
    const lost = await scene.lostBy(async () => {
      scene.links((from, to) => network.cut(from, to))
      await world.sleep(SLOW_MS)
      const startedMs = world.nowMs
      await scene.stop(scene.state.leader)
      expect(world.nowMs - startedMs).toBeLessThan(8_000)
      scene.links((from, to) => network.heal(from, to))
    })
    expect(lost).not.toEqual([])
    expect(story.lines.join('\n')).toContain('they are lost if another replica becomes the leader')
  },
  TIMEOUT_MS,
)
