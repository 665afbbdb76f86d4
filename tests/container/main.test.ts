/** The container's program and its health check, with real brokers and real members of etcd. */
import { globSync, mkdirSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import path from 'node:path'

import type { Cluster, ClusterMetadata } from '../../client/cluster.ts'
import { addressesFileOf } from '../../container/addresses.ts'
import { runOurs } from '../cli/harness/in-process.ts'
import { etcd } from '../setup/etcd.ts'
import { testAuthority } from '../support/certificates.ts'
import { describeWith } from '../support/requires.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { APACHE, APACHE_WITH_TLS, BITNAMI_WITH_LOGINS, CLUSTER_ID } from './other-images.ts'
import { Network, servicesOf, StandIn } from './stand-in.ts'
import { askRegistry, fixed } from '../support/registry.ts'
import { startBroker } from '../support/start-broker.ts'

const TIMEOUT_MS = 300_000
const temp = tempFolder()
const all: StandIn[] = []

afterEach(() => Promise.all(all.splice(0).map((one) => one.stop())), TIMEOUT_MS)

async function compose(
  services: Iterable<readonly [string, Readonly<Record<string, string>>]>,
  more = {},
): Promise<StandIn[]> {
  const network = await Network.of(...Array.from(services, ([name]) => name))
  all.push(
    ...Array.from(
      services,
      ([name, variables]) => new StandIn(temp(name), network, name, { ...variables, ...more }),
    ),
  )
  return [...all]
}

const single = async (variables: Readonly<Record<string, string>>): Promise<StandIn> =>
  (await compose([['kafka', variables]]))[0]!
const metadata = (cluster: Cluster): Promise<ClusterMetadata> => cluster.metadata(null)
const health = async (one: StandIn): Promise<number | undefined> => (await one.node('health.ts')).exitCode

test(
  'examples/compose.yaml gives a healthy broker with its topic, which keeps its cluster over a restart',
  async () => {
    const kafka = await single(servicesOf('compose.yaml').get('kafka')!)
    await kafka.start()
    const { clusterId, topics } = await kafka.ask(metadata)
    expect(topics).toMatchObject([{ name: 'hello', partitions: { length: 3 } }])
    expect(await health(kafka)).toBe(0)
    expect(await kafka.stop()).toBe(0)
    expect(await health(kafka)).toBe(1)
    await kafka.start()
    expect(await kafka.ask(metadata)).toMatchObject({ clusterId, topics: [{ name: 'hello' }] })
    expect(kafka.output).not.toMatch(/"level":"(warn|error)"/)
  },
  TIMEOUT_MS,
)

test(
  'a topic gets a master key only from a mount',
  async () => {
    const kafka = await single({})
    const create = 'kafka-topics --zookeeper localhost:2181 --create --topic a --config encryption.key=main'
    const env = { BROKERKIT_ADDRESSES_FILE: addressesFileOf(kafka.root) }
    await kafka.start()
    kafka.mount('/etc/kafka/secrets/master-keys/main.key', Buffer.alloc(32).toString('base64'))
    const { stdout, stderr } = await runOurs(create, { env })
    expect(stdout + stderr).toContain('nothing is mounted at /etc/kafka/secrets/master-keys')
    await kafka.stop()
    kafka.mount('/proc/self/mountinfo', '1 1 8:1 /keys /etc/kafka/secrets ro\n')
    await kafka.start()
    expect(await runOurs(create, { env })).toMatchObject({ code: 0 })
    expect(kafka.output).not.toContain('not on a volume')
  },
  TIMEOUT_MS,
)

test(
  "Bitnami's users log in with each mechanism, a changed variable replaces its password, and passwords are shown nowhere",
  async () => {
    const kafka = await single(BITNAMI_WITH_LOGINS)
    await kafka.start()
    const password = BITNAMI_WITH_LOGINS['KAFKA_CLIENT_PASSWORDS']!.split(',')[1]!
    for (const mechanism of ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const)
      expect(
        (await kafka.ask(metadata, { login: { mechanism, user: 'bob', password } })).brokers,
      ).toMatchObject([{ nodeId: 0 }])
    await expect(
      kafka.ask(metadata, { login: { mechanism: 'PLAIN', user: 'user', password: 'bitnami' } }),
    ).rejects.toThrow(/password/)
    await expect(kafka.ask((cluster) => cluster.refresh([]))).rejects.toThrow(/closed/)
    expect(await health(kafka)).toBe(0)
    const copy = readFileSync(`${kafka.root}/opt/kafka/config/server.properties`, 'utf8')
    expect(copy).toContain('node.id=0')
    expect(copy + kafka.output).not.toContain('planted')
    expect(kafka.output).not.toContain('password of')
    await kafka.stop()
    const renewed = { KAFKA_CLIENT_PASSWORDS: `${BITNAMI_WITH_LOGINS['KAFKA_CLIENT_PASSWORDS']}-new` }
    const logIn = (given: string) =>
      kafka.ask(metadata, { login: { mechanism: 'SCRAM-SHA-512', user: 'bob', password: given } })
    await kafka.start(renewed)
    await expect(logIn(password)).rejects.toThrow(/password/)
    await logIn(`${password}-new`)
    expect(kafka.output).not.toContain('planted')

    // Nothing shows which password is newer on a volume of an earlier release.
    await kafka.stop()
    for (const file of globSync(`${kafka.root}/**/.password-variables.json`)) rmSync(file)
    await kafka.start({ KAFKA_CLIENT_PASSWORDS: BITNAMI_WITH_LOGINS['KAFKA_CLIENT_PASSWORDS']! })
    await logIn(`${password}-new`)
    expect(kafka.output).toContain('password of bob is not the one in the variables')
  },
  TIMEOUT_MS,
)

test(
  "Bitnami's JAAS file gives the users, and cub and --zookeeper find the listener of their protocol",
  async () => {
    const kafka = await single({
      KAFKA_LISTENERS: 'SASL_PLAINTEXT://kafka:9092,PLAINTEXT://kafka:19092',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_CREATE_TOPICS: 'hello:1:1',
    })
    const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
    kafka.mount('/bitnami/kafka/config/kafka_jaas.conf', `KafkaServer { ${module} user_a="b"; };`)
    kafka.mount(
      '/client',
      `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${module} username="a" password="b";`,
    )
    await kafka.start()
    const env = { BROKERKIT_ADDRESSES_FILE: addressesFileOf(kafka.root) }
    for (const line of [
      'kafka-topics --zookeeper localhost:2181 --list',
      `zookeeper-shell localhost:2181 --command-config ${kafka.root}/client ls /brokers/topics`,
    ])
      expect(await runOurs(line, { env })).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('hello'),
      })
    const cub = (...args: string[]) => kafka.node('cub.ts', ['kafka-ready', '-z', 'localhost:2181', ...args])
    expect(await cub('-c', `${kafka.root}/client`, '1', '60')).toMatchObject({ exitCode: 0 })
    expect(await cub('2', '1')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('not ready after 1 s'),
    })
  },
  TIMEOUT_MS,
)

