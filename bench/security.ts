/**
 * Measures what security costs: throughput over TLS, the check of rights, and the logins after a restart.
 *
 * Both servers have the same certificate, user and ACLs. The load uses a SASL_SSL listener with SCRAM-SHA-512. A second
 * listener in plain text serves only to create users, ACLs and topics.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { type ConnectionOptions, createSecureContext } from 'node:tls'
import { loadConfig } from '../broker/config/config.ts'
import { formatProperties } from '../common/properties/properties-file.ts'
import { KEY_EXCHANGE } from '../common/security/ciphers.ts'
import { creationOf } from '../common/protocol/acl-codes.ts'
import { AlterUserScramCredentials } from '../common/protocol/apis/alter-user-scram-credentials.ts'
import { CreateAcls } from '../common/protocol/apis/create-acls.ts'
import { Produce } from '../common/protocol/apis/produce.ts'
import { errorName } from '../common/protocol/errors.ts'
import { Authorizer } from '../broker/security/authorizer.ts'
import { MIN_ITERATIONS, saltPassword, SCRAM_MECHANISMS } from '../common/security/scram.ts'
import type { PasswordLogin } from '../common/security/log-in.ts'
import { counted } from '../common/runtime/words.ts'
import { testAuthority, type TestLeaf, tlsSettings } from '../tests/support/certificates.ts'
import { freePorts } from '../tests/support/free-ports.ts'
import { batchOfTexts } from '../tests/support/records.ts'
import { acl, SecurityTree } from '../tests/support/security-tree.ts'
import { TestClient } from '../tests/support/test-client.ts'
import { underLoad } from './cases.ts'
import { consumerPerfTest, producerPerfTest } from './clients.ts'
import { type Contender, type ContenderName, startContender } from './contenders.ts'
import { goal, goalsOf } from './goals.ts'
import { markdownTable } from './markdown.ts'
import { type Measured, median } from './measures.ts'
import { touchPages } from './page-cost.ts'
import type { ClusterPart, PartOptions, PartResults } from './parts.ts'
import { cpuSeconds } from './process-usage.ts'
import { table } from './report.ts'
import { describeMeasured, ResultList } from './result-list.ts'
import { withTopics } from './topics.ts'

const PART = 'security'
const ROUNDS = 3
const PARTITIONS = [1, 12] as const
const RECORD_BYTES = 1000
const RECORDS = 400_000
const QUICK_RECORDS = 100_000
const CLIENTS = 1000
const SMALL_PRODUCES = 20_000
const QUESTIONS = 2_000_000
const LOGIN = { mechanism: 'SCRAM-SHA-512', user: 'shop', password: randomBytes(16).toString('hex') } as const
const AUTHORIZER = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
const ACLS = [
  'allow shop write Topic:shop-*',
  'allow shop read Topic:shop-*',
  'allow shop read Group:*',
  ...Array.from({ length: 997 }, (_, index) => `allow user-${index} read Topic:topic-${index}`),
]

export const SECURITY: ClusterPart = {
  name: PART,
  doc: 'throughput with TLS, a login and ACLs; the cost of rights; 1,000 logins after a restart',
  run,
}

interface Scene extends PartOptions {
  readonly folder: string
  readonly leaf: TestLeaf
  readonly tls: ConnectionOptions
  /** TLS and the login, in a file for Kafka's tools. */
  readonly settingsFile: string
}

interface SecureServer extends Contender {
  readonly secureAddress: string
}

