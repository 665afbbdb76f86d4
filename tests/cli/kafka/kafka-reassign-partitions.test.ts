/** What recorded answers cannot show of the tools for replicas: several log directories, a lost broker, and JSON. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { describeLogDirs } from '../../../client/admin/log-dirs.ts'
import { Cluster } from '../../../client/cluster.ts'
import { TestCluster } from '../../support/start-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { type Output, runOurs } from '../harness/in-process.ts'
import { commit, fill, STILL } from '../harness/scenes.ts'

const brokers = new TestCluster({ brokers: 1, overrides: STILL })
const dirs = ['left', 'right'].map((name) => path.join(brokers.folder, name))
let cluster: Cluster

const run = (tool: string, line: string): Promise<Output> =>
  runOurs(`kafka-${tool} --bootstrap-server ${brokers.address(1)} ${line}`)
const json = async (tool: string, line: string): Promise<Record<string, unknown>> =>
  JSON.parse((await run(tool, `${line} --output json`)).stdout) as Record<string, unknown>

function fileWith(content: unknown): string {
  const file = path.join(brokers.folder, 'input.json')
  writeFileSync(file, JSON.stringify(content))
  return file
}

function seesBrokers(count: number): Promise<void> {
  return waitUntil(async () => (await cluster.metadata([])).brokers.length === count, `${count} brokers run`)
}

function completes(file: string): Promise<void> {
  const line = `--verify --reassignment-json-file ${file}`
  return waitUntil(
    async () => (await json('reassign-partitions', line))['completed'] === true,
    'the moves have ended',
  )
}

beforeAll(async () => {
  await brokers.start(1, { 'log.dirs': dirs.join(), 'broker.rack': 'a' })
  cluster = new Cluster({ bootstrap: brokers.bootstrap })
  await run('topics', '--create --topic big')
  await fill(cluster, 'big', [8], 500_000)
  await commit(cluster, 'billing', 'big', [5])
  await brokers.start(2)
  await seesBrokers(2)
  await run('topics', '--create --topic shared --replica-assignment 1:2,2:1')
  await run('topics', '--create --topic far --replica-assignment 2')
  await commit(cluster, 'billing', 'far', [0])
})
afterAll(async () => {
  cluster.close()
  await brokers.stop()
})

test('a move between log directories can be throttled, cancelled and completed', async () => {
  const holder = async (): Promise<string[]> =>
    (await describeLogDirs(cluster, 1))
      .filter(({ replicas }) => replicas.some(({ topic }) => topic === 'big'))
      .map((dir) => dir.path)
  const [from] = await holder()
  const to = dirs.find((dir) => dir !== from)!
  const file = fileWith({ partitions: [{ topic: 'big', partition: 0, replicas: [1], log_dirs: [to] }] })
  const reassign = async (line: string): Promise<string> =>
    (await run('reassign-partitions', `${line} --reassignment-json-file ${file}`)).stdout

  expect(await reassign('--execute --replica-alter-log-dirs-throttle 1')).toContain(`"log_dirs":["${from}"]`)
  expect(await reassign('--verify')).toMatch(/Reassignment of replica big-0-1 is still in progress\.\n$/)
  expect((await run('log-dirs', '--describe --topic-list big')).stdout).toContain('"isFuture":true')
  expect(await reassign('--cancel')).toContain(`moving log directory to ${from} for replica big-0`)
  await waitUntil(async () => (await holder()).length === 1, 'the copy is gone')
  expect(await reassign('--verify')).toContain(`is not being moved from log dir ${from} to ${to}.`)
  await reassign('--execute')
  await completes(file)
  expect(await holder()).toEqual([to])
})

test('kafka-log-dirs --output json is only JSON, and has the free space', async () => {
  expect(await json('log-dirs', '--describe --broker-list 2 --topic-list far')).toMatchObject({
    brokers: [
      { broker: 2, logDirs: [{ usableBytes: expect.any(Number), partitions: [{ partition: 'far-0' }] }] },
    ],
  })
})

test('--generate wants racks on all brokers or on none, and names a broker that does not run', async () => {
  const line = `--generate --topics-to-move-json-file ${fileWith({ topics: [{ topic: 'shared' }] })} --broker-list 1,2,7`
  expect((await run('reassign-partitions', line)).stdout).toContain('Add --disable-rack-aware')
  const { stdout, stderr } = await run('reassign-partitions', `${line} --disable-rack-aware --output json`)
  expect(JSON.parse(stdout)).toMatchObject({
    proposed: { partitions: [{ replicas: [1, 2] }, { replicas: [2, 1] }] },
  })
  expect(stderr).toContain('Broker 7 is not running')
})

describe('after the loss of a broker', () => {
  beforeAll(async () => {
    await brokers.shutdown(2)
    await seesBrokers(1)
  })

  test('kafka-consumer-groups shows the lag of the other partitions, and resets nothing', async () => {
    expect(await json('consumer-groups', '--describe --group billing --total-lag')).toMatchObject([
      { total: { lag: 3, unknownCount: 1 } },
    ])
    const { stdout } = await run(
      'consumer-groups',
      '--reset-offsets --group billing --all-topics --to-latest --execute',
    )
    expect(stdout).toContain('The partitions "far-0" have no leader')
  })

  test('kafka-leader-election names the partitions whose preferred leader is missing', async () => {
    const file = fileWith({ partitions: [0, 1].map((partition) => ({ topic: 'shared', partition })) })
    expect(await json('leader-election', `--election-type preferred --path-to-json-file ${file}`)).toEqual({
      elected: [],
      notNeeded: [{ topic: 'shared', partition: 0 }],
      failed: [{ topic: 'shared', partition: 1, error: expect.stringContaining('broker 2') }],
    })
  })

  test('replicas move away from it, also with a throttle', async () => {
    const file = fileWith({ partitions: [{ topic: 'shared', partition: 1, replicas: [1] }] })
    expect(
      await json('reassign-partitions', `--execute --reassignment-json-file ${file} --throttle 1000`),
    ).toMatchObject({
      rollback: {
        partitions: [{ replicas: [2, 1], log_dirs: ['any', expect.stringContaining(brokers.folder)] }],
      },
      started: [{ topic: 'shared', partition: 1 }],
    })
    await completes(file)
    expect((await run('topics', '--describe --topic shared')).stdout).not.toContain('throttled')
  })
})