test(
  "Apache's variables for TLS let in only clients with a certificate",
  async () => {
    const kafka = await single(APACHE_WITH_TLS)
    const leaf = await (await testAuthority()).issue('kafka', { addresses: [kafka.host] })
    kafka.mount('/etc/kafka/secrets/keystore', `${leaf.key}\n${leaf.cert}`)
    kafka.mount('/etc/kafka/secrets/truststore', leaf.ca)
    kafka.mount('/etc/kafka/secrets/password', 'unused\n')
    await kafka.start()
    expect(await kafka.ask(metadata, { tls: leaf })).toMatchObject({ clusterId: CLUSTER_ID })
    await expect(kafka.ask((cluster) => cluster.refresh([]), { tls: { ca: leaf.ca } })).rejects.toThrow(
      /certificate|closed/,
    )
    expect(await health(kafka)).toBe(0)
  },
  TIMEOUT_MS,
)

test(
  'a volume of Apache Kafka stays as it is',
  async () => {
    const kafka = await single({})
    const volume = `${kafka.root}/var/lib/kafka/data`
    mkdirSync(`${volume}/__cluster_metadata-0`, { recursive: true })
    expect((await kafka.node('main.ts')).stderr).toMatch(/log directory of Apache Kafka.*mirror start/)
    expect(readdirSync(volume)).toEqual(['__cluster_metadata-0'])
  },
  TIMEOUT_MS,
)

