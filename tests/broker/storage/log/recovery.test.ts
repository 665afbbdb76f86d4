/** What recovery rebuilds from the batches is right, even if a leader epoch is damaged or only some segments are read. */
import { splitBatches } from '../../../../common/protocol/record-batch.ts'
import { readLogDirectory } from '../../../../broker/storage/directories/directory-reading.ts'
import type { LogManager } from '../../../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../../../broker/storage/log/partition-log.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { clientBatch, openLogs, smallSegments, storageConfig, TOPIC_ID } from '../../../support/log-scene.ts'
import { marker, producerBatch } from '../../../support/transactions.ts'

const DIRECTORY = '/logs'
const EPOCH_AT = 12
const TOO_HIGH = 0xff_0005
/** The leader epoch of each offset. */
const EPOCHS = [3, 3, 3, 5, 5, 5, 8, 8, 8]

let files: CrashingFiles
let manager: LogManager
let log: PartitionLog

beforeEach(async () => {
  files = new CrashingFiles()
  manager = await openLogs(DIRECTORY, files)
  log = await manager.create('t', 0, TOPIC_ID, storageConfig.topic(new Map()))
})

afterEach(() => manager.close())

async function append(epochs: readonly number[]): Promise<void> {
  for (const epoch of epochs) await log.appendAsLeader(clientBatch(['v']), epoch)
}

async function open(): Promise<void> {
  manager = await openLogs(DIRECTORY, files)
  log = manager.get('t', 0)!
}

/** Makes the end of the log its recovery point. */
async function restart(): Promise<void> {
  await manager.close()
  await open()
}

/** Everything that was written stays, as after `kill -9`. */
function kill(): void {
  files = files.afterCrash(() => 0.999)
}

function damageEpoch(offset: number, epoch: number): void {
  const { path } = log.segments()[0]!
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(epoch)
  files.open(path).write([bytes], splitBatches(files.readFile(path)!)[offset]!.position + EPOCH_AT)
}

function removeFirstIndex(): void {
  files.remove(log.segments()[0]!.path.replace(/\.log$/, '.index'))
}

const epochsOfLog = (): number[] => Array.from({ length: log.logEndOffset }, (_, at) => log.epochAt(at))
const lastEpochOnDisk = (): number => readLogDirectory(files, DIRECTORY).partitions[0]!.lastEpoch

describe.each([
  ['too high', TOO_HIGH],
  ['negative', -TOO_HIGH],
])('a leader epoch that is %s', (_name, epoch) => {
  test.each([...EPOCHS.keys()])('changes no epoch of a flushed log (offset %d)', async (offset) => {
    await append(EPOCHS)
    await restart()
    kill()
    damageEpoch(offset, epoch)
    expect(lastEpochOnDisk()).toBe(8)
    await open()
    expect(epochsOfLog()).toEqual(EPOCHS)
  })

  test.each([1, 4, 7])('changes no epoch of a log that was never flushed (offset %d)', async (offset) => {
    await append(EPOCHS)
    kill()
    damageEpoch(offset, epoch)
    expect(lastEpochOnDisk()).toBe(8)
    await open()
    expect(epochsOfLog()).toEqual(EPOCHS)
  })

  test('is not reported as the last epoch of a closed log', async () => {
    await append(EPOCHS)
    await manager.close()
    damageEpoch(8, epoch)
    expect(lastEpochOnDisk()).toBe(8)
    await open()
  })
})

test.each([
  [2, [3, 3, 5, 5, 5, 5, 8, 8, 8]],
  [3, EPOCHS],
])('an unflushed batch with too high an epoch gets that of the next batch (offset %d)', async (at, found) => {
  await append(EPOCHS)
  kill()
  damageEpoch(at, TOO_HIGH)
  await open()
  expect(epochsOfLog()).toEqual(found)
})

test('finds unflushed epochs that have a single batch', async () => {
  await append([1])
  await restart()
  await append([2, 4, 6])
  kill()
  await open()
  expect(epochsOfLog()).toEqual([1, 2, 4, 6])
})

test('finds all epochs of a flushed log whose checkpoint is missing', async () => {
  await append([...EPOCHS, 9])
  await restart()
  kill()
  files.remove(`${log.directory}/leader-epoch-checkpoint`)
  await open()
  expect(epochsOfLog()).toEqual([...EPOCHS, 9])
})

describe('a log whose first segment has lost its index', () => {
  beforeEach(() => log.updateConfig(smallSegments))

  test('keeps the epochs of later segments', async () => {
    const epochs = EPOCHS.flatMap((epoch) => [epoch, epoch, epoch])
    await append(epochs)
    await manager.close()
    removeFirstIndex()
    await open()
    expect(epochsOfLog()).toEqual(epochs)
  })

  test('hides an aborted transaction that begins in a segment that recovery does not read', async () => {
    await append(EPOCHS)
    const producer = { producerId: 7, epoch: 0 }
    const batch = producerBatch(['v'], { ...producer, sequence: 0, isTransactional: true })
    const { baseOffset } = await log.appendAsLeader(batch, 8)
    await append(EPOCHS.map(() => 8))
    await log.appendAsLeader(marker('abort', producer), 8, { origin: 'coordinator' })
    await restart()
    kill()
    removeFirstIndex()
    await open()
    expect(log.abortedTransactions(0, log.logEndOffset)).toMatchObject([{ firstOffset: baseOffset }])
  })
})