async function run(options: PartOptions): Promise<PartResults> {
  const scene = await makeScene(options)
  const rounds = options.trials ?? (options.quick ? 1 : ROUNDS)
  try {
    const compared = await compareThroughput(scene, rounds)
    const restarts = []
    for (let round = 1; round <= rounds; round += 1) restarts.push(await afterRestart(scene, () => LOGIN))
    const withHashes = await afterRestart(scene, () => ({ ...LOGIN }))
    const loginSeconds = median(restarts.map((one) => one.loginSeconds))
    const produceMicros = median(restarts.map((one) => one.produceMicros))
    const rightsMicros = await questionMicros()
    const own = [
      { what: `${CLIENTS} clients log in at a restarted broker, s`, value: loginSeconds, below: 3 },
      { what: 'rights, % of a produce of one record', value: (100 * rightsMicros) / produceMicros, below: 1 },
    ]
    const rows = own.map(({ what, value }) => [what, value.toFixed(2)])
    const method =
      `Clients use TLS 1.3 and ${LOGIN.mechanism}, and the servers have ${ACLS.length} ACLs. The time for logins begins when the broker\n` +
      `serves, and includes the clients' own TLS on the same CPUs. They offer X25519MLKEM768 and X25519, as our own\n` +
      `client does, and share one hash of the password. If each client computes that hash on these CPUs too,\n` +
      `the logins take ${withHashes.loginSeconds.toFixed(1)} s.\n\n` +
      `A check of rights takes ${(rightsMicros * 1000).toFixed(0)} ns in a loop of its\n` +
      `own. A produce of one record takes the broker ${produceMicros.toFixed(0)} µs.`
    return {
      goals: [
        ...goalsOf(compared.all),
        ...own.map(({ what, value, below }) => goal(what, value, '<', below)),
      ],
      text: [table(compared.all), markdownTable([['measure', 'ours'], ...rows]), method].join('\n\n'),
      values: { all: compared.all, restarts, withHashes, rightsMicros },
    }
  } finally {
    rmSync(scene.folder, { recursive: true, force: true })
  }
}

async function makeScene(options: PartOptions): Promise<Scene> {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-bench-'))
  const leaf = await (await testAuthority()).issue('broker')
  const settingsFile = path.join(folder, 'client.properties')
  const settings = {
    'security.protocol': 'SASL_SSL',
    'sasl.mechanism': LOGIN.mechanism,
    'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required username="${LOGIN.user}" password="${LOGIN.password}";`,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': leaf.ca,
  }
  writeFileSync(settingsFile, formatProperties(Object.entries(settings)))
  // Like our own client. By default, Node would also make a P-384 key for each connection, which no broker asks for.
  const tls = { secureContext: createSecureContext({ ca: leaf.ca, ecdhCurve: KEY_EXCHANGE }) }
  return { ...options, folder, leaf, tls, settingsFile }
}

/** A server keeps its data, so a second start finds the user and the ACLs. */
async function startSecure(
  name: ContenderName,
  { tools, against, leaf, ...scene }: Scene,
): Promise<SecureServer> {
  const folder = path.join(scene.folder, name)
  mkdirSync(folder, { recursive: true })
  const port = await freePorts(3)
  const secureAddress = `127.0.0.1:${port + 2}`
  const overrides = {
    ...tlsSettings(leaf),
    ...AUTHORIZER,
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1},CLIENTS://${secureAddress}`,
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CLIENTS:SASL_SSL',
    'sasl.enabled.mechanisms': LOGIN.mechanism,
    'listener.name.clients.scram-sha-512.sasl.jaas.config':
      'org.apache.kafka.common.security.scram.ScramLoginModule required;',
    'super.users': 'User:ANONYMOUS',
    'group.initial.rebalance.delay.ms': '0',
  }
  return { ...(await startContender(name, tools, { folder, port, overrides, against })), secureAddress }
}

async function addUserAndAcls({ address }: Contender): Promise<void> {
  const salt = randomBytes(16)
  const upsertion = {
    name: LOGIN.user,
    mechanism: SCRAM_MECHANISMS[LOGIN.mechanism].code,
    iterations: MIN_ITERATIONS,
    salt,
    saltedPassword: await saltPassword(LOGIN.mechanism, LOGIN.password, salt, MIN_ITERATIONS),
  }
  await withTopics(address, async (client) => {
    const user = await client.send(address, AlterUserScramCredentials, 0, {
      deletions: [],
      upsertions: [upsertion],
    })
    const acls = await client.send(address, CreateAcls, 3, { creations: ACLS.map(acl).map(creationOf) })
    for (const result of [...user.results, ...acls.results]) mustSucceed(result)
  })
}

function mustSucceed({ errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== 0) throw new Error(`the server answered ${errorName(errorCode)}`)
}

async function compareThroughput(scene: Scene, rounds: number): Promise<ResultList> {
  const results = new ResultList()
  const servers: SecureServer[] = []
  try {
    for (const name of ['ours', 'kafka'] as const) servers.push(await startSecure(name, scene))
    for (const server of servers) {
      scene.report(`warming up ${server.name}`)
      await addUserAndAcls(server)
      await produceAndConsume(server, 1, scene)
    }
    for (const partitions of PARTITIONS) {
      const title = `1000 B, acks=all, ${counted(partitions, 'partition')}`
      if (!title.includes(scene.only)) continue
      for (let round = 1; round <= rounds; round += 1) {
        for (const server of round % 2 === 1 ? servers : servers.toReversed()) {
          const measured = await produceAndConsume(server, partitions, scene)
          scene.report(`${title}, round ${round}, ${server.name}: ${describeMeasured(measured)}`)
          results.add(PART, title, server.name, measured)
        }
      }
    }
    return results
  } finally {
    for (const server of servers) await server.stop()
  }
}

