/**
 * Apache Kafka's kafka-consumer-groups with one group that has a member and one that has none. The expected output is what the
 * tool prints for Apache Kafka's own server. To compare it with a newer server, run this test against that server
 * (compat-target.ts).
 */
import { jest } from '@jest/globals'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { JoinGroup } from '../../common/protocol/apis/join-group.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { SyncGroup } from '../../common/protocol/apis/sync-group.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../common/protocol/records/consumer-protocol.ts'
import { ByteWriter } from '../../common/protocol/writer.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { againstOneBroker } from '../support/compat-target.ts'
import { runKafkaTool } from '../support/kafka-tools-runner.ts'
import { describeWith } from '../support/requires.ts'
import { TestClient } from '../support/test-client.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const SALES = 'sales'
const RETURNS = 'returns'

function subscription(): Buffer {
  const writer = new ByteWriter()
  writer.int16(0)
  ConsumerProtocolSubscription.encode(0, { topics: [SALES], userData: null }, writer)
  return writer.toBuffer()
}

function assignment(): Buffer {
  const writer = new ByteWriter()
  writer.int16(0)
  const assignedPartitions = [{ topic: SALES, partitions: [0, 1] }]
  ConsumerProtocolAssignment.encode(0, { assignedPartitions, userData: null }, writer)
  return writer.toBuffer()
}

