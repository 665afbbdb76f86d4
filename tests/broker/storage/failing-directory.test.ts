/** Logs on disks that fail or fill up while the broker uses them. */
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import type { DirectoryLoss } from '../../../broker/storage/directories/directory-view.ts'
import type { LogManager, LogManagerOptions } from '../../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../../broker/storage/log/partition-log.ts'
import { FaultyFiles, type Operation } from '../../support/faulty-files.ts'
import {
  clientBatch,
  NO_SYNC,
  openLogs,
  smallSegments,
  storageConfig,
  TOPIC_ID,
  valuesOf,
} from '../../support/log-scene.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { settle } from '../../support/replication-scene.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { marker, producerBatch } from '../../support/transactions.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()
const topicConfig = storageConfig.topic(new Map())

let files: FaultyFiles
let clock: ManualClock
let dirs: [string, string]
let logs: LogManager
let losses: DirectoryLoss[]
let freeBytes: number

async function open(more: Partial<LogManagerOptions> = {}): Promise<LogManager> {
  const measure = () => Promise.resolve({ fileSystem: 'x', totalBytes: 2 ** 40, usableBytes: freeBytes })
  const opened = await openLogs('', files, { dirs, clock, measure, ...more })
  opened.onOffline((loss) => losses.push(loss))
  return opened
}

beforeEach(async () => {
  files = new FaultyFiles()
  clock = new ManualClock()
  const root = newPath('disks')
  mkdirSync(root)
  dirs = [path.join(root, 'a'), path.join(root, 'b')]
  losses = []
  freeBytes = 2 ** 40
  logs = await open()
})

afterEach(async () => {
  files.heal()
  await logs.close()
})

const create = (partition: number, config = topicConfig): Promise<PartitionLog> =>
  logs.create('t', partition, TOPIC_ID, config)

const append = (log: PartitionLog, ...values: string[]) => log.appendAsLeader(clientBatch(values), 0)

function sequenced(value: string, baseSequence: number): Buffer {
  const record = { timestamp: 1_700_000_000_000, key: null, value: Buffer.from(value) }
  return encodeBatch([record], { producerId: 7, producerEpoch: 0, baseSequence })
}

function noted(dir: string): string {
  const file = path.join(dir, '.complete-since')
  return existsSync(file) ? readFileSync(file, 'utf8') : ''
}

const texts = (log: PartitionLog): string[] => valuesOf(log).map(({ value }) => value)

const STORAGE_ERROR = expect.objectContaining({ error: 'KAFKA_STORAGE_ERROR' })

/** Frees space, and lets the broker measure it. */
async function spaceReturns(): Promise<void> {
  files.heal()
  clock.advance(10_000)
  await settle()
}

test.each(['EMFILE', 'ENFILE'])(
  'refuses new logs without file descriptors (%s), and keeps the directory online',
  async (code) => {
    const log = await create(0)
    await append(log, 'kept')
    for (const dir of dirs) files.fail(dir, code, ['open'])
    await expect(create(1)).rejects.toEqual(STORAGE_ERROR)
    files.heal()
    await append(await create(1), 'later')
    await append(log, 'later')
    expect(texts(log)).toEqual(['kept', 'later'])
    expect(losses).toEqual([])
  },
)

test('retries a flush that failed for lack of file descriptors', async () => {
  const log = await create(0, storageConfig.topic(new Map([NO_SYNC])))
  await log.flush()
  await append(log, 'kept')
  const records = path.join(log.directory, '00000000000000000000.log')
  files.fail(records, 'EMFILE', ['sync'])
  await expect(log.flush()).rejects.toEqual(STORAGE_ERROR)
  expect(losses).toEqual([])
  // Only another attempt to flush can get this error.
  files.fail(records, 'EIO', ['sync'])
  await expect(log.flush()).rejects.toEqual(STORAGE_ERROR)
  expect(losses).toHaveLength(1)
})