async function createTopic({ address }: Contender, partitions: number): Promise<string> {
  const topic = `shop-${randomBytes(4).toString('hex')}`
  await withTopics(address, async (client) => {
    await client.createTopic(topic, { partitions, replicationFactor: 1 })
    await client.waitUntilServed(topic)
  })
  return topic
}

async function produceAndConsume(
  server: SecureServer,
  partitions: number,
  { tools, quick, settingsFile }: Scene,
): Promise<Measured> {
  const topic = await createTopic(server, partitions)
  const records = quick ? QUICK_RECORDS : RECORDS
  const load = { address: server.secureAddress, topic, recordBytes: RECORD_BYTES, records, settingsFile }
  const bytes = records * RECORD_BYTES
  touchPages()
  const produced = await underLoad(server, bytes, () =>
    producerPerfTest(tools, { ...load, acks: 'all', codec: 'none' }),
  )
  const consumed = await underLoad(server, bytes, () => consumerPerfTest(tools, load))
  await withTopics(server.address, (client) => client.deleteTopic(topic))
  return {
    produceRate: produced.bytesPerSecond / 1e6,
    secureProduceCpu: produced.cpu,
    consumeRate: consumed.bytesPerSecond / 1e6,
    consumeCpu: consumed.cpu,
  }
}

/** Starts our broker again. All clients log in at once, and then one of them sends small requests. */
async function afterRestart(
  scene: Scene,
  loginOfClient: () => PasswordLogin,
): Promise<{ loginSeconds: number; produceMicros: number }> {
  const server = await startSecure('ours', scene)
  try {
    const startedMs = performance.now()
    const [first, ...others] = await Promise.all(
      Array.from({ length: CLIENTS }, () =>
        TestClient.secure(server.secureAddress, { tls: scene.tls, login: loginOfClient() }),
      ),
    )
    const loginSeconds = (performance.now() - startedMs) / 1000
    scene.report(`${CLIENTS} logins: ${loginSeconds.toFixed(2)} s`)
    for (const client of others) client.close()
    // The first pass lets Node compile the code.
    await smallProduceMicros(server, first!)
    return { loginSeconds, produceMicros: await smallProduceMicros(server, first!) }
  } finally {
    await server.stop()
  }
}

/** The broker's CPU time for a produce of one record. Permissions have their largest share in such a request. */
async function smallProduceMicros(server: Contender, client: TestClient): Promise<number> {
  const partitionData = [{ index: 0, records: batchOfTexts(['a record']) }]
  const topicData = [{ name: await createTopic(server, 1), partitionData }]
  const before = cpuSeconds(server.pid)
  for (let sent = 0; sent < SMALL_PRODUCES; sent += 1) {
    const { responses } = await client.request(Produce, 9, { acks: -1, timeoutMs: 10_000, topicData })
    mustSucceed(responses[0]!.partitionResponses[0]!)
  }
  return ((cpuSeconds(server.pid) - before) * 1e6) / SMALL_PRODUCES
}

/** The time of one check of rights. Two brokers with and without ACLs differ by less than their noise. */
async function questionMicros(): Promise<number> {
  const tree = await SecurityTree.open()
  await tree.putAcls(ACLS)
  const config = loadConfig({ 'node.id': '1', 'quorum.connect': 'embedded:unused', ...AUTHORIZER })
  const authorizer = new Authorizer({ config, metadata: tree.metadata, onRefusal: () => {} })
  const access = authorizer.accessOf({ user: LOGIN.user, provenBy: 'password', isBroker: false }, '127.0.0.1')
  // Each request brings the name as a new string, whose hash is not known yet.
  const name = Buffer.from('shop-orders')
  const names = Array.from({ length: QUESTIONS }, () => name.toString())
  const startedMs = performance.now()
  if (!names.every((topic) => access.allows('write', 'Topic', topic)))
    throw new Error('the ACLs refuse the user')
  const micros = ((performance.now() - startedMs) * 1000) / QUESTIONS
  await tree.metadata.close()
  return micros
}
