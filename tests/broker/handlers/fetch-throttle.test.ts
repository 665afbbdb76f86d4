/** What followers and consumers get from a leader whose replication is throttled (KIP-73). */
import { fetch } from '../../../broker/handlers/fetch.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import { topicConfigKey } from '../../../broker/metadata/keys.ts'
import { ReplicationThrottle } from '../../../broker/replication/replication-throttle.ts'
import { registerFakes } from '../../support/fake-brokers.ts'
import { askedPartition, fetchRequest } from '../../support/fetch-request.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { batchOfTexts, textsIn } from '../../support/records.ts'
import { useBroker } from '../../support/use-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'

const broker = useBroker({ perTest: true, settings: { 'min.insync.replicas': '1' } })
const FOLLOWER = 2
let clock: ManualClock
let throttle: ReplicationThrottle

/** Only t-0 is throttled. Broker 2 follows both partitions, and is in sync with neither. */
beforeEach(async () => {
  clock = new ManualClock()
  throttle = new ReplicationThrottle({ limit: () => 1, windows: 11, windowMs: 1000, clock })
  await registerFakes(broker.metadata, FOLLOWER)
  const assignment = [
    [1, FOLLOWER],
    [1, FOLLOWER],
  ]
  const configs = new Map([['leader.replication.throttled.replicas', '0:1']])
  await broker.metadata.createTopic({ name: 't', assignment, configs })
  for (const index of [0, 1]) {
    await inSync(index, [1])
    await broker.append('t', [`record of t-${index}`], index)
  }
})

/** Sets the in-sync replicas, and waits until the leader knows them. */
async function inSync(index: number, isr: number[]): Promise<void> {
  const { image } = broker.metadata
  const state = image.topics.get('t')!.partitions[index]!
  await waitUntil(() => broker.replicas.partition('t', index)?.isLeader === true, `t-${index} is led`)
  expect(await broker.metadata.changePartition('t', state, { leader: 1, leaderEpoch: 0, isr })).toBe(true)
  const isKnown = () => broker.replicas.partition('t', index)?.state?.isr.length === isr.length
  await waitUntil(isKnown, `the leader of t-${index} knows`)
}

/** Fetches both partitions, and returns the records of each. */
async function got(
  replicaId: number,
  maxWaitMs = 0,
  signal = new AbortController().signal,
): Promise<string[][]> {
  const epoch = broker.metadata.image.brokers.get(replicaId)?.epoch ?? -1
  const partitions = [0, 1].map((index) => askedPartition(index, { logStartOffset: 0 }))
  const request = fetchRequest('t', partitions, {
    replicaState: { replicaId, replicaEpoch: epoch },
    maxWaitMs,
  })
  const throttles = { leader: throttle, follower: throttle, directories: throttle }
  const answer = (await fetch(request, broker.context(12, { throttles, signal })))!
  return answer.responses[0]!.partitions.map(({ records }) => textsIn(records))
}

const both = [['0:record of t-0'], ['0:record of t-1']]
const withoutThrottled = [[], ['0:record of t-1']]

test('a follower gets no records of throttled partitions while the rate is exceeded', async () => {
  expect(await got(FOLLOWER)).toEqual(both)
  expect(throttle.waitMs).toBeGreaterThan(0)
  expect(await got(FOLLOWER)).toEqual(withoutThrottled)
  clock.advance(1_000_000)
  expect(await got(FOLLOWER)).toEqual(both)
})

test('an in-sync follower gets all records even if the rate is exceeded, and its bytes count', async () => {
  await inSync(0, [1, FOLLOWER])
  expect(await got(FOLLOWER)).toEqual(both)
  expect(throttle.waitMs).toBeGreaterThan(0)
  expect(await got(FOLLOWER)).toEqual(both)
})

test('consumers get all records, and their bytes do not count towards the rate', async () => {
  expect(await got(-1)).toEqual(both)
  expect(throttle.waitMs).toBe(0)
  throttle.record(1_000)
  expect(await got(-1)).toEqual(both)
})

test('new records of a throttled partition do not end a waiting fetch', async () => {
  throttle.record(1_000)
  const all = encodeConfigs(new Map([['leader.replication.throttled.replicas', '*']]))
  await broker.metadata.commit([], [{ key: topicConfigKey('t'), value: all }])
  const gone = new AbortController()
  let answered: string[][] | undefined
  const poll = got(FOLLOWER, 60_000, gone.signal).then((texts) => {
    answered = texts
  })
  await broker.partition('t').append(batchOfTexts(['more']), { acks: 1, timeoutMs: 1000 })
  expect((await got(-1))[0]).not.toEqual([])
  expect(answered).toBeUndefined()
  gone.abort()
  await poll
  expect(answered).toEqual([[], []])
})
