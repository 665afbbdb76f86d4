/** Recovery of three nodes with two brokers each, from the log directories that these brokers have written. */
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { decodeSnapshot, type MetadataSnapshot } from '../../../broker/metadata/snapshot.ts'
import { COMPLETE_SINCE, encodeCompleteSince } from '../../../broker/storage/directories/completeness.ts'
import type { DiskUse } from '../../../provision/on-host/disk-use.ts'
import type { LogDirectories } from '../../../provision/on-host/log-directories.ts'
import type { NodeReading } from '../../../provision/on-host/read-node.ts'
import type { TakenBackup } from '../../../provision/on-host/take-backup.ts'
import { directoryEvidence } from '../../../provision/recovery/meta-evidence.ts'
import { judge } from '../../../provision/recovery/meta-verdict.ts'
import { rebuild, type Rebuilt } from '../../../provision/recovery/rebuild.ts'
import { readClusterState } from '../../../provision/on-host/cluster-state.ts'
import { moveTo } from '../../support/reassigning.ts'
import { TestCluster } from '../../support/start-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const PROGRAMS = path.resolve(import.meta.dirname, '../../../provision/on-host')
const NODES = [1, 2, 3]
const ORDERS = [
  [1, 2, 3],
  [1002, 1003, 1001],
  [1003, 1, 1002],
]
/** Each of these topics has one replica. `moved` went from broker 1 to 1001. `halfway` is being copied from 1002 to 2. */
const SINGLE = { alone: 1003, moved: 1, halfway: 1002 }

const cluster = new TestCluster({
  overrides: { 'broker.processes': '2', listeners: 'PLAINTEXT://127.0.0.1:0' },
})
const inNode = (node: number, ...names: string[]): string =>
  path.join(cluster.folder, `broker-${node}`, ...names)
const backups = path.join(cluster.folder, 'backups')
let backup: MetadataSnapshot
let nodes: NodeReading[]

async function run<T>(program: string, node: number, words: readonly string[] = [], input = ''): Promise<T> {
  const argv = [path.join(PROGRAMS, `${program}.ts`), inNode(node, 'server.properties'), ...words]
  return JSON.parse((await execa(process.execPath, argv, { input })).stdout) as T
}

/** Starts all nodes, and waits until each broker knows all six. */
async function withBrokers(work: (client: WireClient) => Promise<void>): Promise<void> {
  await Promise.all(NODES.map((node) => cluster.start(node)))
  const brokersAt = async (address: string) => (await readClusterState([address], 60_000)).brokers
  await waitUntil(
    async () => (await brokersAt(cluster.address(1))).length === 6,
    'six brokers serve',
    120_000,
  )
  const addresses = (await brokersAt(cluster.address(1))).map(({ host, port }) => `${host}:${port}`)
  for (const address of addresses)
    await waitUntil(async () => (await brokersAt(address)).length === 6, `${address} knows six brokers`)
  const client = new WireClient(addresses)
  try {
    await work(client)
  } finally {
    await client.close()
  }
}

function replicasOf({ topics }: Rebuilt): Record<string, (readonly number[])[]> {
  return Object.fromEntries(
    topics.map(({ name, partitions }) => [name, partitions.map(({ replicas }) => replicas)]),
  )
}

beforeAll(async () => {
  const early = (name: string): string => path.join(cluster.folder, `early-${name}`)
  await withBrokers(async (client) => {
    await client.createTopic('orders', { assignment: ORDERS })
    for (const [topic, broker] of Object.entries(SINGLE)) {
      await client.createTopic(topic, { assignment: [[broker]] })
      await client.write(topic, 0, ['early'])
    }
    mkdirSync(backups)
    backup = decodeSnapshot(
      readFileSync((await run<TakenBackup>('take-backup', 2, [backups, '2'])).path, 'utf8'),
    )
    cpSync(inNode(1, 'logs/moved-0'), early('moved'), { recursive: true })
    cpSync(inNode(2, 'logs/broker.1002/halfway-0'), early('halfway'), { recursive: true })
    await moveTo(client, 'moved', 0, [1001])
    await waitUntil(
      () => !readdirSync(inNode(1, 'logs')).includes('moved-0'),
      'broker 1 has given up its log',
    )
    for (const topic of Object.keys(SINGLE)) await client.write(topic, 0, ['late'])
    for (const index of ORDERS.keys()) await client.write('orders', index, [`order ${index}`])
  })
  // Node 3 stops cleanly, so that its brokers write their copies of the metadata.
  await Promise.all([cluster.kill(1), cluster.kill(2)])
  await cluster.shutdown(3)
  cpSync(early('moved'), inNode(1, 'logs/moved-0'), { recursive: true })
  cpSync(early('halfway'), inNode(2, 'logs/halfway-0'), { recursive: true })
  nodes = await Promise.all(NODES.map((node) => run<NodeReading>('read-node', node, [backups])))
}, 600_000)

