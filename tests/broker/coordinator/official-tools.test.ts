/** Apache Kafka's console consumer as a group member, and Apache Kafka's tools as readers of `__consumer_offsets`. */
import path from 'node:path'
import { jest } from '@jest/globals'
import { partitionOfKey } from '../../../common/protocol/java-hash.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { runKafkaTool } from '../../support/kafka-tools-runner.ts'
import { describeWith } from '../../support/requires.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { WireClient } from '../../support/wire-client.ts'

const TOPIC = 'orders'
const GROUP = 'console'
/** The number of partitions of `__consumer_offsets`. */
const PARTITIONS = 5
/** Each of two members leaves three records: the group with the member, its offset, and the empty group. */
const RECORDS = 6
/** Members commit only when they leave, even if the test takes long. */
const COMMITS_ONCE = ['--command-property', 'auto.commit.interval.ms=600000']

/** A record of `__consumer_offsets` as the tools print it. */
interface Printed {
  readonly key: { readonly type: number; readonly data: Readonly<Record<string, unknown>> }
  readonly value: { readonly version: number; readonly data: Readonly<Record<string, unknown>> } | null
}

await describeWith(kafkaTools, 'the console consumer', (tools) => {
  jest.setTimeout(240_000)
  let broker: BrokerProcess
  let wire: WireClient

  beforeAll(async () => {
    // The replication factor is not set. A single broker serves groups although the default is three.
    broker = await startBroker({
      overrides: {
        'group.initial.rebalance.delay.ms': '0',
        'offsets.topic.num.partitions': String(PARTITIONS),
      },
    })
    wire = new WireClient([broker.address])
    await wire.createTopic(TOPIC, { replicationFactor: 1 })
  })

  afterAll(async () => {
    await wire.close()
    await broker.stop()
  })

  async function consume(...options: string[]): Promise<string[]> {
    const said = await runKafkaTool(tools, 'kafka-console-consumer', [
      '--bootstrap-server',
      broker.address,
      '--timeout-ms',
      '60000',
      ...options,
    ])
    return said.split('\n').filter((line) => line !== '')
  }

  /** Returns the records of the group that this formatter understands. */
  async function readState(formatter: string): Promise<Printed[]> {
    const [line = ''] = await consume(
      '--topic',
      '__consumer_offsets',
      '--partition',
      String(partitionOfKey(GROUP, PARTITIONS)),
      '--offset',
      'earliest',
      '--max-messages',
      String(RECORDS),
      '--formatter',
      `org.apache.kafka.tools.consumer.${formatter}`,
    )
    // The tool prints the objects on one line, without separators.
    return line.split(/(?<=\})(?=\{"key")/).map((text) => JSON.parse(text) as Printed)
  }

  test('continues at the committed offset of its group', async () => {
    await wire.write(TOPIC, 0, ['a', 'b', 'c'])
    const read = [...COMMITS_ONCE, '--topic', TOPIC, '--group', GROUP, '--from-beginning', '--max-messages']
    expect(await consume(...read, '2')).toEqual(['a', 'b'])
    expect(await consume(...read, '1')).toEqual(['c'])
  })

  test('prints the committed offsets of the group from __consumer_offsets', async () => {
    const records = await readState('OffsetsMessageFormatter')
    expect(records.map(({ key }) => key.data)).toEqual([
      { group: GROUP, topic: TOPIC, partition: 0 },
      { group: GROUP, topic: TOPIC, partition: 0 },
    ])
    expect(records.map(({ value }) => value?.data['offset'])).toEqual([2, 3])
  })

  test('prints the members of the group from __consumer_offsets', async () => {
    const records = await readState('GroupMetadataMessageFormatter')
    expect(records).toHaveLength(4)
    const [stable, empty] = records
    expect(stable).toMatchObject({
      key: { data: { group: GROUP } },
      value: {
        data: {
          protocolType: 'consumer',
          generation: 1,
          members: [{ clientId: 'console-consumer', clientHost: '/127.0.0.1' }],
        },
      },
    })
    expect(empty!.value!.data).toMatchObject({ generation: 2, protocol: null, members: [] })
  })

  /** Returns the output of kafka-dump-log for the segment with the records of the group. */
  async function dump(group: string): Promise<string> {
    const index = partitionOfKey(group, PARTITIONS)
    const file = path.join(broker.logDir, `__consumer_offsets-${index}`, '00000000000000000000.log')
    const options = ['--offsets-decoder', '--print-data-log', '--files', file]
    const said = await runKafkaTool(tools, 'kafka-dump-log', options, { withErrors: true })
    expect(said).not.toMatch(/isvalid: false|exception|could not decode/i)
    return said
  }

  test('kafka-dump-log decodes groups and offsets', async () => {
    const said = await dump(GROUP)
    expect(said).toContain(
      `key: {"type":"1","data":{"group":"${GROUP}","topic":"${TOPIC}","partition":0}} payload: {"version":"4","data":{"offset":2`,
    )
    expect(said).toContain(
      `key: {"type":"2","data":{"group":"${GROUP}"}} payload: {"version":"3","data":{"protocolType":"consumer","generation":1,"protocol":"range"`,
    )
  })

  test('continues at the committed offset with group.protocol=consumer, and kafka-dump-log decodes the group', async () => {
    const group = 'console-too'
    const read = [...COMMITS_ONCE, '--topic', TOPIC, '--group', group, '--from-beginning', '--max-messages']
    const protocol = ['--command-property', 'group.protocol=consumer']
    expect(await consume(...read, '2', ...protocol)).toEqual(['a', 'b'])
    expect(await consume(...read, '1', ...protocol)).toEqual(['c'])
    const said = await dump(group)
    const ofMember = `"data":{"groupId":"${group}","memberId":"`
    expect(said).toContain(
      `key: {"type":"3","data":{"groupId":"${group}"}} payload: {"version":"0","data":{"epoch":2,`,
    )
    expect(said).toContain(
      `key: {"type":"6","data":{"groupId":"${group}"}} payload: {"version":"0","data":{"assignmentEpoch":2,`,
    )
    for (const [type, field] of [
      ['5', '"subscribedTopicNames":["orders"]'],
      // Only members of the classic protocol have this metadata.
      ['5', '"classicMemberMetadata":null'],
      ['7', '"topicPartitions":[{"topicId":'],
      ['8', '"memberEpoch":2,"previousMemberEpoch":0,"state":0,"assignedPartitions":[{'],
    ]) {
      const lines = said.split('\n').filter((line) => line.includes(`key: {"type":"${type}",${ofMember}`))
      expect(lines.some((line) => line.includes(field!))).toBe(true)
      // Both members have left.
      expect(lines.filter((line) => line.includes('payload: <DELETE>'))).toHaveLength(2)
    }
  })
})
