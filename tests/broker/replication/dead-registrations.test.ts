/**
 * A broker that no other broker hears is removed from the quorum before its session ends. A broker that is only slow
 * stays.
 */
import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import type { BrokerRegistration } from '../../../broker/metadata/image.ts'
import { StoreUnavailableError } from '../../../broker/metadata/store.ts'
import { DeadRegistrations } from '../../../broker/replication/failure-detector.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { MemoryQuorum, type MemoryStore } from '../../support/memory-quorum.ts'
import { waitUntil } from '../../support/wait-until.ts'

const SESSION_MS = 6_000
const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }

let quorum: MemoryQuorum
let store: MemoryStore
let metadata: ClusterMetadata
let other: ClusterMetadata
let gone: DeadRegistrations

async function member(id: number, of: MemoryStore): Promise<ClusterMetadata> {
  const joined = new ClusterMetadata({ store: of, clock: new ManualClock(), logger: silentLogger })
  await joined.open(1_000)
  await joined.register({ id, endpoints: [endpoint], rack: null }, SESSION_MS)
  return joined
}

const registered = (): BrokerRegistration | undefined => metadata.image.brokers.get(2)

beforeEach(async () => {
  quorum = new MemoryQuorum()
  store = quorum.store()
  metadata = await member(1, store)
  other = await member(2, quorum.store())
  gone = new DeadRegistrations({ metadata, sessionTimeoutMs: SESSION_MS, logger: silentLogger })
})

test('keeps a silent broker that renews its session, because it may only be slow', async () => {
  store.leaseLeft = () => Promise.resolve(SESSION_MS - 1_500)
  const before = registered()!
  await gone.removeIfNeglected(before)
  expect(registered()).toEqual(before)
})

test('removes a silent broker that has not renewed its session for a while', async () => {
  store.leaseLeft = () => Promise.resolve(SESSION_MS - 2_500)
  const before = registered()!
  await gone.removeIfNeglected(before)
  expect(registered()?.epoch).not.toBe(before.epoch)
})

test('a live broker that was removed registers again, with a later epoch', async () => {
  store.leaseLeft = () => Promise.resolve(0)
  const before = registered()!
  await gone.removeIfNeglected(before)
  await waitUntil(() => (registered()?.epoch ?? 0) > before.epoch, 'it is registered again')
  expect(other.registration?.epoch).toBe(registered()?.epoch)
})

test('keeps a broker that registers again during the check', async () => {
  const before = registered()!
  store.leaseLeft = async () => {
    await metadata.removeBroker(before)
    await waitUntil(() => (registered()?.epoch ?? 0) > before.epoch, 'it is registered again')
    return 0
  }
  await gone.removeIfNeglected(before)
  const back = registered()
  expect(back?.epoch).toBeGreaterThan(before.epoch)
  await gone.remove(before)
  expect(registered()).toEqual(back)
})

test('does not remove a broker that is shutting down', async () => {
  store.leaseLeft = () => Promise.resolve(0)
  await other.registration!.requestShutdown()
  await waitUntil(() => registered()?.shuttingDown === true, 'the others know that it leaves')
  const leaving = registered()!
  await gone.removeIfNeglected(leaving)
  await gone.remove(leaving)
  expect(registered()).toEqual(leaving)
})

test('removes no broker if the quorum does not answer, and asks it only once at a time', async () => {
  let asked = 0
  const { promise, reject } = Promise.withResolvers<number>()
  store.leaseLeft = () => {
    asked += 1
    return promise
  }
  const before = registered()!
  const both = [gone.removeIfNeglected(before), gone.removeIfNeglected(before)]
  reject(new StoreUnavailableError('no quorum'))
  await Promise.all(both)
  expect(asked).toBe(1)
  expect(registered()).toEqual(before)
})
