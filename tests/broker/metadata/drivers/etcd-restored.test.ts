/** A quorum whose data are replaced: restored from a backup, emptied, or mixed with another etcd cluster. */
import { jest } from '@jest/globals'
import { EtcdStore } from '../../../../broker/metadata/drivers/etcd.ts'
import { encodeClusterId } from '../../../../broker/metadata/keys.ts'
import { parseQuorumConnect } from '../../../../broker/metadata/open-store.ts'
import type { CommitResult, MetadataStore } from '../../../../broker/metadata/store.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { etcd } from '../../../setup/etcd.ts'
import { startEtcd, type EtcdCluster } from '../../../support/etcd.ts'
import { StoreFollower } from '../../../support/follow-store.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'
import { describeWith } from '../../../support/requires.ts'
import { SwallowingProxy } from '../../../support/swallowing-proxy.ts'
import { waitUntil } from '../../../support/wait-until.ts'

jest.setTimeout(240_000)

await describeWith(etcd, 'a quorum whose data are replaced', (program) => {
  let cluster: EtcdCluster
  const stores: MetadataStore[] = []
  const { logger, lines } = recordingLogger()

  beforeAll(async () => {
    cluster = await startEtcd(program)
  })
  afterAll(() => cluster.stop())
  afterEach(async () => {
    await Promise.all(stores.splice(0).map((store) => store.close()))
    lines.length = 0
  })

  function openStore(connect: string): EtcdStore {
    const store = new EtcdStore({ ...parseQuorumConnect(connect), clock: systemClock, logger })
    stores.push(store)
    return store
  }

  const follow = (connect: string): Promise<StoreFollower> => StoreFollower.open(openStore(connect))

  const put = (store: MetadataStore, key: string, value: string): Promise<CommitResult> =>
    store.commit({ conditions: [], changes: [{ key, value }] })

  test('after a restore from a backup, followers get the whole tree again, then new changes', async () => {
    const reader = await follow(`${cluster.connect}/restored`)
    const lease = await reader.store.lease(30_000)
    await put(reader.store, '/cluster/id', encodeClusterId('one'))
    await put(reader.store, '/kept', 'old')
    const backedUp = lease.id
    await cluster.whileDown((member) => member.saveData('backup'))
    const later = await reader.store.lease(30_000)
    await put(reader.store, '/kept', 'new')
    await put(reader.store, '/gone', '1')
    await reader.until('all', () => reader.tree.has('/gone'))
    await cluster.whileDown((member) => member.loadData('backup'))
    await reader.until('the backup', () => reader.value('/kept') === 'old' && !reader.tree.has('/gone'))
    // Its revision may be any, because the follower's own beats raise it.
    expect(reader.updates.findLast(({ reset }) => reset)).toMatchObject({ rewound: true })
    expect(lines.filter(({ level }) => level === 'error')).toEqual([
      expect.objectContaining({ msg: expect.stringContaining('went back to an earlier state') }),
    ])
    await put(reader.store, '/after', '1')
    await reader.until('what comes then', () => reader.value('/after') === '1')
    await waitUntil(() => later.lost.aborted, 'a lease that the backup does not have is lost', 60_000)
    // A renewal between the two restarts moves the lease to a new id, which the backup lacks too.
    expect({ id: lease.id, isLost: lease.lost.aborted }).not.toEqual({ id: backedUp, isLost: true })
    expect(reader.faults).toEqual([])
  })

  test('followers notice a restore even if the revisions have already passed the known ones', async () => {
    const proxy = await SwallowingProxy.start(cluster.members[0]!.address)
    const reader = await follow(`${proxy.address}/grown`)
    await put(reader.store, '/cluster/id', encodeClusterId('two'))
    await cluster.whileDown((member) => member.saveData('short'))
    await put(reader.store, '/gone', '1')
    await reader.until('/gone', () => reader.tree.has('/gone'))
    proxy.cut()
    await cluster.whileDown((member) => member.loadData('short'))
    const writer = await follow(`${cluster.connect}/grown`)
    for (let n = 0; writer.revision <= reader.revision + 5; n += 1) {
      await put(writer.store, '/n', String(n))
      await writer.until('/n', () => writer.value('/n') === String(n))
    }
    proxy.heal()
    await reader.until('the other history', () => reader.tree.has('/n'))
    expect(reader.tree.has('/gone')).toBe(false)
    expect(reader.updates.findLast(({ reset }) => reset)).toMatchObject({ rewound: true })
    await Promise.all(stores.splice(0).map((store) => store.close()))
    await proxy.stop()
  })

  test('an emptied quorum accepts no commits, and followers keep their tree until the data return', async () => {
    const reader = await follow(`${cluster.connect}/emptied`)
    await put(reader.store, '/cluster/id', encodeClusterId('three'))
    await put(reader.store, '/kept', '1')
    await reader.until('/kept', () => reader.tree.has('/kept'))
    await cluster.whileDown(async (member) => {
      await member.saveData('whole')
      await member.loadData()
    })
    await waitUntil(
      () =>
        reader.store.commit({ conditions: [], changes: [] }).then(
          () => false,
          (error: unknown) => String(error).includes('has lost the metadata of this cluster'),
        ),
      'commits are refused',
      60_000,
    )
    expect(reader.tree.get('/kept')?.value).toBe('1')
    await expect(reader.store.lease(2_000)).rejects.toThrow('docs/runbooks/quorum.md')
    const other = await follow(`${cluster.connect}/emptied`)
    expect([...other.tree.keys()]).toEqual([])
    await cluster.whileDown((member) => member.loadData('whole'))
    await waitUntil(
      () =>
        put(reader.store, '/again', '1').then(
          ({ committed }) => committed,
          () => false,
        ),
      'commits are taken again',
      60_000,
    )
    await reader.until('/again', () => reader.tree.has('/again'))
    expect(reader.value('/kept')).toBe('1')
  })

  test('open() fails if quorum.connect names members of two etcd clusters', async () => {
    const other = await startEtcd(program, { members: 1 })
    let refusal = ''
    await waitUntil(async () => {
      const mixed = openStore(`${cluster.connect},${other.connect}/mixed`)
      refusal = await mixed.open(() => {}, 60_000).then(() => '', String)
      // The driver cannot notice the mistake if a member answers too late, so the test tries again.
      return refusal !== ''
    }, 'the start is refused')
    expect(refusal).toContain('names members of different etcd clusters')
    await other.stop()
  })
})