test.each([
  ['EIO', 1],
  ['EMFILE', 0],
])('the first append after a start opens the log, and %s there is a storage error', async (code, lost) => {
  await append(await create(0), 'kept')
  await logs.close()
  logs = await open()
  const log = logs.get('t', 0)!
  files.fail(log.directory, code, ['open'])
  await expect(append(log, 'refused')).rejects.toEqual(STORAGE_ERROR)
  expect(losses).toHaveLength(lost)
})

test.each(['ENOSPC', 'EMFILE'])(
  'an abort marker that cannot create the transaction index (%s) aborts the transaction when it is sent again',
  async (code) => {
    const log = await create(0)
    const producer = { producerId: 7, epoch: 0 }
    await log.appendAsLeader(
      producerBatch(['aborted'], { ...producer, sequence: 0, isTransactional: true }),
      0,
    )
    const abort = () => log.appendAsLeader(marker('abort', producer), 0, { origin: 'coordinator' })
    files.fail(path.join(log.directory, '00000000000000000000.txnindex'), code, ['open'])
    const sameTurn = await Promise.allSettled([append(log, 'refused'), abort()])
    await spaceReturns()
    await abort()
    expect(log.abortedTransactions(0, log.logEndOffset)).toMatchObject([{ producerId: 7, firstOffset: 0 }])
    expect(sameTurn).toMatchObject([{ reason: STORAGE_ERROR }, { reason: STORAGE_ERROR }])
    expect([log.logEndOffset, losses]).toEqual([2, []])
  },
)

/** A flushed log with one record in each of the leader epochs 0 to 19, in several segments. */
async function logOfEpochs(): Promise<PartitionLog> {
  const log = await create(0, smallSegments)
  for (let epoch = 0; epoch < 20; epoch += 1) await log.appendAsLeader(clientBatch([`${epoch}`]), epoch)
  log.updateHighWatermark(20)
  await log.flush()
  return log
}

const CUTS: [string, (log: PartitionLog) => Promise<void>][] = [
  ['a truncation', (log) => log.truncateTo(2)],
  ['a new beginning', (log) => log.truncateFullyAndStartAt(2)],
]

test.each(CUTS)('%s that stops halfway takes the directory offline', async (_what, cut) => {
  const log = await logOfEpochs()
  files.fail(log.segments()[0]!.path, 'EMFILE', ['truncate', 'remove'])
  await expect(cut(log)).rejects.toEqual(STORAGE_ERROR)
  expect(losses).toHaveLength(1)
})

test('a truncation that cannot open its segment changes nothing', async () => {
  const log = await logOfEpochs()
  for (const segment of log.segments()) segment.close()
  files.fail(log.directory, 'EMFILE', ['open'])
  await expect(log.truncateTo(2)).rejects.toEqual(STORAGE_ERROR)
  expect([log.logEndOffset, losses]).toEqual([20, []])
})

test.each(CUTS)('%s stores the lower recovery point when it is repeated', async (_what, cut) => {
  const log = await logOfEpochs()
  const checkpoint = path.join(path.dirname(log.directory), 'recovery-point-offset-checkpoint')
  await log.markCompacted(0)
  files.fail(checkpoint, 'ENOSPC', ['write'])
  await expect(cut(log)).rejects.toEqual(STORAGE_ERROR)
  await expect(cut(log)).rejects.toEqual(STORAGE_ERROR)
  expect(log.logEndOffset).toBe(20)
  await spaceReturns()
  await cut(log)
  expect(readFileSync(checkpoint, 'utf8')).toContain('t 0 0\n')
})

test.each(CUTS)('%s counts even if the leader epochs find no space', async (_what, cut) => {
  const log = await logOfEpochs()
  files.fail(path.join(log.directory, 'leader-epoch-checkpoint'), 'ENOSPC', ['open'])
  await expect(cut(log)).rejects.toEqual(STORAGE_ERROR)
  expect([log.logEndOffset, log.highWatermark, losses]).toEqual([2, 2, []])
  await spaceReturns()
  await log.appendAsLeader(clientBatch(['later']), 20)
  await logs.close()
  logs = await open()
  expect([logs.get('t', 0)!.logEndOffset, logs.get('t', 0)!.epochAt(2)]).toEqual([3, 20])
})

