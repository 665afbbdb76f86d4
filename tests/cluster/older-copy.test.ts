/** Disks return to an older copy. The findings say what is lost, and their advice prints those records. */
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { metricsSocketUrl, readSymptoms } from '../../common/http/read-metrics.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { removalProblems } from '../../diagnosis/removal-problems.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { commandsIn, obey } from '../support/type-advice.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const ALL = [1, 2, 3]
const TIMEOUT_MS = 120_000
const RUNBOOK = readFileSync(
  path.resolve(import.meta.dirname, '../../docs/runbooks/restore-one-disk.md'),
  'utf8',
)
const newPath = tempFolder()
let cluster: InProcessCluster
let client: WireClient
let cwd: string

beforeEach(async () => {
  cluster = new InProcessCluster(newPath('a cluster'))
  cluster.options = { metricsFolder: cluster.folderOf(1) }
  await cluster.start(...ALL)
  client = new WireClient(ALL.map((id) => cluster.address(id)))
  mkdirSync((cwd = newPath('shell')))
}, TIMEOUT_MS)

afterEach(async () => {
  await client.close()
  await cluster.stop()
}, TIMEOUT_MS)

async function problems() {
  return removalProblems(await readSymptoms(ALL.map((id) => metricsSocketUrl(cluster.folderOf(1), id))))
}

/** The result puts the copy back while the broker is stopped, and returns where the newer disk is. */
function copyDisk(id: number): () => string {
  const [copy, newer] = [newPath('copy'), newPath('newer')]
  cpSync(cluster.logDir(id), copy, { recursive: true })
  return () => {
    renameSync(cluster.logDir(id), newer)
    renameSync(copy, cluster.logDir(id))
    return newer
  }
}

async function highWatermarkOf(id: number): Promise<number> {
  const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }]
  const { responses } = await client.send(cluster.address(id), Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    topics,
  })
  return responses[0]!.partitions[0]!.highWatermark
}

async function printedBy(commands: readonly string[]): Promise<string[]> {
  let output = ''
  for (const command of commands) output += await obey(command, cwd)
  return Array.from(output.matchAll(/payload: (.*)/g), ([, value]) => value!)
}

function runbookCommands(heading: string): string[] {
  const blocks = RUNBOOK.split('\n## ')
    .find((part) => part.startsWith(heading))!
    .split('```sh\n')
  return blocks
    .find((block) => /^kafka-dump-log/m.test(block))!
    .split('\n```')[0]!
    .split('\n')
}

test(
  'an only replica returns to an older copy',
  async () => {
    await client.createTopic('single', { assignment: [[2]] })
    await client.createTopic('triple', { assignment: [ALL] })
    for (const topic of ['single', 'triple']) await client.write(topic, 0, ['early'])
    await cluster.stop(2)
    const putBack = copyDisk(2)
    await cluster.start(2)
    await client.waitForIsr('triple', 3)
    for (const topic of ['single', 'triple']) await client.write(topic, 0, ['late'])
    expect(await problems()).toEqual([])
    await cluster.stop(2)
    const newer = putBack()
    await cluster.start(2)
    expect(await problems()).toMatchObject([
      { kind: 'records-lost', text: 'records may be lost: single-0 from offset 1 on' },
    ])
    const commands = runbookCommands('an older copy').map((line) =>
      line.replace('NEWER', newer).replace('orders-0', 'single-0'),
    )
    expect(await printedBy(commands)).toEqual(['early', 'late'])
  },
  TIMEOUT_MS,
)

test(
  'all replicas return to older copies',
  async () => {
    await client.createTopic('orders', { assignment: [ALL] })
    await client.write('orders', 0, ['early'])
    await cluster.stop()
    const putBack = ALL.map(copyDisk)
    await cluster.start(...ALL)
    await client.waitForIsr('orders', 3)
    await client.write('orders', 0, ['late'])
    expect(await problems()).toEqual([])
    await cluster.stop()
    for (const one of putBack) one()
    await cluster.start(...ALL)
    await client.waitForIsr('orders', 3)
    expect(await problems()).toMatchObject([
      { kind: 'records-lost', text: 'records may be lost: orders-0 from offset 1 on' },
    ])
  },
  TIMEOUT_MS,
)

test(
  'the quorum goes back too, and the older cluster acknowledges records before the intact replica returns',
  async () => {
    await client.createTopic('orders', { assignment: [[1, 2]], configs: { 'min.insync.replicas': '1' } })
    await client.write('orders', 0, ['early'])
    await client.waitForIsr('orders', 2)
    const [putBack, backup] = [copyDisk(1), cluster.quorum.backup()]
    await client.write('orders', 0, ['late', 'later'])
    await waitUntil(async () => (await highWatermarkOf(2)) === 3, 'the follower knows what is acknowledged')
    await cluster.stop(2)
    await cluster.stop()
    putBack()
    cluster.restoreStopped(backup)
    await cluster.start(1, 3)
    await client.write('orders', 0, ['other'])
    await cluster.start(2)
    await waitUntil(async () => (await problems()).length > 0, 'the loss is reported')
    const [problem] = await problems()
    expect(problem).toMatchObject({
      kind: 'records-lost',
      text: 'acknowledged records are lost: offsets 1 to 2 of orders-0',
    })
    await cluster.stop(2)
    await cluster.start(2)
    expect(await problems()).toEqual([problem])
    expect(await printedBy(commandsIn(problem!))).toEqual(['late', 'later'])
    const commands = runbookCommands('the leader lacks').map((line) =>
      line.replace('/home/kafka/logs', `'${cluster.logDir(2)}'`).replaceAll('100.log', '001.log'),
    )
    expect(await printedBy(commands)).toEqual(['late', 'later'])
    rmSync(`${cluster.logDir(2)}/orders-0/00000000000000000001.log.lost`)
    expect(await problems()).toEqual([])
  },
  TIMEOUT_MS,
)

