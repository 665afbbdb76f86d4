/**
 * Stories about a cluster with real controllers and a quorum in memory. A story has these lines:
 *
 *   start 1 2 3          brokers register and campaign for controller, in this order
 *   topic t 1,2,3 2,3,1  creates a topic whose partitions have these replicas
 *   begin t 1,2,3        begins to create a topic, and does not wait until it is complete
 *   set t key=value      changes a setting of the topic
 *   stop 1               the broker stops, and its registration ends
 *   leave 1              the broker asks to shut down, but keeps running
 *   hold 1               the broker gets no more updates from the quorum, as if it stalled
 *   resume 1             the broker gets all updates that were held
 *   isr t-0 1,2          the leader of the partition changes the in-sync replicas
 *   minutes 5            time passes
 *   t-0: 2@1 [2 3]       expects leader@epoch [isr]; "-" means no leader
 *   controller: 2@1      expects broker@epoch, or "nobody"
 *   transactions: 3      expects this number of transactions, committed or refused, since the last such line
 */
import { type Config, loadConfig } from '../../../broker/config/config.ts'
import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import { Controller } from '../../../broker/metadata/controller.ts'
import { topicConfigKey } from '../../../broker/metadata/keys.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { MemoryQuorum, type MemoryStore } from '../../support/memory-quorum.ts'

const MINUTE_MS = 60_000
const TURNS = 20
const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }

interface Member {
  readonly metadata: ClusterMetadata
  readonly controller: Controller
  readonly store: MemoryStore
}

class Stage {
  readonly quorum = new MemoryQuorum()
  readonly clock = new ManualClock()
  readonly #config: Config
  readonly #members = new Map<number, Member>()
  readonly #watcher: ClusterMetadata
  #transactions = 0

  constructor(settings: Readonly<Record<string, string>>) {
    this.#config = loadConfig({ 'node.id': '1', 'quorum.connect': 'embedded:x', ...settings })
    this.#watcher = this.#metadata(this.quorum.store())
  }

  #metadata(store: MemoryStore): ClusterMetadata {
    return new ClusterMetadata({ store, clock: this.clock, logger: silentLogger })
  }

  async open(): Promise<void> {
    await this.#watcher.open(1_000)
  }

  member(id: string): Member {
    return this.#members.get(Number(id))!
  }

  async start(id: number): Promise<void> {
    const store = this.quorum.store()
    const metadata = this.#metadata(store)
    await metadata.open(1_000)
    await metadata.register({ id, endpoints: [endpoint], rack: null }, 6_000)
    const { clock } = this
    const options = { brokerId: id, metadata, clock, logger: silentLogger, config: this.#config }
    const controller = new Controller(options)
    controller.start()
    this.#members.set(id, { metadata, controller, store })
    await this.settle()
  }

  /** Waits until everything has happened that does not need time to pass. */
  async settle(): Promise<void> {
    for (let turn = 0; turn < TURNS; turn += 1) await new Promise((resolve) => setImmediate(resolve))
  }

  /** Plays one line. Returns the line with the actual value if its expectation fails. */
  async play(line: string): Promise<string[]> {
    const [verb, ...words] = line.split(' ') as [string, ...string[]]
    const [first = ''] = words
    if (verb === 'start') for (const id of words) await this.start(Number(id))
    else if (verb === 'topic') await this.#createTopic(first, words.slice(1))
    else if (verb === 'begin') void this.#createTopic(first, words.slice(1))
    else if (verb === 'set') await this.#set(first, words[1]!)
    else if (verb === 'stop') {
      await this.member(first).controller.close()
      await this.member(first).metadata.registration!.close()
    } else if (verb === 'leave') await this.member(first).metadata.registration!.requestShutdown()
    else if (verb === 'hold') this.member(first).store.hold()
    else if (verb === 'resume') this.member(first).store.resume()
    else if (verb === 'isr') await this.#changeIsr(first, words[1]!)
    else if (verb === 'minutes') this.clock.advance(Number(first) * MINUTE_MS)
    else {
      const seen = this.#seen(verb.slice(0, -1))
      return seen === line.slice(verb.length + 1) ? [] : [`${line} (seen: ${seen})`]
    }
    await this.settle()
    return []
  }

  async #createTopic(name: string, partitions: readonly string[]): Promise<void> {
    const assignment = partitions.map((replicas) => replicas.split(',').map(Number))
    await this.#watcher.createTopic({ name, assignment, configs: new Map() })
  }

  async #set(topic: string, setting: string): Promise<void> {
    const value = encodeConfigs(new Map([setting.split('=') as [string, string]]))
    await this.#watcher.commit([], [{ key: topicConfigKey(topic), value }])
  }

  async #changeIsr(name: string, isr: string): Promise<void> {
    const [topic, index] = name.split('-') as [string, string]
    const state = this.#watcher.image.topics.get(topic)!.partitions[Number(index)]!
    const { leader, leaderEpoch } = state
    await this.#watcher.changePartition(topic, state, {
      leader,
      leaderEpoch,
      isr: isr.split(',').map(Number),
    })
  }

  #seen(what: string): string {
    const { image } = this.#watcher
    if (what === 'controller')
      return image.controller === undefined
        ? 'nobody'
        : `${image.controller.brokerId}@${image.controller.epoch}`
    if (what === 'transactions') {
      const since = this.quorum.transactions.length - this.#transactions
      this.#transactions = this.quorum.transactions.length
      return String(since)
    }
    const [topic, index] = what.split('-')
    const { leader, leaderEpoch, isr } = image.topics.get(topic!)!.partitions[Number(index)]!
    return `${leader === -1 ? '-' : leader}@${leaderEpoch} [${isr.join(' ')}]`
  }
}

