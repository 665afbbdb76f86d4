/**
 * The log writes a very large batch over several turns of the event loop. It then has the whole batch or nothing of
 * it.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import type { LogManager } from '../../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../../broker/storage/log/partition-log.ts'
import { CrashingFiles } from '../../support/crashing-files.ts'
import { FullFiles } from '../../support/full-files.ts'
import { clientBatch, openLogs, storageConfig, TOPIC_ID, valuesOf } from '../../support/log-scene.ts'

const MIB = 1024 ** 2
const LARGE = encodeBatch(
  Array.from({ length: 30 }, (_, index) => ({ timestamp: 1, key: null, value: Buffer.alloc(MIB, index) })),
)
const SETTINGS = storageConfig.topic(
  new Map([
    ['max.message.bytes', String(100 * MIB)],
    ['segment.bytes', String(500 * MIB)],
  ]),
)

let files: FullFiles
let manager: LogManager
let log: PartitionLog

async function open(): Promise<void> {
  manager = await openLogs('/logs', files)
  log = manager.get('t', 0) ?? (await manager.create('t', 0, TOPIC_ID, SETTINGS))
}

beforeEach(async () => {
  files = new FullFiles(new CrashingFiles())
  await open()
})

/** Starts to append a large batch. Resolves when only a part of it is in the file, while the append continues. */
async function beginLargeAppend(): Promise<{ readonly appended: Promise<unknown> }> {
  await log.appendAsLeader(clientBatch(['before']), 1)
  const { path, sizeBytes } = log.segments()[0]!
  const appended = log.appendAsLeader(Buffer.from(LARGE), 1)
  appended.catch(() => {})
  while (files.stat(path)!.sizeBytes === sizeBytes) await nextTurn()
  expect(files.stat(path)!.sizeBytes).toBeLessThan(sizeBytes + LARGE.length)
  expect(log.logEndOffset).toBe(1)
  return { appended }
}

const readAll = (): Buffer =>
  log.read(1, 100 * MIB, { upTo: log.logEndOffset, minOneBatch: true }).records.subarray(61)

test('readers see a large batch only when it is complete, and later appends follow it', async () => {
  const { appended } = await beginLargeAppend()
  const next = log.appendAsLeader(clientBatch(['after']), 1)
  await appended
  await expect(next).resolves.toMatchObject({ baseOffset: 31 })
  expect(
    readAll()
      .subarray(0, LARGE.length - 61)
      .equals(LARGE.subarray(61)),
  ).toBe(true)
  await manager.close()
})

test('a log that closes during a large append completes it first', async () => {
  await beginLargeAppend()
  await manager.close()
  await open()
  expect(log.logEndOffset).toBe(31)
  expect(readAll().equals(LARGE.subarray(61))).toBe(true)
  await manager.close()
})

test('a disk that fills up during a large append keeps no part of it', async () => {
  const { appended } = await beginLargeAppend()
  files.isFull = true
  await expect(appended).rejects.toThrow('KAFKA_STORAGE_ERROR')
  const [segment] = log.segments()
  expect(files.stat(segment!.path)!.sizeBytes).toBe(segment!.sizeBytes)
  expect(valuesOf(log)).toEqual([{ offset: 0, value: 'before' }])
  files.isFull = false
  await manager.close()
})