await describeWith(kafkaTools, 'kafka-consumer-groups', (tools) => {
  jest.setTimeout(240_000)

  againstOneBroker((target) => {
    let client: TestClient
    let records: WireClient

    beforeAll(async () => {
      records = new WireClient([target.bootstrap])
      client = await TestClient.connect(target.bootstrap)
      const topic = { replicationFactor: 1, assignments: [], configs: [] }
      const topics = [
        { ...topic, name: SALES, numPartitions: 2 },
        { ...topic, name: RETURNS, numPartitions: 1 },
      ]
      await client.request(CreateTopics, 7, { topics, timeoutMs: 10_000 })
      await records.write(SALES, 0, ['a', 'b', 'c', 'd'])
      await records.write(RETURNS, 0, ['x', 'y', 'z'])
      await open('shop')
      await commit('shop', RETURNS, 2)
      await joinShop()
      await open('idle')
      await commit('idle', RETURNS, 1)
    })

    afterAll(async () => {
      client.close()
      await records.close()
    })

    async function open(groupId: string): Promise<void> {
      await waitUntil(
        async () =>
          (await client.request(FindCoordinator, 3, { key: groupId, keyType: 0 })).errorCode === 0 &&
          (await commitFails(groupId, RETURNS, 0)) === 0,
        'the group is served',
        30_000,
      )
    }

    async function commitFails(groupId: string, name: string, committedOffset: number, member?: Member) {
      const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }]
      const { topics } = await client.request(OffsetCommit, 9, {
        groupId,
        memberId: member?.memberId ?? '',
        generationIdOrMemberEpoch: member?.generationId ?? -1,
        topics: [{ name, partitions }],
      })
      return topics[0]!.partitions[0]!.errorCode
    }

    async function commit(groupId: string, topic: string, offset: number, member?: Member): Promise<void> {
      expect(await commitFails(groupId, topic, offset, member)).toBe(0)
    }

    interface Member {
      readonly memberId: string
      readonly generationId: number
    }

    /** Adds a member with a session timeout so long that it needs no heartbeats. */
    async function joinShop(): Promise<void> {
      const request = {
        groupId: 'shop',
        sessionTimeoutMs: 600_000,
        rebalanceTimeoutMs: 10_000,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: subscription() }],
      }
      const { memberId } = await client.request(JoinGroup, 9, { ...request, memberId: '' })
      const joined = await client.request(JoinGroup, 9, { ...request, memberId })
      await client.request(SyncGroup, 5, {
        groupId: 'shop',
        memberId,
        generationId: joined.generationId,
        protocolType: 'consumer',
        protocolName: 'range',
        assignments: [{ memberId, assignment: assignment() }],
      })
      await commit('shop', SALES, 1, joined)
    }

    /** The lines that the tool prints, with single spaces. Placeholders replace what differs from run to run. */
    async function run(...args: string[]): Promise<string[]> {
      const output = await runKafkaTool(tools, 'kafka-consumer-groups', [
        '--bootstrap-server',
        target.bootstrap,
        ...args,
      ])
      return output
        .replaceAll(/test-client-[\w-]+/g, 'MEMBER')
        .replaceAll(target.bootstrap, 'ADDRESS')
        .split('\n')
        .map((line) => line.trim().replaceAll(/\s+/g, ' '))
        .filter((line) => line !== '')
    }

    /** The printed lines, sorted, because the tool prints them in any order. */
    const rows = async (...args: string[]): Promise<string[]> => (await run(...args)).toSorted()

    test('lists all groups, or only those of a state and type', async () => {
      const [all, stable] = await Promise.all([
        rows('--list', '--state'),
        rows('--list', '--state', 'Stable,Dead', '--type', 'classic'),
      ])
      expect(all).toEqual(['GROUP STATE', 'idle Empty', 'shop Stable'])
      expect(stable).toEqual(['GROUP TYPE STATE', 'shop Classic Stable'])
    })

    test('describes the offsets, members and state of a group', async () => {
      const shop = ['--describe', '--group', 'shop']
      const [offsets, members, state] = await Promise.all([
        run(...shop),
        run(...shop, '--members', '--verbose'),
        run(...shop, '--state'),
      ])
      expect(offsets).toEqual([
        'GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID',
        'shop sales 0 1 4 3 MEMBER /127.0.0.1 test-client',
        'shop sales 1 - 0 - MEMBER /127.0.0.1 test-client',
        'shop returns 0 2 3 1 - - -',
      ])
      expect(members).toEqual([
        'GROUP CONSUMER-ID HOST CLIENT-ID #PARTITIONS CURRENT-EPOCH CURRENT-ASSIGNMENT TARGET-EPOCH TARGET-ASSIGNMENT',
        'shop MEMBER /127.0.0.1 test-client 2 - sales:0,1 - -',
      ])
      expect(state).toEqual([
        'GROUP COORDINATOR (ID) ASSIGNMENT-STRATEGY STATE #MEMBERS',
        'shop ADDRESS (1) range Stable 1',
      ])
    })

    test('reports an unknown group, and refuses to delete a group in use', async () => {
      const [unknown, used, subscribed] = await Promise.all([
        run('--describe', '--group', 'nobody'),
        run('--delete', '--group', 'shop'),
        run('--delete-offsets', '--group', 'shop', '--topic', 'sales:0'),
      ])
      expect(unknown).toEqual([
        'Error: Executing consumer group command failed due to org.apache.kafka.common.errors.GroupIdNotFoundException: Group nobody not found.',
      ])
      expect(used[1]).toBe(
        "* Group 'shop' could not be deleted due to: org.apache.kafka.common.errors.GroupNotEmptyException: The group is not empty.",
      )
      expect(subscribed.at(-1)).toContain(
        'sales 0 Error: org.apache.kafka.common.errors.GroupSubscribedToTopic',
      )
    })

    test('resets and deletes the offsets of an empty group, and deletes the group', async () => {
      const reset = ['--reset-offsets', '--group', 'idle', '--topic', SALES, '--to-latest', '--execute']
      const header = 'GROUP TOPIC PARTITION NEW-OFFSET'
      expect(await rows(...reset)).toEqual([header, 'idle sales 0 4', 'idle sales 1 0'])
      expect(await run('--delete-offsets', '--group', 'idle', '--topic', RETURNS)).toEqual([
        'Request succeeded for deleting offsets from group idle.',
        'TOPIC PARTITION STATUS',
        'returns 0 Successful',
      ])
      expect(await run('--delete', '--group', 'idle')).toEqual([
        "Deletion of requested consumer groups ('idle') was successful.",
      ])
      expect(await run('--list')).toEqual(['shop'])
    })
  })
})
