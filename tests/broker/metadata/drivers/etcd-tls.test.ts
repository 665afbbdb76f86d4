/** The driver with etcd members that accept only TLS, and only clients with a certificate. */
import { jest } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { rename } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'

import { EtcdStore } from '../../../../broker/metadata/drivers/etcd.ts'
import { EtcdTransport } from '../../../../broker/metadata/drivers/etcd-transport.ts'
import { parseQuorumConnect } from '../../../../broker/metadata/open-store.ts'
import type { QuorumMember } from '../../../../broker/metadata/store.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { etcd } from '../../../setup/etcd.ts'
import { startEtcd, type EtcdCluster } from '../../../support/etcd.ts'
import { StoreFollower } from '../../../support/follow-store.ts'
import { describeWith } from '../../../support/requires.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { certificateFiles, makeTls, writeLeaf, type TlsPaths } from '../../../support/tls-etcd.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { describeStoreContract } from '../store-contract.ts'

jest.setTimeout(240_000)

await describeWith(etcd, 'three etcd members with mutual TLS', (program) => {
  const folder = tempFolder()
  let tls: Awaited<ReturnType<typeof makeTls>>
  let cluster: EtcdCluster
  const stores: EtcdStore[] = []

  beforeAll(async () => {
    tls = await makeTls(folder('tls'))
    cluster = await startEtcd(program, { tls })
  })
  afterAll(() => cluster?.stop())
  afterEach(async () => {
    await Promise.all(stores.splice(0).map((store) => store.close()))
  })

  function open(connect: string): EtcdStore {
    const certificates = certificateFiles(tls)
    const options = { certificates, clock: systemClock, logger: silentLogger }
    const store = new EtcdStore({ ...parseQuorumConnect(connect), ...options })
    stores.push(store)
    return store
  }

  describe('the contract', () => {
    describeStoreContract(() => ({
      freshTree: () => `${cluster.connect}/${randomUUID()}`,
      open: (connect) => open(connect),
    }))
  })

  test('members() returns the revision of every member', async () => {
    const store = open(cluster.connect)
    let members: readonly QuorumMember[] = []
    const allAnswer = async (): Promise<boolean> => {
      members = await store.members().catch(() => [])
      return members.length > 0 && members.every(({ revision }) => revision !== undefined)
    }
    await waitUntil(allAnswer, 'all members answer')
    expect(members).toHaveLength(3)
  })

  /** Returns the HTTP status of one call to a member, without the driver's retries. */
  async function answer(shown: Partial<TlsPaths> | null): Promise<number | undefined> {
    const transport = new EtcdTransport(shown === null ? undefined : certificateFiles(shown))
    const { address } = cluster.members[0]!
    const request = transport.stream(address, '/v3/maintenance/status', AbortSignal.timeout(30_000))
    request.end('{}')
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    response.resume()
    return response.statusCode
  }

  test('a member accepts a client certificate of its authority', async () => {
    expect(await answer(tls)).toBe(200)
  })

  test('a member refuses a client without a certificate', async () => {
    await expect(answer({ trust: tls.trust })).rejects.toThrow(/certificate/)
  })

  test('a member refuses a client certificate of another authority', async () => {
    const { own } = await makeTls(folder('other'))
    await expect(answer({ trust: tls.trust, own })).rejects.toThrow(/certificate|unknown ca/)
  })

  test('the driver refuses a member whose certificate is of another authority', async () => {
    const { trust } = await makeTls(folder('other'))
    await expect(answer({ trust, own: tls.own })).rejects.toThrow(/verify|certificate/)
  })

  test('a member refuses a connection without TLS', async () => {
    await expect(answer(null)).rejects.toMatchObject({ code: 'ECONNRESET' })
  })

  test('loses no change when its certificates are replaced and the members accept only the new ones', async () => {
    const store = open(cluster.connect + `/${randomUUID()}`)
    const follower = await StoreFollower.open(store)
    const commit = async (value: string): Promise<void> => {
      await store.commit({ conditions: [], changes: [{ key: '/n', value }] })
      await follower.until(`/n is ${value}`, () => follower.value('/n') === value)
    }
    await commit('before')
    await writeLeaf(tls.authority, `${tls.own}.new`)
    await rename(`${tls.own}.new`, tls.own)
    await commit('with the old connections')
    // After their restart, the members refuse the certificates that the driver has used so far.
    const next = await makeTls(folder('next'))
    await Promise.all(cluster.members.map((member) => member.kill()))
    await rename(next.trust, tls.trust)
    await rename(next.own, tls.own)
    for (const member of cluster.members) member.start()
    await cluster.leader()
    await commit('with new ones')
    expect(follower.history('/n')).toEqual(['before', 'with the old connections', 'with new ones'])
    expect(follower.faults).toEqual([])
  })
  test('no lease ends when all members shut down in an orderly way', async () => {
    const chroot = `/${randomUUID()}`
    const clients = await Promise.all(
      cluster.members.map(async ({ address }) => {
        const store = open(address + chroot)
        const follower = await StoreFollower.open(store)
        return { store, follower, lease: await store.lease(4_000) }
      }),
    )
    for (const [index, { store, lease }] of clients.entries()) {
      await store.commit({ conditions: [], changes: [{ key: `/live/${index}`, value: '1', lease }] })
    }
    // A member that shuts down refuses calls, but counts its leases down until its watchers disconnect.
    await Promise.all(cluster.members.map((member) => member.terminate()))
    for (const member of cluster.members) member.start()
    for (const [index, { store, follower, lease }] of clients.entries()) {
      await store.commit({ conditions: [], changes: [{ key: '/after', value: `${index}` }] })
      await follower.until('/after', () => follower.value('/after') === `${index}`)
      expect(follower.history(`/live/${index}`)).not.toContain(undefined)
      expect(lease.lost.aborted).toBe(false)
    }
  })
})
