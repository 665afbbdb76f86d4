/** Three brokers in a rack each, and consumers that state their rack (KIP-392). */
import { DescribeCluster } from '../../common/protocol/apis/describe-cluster.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { kcat } from '../setup/kcat.ts'
import { freePorts } from '../support/free-ports.ts'
import { runKafkaTool } from '../support/kafka-tools-runner.ts'
import { parsePrometheusText } from '../support/prometheus-text.ts'
import { textsIn } from '../support/records.ts'
import { describeWith } from '../support/requires.ts'
import { runProgram } from '../support/run-program.ts'
import { TestCluster } from '../support/start-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const IDS = [1, 2, 3]
const TOPIC = 'near'
const FIRST = Array.from({ length: 10 }, (_, index) => `first ${index}`)
const SECOND = Array.from({ length: 10 }, (_, index) => `second ${index}`)
const TIMEOUT_MS = 360_000
/** A Java virtual machine starts slowly on a busy machine. */
const CLIENT_TIMEOUT_MS = 120_000

let cluster: TestCluster
let client: WireClient
let firstPort = 0
/** The leader of the topic's only partition, and the follower in the consumers' rack. */
let leader = 0
let near = 0

const rackOf = (id: number): string => `rack-${id}`

async function start(id: number): Promise<void> {
  await cluster.start(id, {
    'broker.rack': rackOf(id),
    'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
    'metrics.listener': `http://127.0.0.1:${firstPort + id - 1}`,
  })
}

beforeAll(async () => {
  firstPort = await freePorts(IDS.length)
  cluster = new TestCluster({ brokers: IDS.length })
  await Promise.all(IDS.map((id) => start(id)))
  client = new WireClient(cluster.bootstrap)
  await client.waitForBrokers(cluster.bootstrap)
  await client.createTopic(TOPIC)
  await client.waitForIsr(TOPIC, 3)
  await client.write(TOPIC, 0, FIRST)
  leader = (await client.partitions(TOPIC))[0]!.leader
  near = IDS.find((id) => id !== leader)!
}, TIMEOUT_MS)

afterAll(async () => {
  await client.close()
  await cluster.stop()
})

async function fetchAt(id: number, o: { rackId?: string; version?: number; offset?: number } = {}) {
  const { rackId = '', version = 12, offset = 0 } = o
  const asked = { partition: 0, fetchOffset: offset, partitionMaxBytes: 1_000_000 }
  const response = await client.send(cluster.address(id), Fetch, version, {
    maxWaitMs: 0,
    minBytes: 1,
    topics: [{ topic: TOPIC, partitions: [asked] }],
    forgottenTopicsData: [],
    rackId,
  })
  const { errorCode, preferredReadReplica, records } = response.responses[0]!.partitions[0]!
  return { error: errorName(errorCode), preferredReadReplica, texts: textsIn(records) }
}

/**
 * The number of Fetch requests that the broker has answered. Only consumers send them to a broker that leads
 * nothing.
 */
