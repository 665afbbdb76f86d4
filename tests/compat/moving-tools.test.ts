/** Apache Kafka's own tools reassign partitions between three brokers, with throttles, and elect leaders. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { jest } from '@jest/globals'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { DescribeConfigs } from '../../common/protocol/apis/describe-configs.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { type KafkaTool, runKafkaTool } from '../support/kafka-tools-runner.ts'
import { underWay, waitUntilAt } from '../support/reassigning.ts'
import { describeWith } from '../support/requires.ts'
import { useCluster } from '../support/use-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'

const TOPIC = 'moved'
const TOPIC_RESOURCE = 2
const BROKER_RESOURCE = 4
/** The config source of default values in DescribeConfigs. */
const DEFAULT = 5
/** So large that the records of a partition do not fit into one fetch response. */
const VALUE = 'x'.repeat(900_000)
const VALUES = 4

await describeWith(kafkaTools, 'tools that move partitions', (tools) => {
  jest.setTimeout(240_000)
  const used = useCluster()

  beforeAll(async () => {
    const assignments = [
      { partitionIndex: 0, brokerIds: [1, 2] },
      { partitionIndex: 1, brokerIds: [2, 1] },
    ]
    const topic = { name: TOPIC, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }
    await used.client.sendToAny(CreateTopics, 7, { topics: [topic] })
    for (let count = 0; count < VALUES; count += 1) await used.client.write(TOPIC, 0, [VALUE])
  })

  const run = (tool: KafkaTool, ...args: string[]): Promise<string> =>
    runKafkaTool(tools, tool, ['--bootstrap-server', used.cluster.bootstrap.join(','), ...args])

  function fileOf(content: object): string {
    const file = path.join(used.cluster.folder, 'asked.json')
    writeFileSync(file, JSON.stringify({ version: 1, ...content }))
    return file
  }

  const plan = (...replicas: number[][]): string[] => {
    const partitions = replicas.map((ids, partition) => ({ topic: TOPIC, partition, replicas: ids }))
    return ['--reassignment-json-file', fileOf({ partitions })]
  }

  /** The throttles that are set for the topic and for broker 1. */
  async function throttles(): Promise<string[]> {
    const resources = [
      { resourceType: TOPIC_RESOURCE, resourceName: TOPIC, configurationKeys: null },
      { resourceType: BROKER_RESOURCE, resourceName: '1', configurationKeys: null },
    ]
    const { results } = await used.client.send(used.cluster.address(1), DescribeConfigs, 4, {
      resources,
      includeSynonyms: false,
    })
    return results.flatMap(({ configs }) =>
      configs.flatMap(({ name, value, configSource }) =>
        name.includes('throttled') && configSource !== DEFAULT ? [`${name}=${value}`] : [],
      ),
    )
  }

  /** Polls, because this broker may learn of a change later than the broker that the tool has asked. */
  const untilThrottledBy = (...settings: string[]): Promise<void> =>
    waitUntil(
      async () => {
        const found = await throttles()
        return settings.length === 0
          ? found.length === 0
          : settings.every((setting) => found.includes(setting))
      },
      `what is throttled: ${settings.join(', ') || 'nothing'}`,
    )

  test('kafka-reassign-partitions proposes, throttles, lists, cancels and completes a reassignment', async () => {
    const topics = fileOf({ topics: [{ topic: TOPIC }] })
    const proposed = await run(
      'kafka-reassign-partitions',
      '--generate',
      '--topics-to-move-json-file',
      topics,
      '--broker-list',
      '2,3',
    )
    expect(proposed).toMatch(/Current partition replica assignment\n.*"replicas":\[1,2\]/)
    expect(proposed).toMatch(/Proposed partition reassignment configuration\n.*"replicas":\[(2,3|3,2)\]/)

    const begin = plan([3, 2], [2, 1])
    const begun = await run('kafka-reassign-partitions', '--execute', ...begin, '--throttle', '20000')
    expect(begun).toContain('Successfully started partition reassignments for moved-0,moved-1')
    await untilThrottledBy(
      'leader.replication.throttled.rate=20000',
      'follower.replication.throttled.rate=20000',
    )
    expect(await run('kafka-reassign-partitions', '--list')).toContain(
      'moved-0: replicas: 3,2,1. adding: 3. removing: 1.',
    )
    const canceled = await run('kafka-reassign-partitions', '--cancel', ...begin)
    expect(canceled).toContain('Successfully cancelled partition reassignment for: moved-0')
    await waitUntil(async () => (await underWay(used.client)).length === 0, 'nothing moves any more')
    await untilThrottledBy()

    await run('kafka-reassign-partitions', '--execute', ...plan([3, 1], [3, 2]), '--throttle', '20000')
    await waitUntil(async () => (await underWay(used.client)).includes('moved-0'), 'it moves')
    await run(
      'kafka-reassign-partitions',
      '--execute',
      '--additional',
      ...plan([3, 1], [3, 2]),
      '--throttle',
      '100000000',
    )
    await waitUntilAt(used.client, TOPIC, 0, [3, 1])
    const verified = await run('kafka-reassign-partitions', '--verify', ...plan([3, 1], [3, 2]))
    expect(verified).toContain('Reassignment of partition moved-0 is completed.')
    expect(verified).toContain('Clearing topic-level throttles on topic moved')
    await untilThrottledBy()
    expect(await used.client.readAll(TOPIC, 0)).toHaveLength(VALUES)
  })

  test('kafka-leader-election elects the preferred leaders', async () => {
    const election = ['--election-type', 'preferred']
    const elected = await run('kafka-leader-election', ...election, '--all-topic-partitions')
    await waitUntil(
      async () => (await used.client.partitions(TOPIC)).every(({ leader }) => leader === 3),
      'broker 3 leads both partitions',
    )
    const again = await run('kafka-leader-election', ...election, '--topic', TOPIC, '--partition', '0')
    expect(`${elected}${again}`).toContain('Valid replica already elected for partitions moved-0')
  })
})