test.each<[string, string, (log: PartitionLog) => unknown]>([
  ['retention', 't-0/leader-epoch-checkpoint', (log) => log.removeSegmentsBefore(10, 'test')],
  ['the start of a compaction', 't-0/', (log) => log.newCleanedSegment(0)],
  [
    'the end of a compaction',
    't-0/leader-epoch-checkpoint',
    (log) => log.replaceSegments(log.segments().slice(0, 1), [log.newCleanedSegment(0)]),
  ],
  ['closing a log', 't-0/', (log) => log.close()],
  ['a new log', 't-2/0', () => create(2)],
])('%s on a full disk leaves the directory online', async (_what, refused, act) => {
  const log = await logOfEpochs()
  await create(1)
  await log.appendAsLeader(clientBatch(['in a new epoch']), 20)
  files.fail(path.join(path.dirname(log.directory), refused), 'ENOSPC', ['open'])
  await expect(async () => act(log)).rejects.toEqual(STORAGE_ERROR)
  expect(losses).toEqual([])
})

test('an append to a file that cannot be opened again leaves the directory online', async () => {
  const log = await logOfEpochs()
  await append(log, 'in a segment with room')
  await log.flush()
  log.segments().at(-1)!.close()
  log.updateConfig(topicConfig)
  files.fail(log.directory, 'EMFILE', ['open'])
  await expect(append(log, 'refused')).rejects.toEqual(STORAGE_ERROR)
  files.heal()
  expect(await append(log, 'later')).toMatchObject({ baseOffset: 21 })
})

test('a move that fails after its copy has got the name of the log leaves no second log', async () => {
  const log = await create(0)
  await append(log, 'kept')
  const other = dirs.find((dir) => !log.directory.startsWith(dir))!
  await logs.moves.createFuture(log, logs.moves.target(other))
  files.fail(path.join(other, 't-0/'), 'EMFILE')
  await expect(logs.moves.promote(log)).rejects.toEqual(STORAGE_ERROR)
  expect([existsSync(path.join(other, 't-0')), losses]).toEqual([false, []])
  expect(existsSync(path.join(log.directory, 'moving-to'))).toBe(false)
  expect(texts(log)).toEqual(['kept'])
})

test('the start fails if file descriptors run out before all logs are open', async () => {
  await append(await create(0), 'kept')
  await logs.close()
  // After a clean stop, files are opened only when they are used.
  for (const dir of dirs) rmSync(path.join(dir, '.kafka_cleanshutdown'), { force: true })
  files.fail(path.dirname(dirs[0]), 'ENFILE', ['open'])
  await expect(open()).rejects.toMatchObject({ cause: { code: 'ENFILE' } })
  files.heal()
  logs = await open()
  expect(texts(logs.get('t', 0)!)).toEqual(['kept'])
})

test('a failed directory is not complete when it works again, even if it could not be marked', async () => {
  await logs.confirmComplete(5)
  expect(logs.completeSince()).toBe(5)
  const log = await create(0)
  const failing = path.dirname(log.directory)
  files.fail(failing, 'EIO')
  await expect(append(log, 'lost')).rejects.toEqual(STORAGE_ERROR)
  const other = dirs.find((dir) => dir !== failing)!
  await waitUntil(() => noted(other).includes(failing), 'the other directory says so')
  // The broker is killed, and restarts before an operator has checked the disk.
  files.heal()
  const restarted = async (): Promise<void> => {
    await logs.close()
    logs = await open()
  }
  await restarted()
  expect(logs.completeSince()).toBeUndefined()
  await logs.confirmComplete(9)
  await restarted()
  expect(logs.completeSince()).toBe(9)
})

test('a directory is not complete if a log ends below its high watermark', async () => {
  const { directory } = await create(0)
  await logs.confirmComplete(5)
  await logs.close()
  writeFileSync(path.join(path.dirname(directory), 'replication-offset-checkpoint'), '0\n1\nt 0 1\n')
  logs = await open()
  expect(logs.completeSince()).toBeUndefined()
})