async function fetchesAt(id: number): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${firstPort + id - 1}/metrics`)
  const samples = parsePrometheusText(await response.text()).get('kafka_network_requests_total')!.samples
  const ofFetch = [...samples].filter(([labels]) => labels.includes('api="Fetch"'))
  return ofFetch.reduce((sum, [, count]) => sum + count, 0)
}

test("Metadata and DescribeCluster report each broker's rack", async () => {
  const racks = IDS.map(rackOf)
  const { brokers } = await client.sendToAny(Metadata, 12, { topics: [] })
  expect(brokers.toSorted((a, b) => a.nodeId - b.nodeId).map(({ rack }) => rack)).toEqual(racks)
  const described = await client.sendToAny(DescribeCluster, 1, {
    includeClusterAuthorizedOperations: false,
  })
  expect(described.brokers.toSorted((a, b) => a.brokerId - b.brokerId).map(({ rack }) => rack)).toEqual(racks)
})

test('the leader sends a consumer to the replica in its rack, which serves it', async () => {
  const expected = { error: 'NONE', preferredReadReplica: near, texts: [] }
  expect(await fetchAt(leader, { rackId: rackOf(near) })).toEqual(expected)
  await waitUntil(async () => (await fetchAt(near)).texts.length === FIRST.length, 'the follower serves all')
  expect((await fetchAt(near, { rackId: rackOf(near) })).texts).toHaveLength(FIRST.length)
})

test.each(['its own rack', 'a rack that nobody is in', 'no rack'])(
  'the leader itself serves a consumer in %s',
  async (where) => {
    const rackId = { 'its own rack': rackOf(leader), 'no rack': '' }[where] ?? 'elsewhere'
    const { preferredReadReplica, texts } = await fetchAt(leader, { rackId })
    expect([preferredReadReplica, texts.length]).toEqual([-1, FIRST.length])
  },
)

test('a follower refuses unknown offsets, and Fetch versions that know only leaders', async () => {
  expect(await fetchAt(near, { offset: 1000 })).toMatchObject({ error: 'OFFSET_OUT_OF_RANGE' })
  expect(await fetchAt(near, { version: 10 })).toMatchObject({ error: 'NOT_LEADER_OR_FOLLOWER' })
})

/**
 * Kills the follower while the consumer that `read` runs is reading from it. The consumer ends once it has as
 * many records as the topic then holds.
 */
async function loseFollower(
  read: (address: string, rack: string) => Promise<string[]>,
  afterwards: () => Promise<void>,
): Promise<string[]> {
  const before = await fetchesAt(near)
  const reading = read(cluster.bootstrap.join(','), rackOf(near))
  const reads = async (): Promise<boolean> => (await fetchesAt(near)) > before
  await waitUntil(reads, 'the consumer reads from the follower', CLIENT_TIMEOUT_MS)
  await cluster.kill(near)
  await client.write(TOPIC, 0, SECOND)
  await afterwards()
  return reading
}

async function restart(): Promise<void> {
  await start(near)
  await client.waitForIsr(TOPIC, 3)
}

await describeWith(kafkaTools, 'kafka-console-consumer', (tools) => {
  test(
    'reads from the follower in its rack, and from the leader once the follower dies',
    async () => {
      const read = async (address: string, rack: string): Promise<string[]> => {
        const what = ['--topic', TOPIC, '--partition', '0', '--offset', 'earliest']
        const until = [
          '--max-messages',
          String(FIRST.length + SECOND.length),
          '--timeout-ms',
          String(CLIENT_TIMEOUT_MS),
        ]
        const where = ['--bootstrap-server', address, '--command-property', `client.rack=${rack}`]
        const said = await runKafkaTool(tools, 'kafka-console-consumer', [...where, ...what, ...until], {
          timeoutMs: CLIENT_TIMEOUT_MS,
        })
        return said.trim().split('\n')
      }
      expect(await loseFollower(read, async () => {})).toEqual([...FIRST, ...SECOND])
      await restart()
    },
    TIMEOUT_MS,
  )
})

await describeWith(kcat, 'kcat', ({ path }) => {
  // librdkafka stays with the follower that the leader sent it to, and waits for its return.
  test(
    'reads from the follower in its rack, and continues when the follower returns',
    async () => {
      const count = (await client.readAll(TOPIC, 0)).length + SECOND.length
      const read = async (address: string, rack: string): Promise<string[]> => {
        const what = ['-t', TOPIC, '-o', 'beginning', '-c', String(count)]
        const said = await runProgram(
          path,
          ['-C', '-q', '-b', address, ...what, '-X', `client.rack=${rack}`],
          {
            timeoutMs: CLIENT_TIMEOUT_MS,
          },
        )
        return said.trim().split('\n')
      }
      const texts = await loseFollower(read, restart)
      expect([texts.length, texts.slice(-SECOND.length)]).toEqual([count, SECOND])
    },
    TIMEOUT_MS,
  )
})
