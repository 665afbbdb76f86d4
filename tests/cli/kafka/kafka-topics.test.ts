/** What kafka-topics and zookeeper-shell do beyond Kafka's tools, and how every tool finds its cluster. */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { settingsOf } from '../../../cli/named-clusters.ts'
import { freePorts } from '../../support/free-ports.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { runOurs } from '../harness/in-process.ts'

let broker: BrokerProcess
let topics: string

beforeAll(async () => {
  broker = await startBroker()
  topics = `kafka-topics --bootstrap-server ${broker.address}`
  await runOurs(`${topics} --create --topic orders --partitions 2 --config retention.ms=1000`)
  await runOurs(`${topics} --create --topic ${'a'.repeat(200)}`)
})
afterAll(() => broker.stop())

function fileWith(name: string, content: string | Buffer): string {
  const file = path.join(broker.folder, name)
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, content)
  return file
}

test('--output json prints lists and descriptions', async () => {
  const json = async (line: string): Promise<unknown> =>
    JSON.parse((await runOurs(`${topics} ${line} --output json`)).stdout)
  expect(await json('--list --topic orders')).toEqual([
    { name: 'orders', topicId: expect.stringMatching(/^.{22}$/), isInternal: false },
  ])
  expect(await json('--describe --topic orders')).toMatchObject([
    {
      replicationFactor: 1,
      configs: { 'retention.ms': '1000' },
      partitions: [{ partition: 0, leader: 1, isr: [1] }, { partition: 1 }],
    },
  ])
  expect(await json('--describe --unavailable-partitions')).toEqual([])
})

test('an expression that would backtrack without end gets its answer', async () => {
  expect(await runOurs(`${topics} --list --topic (a+)+b`)).toEqual({ stdout: '\n', stderr: '', code: 0 })
})

test('a wrong address is named, without a stack', async () => {
  expect(await runOurs('kafka-topics --bootstrap-server localhost --list')).toEqual({
    stdout: '',
    stderr: '"localhost" is not the address of a broker. Write host:port, such as localhost:9092.\n',
    code: 1,
  })
})

test('without a broker, the tool warns once, names the remedies for --zookeeper, and ends at its time', async () => {
  const address = `127.0.0.1:${await freePorts(1)}`
  const settings = fileWith(
    'quick.properties',
    Buffer.from('\uFEFFdefault.api.timeout.ms=1500\r\n', 'utf16le'),
  )
  const { stdout, stderr, code } = await runOurs(
    `kafka-topics --zookeeper 127.0.0.1:2181/kafka --list --command-config ${settings}`,
    {
      env: { BROKERKIT_BOOTSTRAP_SERVERS: address },
    },
  )
  expect(code).toBe(1)
  expect(stdout).toContain('did not succeed within 1500 ms')
  expect(stderr.split('\n')).toEqual([
    expect.stringMatching(
      `WARN Nothing listens at ${address}.*--bootstrap-server.*BROKERKIT_BOOTSTRAP_SERVERS`,
    ),
    expect.stringContaining('ERROR org.apache.kafka.common.errors.TimeoutException'),
    '',
  ])
})

test('zookeeper-shell refuses to change anything, and names the tools that do', async () => {
  const { stderr, code } = await runOurs(
    `zookeeper-shell 127.0.0.1:2181 --bootstrap-server ${broker.address} deleteall /brokers`,
  )
  expect([stderr, code]).toEqual([expect.stringMatching(/not deleteall.*kafka-topics/), 1])
})

describe('--cluster', () => {
  const list = (name: string, text: string) => {
    fileWith('home/brokerkit/clusters.yaml', text)
    return runOurs(`kafka-topics --cluster ${name} --list --topic orders`, {
      env: { XDG_CONFIG_HOME: path.join(broker.folder, 'home') },
    })
  }

  test('takes the settings of an entry, or of the file that the entry names', async () => {
    fileWith('home/brokerkit/prod.properties', `bootstrap.servers=${broker.address}`)
    const text = `test: { bootstrap.servers: ["${broker.address}"] }\nprod: prod.properties\n`
    expect([(await list('test', text)).stdout, (await list('prod', text)).stdout]).toEqual([
      'orders\n',
      'orders\n',
    ])
    expect((await list('prd', text)).stderr).toContain('There is no cluster "prd". Choose one of test, prod')
  })

  test('does not quote a damaged line, which may have a password', async () => {
    const { stderr } = await list('test', 'test: { sasl.jaas.config: "hunter2 }\n')
    expect(stderr).toContain('clusters.yaml is not valid YAML')
    expect(stderr).not.toContain('hunter2')
  })

  test('finds the addresses in cluster.yaml', async () => {
    const file = fileWith('project/cluster.yaml', 'name: shop\nnodes:\n  - { id: 1, address: 127.0.0.11 }\n')
    const settings = await settingsOf('shop', { XDG_CONFIG_HOME: path.dirname(file) }, path.dirname(file))
    expect([...settings]).toEqual([['bootstrap.servers', '127.0.0.11:9092']])
  })
})