describe('a disk that fills up', () => {
  test('refuses an append without changing the file, and accepts appends when there is space', async () => {
    const log = await create(0)
    await append(log, 'kept')
    const file = path.join(log.directory, '00000000000000000000.log')
    const before = statSync(file).size
    files.limitSpace(log.directory, 30)
    await expect(append(log, 'too much')).rejects.toEqual(STORAGE_ERROR)
    expect(statSync(file).size).toBe(before)
    await expect(append(log, 'too soon')).rejects.toEqual(STORAGE_ERROR)
    await expect(log.appendAsFollower(clientBatch(['too soon']))).rejects.toEqual(STORAGE_ERROR)
    expect(texts(log)).toEqual(['kept'])
    await spaceReturns()
    expect((await append(log, 'after')).baseOffset).toBe(1)
    expect(losses).toEqual([])
    await logs.close()
    logs = await open()
    expect(texts(logs.get('t', 0)!)).toEqual(['kept', 'after'])
  })

  test('lets an idempotent producer send a refused batch again', async () => {
    const log = await create(0)
    await log.appendAsLeader(sequenced('0', 0), 0)
    files.limitSpace(log.directory, 30)
    await expect(log.appendAsLeader(sequenced('1', 1), 0)).rejects.toEqual(STORAGE_ERROR)
    await spaceReturns()
    expect(await log.appendAsLeader(sequenced('1', 1), 0)).toMatchObject({ baseOffset: 1, duplicate: false })
    expect(await log.appendAsLeader(sequenced('1', 1), 0)).toMatchObject({ baseOffset: 1, duplicate: true })
    expect(texts(log)).toEqual(['0', '1'])
  })

  test('refuses all appends of one turn if they do not fit together', async () => {
    const log = await create(0)
    files.limitSpace(log.directory, 100)
    const results = await Promise.allSettled([append(log, 'a'), append(log, 'b'), append(log, 'c')])
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'rejected', 'rejected'])
    expect(log.logEndOffset).toBe(0)
  })

  test('keeps exactly the acknowledged records, wherever the space runs out', async () => {
    for (let bytes = 0; bytes < 1200; bytes += 37) {
      const partition = bytes
      const log = await create(partition, smallSegments)
      files.limitSpace(log.directory, bytes)
      const acknowledged: string[] = []
      for (let index = 0; index < 20; index += 1) {
        const value = `value ${index}`
        await append(log, value).then(
          () => acknowledged.push(value),
          () => {},
        )
        if (log.logEndOffset !== acknowledged.length)
          throw new Error(`${log.logEndOffset} after ${bytes} bytes`)
      }
      await spaceReturns()
      expect(losses).toEqual([])
      await append(log, 'after')
      expect(texts(log)).toEqual([...acknowledged, 'after'])
    }
    const expected = [...logs.logs()].map((log) => [log.partition, texts(log)])
    await logs.close()
    logs = await open()
    expect([...logs.logs()].map((log) => [log.partition, texts(log)])).toEqual(
      expect.arrayContaining(expected),
    )
  })

  test('refuses only client records when free space is below the reserve', async () => {
    const log = await create(0)
    freeBytes = -1
    clock.advance(10_000)
    await settle()
    await expect(append(log, 'client')).rejects.toEqual(STORAGE_ERROR)
    await log.appendAsLeader(clientBatch(['coordinator']), 0, { origin: 'coordinator' })
    expect(texts(log)).toEqual(['coordinator'])
    expect(losses).toEqual([])
  })

  test('leaves no files behind when it cannot create a partition', async () => {
    files.limitSpace(path.dirname(dirs[0]), 0)
    await expect(create(0)).rejects.toEqual(STORAGE_ERROR)
    expect(dirs.flatMap((dir) => readdirSync(dir).filter((name) => name.startsWith('t-')))).toEqual([])
    await spaceReturns()
    await append(await create(0), 'made')
  })
})