test(
  'a wrong variable ends the container with one line',
  async () => {
    const { exitCode, stderr } = await (await single({ KAFKA_NUM_PARTITIONS: 'many' })).node('main.ts')
    expect({ exitCode, stderr }).toEqual({
      exitCode: 1,
      stderr: expect.stringMatching(/^The container cannot run: .*num.partitions=many.*$/),
    })
  },
  TIMEOUT_MS,
)

await describeWith(etcd, 'with etcd', (program) => {
  const withEtcd = { PATH: path.dirname(program.path) }

  test(
    'examples/compose-cluster.yaml gives one cluster, and a node that has lost its volume joins again',
    async () => {
      const nodes = await compose(
        [...servicesOf('compose-cluster.yaml')].filter(([name]) => name !== 'ui'),
        withEtcd,
      )
      const [first, , last] = nodes as [StandIn, StandIn, StandIn]
      const isWhole = async (): Promise<boolean> => {
        const { topics } = await last.ask(metadata)
        return topics[0]?.partitions.every(({ isrNodes }) => isrNodes.length === 3) === true
      }
      await Promise.all(nodes.map((node) => node.start()))
      await waitUntil(isWhole, 'all three have the topic')
      const { clusterId } = await first.ask(metadata)
      expect(await last.stop()).toBe(0)
      rmSync(`${last.root}/var`, { recursive: true })
      await last.start()
      expect(last.output).toContain('joins again')
      await waitUntil(isWhole, 'the node is in sync again', TIMEOUT_MS)
      expect(await last.ask(metadata)).toMatchObject({ clusterId })
    },
    TIMEOUT_MS,
  )

  test(
    'a node that is only a controller keeps the metadata for a broker',
    async () => {
      const voters = { ...APACHE, KAFKA_CONTROLLER_QUORUM_VOTERS: '1@controller:29093' }
      const services = new Map([
        ['controller', { ...voters, KAFKA_PROCESS_ROLES: 'controller' }],
        ['kafka', { ...voters, KAFKA_PROCESS_ROLES: 'broker', KAFKA_NODE_ID: '2' }],
      ])
      const [controller, kafka] = (await compose(services, withEtcd)) as [StandIn, StandIn]
      await Promise.all([controller.start(), kafka.start()])
      expect(await kafka.ask(metadata)).toMatchObject({ clusterId: CLUSTER_ID, brokers: [{ nodeId: 2 }] })
      expect(await health(controller)).toBe(0)
      expect([await kafka.stop(), await controller.stop()]).toEqual([0, 0])
    },
    TIMEOUT_MS,
  )
})

test(
  'a container whose etcd does not run ends with 1',
  async () => {
    const kafka = await single({
      ...APACHE,
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@kafka:29093,2@other:9094',
      PATH: temp('empty'),
    })
    expect(await kafka.node('main.ts')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('etcd cannot be started'),
    })
  },
  TIMEOUT_MS,
)

test(
  "the variables of Confluent's image for a schema registry give a healthy registry",
  async () => {
    const broker = await startBroker()
    try {
      const registry = await single({
        SCHEMA_REGISTRY_HOST_NAME: 'schemas',
        SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: broker.address,
        SCHEMA_REGISTRY_LISTENERS: 'http://kafka:9092',
      })
      await registry.start()
      expect(await health(registry)).toBe(0)
      const url = /"url":"(.+?)"/.exec(registry.output)![1]!
      const { body } = await askRegistry(url, 'POST /subjects/a/versions', { schema: fixed(1) })
      expect([body, await registry.stop()]).toEqual([{ id: 1 }, 0])
    } finally {
      await broker.stop()
    }
  },
  TIMEOUT_MS,
)
