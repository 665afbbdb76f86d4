/**
 * Brokers of two releases in one cluster, as during an upgrade or a rollback. Each release reads what the
 * other writes.
 */
import * as present from '../../broker/metadata/keys.ts'
import { unpackFormerRelease } from '../support/former-release.ts'
import { logBytes } from '../support/log-bytes.ts'
import { startCluster } from '../support/start-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const TOPIC = 'events'
/** Each broker is the preferred leader of one partition. */
const ASSIGNMENT = [
  [1, 2, 3],
  [2, 3, 1],
  [3, 1, 2],
]

const former = tempFolder()('former-release')
beforeAll(() => unpackFormerRelease(former))

test.each([
  ['the last release, then one of this', former, undefined],
  ['this release, then one of the last', undefined, former],
])(
  'three brokers of %s: no record is lost while leaders change',
  async (_which, first, then) => {
    let joined: number | undefined
    const cluster = await startCluster({
      overrides: { 'min.insync.replicas': '2' },
      releaseOf: (id) => (id === joined ? then : first),
    })
    const client = new WireClient(cluster.bootstrap)
    const written: string[] = []
    /** Writes to every partition, whichever broker leads it. */
    const write = async (when: string): Promise<void> => {
      written.push(when)
      await Promise.all(ASSIGNMENT.map((_, index) => client.write(TOPIC, index, [when])))
    }
    try {
      await client.createTopic(TOPIC, { assignment: ASSIGNMENT })
      await write('all of one release')
      await cluster.shutdown(3)
      await write('while broker 3 is changed')
      // The last release refuses this.
      if (first === undefined) {
        await client.createTopic('meanwhile', { replicationFactor: 3 })
        await client.write('meanwhile', 0, ['without broker 3'])
      }
      joined = 3
      await cluster.start(3)
      await client.waitForIsr(TOPIC, 3)
      if (first === undefined) {
        await client.waitForIsr('meanwhile', 3)
        expect(logBytes(cluster.broker(3).logDir, 'meanwhile', 0).includes('without broker 3')).toBe(true)
      }
      await write('with broker 3 of the other release')
      // Broker 3 takes over from broker 1.
      await cluster.kill(1)
      await write('without broker 1')
      expect((await client.partitions(TOPIC)).map(({ leader }) => leader)).toContain(3)
      await cluster.start(1)
      await client.waitForIsr(TOPIC, 3)
      await write('with broker 1 again')
      for (const index of ASSIGNMENT.keys()) {
        expect(await client.readAll(TOPIC, index)).toEqual(written)
        const log = (id: number): Buffer => logBytes(cluster.broker(id).logDir, TOPIC, index)
        await waitUntil(() => [2, 3].every((id) => log(id).equals(log(1))), 'all replicas are the same')
      }
      const complaints = cluster.ids.flatMap((id) =>
        cluster.broker(id).logs.filter(({ level }) => level === 'error'),
      )
      expect(complaints).toEqual([])
    } finally {
      await client.close()
      await cluster.stop()
    }
  },
  120_000,
)

test('each release reads the partition states and broker registrations of the other', async () => {
  const past = (await import(`${former}/broker/metadata/keys.ts`)) as typeof present
  const state = { leader: 1, leaderEpoch: 2, isr: [1], isrRevision: 9, eligible: new Map([[2, 7]]) }
  expect(past.decodePartitionState(present.encodePartitionState(state, 1))).toEqual(state)
  expect(present.decodePartitionState(past.encodePartitionState(state, 1))).toEqual(state)
  const broker: present.BrokerValue = {
    endpoints: [{ listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: 'h', port: 9092 }],
    rack: null,
    shuttingDown: false,
    shortOfSpace: true,
    offlineReplicas: new Map(),
    missingReplicas: new Map([['topic-id', new Set([1])]]),
    logEnds: new Map([['topic-id', new Map([[0, { epoch: 1, offset: 5 }]])]]),
    completeSince: 5,
    timestampMs: 1,
  }
  // Without these, 0.6 refuses share groups and topic keys, and moves leaders without draining them.
  const offers = { canDrain: true, hasShareGroups: true, hasTopicKeys: true }
  expect(past.decodeBroker(present.encodeBroker(broker))).toEqual({ ...broker, ...offers })
  expect(present.decodeBroker(past.encodeBroker({ ...broker, ...offers }))).toEqual(broker)
  const logEnds = new Map([['topic-id', new Map([[0, { epoch: 1, offset: 5, isSynced: true as const }]])]])
  const later = {
    ...broker,
    logEnds,
    syncedSince: 2,
    outdatedReplicas: broker.missingReplicas,
    hasMoreLogEnds: true,
  }
  expect(present.decodeBroker(present.encodeBroker(later))).toEqual(later)
  expect(past.decodeBroker(present.encodeBroker(later))).toEqual({ ...broker, ...offers })
  expect(past.meaningOf(present.generationsKey(1))).toBeUndefined()
})