test(
  'after an unclean election, the last batch of a replica that was passed over is reported',
  async () => {
    await client.createTopic('orders', { assignment: [[2, 1]], configs: { 'min.insync.replicas': '1' } })
    await client.waitForIsr('orders', 2)
    await cluster.stop(1)
    await client.write('orders', 0, ['last'])
    await cluster.stop(2)
    // A crash would have left this checkpoint, which is up to 5 s old.
    writeFileSync(path.join(cluster.logDir(2), 'replication-offset-checkpoint'), '0\n1\norders 0 0\n')
    await cluster.start(1)
    const election = `--bootstrap-server ${cluster.address(1)} --election-type unclean --topic orders --partition 0`
    await obey(`kafka-leader-election ${election}`, cwd)
    await client.write('orders', 0, ['other'])
    await cluster.start(2)
    await waitUntil(async () => (await problems()).length > 0, 'the loss is reported')
    const [problem] = await problems()
    expect(problem).toMatchObject({
      kind: 'records-set-aside',
      text: 'records that may have been acknowledged are set aside: offsets 0 to 0 of orders-0',
    })
    expect(await printedBy(commandsIn(problem!))).toEqual(['last'])
  },
  TIMEOUT_MS,
)

describe('an unclean election', () => {
  const ENABLED = { 'unclean.leader.election.enable': 'true' }
  const LOST = {
    kind: 'records-lost',
    about: 'unclean-election',
    text: 'records may be lost after an unclean election: orders-0 from offset 1 on',
  }

  /** Broker 1 has the first record. Brokers 2 and 3 have all. Then all are stopped. */
  async function leaveBehind(later: string[], configs = {}): Promise<void> {
    await client.createTopic('orders', {
      assignment: [[3, 2, 1]],
      configs: { 'min.insync.replicas': '2', ...configs },
    })
    await client.waitForIsr('orders', 3)
    await client.write('orders', 0, ['first'])
    await cluster.stop(1)
    for (const value of later) await client.write('orders', 0, [value])
    await cluster.stop(2)
    await cluster.stop(3)
  }

  function emptyDisks(...ids: number[]): void {
    for (const id of ids) rmSync(cluster.logDir(id), { recursive: true })
  }

  async function elect(): Promise<void> {
    const election = `--bootstrap-server ${cluster.address(1)} --election-type unclean --topic orders --partition 0`
    await obey(`kafka-leader-election ${election}`, cwd)
  }

  async function reported() {
    await waitUntil(async () => (await problems()).length > 0, 'the loss is reported')
    return problems()
  }

  test(
    'is reported if both in-sync disks came back empty, until the topic is deleted',
    async () => {
      await leaveBehind(['lost'])
      emptyDisks(2, 3)
      await cluster.start(...ALL)
      await elect()
      expect(await reported()).toMatchObject([LOST])
      await client.waitForIsr('orders', 3)
      await cluster.stop(1)
      await cluster.start(1)
      expect(await reported()).toMatchObject([LOST])
      await obey(`kafka-topics --bootstrap-server ${cluster.address(1)} --delete --topic orders`, cwd)
      await waitUntil(async () => (await problems()).length === 0, 'the finding ends')
    },
    TIMEOUT_MS,
  )

  test.each([
    ['empty', [2, 3]],
    ['with their records', []],
  ])(
    'by the setting is reported when the in-sync replicas return %s',
    async (_how, emptied) => {
      await leaveBehind(['lost'], ENABLED)
      emptyDisks(...emptied)
      await cluster.start(1)
      await waitUntil(async () => (await client.partitions('orders'))[0]?.leader === 1, 'broker 1 leads')
      await cluster.start(2, 3)
      expect(await reported()).toMatchObject([LOST])
    },
    TIMEOUT_MS,
  )

  test(
    'of an only replica with an empty disk is reported',
    async () => {
      await client.createTopic('orders', { assignment: [[2]], configs: ENABLED })
      await client.write('orders', 0, ['lost'])
      await cluster.stop(2)
      emptyDisks(2)
      await cluster.start(2)
      expect(await reported()).toMatchObject([{ ...LOST, text: LOST.text.replace('offset 1', 'offset 0') }])
    },
    TIMEOUT_MS,
  )

  test.each([
    ['is undone', ['kept'], 1],
    ['has lost nothing', [], 1],
    ['finds an eligible replica', ['kept'], 2],
  ])(
    'that %s is not reported, although one disk came back empty',
    async (_what, later, first) => {
      await leaveBehind(later)
      emptyDisks(3)
      await cluster.start(first)
      if (first === 1) await elect()
      await cluster.start(3)
      await client.waitForIsr('orders', 2)
      await cluster.start(3 - first)
      await client.waitForIsr('orders', 3)
      expect(await client.readAll('orders', 0)).toEqual(['first', ...later])
      expect(await problems()).toEqual([])
    },
    TIMEOUT_MS,
  )
})
