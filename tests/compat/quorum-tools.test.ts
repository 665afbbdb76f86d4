/**
 * Apache Kafka's own tools show the quorum and the features of one broker with a metadata file, and the quorum of three brokers
 * with etcd.
 */
import { jest } from '@jest/globals'
import { DescribeCluster } from '../../common/protocol/apis/describe-cluster.ts'
import { etcd } from '../setup/etcd.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { type KafkaTool, runKafkaTool } from '../support/kafka-tools-runner.ts'
import { both, describeWith } from '../support/requires.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { TestClient } from '../support/test-client.ts'
import { useEtcdCluster } from '../support/use-etcd-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'

jest.setTimeout(240_000)

await describeWith(kafkaTools, 'one broker with a metadata file', (tools) => {
  let broker: BrokerProcess

  beforeAll(async () => {
    broker = await startBroker({ id: 5 })
  })

  afterAll(() => broker.stop())

  const run = (tool: KafkaTool, line: string): Promise<string> =>
    runKafkaTool(tools, tool, ['--bootstrap-server', broker.address, ...line.split(' ')])

  test('kafka-metadata-quorum shows the broker as leader and only voter', async () => {
    const status = await run('kafka-metadata-quorum', 'describe --status')
    expect(status).toMatch(/^LeaderId: +5$/m)
    expect(status).toMatch(/^MaxFollowerLag: +0$/m)
    expect(status).toMatch(/^CurrentVoters: +\[\{"id": 5\}\]$/m)
    const [, ...rows] = (await run('kafka-metadata-quorum', 'describe --replication')).split('\n')
    expect(rows).toEqual([expect.stringMatching(/^5\s.*\sLeader\s*$/)])
  })

  test('kafka-features shows the feature levels of Kafka 4.3 and refuses others', async () => {
    const described = await run('kafka-features', 'describe')
    expect(described).toMatch(/^Feature: metadata\.version\s.*FinalizedVersionLevel: 4\.3-IV0/m)
    expect(described).toMatch(/^Feature: transaction\.version\s.*FinalizedVersionLevel: 2/m)
    expect(await run('kafka-features', 'upgrade --feature metadata.version=30 --dry-run')).toBe(
      'metadata.version can be upgraded to 30.',
    )
    await expect(run('kafka-features', 'downgrade --feature group.version=0 --dry-run')).rejects.toThrow(
      'Can not downgrade group.version to 0. no feature was changed: group.version is 1 in this release',
    )
    expect(await run('kafka-features', 'describe')).toBe(described)
  })
})

await describeWith(both(kafkaTools, etcd), 'three brokers with etcd', ([tools, program]) => {
  const used = useEtcdCluster(program)

  interface Replica {
    readonly offset: number
    readonly lag: number
    readonly fetchedMs: number
    readonly status: string
  }

  /** The rows of `describe --replication`, by node id. */
  async function replicas(): Promise<ReadonlyMap<number, Replica>> {
    const bootstrap = ['--bootstrap-server', used.cluster.bootstrap.join(',')]
    const arguments_ = [...bootstrap, 'describe', '--replication']
    const [, ...rows] = (await runKafkaTool(tools, 'kafka-metadata-quorum', arguments_)).split('\n')
    return new Map(
      rows.map((row) => {
        const [id, , offset, lag, fetchedMs, , status] = row.trim().split(/\s+/)
        const numbers = { offset: Number(offset), lag: Number(lag), fetchedMs: Number(fetchedMs) }
        return [Number(id), { ...numbers, status: status! }]
      }),
    )
  }

  /** Waits until only this node's quorum member is silent, and returns the rows of that moment. */
  async function onceSilent(silent: number): Promise<ReadonlyMap<number, Replica>> {
    let found: ReadonlyMap<number, Replica> = new Map()
    const isSilent = (): number[] => [...found].filter(([, { fetchedMs }]) => fetchedMs < 0).map(([id]) => id)
    await waitUntil(
      async () => {
        found = await replicas()
        return isSilent().join(',') === String(silent)
      },
      `only the member of node ${silent} is silent`,
      120_000,
    )
    return found
  }

  async function controllerId(): Promise<number> {
    const client = await TestClient.connect(used.cluster.bootstrap[0]!)
    const { controllerId } = await client.request(DescribeCluster, 0, {
      includeClusterAuthorizedOperations: false,
    })
    client.close()
    return controllerId
  }

  test('kafka-metadata-quorum shows the controller and the quorum member that is down', async () => {
    const leader = await controllerId()
    const [follower, other] = [1, 2, 3].filter((id) => id !== leader) as [number, number]
    const member = (id: number) => used.quorum.members[id - 1]!

    await member(follower).kill()
    const withoutFollower = await onceSilent(follower)
    expect(withoutFollower.get(leader)).toMatchObject({ lag: 0, status: 'Leader' })
    expect(withoutFollower.get(other)).toMatchObject({ status: 'Follower' })
    expect(withoutFollower.get(follower)).toMatchObject({ offset: -1, status: 'Follower' })

    member(follower).start()
    await member(leader).kill()
    const withoutLeader = await onceSilent(leader)
    expect(await controllerId()).toBe(leader)
    expect(withoutLeader.get(leader)).toMatchObject({ lag: 0, status: 'Leader' })
    expect([...withoutLeader.values()].every(({ lag }) => lag >= 0)).toBe(true)
  })
})