/** Plays a story. Returns the lines whose expectations failed, with the actual values. */
async function tell(story: string, settings: Readonly<Record<string, string>> = {}): Promise<string[]> {
  const stage = new Stage(settings)
  await stage.open()
  const lines = story.split('\n').map((text) => text.trim())
  const wrong: string[] = []
  for (const line of lines) if (line !== '') wrong.push(...(await stage.play(line)))
  return wrong
}

test('a broker that returns does not get its leaderships back at once', async () => {
  expect(
    await tell(`
    start 1 2 3
    topic t 1,2,3 2,3,1
    controller: 1@1
    stop 2
    t-0: 1@0 [1 3]
    t-1: 3@1 [3 1]
    start 2
    t-1: 3@1 [3 1]
    controller: 1@1`),
  ).toEqual([])
})

test('a new controller elects leaders for the partitions of the lost one', async () => {
  expect(
    await tell(`
    start 1 2 3
    topic t 1,2,3 2,3,1
    stop 1
    controller: 2@2
    t-0: 2@1 [2 3]
    t-1: 2@0 [2 3]`),
  ).toEqual([])
})

test('a broker that stalled while the controller stopped takes over when it resumes', async () => {
  expect(
    await tell(`
    start 1 2 3
    topic t 1,2,3
    controller: 1@1
    hold 2
    hold 3
    stop 3
    t-0: 1@0 [1 2]
    stop 1
    controller: nobody
    resume 2
    controller: 2@2
    t-0: 2@1 [2]
    resume 3
    controller: 2@2
    t-0: 2@1 [2]`),
  ).toEqual([])
})

test('after all replicas have stopped, only the last in-sync one can lead again', async () => {
  expect(
    await tell(`
    start 1 2 3
    topic t 1,2,3
    stop 1
    stop 2
    t-0: 3@2 [3]
    isr t-0 3
    stop 3
    start 1
    t-0: -@3 [3]
    start 3
    t-0: 3@4 [3]`),
  ).toEqual([])
})

test('elects an out-of-sync replica once the topic allows unclean elections', async () => {
  expect(
    await tell(`
    start 1 2 3
    topic t 1,2
    stop 2
    stop 1
    start 2
    t-0: -@1 [1]
    set t unclean.leader.election.enable=true
    t-0: 2@2 [2]`),
  ).toEqual([])
})

test('moves all leaderships away from a broker that asks to shut down', async () => {
  expect(
    await tell(`
    start 1 2 3
    topic t 1,2 1,3
    leave 1
    t-0: 2@1 [2]
    t-1: 3@1 [3]`),
  ).toEqual([])
})

test('a broker that is shutting down does not become the controller', async () => {
  expect(
    await tell(`
    start 1 2 3
    leave 2
    stop 1
    controller: 3@2`),
  ).toEqual([])
})

const returned = (after: string): string => `
    start 1 2
    topic t 2,1
    stop 2
    t-0: 1@1 [1]
    start 2
    minutes 1
    t-0: 1@1 [1]
    isr t-0 2,1
    t-0: 1@1 [2 1]
    minutes 1
    t-0: ${after}`
const EVERY_MINUTE = { 'leader.imbalance.check.interval.seconds': '60' }

test('returns leadership to an in-sync preferred replica at the next imbalance check', async () => {
  expect(await tell(returned('2@2 [2 1]'), EVERY_MINUTE)).toEqual([])
})

test.each([
  ['nobody wants that', { 'auto.leader.rebalance.enable': 'false' }],
  ['as much may be led elsewhere', { 'leader.imbalance.per.broker.percentage': '100' }],
])('does not return leadership to the preferred replica when %s', async (_why, settings) => {
  expect(await tell(returned('1@1 [2 1]'), { ...EVERY_MINUTE, ...settings })).toEqual([])
})

test('the loss of a broker with a thousand partitions takes eleven transactions', async () => {
  const partitions = Array.from({ length: 1_000 }, (_, index) => (index % 2 === 0 ? '1,2' : '2,1')).join(' ')
  const wrong = await tell(`
    start 3 1 2
    topic t ${partitions}
    transactions: 15
    stop 2
    t-999: 1@1 [1]
    t-998: 1@0 [1]
    transactions: 11`)
  expect(wrong).toEqual([])
})

test('the controller completes a new topic that is too large for one transaction', async () => {
  const partitions = Array.from({ length: 150 }, () => '1').join(' ')
  const wrong = await tell(`
    start 1
    hold 1
    begin t ${partitions}
    t-97: 1@0 [1]
    t-98: -@0 []
    resume 1
    t-98: 1@0 [1]
    t-149: 1@0 [1]`)
  expect(wrong).toEqual([])
})