describe('a disk that fails', () => {
  const broken: [what: string, code: string, operations: Operation[], act: (log: PartitionLog) => unknown][] =
    [
      ['writing', 'EIO', ['write'], (log) => append(log, 'x')],
      ['writing, being read-only', 'EROFS', ['write'], (log) => append(log, 'x')],
      [
        'writing, and then cutting off what was written',
        'ENOSPC',
        ['write', 'truncate'],
        (log) => append(log, 'x'),
      ],
      ['reading', 'EIO', ['read'], async (log) => log.read(0, 1000, { upTo: 1, minOneBatch: true })],
      ['syncing', 'EIO', ['sync'], (log) => log.flush()],
      ['syncing for want of space', 'ENOSPC', ['sync'], (log) => log.flush()],
    ]

  test.each(broken)(
    'takes only its own directory offline when this fails: %s',
    async (_what, code, operations, act) => {
      const [first, second] = [await create(0), await create(1)]
      await append(first, 'one')
      // From now on, reads come from the file and not from memory.
      first.updateHighWatermark(1)
      files.fail(path.dirname(first.directory), code, operations)
      await expect(act(first)).rejects.toEqual(STORAGE_ERROR)
      expect(losses).toEqual([{ directory: path.dirname(first.directory), logs: [first], remaining: 1 }])
      expect(logs.get('t', 0)).toBeUndefined()
      await append(second, 'two')
      expect(path.dirname((await create(2)).directory)).toBe(path.dirname(second.directory))
      await expect(append(first, 'three')).rejects.toEqual(STORAGE_ERROR)
      const online = (await logs.describe()).filter(({ isOnline }) => isOnline)
      expect(online.map((directory) => directory.path)).toEqual([path.dirname(second.directory)])
    },
  )

  test('has lost no acknowledged records when it works again at the next start', async () => {
    const log = await create(0)
    await append(log, 'one')
    files.fail(path.dirname(log.directory), 'EIO')
    await expect(append(log, 'two')).rejects.toEqual(STORAGE_ERROR)
    await logs.close()
    files.heal()
    logs = await open()
    expect(texts(logs.get('t', 0)!)).toEqual(['one'])
  })
})

describe('at the start', () => {
  beforeEach(async () => {
    await append(await create(0), 'one')
    await append(await create(1), 'two')
    await logs.close()
  })

  test.each([
    ['cannot be read', 'EIO', undefined],
    ['is read-only', 'EROFS', ['write', 'remove', 'rename'] as const],
    ['has a file that cannot be read', 'EIO', ['read'] as const],
  ])('a directory that %s is offline, and the others serve', async (_what, code, operations) => {
    files.fail(dirs[0], code, operations)
    logs = await open()
    expect(logs.offlineAtStart).toEqual([dirs[0]])
    expect((await logs.describe()).map(({ isOnline }) => isOnline)).toEqual([false, true])
    const served = [...logs.logs()]
    expect(served.map(({ directory }) => path.dirname(directory))).toEqual([dirs[1]])
    await append(served[0]!, 'three')
    files.heal()
    await logs.close()
    logs = await open()
    expect([...logs.logs()].flatMap(texts).toSorted()).toEqual(['one', 'three', 'two'])
  })

  describe('a log directory that is suddenly empty', () => {
    const soleReplicas = () => [0, 1].map((partition) => ({ topic: 't', partition }))

    beforeEach(() => rmSync(dirs[0], { recursive: true }))

    test('is offline if it had the only replica of a partition, because it may not be mounted', async () => {
      logs = await open({ soleReplicas })
      expect(logs.offlineAtStart).toEqual([dirs[0]])
      expect(logs.healths[0]!.offlineReason).toContain('1 partitions that only this broker has (t-')
      await logs.close()
      writeFileSync(path.join(dirs[0], 'meta.properties'), 'version=1\n')
      logs = await open({ soleReplicas })
      expect(logs.offlineAtStart).toEqual([])
    })

    test('is used if other brokers have all its partitions', async () => {
      logs = await open({ soleReplicas: () => [] })
      expect(logs.offlineAtStart).toEqual([])
    })
  })

  test('the broker refuses to start without a usable log directory, and says why', async () => {
    files.fail(path.dirname(dirs[0]), 'EIO')
    await expect(open()).rejects.toThrow(
      `no log directory can be used: ${dirs[0]} is offline since ${dirs[0]} failed: EIO`,
    )
    files.heal()
    logs = await open()
    expect(logs.offlineAtStart).toEqual([])
  })
})
