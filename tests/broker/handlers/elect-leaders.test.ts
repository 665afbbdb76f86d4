import { electLeaders } from '../../../broker/handlers/elect-leaders.ts'
import type { BrokerChannels } from '../../../broker/coordinator/broker-channels.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { registerFakes, removeFakes } from '../../support/fake-brokers.ts'
import { useBroker } from '../../support/use-broker.ts'

const PREFERRED = 0
const UNCLEAN = 1

describe('ElectLeaders', () => {
  const broker = useBroker({ perTest: true })

  beforeEach(async () => {
    await registerFakes(broker.metadata, 2, 3)
    await create('t', 3)
  })

  const create = (name: string, partitions: number) =>
    broker.metadata.createTopic({
      name,
      assignment: Array.from({ length: partitions }, () => [2, 3]),
      configs: new Map(),
    })

  const partition = (topic: string, index = 0) => broker.metadata.image.topics.get(topic)!.partitions[index]!

  async function decide(index: number, leader: number, isr: number[], topic = 't'): Promise<void> {
    const before = partition(topic, index)
    const next = { leader, leaderEpoch: before.leaderEpoch + 1, isr, isrRevision: before.isrRevision }
    expect(await broker.metadata.changePartition(topic, before, next)).toBe(true)
  }

  async function elect(
    electionType: number,
    asked: Readonly<Record<string, number[]>> | null,
    timeoutMs = 60_000,
  ): Promise<string[]> {
    const topicPartitions =
      asked && Object.entries(asked).map(([topic, partitions]) => ({ topic, partitions }))
    const request = { electionType, topicPartitions, timeoutMs }
    // The fake leaders confirm that their followers have all records.
    const quickChannels = {
      request: async (
        _id: number,
        _api: unknown,
        _version: number,
        { partitions }: { partitions: unknown[] },
      ) => ({
        errorCode: 0,
        partitions: partitions.map(() => ({ isDrained: true })),
      }),
    } as unknown as BrokerChannels
    const { replicaElectionResults } = (await electLeaders(request, { ...broker.context(2), quickChannels }))!
    return replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map(
        ({ partitionId, errorCode, errorMessage }) =>
          `${topic}-${partitionId} ${errorName(errorCode)}${errorMessage ? `: ${errorMessage}` : ''}`,
      ),
    )
  }

  test('the preferred replica becomes leader in a new epoch, and the in-sync replicas stay', async () => {
    await decide(0, 3, [2, 3])
    const { isrRevision } = partition('t')
    expect(await elect(PREFERRED, { t: [0] })).toEqual(['t-0 NONE'])
    expect(partition('t')).toMatchObject({ leader: 2, leaderEpoch: 2, isr: [2, 3], isrRevision })
  })

  test('elects no preferred replica that leads already, is not in sync or is down', async () => {
    await decide(1, 3, [3])
    await decide(2, 3, [2, 3])
    const before = broker.metadata.image.topics.get('t')
    await removeFakes(broker.metadata, 2)
    expect(await elect(PREFERRED, { t: [1, 2] })).toEqual([
      't-1 PREFERRED_LEADER_NOT_AVAILABLE: broker 2, which t-1 prefers, is not alive',
      't-2 PREFERRED_LEADER_NOT_AVAILABLE: broker 2, which t-2 prefers, is not alive',
    ])
    await registerFakes(broker.metadata, 2)
    expect(await elect(PREFERRED, { t: [0, 1, 2] })).toEqual([
      't-0 ELECTION_NOT_NEEDED: broker 2 leads t-0',
      't-1 PREFERRED_LEADER_NOT_AVAILABLE: broker 2, which t-1 prefers, is not in sync, only [3] are',
      't-2 PREFERRED_LEADER_NOT_AVAILABLE: broker 2, which t-2 prefers, is shutting down or has only just come back',
    ])
    expect(broker.metadata.image.topics.get('t')).toEqual(before)
  })

  test('an unclean election elects a live replica, but only for partitions without a leader', async () => {
    await decide(0, -1, [2])
    await decide(1, -1, [2])
    await removeFakes(broker.metadata, 2)
    expect(await elect(UNCLEAN, { t: [0] })).toEqual(['t-0 NONE'])
    expect(partition('t')).toMatchObject({ leader: 3, leaderEpoch: 2, isr: [3] })
    expect(await elect(UNCLEAN, { t: [0] })).toEqual(['t-0 ELECTION_NOT_NEEDED: broker 3 leads t-0'])
    await removeFakes(broker.metadata, 3)
    expect(await elect(UNCLEAN, { t: [1] })).toEqual([
      't-1 ELIGIBLE_LEADERS_NOT_AVAILABLE: none of the replicas [2, 3] of t-1 is alive',
    ])
  })

  test('an election for all partitions skips those that their preferred replica leads', async () => {
    await create('many', 98)
    const indexes = Array.from({ length: 98 }, (_unused, index) => index)
    await Promise.all(indexes.map((index) => decide(index, 3, [2, 3], 'many')))
    await decide(1, 3, [3])
    const results = await elect(PREFERRED, null)
    expect(results).toHaveLength(99)
    expect(results.filter((result) => result.endsWith(' NONE'))).toHaveLength(98)
    expect(results[0]).toContain('t-1 PREFERRED_LEADER_NOT_AVAILABLE')
    expect(broker.metadata.image.topics.get('many')!.partitions.every(({ leader }) => leader === 2)).toBe(
      true,
    )
  }, 120_000)

  test('refuses unknown partitions and election types, and answers a repeated partition once', async () => {
    expect(await elect(PREFERRED, { nope: [0], t: [9, 0, 0] })).toEqual([
      'nope-0 UNKNOWN_TOPIC_OR_PARTITION: the cluster has no partition nope-0',
      't-9 UNKNOWN_TOPIC_OR_PARTITION: the cluster has no partition t-9',
      't-0 ELECTION_NOT_NEEDED: broker 2 leads t-0',
    ])
    await expect(elect(7, { t: [0] })).rejects.toMatchObject({ error: 'INVALID_REQUEST' })
  })

  test('returns REQUEST_TIMED_OUT if the timeout is 0', async () => {
    await expect(elect(PREFERRED, { t: [0] }, 0)).rejects.toMatchObject({ error: 'REQUEST_TIMED_OUT' })
  })
})
