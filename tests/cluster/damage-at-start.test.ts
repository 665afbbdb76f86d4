/** The only in-sync replica is killed, and finds acknowledged records damaged or removed when it starts. */
import { cpSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const TIMEOUT_MS = 120_000
const newPath = tempFolder()
let cluster: InProcessCluster
let client: WireClient

beforeEach(async () => {
  cluster = new InProcessCluster(newPath('cluster'), {
    'log.flush.interval.messages': '1',
    'auto.leader.rebalance.enable': 'false',
  })
  await cluster.start(1, 2)
  client = new WireClient([cluster.address(1)])
}, TIMEOUT_MS)

afterEach(async () => {
  await client.close()
  await cluster.stop()
}, TIMEOUT_MS)

/** Broker 2 has the first four records of `t`, unless it has no replica. Returns the segment of broker 1, which is killed. */
async function killed(replicas: number[]): Promise<string> {
  await client.createTopic('t', { assignment: [replicas], configs: { 'min.insync.replicas': '1' } })
  await client.waitForIsr('t', replicas.length)
  for (const value of 'abcd') await client.write('t', 0, [value])
  await cluster.stop(2)
  await client.waitForIsr('t', 1)
  await client.write('t', 0, ['e'])
  const left = newPath('left')
  cpSync(cluster.logDir(1), left, { recursive: true })
  await cluster.stop(1)
  rmSync(cluster.logDir(1), { recursive: true })
  renameSync(left, cluster.logDir(1))
  return `${cluster.logDir(1)}/t-0/${'0'.repeat(20)}.log`
}

function damageFirstBatch(file: string): void {
  const bytes = readFileSync(file)
  bytes[splitBatches(bytes)[0]!.sizeBytes - 2]! ^= 4
  writeFileSync(file, bytes)
}

const logged = (text: string): boolean => cluster.log.lines.some(({ msg }) => msg.includes(text))

test(
  'a replica that was out of sync supplies the damaged batch, and truncates nothing',
  async () => {
    damageFirstBatch(await killed([1, 2]))
    await cluster.start(1, 2)
    await waitUntil(() => logged('copied missing records'), 'the batch is copied', 60_000)
    await client.waitForIsr('t', 2)
    await client.write('t', 0, ['f'])
    expect((await client.readAll('t', 0)).join('')).toBe('abcdef')
    expect([logged('truncates below'), logged('records are lost')]).toEqual([false, false])
  },
  TIMEOUT_MS,
)

test.each<[string, (file: string) => void, number]>([
  ['a damaged batch', damageFirstBatch, 1],
  [
    'a young segment',
    (file) => globSync(file.replace(/(\d+)\.log$/, '*$1*')).forEach((one) => rmSync(one)),
    5,
  ],
])(
  'the only replica reports %s as lost, and uses no offset twice',
  async (_what, harm, endOffset) => {
    harm(await killed([1]))
    await cluster.start(1)
    await waitUntil(() => logged('records are lost'), 'the loss is reported', 60_000)
    const report = cluster.log.lines.find(({ msg }) => msg.startsWith('records are lost'))
    expect(report?.fields).toMatchObject({ offset: 0, endOffset })
    await client.write('t', 0, ['f'])
    const last = globSync(`${cluster.logDir(1)}/t-0/*.log`)
      .toSorted()
      .at(-1)!
    expect(splitBatches(readFileSync(last)).at(-1)!.baseOffset).toBe(5)
  },
  TIMEOUT_MS,
)
