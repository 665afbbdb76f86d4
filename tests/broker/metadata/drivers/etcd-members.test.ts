/** What the driver reports about the members of a real quorum, also while some of them are down. */
import { jest } from '@jest/globals'
import { EtcdStore } from '../../../../broker/metadata/drivers/etcd.ts'
import { parseQuorumConnect } from '../../../../broker/metadata/open-store.ts'
import { type QuorumMember, StoreUnavailableError } from '../../../../broker/metadata/store.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { etcd } from '../../../setup/etcd.ts'
import { type EtcdCluster, type EtcdMember, startEtcd } from '../../../support/etcd.ts'
import { describeWith } from '../../../support/requires.ts'
import { waitUntil } from '../../../support/wait-until.ts'

jest.setTimeout(240_000)

await describeWith(etcd, 'members() of the etcd driver', (program) => {
  let quorum: EtcdCluster
  let store: EtcdStore
  let learner: EtcdMember | undefined

  beforeAll(async () => {
    quorum = await startEtcd(program)
    store = new EtcdStore({
      ...parseQuorumConnect(`${quorum.connect}/members`),
      clock: systemClock,
      logger: silentLogger,
    })
    await store.open(() => {}, 60_000)
  })

  afterAll(async () => {
    await store.close()
    await learner?.kill()
    await quorum.stop()
  })

  /** Waits until exactly the members with these ids are caught up. Returns all members by id. */
  async function onceCaughtUp(...ids: number[]): Promise<ReadonlyMap<number, QuorumMember>> {
    let found: readonly QuorumMember[] = []
    await waitUntil(
      async () => {
        found = await store.members().catch(() => [])
        const caughtUp = found.filter(({ isCaughtUp }) => isCaughtUp).map(({ id }) => id)
        return caughtUp.toSorted((a, b) => a - b).join(',') === ids.join(',')
      },
      `members ${ids.join(', ')} have all changes`,
      60_000,
    )
    return new Map(found.map((member) => [member.id, member]))
  }

  test('returns the id, address and revision of each member', async () => {
    const committed = await store.commit({ conditions: [], changes: [{ key: '/a', value: '1' }] })
    const members = await onceCaughtUp(1, 2, 3)
    for (const [at, { address }] of quorum.members.entries()) {
      const { revision, ...member } = members.get(at + 1)!
      const [host, port] = address.split(':')
      expect(member).toEqual({
        id: at + 1,
        address: { host, port: Number(port) },
        hasVote: true,
        isCaughtUp: true,
      })
      expect(revision).toBeGreaterThanOrEqual(committed.committed ? committed.revision : Infinity)
    }
  })

  test('includes members that are down or stalled, without a revision', async () => {
    const [first, second] = quorum.members
    await first!.kill()
    const unknown = { hasVote: true, revision: undefined, isCaughtUp: false }
    expect((await onceCaughtUp(2, 3)).get(1)).toMatchObject(unknown)
    first!.start()
    await onceCaughtUp(1, 2, 3)
    second!.pause()
    expect((await onceCaughtUp(1, 3)).get(2)).toMatchObject(unknown)
    second!.resume()
    await onceCaughtUp(1, 2, 3)
  })

  test('fails while only one member runs, and the quorum counts as silent', async () => {
    const [first, second] = quorum.members
    await Promise.all([first!.kill(), second!.kill()])
    const error = (): Promise<unknown> => store.members().catch((reason: unknown) => reason)
    await waitUntil(
      async () => (await error()) instanceof StoreUnavailableError,
      'the last one has no leader',
    )
    const silentMs = store.silentMs()
    expect(await error()).toBeInstanceOf(StoreUnavailableError)
    expect(store.silentMs()).toBeGreaterThan(silentMs)
    first!.start()
    second!.start()
    await onceCaughtUp(1, 2, 3)
  })

  test('includes a learner, with id 0 if its name has no number', async () => {
    const add = async (): Promise<boolean> => {
      learner = await quorum.addLearner(program).catch(() => undefined)
      return learner !== undefined
    }
    await waitUntil(add, 'the quorum has been whole for so long that it takes another member', 60_000)
    const members = new Map((await store.members()).map((member) => [member.id, member]))
    const [host, port] = learner!.address.split(':')
    expect(members.get(0)).toMatchObject({ address: { host, port: Number(port) }, hasVote: false })
  })
})
