/**
 * A controller stalls, another one replaces it, and then the first one wakes. Its old decisions reach the quorum, but
 * change nothing there, because each transaction has a condition on the revision of the election. The store drivers
 * check that condition, so the tests use the real drivers.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { loadConfig } from '../../../broker/config/config.ts'
import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import { Controller } from '../../../broker/metadata/controller.ts'
import type { PartitionImage } from '../../../broker/metadata/image.ts'
import { CONTROLLER_KEY } from '../../../broker/metadata/keys.ts'
import { openStore } from '../../../broker/metadata/open-store.ts'
import type { CommitResult, MetadataStore, TreeUpdate } from '../../../broker/metadata/store.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { etcd } from '../../setup/etcd.ts'
import { startEtcd, type EtcdCluster } from '../../support/etcd.ts'
import { describeWith } from '../../support/requires.ts'
import { waitUntil } from '../../support/wait-until.ts'

const WAIT_MS = 60_000
const common = { clock: systemClock, logger: silentLogger }
const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }

interface Member {
  readonly metadata: ClusterMetadata
  readonly controller: Controller
  readonly store: PausableStore
}

/** A real store whose broker can stall: its commits wait, and it gets no updates. */
class PausableStore implements MetadataStore {
  readonly #store: MetadataStore
  #listener: (update: TreeUpdate) => void = () => {}
  #held: TreeUpdate[] | undefined
  #gate: PromiseWithResolvers<void> | undefined
  /** Commits that wait for the broker to wake. */
  waiting = 0
  readonly outcomes: CommitResult[] = []

  constructor(store: MetadataStore) {
    this.#store = store
  }

  open(listener: (update: TreeUpdate) => void, timeoutMs: number): Promise<void> {
    this.#listener = listener
    return this.#store.open((update) => {
      if (this.#held === undefined) listener(update)
      else this.#held.push(update)
    }, timeoutMs)
  }

  /** Lets commits wait from now on. The broker still gets updates until `hold`. */
  pauseCommits(): void {
    this.#gate = Promise.withResolvers()
  }

  hold(): void {
    this.#held = []
  }

  /** Sends the waiting commits first. After that, the broker gets the updates that were held. */
  async wake(): Promise<void> {
    this.#gate?.resolve()
    await waitUntil(() => this.waiting === 0 && this.outcomes.length > 0, 'what was decided is answered')
    const held = this.#held ?? []
    this.#held = undefined
    for (const update of held) this.#listener(update)
  }

  async commit(...given: Parameters<MetadataStore['commit']>): Promise<CommitResult> {
    const gate = this.#gate
    if (gate === undefined) return this.#store.commit(...given)
    this.waiting += 1
    await gate.promise
    const result = await this.#store.commit(...given).finally(() => (this.waiting -= 1))
    this.outcomes.push(result)
    return result
  }

  leaseLeftMs: MetadataStore['leaseLeftMs'] = (...given) => this.#store.leaseLeftMs(...given)
  lease: MetadataStore['lease'] = (...given) => this.#store.lease(...given)
  alarms: MetadataStore['alarms'] = (...given) => this.#store.alarms(...given)
  silentMs = (): number => this.#store.silentMs()
  close = (): Promise<void> => this.#store.close()
}

async function member(quorum: string, id: number): Promise<Member> {
  const store = new PausableStore(openStore(quorum, common))
  const metadata = new ClusterMetadata({ store, ...common })
  await metadata.open(WAIT_MS)
  await metadata.register({ id, endpoints: [endpoint], rack: null }, WAIT_MS)
  const config = loadConfig({ 'node.id': String(id), 'quorum.connect': quorum })
  const controller = new Controller({ brokerId: id, metadata, config, ...common })
  controller.start()
  return { metadata, controller, store }
}

interface Ending {
  /** The distinct results of the deposed controller's commits. */
  readonly committed: ReadonlySet<boolean>
  readonly controller: number | undefined
  /** The partition after the new controller's decision, and at the end of the test. */
  readonly decided: PartitionImage | undefined
  readonly last: PartitionImage | undefined
}

async function wakeDeposed(quorum: string): Promise<Ending> {
  const members = [await member(quorum, 1)]
  const [deposed] = members as [Member]
  await deposed.metadata.waitFor(({ controller }) => controller?.brokerId === 1, WAIT_MS)
  members.push(await member(quorum, 2), await member(quorum, 3))
  const [, second, third] = members as [Member, Member, Member]
  try {
    // A new topic starts with the known brokers in sync. If broker 3 were not known, its loss would need no decision.
    await deposed.metadata.waitFor(({ brokers }) => brokers.size === members.length, WAIT_MS)
    await deposed.metadata.createTopic({ name: 't', assignment: [[3, 2, 1]], configs: new Map() })
    // The controller decides on the loss of broker 3, and stalls before it sends the decision.
    deposed.store.pauseCommits()
    await third.controller.close()
    await third.metadata.registration!.close()
    await waitUntil(() => deposed.store.waiting > 0, 'the controller has decided')
    deposed.store.hold()
    const { controller } = second.metadata.image
    await second.metadata.commit(
      [{ key: CONTROLLER_KEY, modRevision: controller!.revision }],
      [{ key: CONTROLLER_KEY, value: null }],
    )
    const partition = (): PartitionImage | undefined => second.metadata.image.topics.get('t')?.partitions[0]
    await second.metadata.waitFor(
      (image) => image.controller?.brokerId === 2 && partition()?.leader === 2,
      WAIT_MS,
    )
    const decided = partition()
    await deposed.store.wake()
    // This change comes after all changes of the deposed controller, so the image then has those as well.
    await second.metadata.producerIdBlock()
    // The deposed controller may try more than once before it gets all updates.
    const committed = new Set(deposed.store.outcomes.map((outcome) => outcome.committed))
    return { committed, controller: second.metadata.image.controller?.brokerId, decided, last: partition() }
  } finally {
    for (const { controller, metadata } of members) {
      await controller.close()
      await metadata.registration?.close()
      await metadata.close()
    }
  }
}

describe('with the embedded store', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'brokerkit-deposed-'))
  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  test('a deposed controller changes nothing when it wakes', async () => {
    const ending = await wakeDeposed(`embedded:${path.join(folder, 'metadata.db')}`)
    expect(ending).toMatchObject({
      committed: new Set([false]),
      controller: 2,
      decided: { leader: 2, leaderEpoch: 1 },
    })
    expect(ending.last).toEqual(ending.decided)
  })
})

await describeWith(etcd, 'on an etcd quorum', (program) => {
  let cluster: EtcdCluster
  beforeAll(async () => {
    cluster = await startEtcd(program)
  }, 120_000)
  afterAll(() => cluster?.stop())

  test('a deposed controller changes nothing when it wakes', async () => {
    const ending = await wakeDeposed(cluster.connect)
    expect(ending).toMatchObject({
      committed: new Set([false]),
      controller: 2,
      decided: { leader: 2, leaderEpoch: 1 },
    })
    expect(ending.last).toEqual(ending.decided)
  }, 120_000)
})
