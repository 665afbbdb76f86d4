/** A quorum that is full, is slow, has a learner, or serves several clusters. */
import { jest } from '@jest/globals'
import { ClusterMetadata } from '../../../../broker/metadata/cluster-metadata.ts'
import { Controller } from '../../../../broker/metadata/controller.ts'
import { EtcdStore } from '../../../../broker/metadata/drivers/etcd.ts'
import { openStore, parseQuorumConnect } from '../../../../broker/metadata/open-store.ts'
import { StoreFullError, type CommitResult, type MetadataStore } from '../../../../broker/metadata/store.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { etcd } from '../../../setup/etcd.ts'
import { startEtcd, type EtcdCluster } from '../../../support/etcd.ts'
import { StoreFollower } from '../../../support/follow-store.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'
import { describeWith } from '../../../support/requires.ts'
import { SwallowingProxy } from '../../../support/swallowing-proxy.ts'
import { waitUntil } from '../../../support/wait-until.ts'

jest.setTimeout(240_000)
const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }

await describeWith(etcd, 'a quorum', (program) => {
  let cluster: EtcdCluster
  const { logger, lines } = recordingLogger()

  beforeAll(async () => {
    cluster = await startEtcd(program, { members: 1 })
  })
  afterAll(() => cluster.stop())
  beforeEach(() => {
    lines.length = 0
  })

  const follow = (connect: string): Promise<StoreFollower> =>
    StoreFollower.open(new EtcdStore({ ...parseQuorumConnect(connect), clock: systemClock, logger }))

  const put = (store: MetadataStore, key: string, value: string, timeoutMs?: number): Promise<CommitResult> =>
    store.commit({ conditions: [], changes: [{ key, value }] }, timeoutMs)

  test('that is full refuses changes at once, logs an error, and accepts changes when it has space again', async () => {
    const client = await follow(`${cluster.connect}/full`)
    const lease = await client.store.lease(6_000)
    await put(client.store, '/a', '1')
    await cluster.setFull(true)
    await expect(put(client.store, '/a', '2')).rejects.toThrow(StoreFullError)
    await expect(put(client.store, '/a', '2')).rejects.toThrow('the metadata quorum is full')
    expect(client.store.alarms().isFull).toBe(true)
    expect(lines.filter(({ level }) => level === 'error')).toEqual([
      expect.objectContaining({ msg: expect.stringContaining('docs/runbooks/quorum.md') }),
    ])
    await cluster.setFull(false)
    // The watch writes a heartbeat from time to time, so the driver notices the space without another change.
    await waitUntil(() => !client.store.alarms().isFull, 'the room is noticed')
    expect((await put(client.store, '/a', '3')).committed).toBe(true)
    await client.until('the change', () => client.value('/a') === '3')
    expect(client.history('/a')).toEqual(['1', '3'])
    expect(lines.map(({ msg }) => msg)).toContainEqual(expect.stringContaining('has space again'))
    expect(lease.lost.aborted).toBe(false)
    await client.store.close()
  })

  test('that is slow loses no change and no lease, and the driver logs a warning', async () => {
    const proxy = await SwallowingProxy.start(cluster.members[0]!.address)
    const client = await follow(`${proxy.address}/slow`)
    const lease = await client.store.lease(6_000)
    await put(client.store, '/n', '0')
    proxy.delayMs = 1_100
    for (const value of ['1', '2']) {
      expect((await put(client.store, '/n', value)).committed).toBe(true)
    }
    await client.until('the last value', () => client.value('/n') === '2')
    expect(client.history('/n')).toEqual(['0', '1', '2'])
    expect(client.store.alarms().slowCalls).toBeGreaterThan(0)
    expect(lines).toContainEqual(
      expect.objectContaining({
        level: 'warn',
        msg: expect.stringContaining('took long to answer'),
        fields: expect.objectContaining({ tookMs: expect.any(Number) }),
      }),
    )
    const startedMs = performance.now()
    await expect(put(client.store, '/n', 'late', 1_000)).rejects.toThrow('answered within 1000 ms')
    expect(performance.now() - startedMs).toBeLessThan(20_000)
    expect(lease.lost.aborted).toBe(false)
    proxy.delayMs = 0
    const next = await put(client.store, '/n', 'next')
    await client.until('the next value', () => client.value('/n') === 'next')
    // The commit that timed out may have been applied before this one, but never after it.
    expect(client.tree.get('/n')!.modRevision).toBe(next.committed && next.revision)
    expect(client.faults).toEqual([])
    await client.store.close()
    await proxy.stop()
  })

  test('that has a learner serves every client, whichever member the client tries first', async () => {
    const learner = await cluster.addLearner(program)
    const connect = `${learner.address},${cluster.connect}/learner`
    const clients = await Promise.all(Array.from({ length: 6 }, () => follow(connect)))
    for (const [index, client] of clients.entries()) {
      const lease = await client.store.lease(6_000)
      const change = { key: `/${index}`, value: 'written', lease }
      expect((await client.store.commit({ conditions: [], changes: [change] })).committed).toBe(true)
      await clients[0]!.until('the change', () => clients[0]!.value(`/${index}`) === 'written')
    }
    for (const client of clients) await client.store.close()
    await learner.kill()
  })

  test('that serves several clusters keeps their metadata apart', async () => {
    const chroots = ['/a', '/ab', '/a/b', '']
    const brokers = await Promise.all(
      chroots.map(async (chroot) => {
        const options = { clock: systemClock, logger: silentLogger }
        const metadata = new ClusterMetadata({
          ...options,
          store: openStore(cluster.connect + chroot, options),
        })
        await metadata.open(60_000)
        const clusterId = await metadata.ensureClusterId(60_000)
        await metadata.register({ id: 1, endpoints: [endpoint], rack: chroot }, 60_000)
        const config = { get: () => false as never }
        const controller = new Controller({ brokerId: 1, metadata, ...options, config })
        controller.start()
        await metadata.waitFor((image) => image.controller !== undefined, 60_000)
        await metadata.createTopic({
          name: 'same',
          assignment: [[1]],
          configs: new Map([['retention.ms', '1']]),
        })
        return { chroot, metadata, controller, clusterId }
      }),
    )
    expect(new Set(brokers.map(({ clusterId }) => clusterId)).size).toBe(chroots.length)
    const ids = brokers.map(({ metadata }) => metadata.image.topics.get('same')!.id)
    expect(new Set(ids).size).toBe(chroots.length)
    for (const { metadata, controller, chroot } of brokers) {
      expect(controller.isActive).toBe(true)
      expect([...metadata.image.topics.keys()]).toEqual(['same'])
      expect([...metadata.image.brokers.values()].map(({ rack }) => rack)).toEqual([chroot])
      expect(metadata.image.controller?.epoch).toBe(1)
    }
    const [a, ...others] = brokers
    await a!.metadata.deleteTopic('same', ids[0]!)
    await a!.metadata.registration!.close()
    for (const { metadata } of others)
      await metadata.createTopic({ name: 'next', assignment: [[1]], configs: new Map() })
    expect([...a!.metadata.image.topics.keys()]).toEqual([])
    for (const { metadata } of others) {
      expect([...metadata.image.topics.keys()].toSorted()).toEqual(['next', 'same'])
      expect(metadata.image.topics.get('same')!.configs.get('retention.ms')).toBe('1')
      expect(metadata.image.brokers.size).toBe(1)
    }
    for (const { metadata, controller } of brokers) {
      await controller.close()
      await metadata.registration?.close()
      await metadata.close()
    }
  })
})
