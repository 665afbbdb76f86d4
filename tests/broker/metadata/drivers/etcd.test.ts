import { jest } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import { ClusterMetadata } from '../../../../broker/metadata/cluster-metadata.ts'
import { EtcdStore } from '../../../../broker/metadata/drivers/etcd.ts'
import { parseQuorumConnect } from '../../../../broker/metadata/open-store.ts'
import { StoreUnavailableError } from '../../../../broker/metadata/store.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { etcd } from '../../../setup/etcd.ts'
import { startEtcd, type EtcdCluster, type EtcdMember } from '../../../support/etcd.ts'
import { StoreFollower } from '../../../support/follow-store.ts'
import { describeWith } from '../../../support/requires.ts'
import { SwallowingProxy } from '../../../support/swallowing-proxy.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { describeStoreContract } from '../store-contract.ts'

jest.setTimeout(240_000)

/** The limit for what takes seconds, on a slow machine. An undetected fault lasts a minute or forever. */
const SECONDS_MS = 20_000

await describeWith(etcd, 'three etcd members', (program) => {
  let cluster: EtcdCluster
  let chroot: string
  const followers: StoreFollower[] = []

  beforeAll(async () => {
    cluster = await startEtcd(program)
  })
  afterAll(() => cluster.stop())
  beforeEach(() => {
    chroot = `/${randomUUID()}`
  })
  afterEach(async () => {
    for (const member of cluster.members) member.resume()
    await Promise.all(followers.splice(0).map(({ store }) => store.close()))
  })

  const openStore = (connect: string): EtcdStore =>
    new EtcdStore({ ...parseQuorumConnect(connect), clock: systemClock, logger: silentLogger })

  async function follow(connect = cluster.connect): Promise<StoreFollower> {
    const follower = await StoreFollower.open(openStore(connect + chroot))
    followers.push(follower)
    return follower
  }

  const memberAt = (address: string | undefined): EtcdMember =>
    cluster.members.find((member) => member.address === address)!
  const watched = ({ store }: StoreFollower): string | undefined => (store as EtcdStore).watchedMember

  describe('the contract', () => {
    describeStoreContract(() => ({
      freshTree: () => `${cluster.connect}/${randomUUID()}`,
      open: openStore,
    }))
  })

  /** Three clients increment one key while `fault` happens. The key must count each successful commit, and no other. */
  async function countThrough(fault: () => Promise<void> | void): Promise<{ longestGapMs: number }> {
    const clients = await Promise.all([follow(), follow(), follow()])
    let committed = 0
    let unknown = 0
    const stop = new AbortController()
    let lastMs = performance.now()
    let longestGapMs = 0
    const count = async (client: StoreFollower): Promise<void> => {
      while (!stop.signal.aborted) {
        const entry = client.tree.get('/count')
        const transaction = {
          conditions: [{ key: '/count', modRevision: entry?.modRevision ?? 0 }],
          changes: [{ key: '/count', value: String(Number(entry?.value ?? 0) + 1) }],
        }
        const result = await client.store.commit(transaction).catch((error: unknown) => {
          if (!(error instanceof StoreUnavailableError)) throw error
          unknown++
        })
        if (result?.committed) {
          committed++
          longestGapMs = Math.max(longestGapMs, performance.now() - lastMs)
          lastMs = performance.now()
        }
        await client.until(
          'the count moves on',
          () => stop.signal.aborted || client.tree.get('/count') !== entry,
        )
      }
    }
    const counting = Promise.all(clients.map(count))
    const reaches = (least: number) =>
      clients[0].until(`${least} counted`, () => Number(clients[0].value('/count') ?? 0) >= least)
    await reaches(60)
    await fault()
    await reaches(Number(clients[0].value('/count')) + 60)
    stop.abort()
    await clients[0].store.commit({ conditions: [], changes: [{ key: '/end', value: '1' }] })
    await Promise.all(clients.map((client) => client.until('the end', () => client.value('/end') === '1')))
    await counting
    expect(unknown).toBe(0)
    for (const client of clients) {
      await client.until('the last count', () => client.value('/count') === String(committed))
      const counts = client.history('/count').map(Number)
      expect(counts).toEqual(Array.from({ length: committed }, (_, i) => i + 1))
      expect(client.faults).toEqual([])
    }
    return { longestGapMs }
  }

  test('applies every commit once when the leader is killed, and continues within seconds', async () => {
    const leader = await cluster.leader()
    const { longestGapMs } = await countThrough(() => leader.kill())
    leader.start()
    await cluster.leader()
    expect(longestGapMs).toBeLessThan(SECONDS_MS)
  })

  test('applies every commit once when the leader freezes and thaws, and continues within seconds', async () => {
    const leader = await cluster.leader()
    const other = await follow()
    const { longestGapMs } = await countThrough(async () => {
      leader.pause()
      await other.store.commit({ conditions: [], changes: [{ key: '/other', value: 'with a new leader' }] })
      leader.resume()
      await waitUntil(() => cluster.isWhole(), 'the old leader follows the new one')
    })
    expect(longestGapMs).toBeLessThan(SECONDS_MS)
  })

  test('applies every commit once when a follower freezes and thaws', async () => {
    const leader = await cluster.leader()
    const follower = cluster.members.find((member) => member !== leader)!
    const { longestGapMs } = await countThrough(async () => {
      follower.pause()
      const quiet = await follow()
      for (let i = 0; i < 30; i++)
        await quiet.store.commit({ conditions: [], changes: [{ key: '/other', value: `${i}` }] })
      follower.resume()
    })
    expect(longestGapMs).toBeLessThan(SECONDS_MS)
  })

  test('when the watched member freezes, the watch moves to another one and misses no change', async () => {
    const [reader, writer] = [await follow(), await follow()]
    const frozen = memberAt(watched(reader))
    await writer.store.commit({ conditions: [], changes: [{ key: '/n', value: '0' }] })
    await reader.until('/n', () => reader.value('/n') === '0')
    frozen.pause()
    const frozenMs = performance.now()
    for (let n = 1; n <= 20; n++)
      await writer.store.commit({ conditions: [], changes: [{ key: '/n', value: `${n}` }] })
    await reader.until('the last value', () => reader.value('/n') === '20')
    // The reader writes nothing, so its watch must notice the fault: 1 s of silence, then a heartbeat, then 0.8 s.
    expect(performance.now() - frozenMs).toBeLessThan(SECONDS_MS)
    expect(watched(reader)).not.toBe(frozen.address)
    frozen.resume()
    expect(reader.history('/n')).toEqual(Array.from({ length: 21 }, (_, n) => String(n)))
    expect(reader.faults).toEqual([])
    await cluster.leader()
  })

  test('a lease survives a frozen leader, even if that leader ends all leases it knows when it thaws', async () => {
    const [a, b] = [await follow(), await follow()]
    const lease = await a.store.lease(6_000)
    const written = await a.store.commit({
      conditions: [],
      changes: [{ key: '/live', value: '1', lease }],
    })
    await b.until('/live', () => b.tree.has('/live'))
    const leader = await cluster.leader()
    const granted = lease.id
    leader.pause()
    await expect(b.untilGone('/live', 9_000)).rejects.toThrow('not within')
    expect(lease.lost.aborted).toBe(false)
    expect(lease.id).not.toBe(granted)
    leader.resume()
    await cluster.leader()
    await expect(b.untilGone('/live', 2_000)).rejects.toThrow('not within')
    expect(b.tree.get('/live')).toMatchObject({
      value: '1',
      createRevision: written.committed && written.revision,
    })
    await lease.revoke()
    await b.untilGone('/live')
  })

  test('calls time out while all members are down, and succeed when the members are back', async () => {
    const a = await follow()
    await a.store.commit({ conditions: [], changes: [{ key: '/a', value: '1' }] })
    await Promise.all(cluster.members.map((member) => member.kill()))
    const startedMs = performance.now()
    const late = a.store.commit({ conditions: [], changes: [{ key: '/a', value: '2' }] }, 1_500)
    await expect(late).rejects.toThrow('answered within 1500 ms')
    expect(performance.now() - startedMs).toBeLessThan(SECONDS_MS)
    expect(a.store.silentMs()).toBeGreaterThan(1_000)
    const other = openStore(cluster.connect + chroot)
    await expect(other.open(() => {}, 500)).rejects.toThrow('no member of the quorum')
    const closingMs = performance.now()
    await other.close()
    expect(performance.now() - closingMs).toBeLessThan(SECONDS_MS)
    for (const member of cluster.members) member.start()
    await cluster.leader()
    expect((await a.store.commit({ conditions: [], changes: [{ key: '/a', value: '3' }] })).committed).toBe(
      true,
    )
    await a.until('the new value', () => a.value('/a') === '3')
    expect(a.faults).toEqual([])
  })

  test('a lease survives while all members are down, and continues when they are back', async () => {
    const options = { clock: systemClock, logger: silentLogger }
    const metadata = new ClusterMetadata({ ...options, store: openStore(cluster.connect + chroot) })
    await metadata.open(60_000)
    const registration = await metadata.register({ id: 1, endpoints: [], rack: null }, 6_000)
    const { lost } = registration.lease!
    await Promise.all(cluster.members.map((member) => member.kill()))
    await waitUntil(() => metadata.silentMs() > 8_000, 'the lease would have ended')
    expect(lost.aborted).toBe(false)
    for (const member of cluster.members) member.start()
    await waitUntil(() => metadata.silentMs() < 1_000, 'the quorum is back', 60_000)
    const { revision } = metadata.image
    await waitUntil(() => metadata.image.revision > revision, 'beats of the watch are seen')
    expect(metadata.image.brokers.get(1)?.epoch).toBe(registration.epoch)
    await Promise.all(cluster.members.map((member) => member.kill()))
    const closingMs = performance.now()
    await registration.close()
    await metadata.close()
    expect(performance.now() - closingMs).toBeLessThan(SECONDS_MS)
    for (const member of cluster.members) member.start()
    await cluster.leader()
  })

  test('a follower gets the whole tree if etcd compacted changes that it has not seen', async () => {
    const [reader, writer] = [await follow(), await follow()]
    const proxyless = memberAt(watched(reader))
    await writer.store.commit({ conditions: [], changes: [{ key: '/gone', value: '1' }] })
    await reader.until('/gone', () => reader.tree.has('/gone'))
    proxyless.pause()
    await writer.store.commit({ conditions: [], changes: [{ key: '/gone', value: null }] })
    for (let n = 0; n < 20; n++)
      await writer.store.commit({ conditions: [], changes: [{ key: '/n', value: `${n}` }] })
    const last = writer.store.commit({ conditions: [], changes: [{ key: '/n', value: 'last' }] })
    const result = await last
    const answering = cluster.members.find((member) => member !== proxyless)!
    await answering.post('/v3/kv/compaction', { revision: String(result.committed && result.revision) })
    await reader.until('the last value', () => reader.value('/n') === 'last')
    expect(reader.tree.has('/gone')).toBe(false)
    expect(reader.faults).toEqual([])
  })

  describe('behind a proxy', () => {
    let proxy: SwallowingProxy
    beforeEach(async () => {
      proxy = await SwallowingProxy.start(cluster.members[0]!.address)
    })
    afterEach(() => proxy.stop())

    test('a commit whose reply is lost is applied once, and reported as committed', async () => {
      const client = await follow(proxy.address)
      await client.store.commit({ conditions: [], changes: [{ key: '/x', value: '0' }] })
      await client.until('/x', () => client.tree.has('/x'))
      proxy.plan.set('/v3/kv/txn', ['lose the reply', 'lose the reply'])
      const { modRevision } = client.tree.get('/x')!
      const result = await client.store.commit({
        conditions: [{ key: '/x', modRevision }],
        changes: [{ key: '/x', value: '1' }],
      })
      await client.until('the change', () => client.value('/x') === '1')
      expect(result).toEqual({ committed: true, revision: client.tree.get('/x')!.modRevision })
      expect(proxy.plan.get('/v3/kv/txn')).toEqual([])
      expect(client.history('/x')).toEqual(['0', '1'])
    })

    test('a delayed commit cannot be applied after the driver has repeated it', async () => {
      const client = await follow(proxy.address)
      proxy.plan.set('/v3/kv/txn', ['hold the request'])
      // The commit has no conditions. Only the driver's lane (etcd-lanes.ts) prevents that it is applied twice.
      const result = await client.store.commit({ conditions: [], changes: [{ key: '/x', value: 'mine' }] })
      expect(result.committed).toBe(true)
      await client.store.commit({ conditions: [], changes: [{ key: '/x', value: 'newer' }] })
      expect(await proxy.release()).toBe(1)
      await client.store.commit({ conditions: [], changes: [{ key: '/end', value: '1' }] })
      await client.until('the end', () => client.tree.has('/end'))
      expect(client.history('/x')).toEqual(['mine', 'newer'])
    })
  })
})
