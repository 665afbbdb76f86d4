/** The four server tools as processes, through the scripts in bin/. Each test has its own list of servers. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import os from 'node:os'
import path from 'node:path'
import { text as textOf } from 'node:stream/consumers'

import { execa } from 'execa'

import { loadConfig } from '../../../broker/config/config.ts'
import { identify } from '../../../common/runtime/process-identity.ts'
import { ServerList } from '../../../cli/servers/server-list.ts'
import { Cluster, type ClusterMetadata } from '../../../client/cluster.ts'
import type { ClusterOptions } from '../../../client/cluster-options.ts'
import { freePorts } from '../../support/free-ports.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { runOurs } from '../harness/in-process.ts'

const CHECKOUT = path.resolve(import.meta.dirname, '../../..')
const TIMEOUT_MS = 180_000
const temp = tempFolder()
let env: { XDG_STATE_HOME: string; LOG_DIR: string }

beforeEach(() => {
  env = { XDG_STATE_HOME: temp('state'), LOG_DIR: temp('output') }
})
afterEach(async () => {
  for (const tool of ['kafka-server-stop', 'zookeeper-server-stop'])
    await runOurs(tool, { env: { ...env, SIGNAL: 'KILL' } })
})

const script = (name: string, ...args: string[]) =>
  execa(`bin/${name}.sh`, args, { cwd: CHECKOUT, env, reject: false })

function fileWith(text: string): string {
  const file = temp('server.properties')
  writeFileSync(file, text)
  return file
}

const overrides = (...pairs: string[]): string[] => pairs.flatMap((pair) => ['--override', pair])
const listed = (count: number): Promise<void> =>
  waitUntil(() => new ServerList(env).running().length === count, `${count} servers are listed`)

async function metadataAt(port: number, options: Partial<ClusterOptions> = {}): Promise<ClusterMetadata> {
  const cluster = new Cluster({ bootstrap: [`127.0.0.1:${port}`], ...options })
  return cluster.metadata([]).finally(() => cluster.close())
}

test('config/server.properties listens on the loopback only, and has no idle setting', () => {
  const text = readFileSync(path.join(CHECKOUT, 'config/server.properties'), 'utf8')
  const { listeners, warnings } = loadConfig(text, { overrides: { 'quorum.connect': 'embedded:x' } })
  expect({ listeners, warnings }).toMatchObject({
    listeners: [{ host: '127.0.0.1', port: 9092 }],
    warnings: [],
  })
})

test(
  "the quickstart's four lines start and stop both servers",
  async () => {
    const port = await freePorts(2)
    const sample = readFileSync(path.join(CHECKOUT, 'config/zookeeper.properties'), 'utf8')
    const zooKeeper = script('zookeeper-server-start', fileWith(sample.replace('2181', `${port + 1}`)))
    const own = overrides(`listeners=PLAINTEXT://127.0.0.1:${port}`, `log.dirs=${temp('logs')}`)
    const broker = script('kafka-server-start', 'config/server.properties', ...own)
    expect((await metadataAt(port)).brokers).toMatchObject([{ nodeId: 0, port }])
    await listed(2)
    expect(await script('kafka-server-stop')).toMatchObject({ exitCode: 0, stdout: '', stderr: '' })
    expect(identify(broker.pid!)).toBeUndefined()
    expect(await broker).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('broker stopped') })
    expect(identify(zooKeeper.pid!)).toBeDefined()
    expect(await runOurs('zookeeper-server-stop', { env })).toEqual({ code: 0, stdout: '', stderr: '' })
    expect(await zooKeeper).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('No ZooKeeper is needed'),
    })
    expect(await runOurs('kafka-server-stop', { env })).toMatchObject({
      code: 1,
      stdout: 'No kafka server to stop\n',
    })
  },
  TIMEOUT_MS,
)

test(
  'zookeeper-server-start answers health checks, and also runs without its port',
  async () => {
    const port = await freePorts(1)
    const file = fileWith(`clientPort=${port}\nclientPortAddress=127.0.0.1\n`)
    for (const one of [file, file, temp('missing')])
      expect(await script('zookeeper-server-start', '-daemon', one)).toMatchObject({ exitCode: 0 })
    const answers = ['ruok\n', 'srvr', 'other'].map((word) => textOf(connect(port, '127.0.0.1').end(word)))
    expect(await Promise.all(answers)).toEqual(['imok', expect.stringContaining('Mode: standalone'), ''])
    expect(readFileSync(path.join(env.LOG_DIR, 'zookeeper.out'), 'utf8')).toMatch(
      /binding to port 127\.0\.0\.1:.*EADDRINUSE.*does not exist/s,
    )
  },
  TIMEOUT_MS,
)

test(
  'brokers that name the same ZooKeeper are one cluster, and --node-id stops one of them',
  async () => {
    const port = await freePorts(2)
    const files = [0, 1].map((id) =>
      fileWith(
        `broker.id=${id}\nlisteners=PLAINTEXT://127.0.0.1:${port + id}\nlog.dirs=${temp('logs')}\nzookeeper.connect=localhost:2181\n`,
      ),
    )
    const started = await Promise.all(files.map((file) => script('kafka-server-start', '-daemon', file)))
    expect(started).toMatchObject([0, 1].map(() => ({ exitCode: 0, stdout: '', stderr: '' })))
    await waitUntil(async () => (await metadataAt(port)).brokers.length === 2, 'both brokers are listed')
    const output = (): string => readFileSync(path.join(env.LOG_DIR, 'kafkaServer.out'), 'utf8')
    for (const phrase of [
      'broker started',
      'Kafka Server started',
      'Transitioning from RECOVERY to RUNNING',
      'started (kafka.server.KafkaServer)',
    ])
      await waitUntil(() => output().split(phrase).length === 3, `each broker has said "${phrase}" once`)
    for (const filter of ['1', '--node-id=7', '--process-role=controller'])
      expect((await runOurs(`kafka-server-stop ${filter}`, { env })).code).toBe(1)
    expect((await runOurs('kafka-server-stop --node-id=1', { env })).code).toBe(0)
    expect(new ServerList(env).running()).toMatchObject([{ nodeId: 0 }])
  },
  TIMEOUT_MS,
)

test(
  'a broker begins the cluster with the id and the user that kafka-storage was given',
  async () => {
    const port = await freePorts(1)
    const file = fileWith(`process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
controller.listener.names=CONTROLLER
listeners=CLIENT://127.0.0.1:${port},INTERNAL://127.0.0.1:0,CONTROLLER://:9093
listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=INTERNAL
log.dirs=${temp('logs')}
`)
    const clusterId = (await runOurs('kafka-storage random-uuid')).stdout.trim()
    await runOurs(
      `kafka-storage format --standalone -t ${clusterId} -c ${file} -S SCRAM-SHA-256=[name=alice,password=se=cret]`,
    )
    const broker = script('kafka-server-start', file)
    const login = { mechanism: 'SCRAM-SHA-256', user: 'alice', password: 'se=cret' } as const
    expect(await metadataAt(port, { login })).toMatchObject({ clusterId })
    await expect(metadataAt(port, { login: { ...login, password: 'other' } })).rejects.toThrow(/password/)
    broker.kill('SIGINT')
    expect((await broker).exitCode).toBe(0)
  },
  TIMEOUT_MS,
)

test(
  '-daemon reports a start that fails',
  async () => {
    const file = fileWith(
      `node.id=1\nlog.dirs=${temp('logs')}\nlisteners=PLAINTEXT://127.0.0.1:0\nnum.partitions=many\n`,
    )
    const { exitCode, stderr } = await script('kafka-server-start', '-daemon', file)
    expect({ exitCode, stderr }).toEqual({
      exitCode: 1,
      stderr: expect.stringContaining(`${file}:4: num.partitions=many`),
    })
  },
  TIMEOUT_MS,
)

test(
  "a controller's file gives a process that waits, and --process-role stops it",
  async () => {
    const controller = script('kafka-server-start', fileWith('process.roles=controller\nnode.id=9\n'))
    await new Promise((resolve) => controller.stdout.once('data', resolve))
    expect((await runOurs('kafka-server-stop --process-role=controller', { env })).code).toBe(0)
    expect(await controller).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/No controller is needed.*Kafka Server started/s),
    })
  },
  TIMEOUT_MS,
)

test.each([
  ['kafka-server-start nowhere.properties', 'nowhere.properties does not exist'],
  ['kafka-server-start a b', 'Name one file'],
  ['kafka-server-start a --override num.partitions', 'must be key=value'],
])('%s is refused', async (line, message) => {
  expect(await runOurs(line, { env })).toMatchObject({ code: 1, stderr: expect.stringContaining(message) })
})

test('a process that has got the id of a dead broker is not stopped', async () => {
  const other = execa('sleep', ['600'], { reject: false })
  const { folder } = new ServerList(env)
  const dead = { kind: 'kafka', file: 'server.properties', pid: other.pid, startTime: 'earlier' }
  writeFileSync(path.join(folder, `${other.pid}@${os.hostname()}.json`), JSON.stringify(dead))
  expect((await runOurs('kafka-server-stop', { env })).code).toBe(1)
  expect(readdirSync(folder)).toEqual([])
  other.kill('SIGKILL')
  expect((await other).signal).toBe('SIGKILL')
})
