/** When a follower gets a response that has only a new high watermark (KIP-392). */
import { fetch } from '../../../broker/handlers/fetch.ts'
import type { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { type ResponseOf } from '../../../common/protocol/schema.ts'
import { askedPartition, type FetchRequest, fetchRequest } from '../../support/fetch-request.ts'
import { batchOfTexts } from '../../support/records.ts'
import { settle } from '../../support/replication-scene.ts'
import { useBroker } from '../../support/use-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'

type Session = Pick<FetchRequest, 'sessionId' | 'sessionEpoch' | 'maxWaitMs'>
type Response = ResponseOf<typeof Fetch>

const FOLLOWER = 2
const LONG_MS = 30_000

const settings = { 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' }

describe.each([
  ['where consumers may read from followers', settings, true],
  ['where they read from leaders', {}, false],
])('%s', (_where, with_, isToldAtOnce) => {
  const broker = useBroker({ settings: { 'min.insync.replicas': '1', ...with_ } })

  /** A follower that has the only record. Its last response had the high watermark 0. */
  async function follow(name: string) {
    // The follower is not in sync, so the high watermark stays at 0 until min.insync.replicas is 1.
    const configs = new Map([['min.insync.replicas', '2']])
    await broker.metadata.createTopic({ name, assignment: [[1, FOLLOWER]], configs })
    await waitUntil(() => broker.replicas.partition(name, 0)?.isLeader === true, 'it is led')
    const partition = broker.partition(name)
    const gone = new AbortController()
    const request = (session: Session, fetchOffset: number): FetchRequest =>
      fetchRequest(name, [askedPartition(0, { fetchOffset, logStartOffset: 0 })], {
        replicaId: FOLLOWER,
        ...session,
      })
    const ask = async (session: Session, fetchOffset: number): Promise<Response> =>
      (await fetch(request(session, fetchOffset), broker.context(12, { signal: gone.signal })))!
    await partition.append(batchOfTexts(['a']), { acks: 1, timeoutMs: 1000 })
    const first = await ask({ sessionId: 0, sessionEpoch: 0, maxWaitMs: 0 }, 0)
    expect(first.responses[0]!.partitions[0]).toMatchObject({ highWatermark: 0 })
    return {
      partition,
      gone,
      contentWithOne: () => (partition.topicConfig = broker.config.topic(new Map())),
      poll: () => ask({ sessionId: first.sessionId!, sessionEpoch: 1, maxWaitMs: LONG_MS }, 1),
    }
  }

  const ends = isToldAtOnce ? 'is answered at once' : 'waits'

  test(`a fetch ${ends} when only the high watermark moves`, async () => {
    const { partition, gone, contentWithOne, poll } = await follow('moved-meanwhile')
    let isAnswered = false
    const asked = poll().finally(() => (isAnswered = true))
    await settle()
    expect(isAnswered).toBe(false)
    contentWithOne()
    partition.reviewIsrAndRetry()
    await settle()
    expect([partition.highWatermark, isAnswered]).toEqual([1, isToldAtOnce])
    gone.abort()
    expect((await asked).responses[0]!.partitions[0]).toMatchObject({ highWatermark: 1 })
  })

  test(`a fetch that itself moves the high watermark ${ends}`, async () => {
    const { partition, gone, contentWithOne, poll } = await follow('moved-by-itself')
    contentWithOne()
    let isAnswered = false
    const asked = poll().finally(() => (isAnswered = true))
    await settle()
    expect([partition.highWatermark, isAnswered]).toEqual([1, isToldAtOnce])
    gone.abort()
    await asked
  })
})
