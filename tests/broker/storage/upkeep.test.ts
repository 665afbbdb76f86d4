/**
 * Background work of a log: flushes, checkpoints, and forgetting idle producers. Also what it costs to open a log.
 */
import { loadConfig } from '../../../broker/config/config.ts'
import type { LogManager } from '../../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../../broker/storage/log/partition-log.ts'
import { CrashingFiles } from '../../support/crashing-files.ts'
import {
  clientBatch,
  NO_SYNC,
  openLogs,
  smallSegments,
  storageConfig,
  TOPIC_ID,
} from '../../support/log-scene.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { producerBatch } from '../../support/transactions.ts'
import { waitUntil } from '../../support/wait-until.ts'

const DIRECTORY = '/logs'
const DAY_MS = 86_400_000

let files: CrashingFiles
let clock: ManualClock
let manager: LogManager
let log: PartitionLog

beforeEach(async () => {
  files = new CrashingFiles()
  clock = new ManualClock()
  manager = await openLogs(DIRECTORY, files, { clock })
  log = await manager.create('t', 0, TOPIC_ID, smallSegments)
})

afterEach(() => manager.close())

const settle = async (): Promise<void> => {
  for (let turn = 0; turn < 50; turn++) await Promise.resolve()
}

test('flushes every flush.messages records before it answers the append that completes them', async () => {
  log.updateConfig(storageConfig.topic(new Map([['flush.messages', '3']])))
  await log.appendAsLeader(clientBatch(['a', 'b']), 1)
  expect(log.durableOffset).toBe(0)
  await log.appendAsLeader(clientBatch(['c']), 1)
  expect(log.durableOffset).toBe(3)
})

test('flush.messages also applies to followers, so that the leader counts only flushed records', async () => {
  log.updateConfig(storageConfig.topic(new Map([['flush.messages', '1']])))
  await log.appendAsFollower(clientBatch(['a', 'b']))
  expect(log.durableOffset).toBe(2)
})

test('flushes records when they are flush.ms old', async () => {
  log.updateConfig(storageConfig.topic(new Map([NO_SYNC, ['flush.ms', '1000']])))
  for (const end of [1, 2]) {
    await log.appendAsLeader(clientBatch(['a']), 1)
    clock.advance(999)
    await settle()
    expect(log.recoveryPoint).toBe(end - 1)
    clock.advance(1)
    await settle()
    expect(log.recoveryPoint).toBe(end)
  }
})

test('flush.ms defaults to log.flush.interval.ms, or else to log.flush.scheduler.interval.ms', () => {
  const flushMs = (lines: string): number =>
    loadConfig(`node.id=1\nquorum.connect=embedded:/unused\n${lines}`).topic(new Map()).get('flush.ms')
  expect(flushMs('log.flush.scheduler.interval.ms=2000')).toBe(2000)
  expect(flushMs('log.flush.scheduler.interval.ms=2000\nlog.flush.interval.ms=500')).toBe(500)
})

test('flushes a rolled segment in the background, and then updates the recovery point checkpoint', async () => {
  for (let index = 0; index < 9; index++) await log.appendAsLeader(clientBatch(['v']), 1)
  await waitUntil(() => log.recoveryPoint >= 8, 'the first segment is flushed')
  const checkpoint = (): string =>
    files.readFile(`${DIRECTORY}/recovery-point-offset-checkpoint`)?.toString() ?? ''
  const flushed = log.recoveryPoint
  clock.advance(60_000)
  await waitUntil(() => checkpoint().includes('t 0'), 'the checkpoint has the partition')
  expect(checkpoint()).toBe(`0\n1\nt 0 ${flushed}\n`)
})

test('forgets a producer after a day without appends, unless its transaction is open', async () => {
  const timestamp = clock.now()
  await log.appendAsLeader(producerBatch(['a'], { producerId: 1, sequence: 0, timestamp }), 1)
  await log.appendAsLeader(
    producerBatch(['b'], { producerId: 2, sequence: 0, timestamp, isTransactional: true }),
    1,
  )
  const known = (): number[] => log.producers.active().map(({ producerId }) => producerId)
  clock.advance(DAY_MS - 1)
  expect(known()).toEqual([1, 2])
  clock.advance(600_000)
  expect(known()).toEqual([2])
  const late = producerBatch(['c'], { producerId: 1, sequence: 77, timestamp: clock.now() })
  expect((await log.appendAsLeader(late, 1)).duplicate).toBe(false)
})

test('after a clean stop, opens logs without changing them or reading closed segments', async () => {
  for (let index = 0; index < 30; index++) await log.appendAsLeader(clientBatch(['v']), index)
  expect(log.segments().length).toBeGreaterThan(3)
  await manager.close()
  const opened: string[] = []
  const open = files.open.bind(files)
  files.open = (path, options) => {
    opened.push(path)
    return open(path, options)
  }
  const before = files.changeCount
  manager = await openLogs(DIRECTORY, files, { clock })
  log = manager.get('t', 0)!
  // The two changes are the removal of the clean-shutdown mark and a sync of the directory.
  expect(files.changeCount - before).toBeLessThanOrEqual(2)
  const last = String(log.segments().at(-1)!.baseOffset).padStart(20, '0')
  expect(opened.filter((path) => path.includes('/t-0/0') && !path.includes(last))).toEqual([])
  expect(log.logEndOffset).toBe(30)
})

test('closes only some logs at a time, because each one keeps files open during its flush', async () => {
  const slow = new CrashingFiles()
  let [syncing, most] = [0, 0]
  const open = slow.open.bind(slow)
  slow.open = (path, options) => {
    const file = open(path, options)
    const sync = file.sync.bind(file)
    return Object.assign(file, {
      sync: async () => {
        syncing += 1
        most = Math.max(most, syncing)
        await new Promise(setImmediate)
        await sync()
        syncing -= 1
      },
    })
  }
  const many = await openLogs(DIRECTORY, slow, { clock })
  for (let partition = 0; partition < 100; partition++) {
    const each = await many.create('t', partition, TOPIC_ID, smallSegments)
    await each.appendAsLeader(clientBatch(['a']), 1)
  }
  most = 0
  await many.close()
  expect(most).toBeGreaterThan(1)
  expect(most).toBeLessThan(50)
  const again = await openLogs(DIRECTORY, slow, { clock })
  expect(again.get('t', 99)?.logEndOffset).toBe(1)
  await again.close()
})