afterAll(() => cluster.stop(), 60_000)

test('read-node reports the logs and the kept metadata of each broker', () => {
  const { brokers, directories, snapshots } = nodes[2]!
  expect(brokers).toEqual([3, 1003])
  expect(directories).toMatchObject([
    { path: inNode(3, 'logs'), nodeId: 3, partitions: [{ topic: 'orders', partition: 0, endOffset: 1 }] },
    { path: inNode(3, 'logs/broker.1003'), broker: 1003, nodeId: 1003, partitions: [{}, {}, {}] },
  ])
  expect(snapshots.filter(({ kind }) => kind === 'kept').map((kept) => kept.path)).toEqual([
    inNode(3, 'logs/metadata-snapshot'),
    inNode(3, 'logs/broker.1003/metadata-snapshot'),
  ])
})

test('a backup from before a move, and the copy of an extra broker, lead to the brokers with the records', () => {
  const kept = decodeSnapshot(readFileSync(inNode(3, 'logs/broker.1003/metadata-snapshot'), 'utf8'))
  for (const snapshot of [backup, kept]) {
    const rebuilt = rebuild({ nodes, snapshot, keepsAbsentTopics: true, nowMs: Date.now() })
    expect(replicasOf(rebuilt)).toEqual({
      orders: ORDERS,
      alone: [[1003]],
      moved: [[1001]],
      halfway: [[1002]],
    })
    expect(rebuilt.losses).toEqual([])
  }
})

test('disk use counts the folders of all brokers', async () => {
  const { topics } = await run<DiskUse>('disk-use', 3)
  expect(Object.fromEntries(topics.map(({ name, partitions }) => [name, partitions]))).toEqual({
    alone: 1,
    orders: 3,
  })
}, 60_000)

test("recover-meta finds the wrong meta.properties of an extra broker, by that broker's records", async () => {
  const file = inNode(3, 'logs/broker.1003/meta.properties')
  const text = readFileSync(file, 'utf8')
  writeFileSync(file, text.replace(backup.clusterId, 'AAAAAAAAAAAAAAAAAAAAAQ'))
  const found = await run<LogDirectories>('log-directories', 3).finally(() => writeFileSync(file, text))
  const { topics } = rebuild({ nodes, keepsAbsentTopics: false, nowMs: Date.now() })
  const quorum = { clusterId: backup.clusterId, topicIds: new Set(topics.map(({ id }) => id)) }
  const directories = found.directories.map(directoryEvidence)
  expect(judge({ node: 3, configuredNodeId: 3, quorum, directories, peers: [] })).toMatchObject({
    action: 'repair',
    directories: [path.dirname(file)],
    because: expect.stringContaining('3 of its 3 partitions'),
  })
}, 60_000)

test('a quorum that is rebuilt from the logs alone serves every record, and the worse logs are kept', async () => {
  const rebuilt = rebuild({ nodes, keepsAbsentTopics: false, nowMs: Date.now() })
  expect(replicasOf(rebuilt)).toEqual({ orders: ORDERS, alone: [[1003]], moved: [[1001]], halfway: [[1002]] })
  expect(rebuilt.losses).toEqual([])
  expect(rebuilt.remarks).toContain(
    'moved-0: node 1 has two logs. Broker 1001 has the replica, and the log of broker 1 is set aside',
  )
  for (const name of readdirSync(cluster.folder).filter((name) => name.startsWith('metadata.db')))
    rmSync(path.join(cluster.folder, name), { recursive: true })
  for (const { bootId = '', directories } of nodes)
    for (const directory of directories)
      writeFileSync(path.join(directory.path, COMPLETE_SINCE), encodeCompleteSince(bootId, 0))
  await run('load-metadata', 1, [], JSON.stringify(rebuilt.entries))
  await withBrokers(async (client) => {
    await client.waitForIsr('orders', 3)
    for (const index of ORDERS.keys())
      expect(await client.readAll('orders', index)).toEqual([`order ${index}`])
    for (const topic of Object.keys(SINGLE)) expect(await client.readAll(topic, 0)).toEqual(['early', 'late'])
  })
  for (const [node, stray] of [
    [1, /^moved-0\..*-stray$/],
    [2, /^halfway-0\..*-stray$/],
  ] as const)
    await waitUntil(
      () => readdirSync(inNode(node, 'logs')).some((name) => stray.test(name)),
      `${stray} exists`,
    )
}, 600_000)
