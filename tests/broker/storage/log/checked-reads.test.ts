/** Changes each byte of a log in turn. Reads and the scrub must notice. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { LogManager } from '../../../../broker/storage/directories/log-manager.ts'
import type { Files } from '../../../../broker/storage/files.ts'
import { DamagedLogError } from '../../../../broker/storage/log/checked-search.ts'
import { findDamage, replaceDamaged } from '../../../../broker/storage/log/damage.ts'
import type { PartitionLog } from '../../../../broker/storage/log/partition-log.ts'
import { FRESH_MS } from '../../../../broker/storage/segment/fresh-bytes.ts'
import { type BatchView, splitBatches } from '../../../../common/protocol/record-batch.ts'
import { unpackSample } from '../../../promises/stored/samples.ts'
import { RELEASES } from '../../../support/former-release.ts'
import { batchesOf } from '../../../support/compacted-log.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { clientBatch, NO_SYNC, openLogs, storageConfig, TOPIC_ID } from '../../../support/log-scene.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { scrub } from '../../../support/scrub.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const ALL = { upTo: Infinity, minOneBatch: true }
const FIRST = `/logs/t-0/${'0'.repeat(20)}`
const newPath = tempFolder()
const clock = new ManualClock()
let files: Files
let manager: LogManager
let log: PartitionLog
let whole: BatchView[]

/** Five batches in a closed segment and two in the active one. Each has two records. */
beforeEach(async () => {
  files = new CrashingFiles()
  manager = await openLogs('/logs', files, { clock })
  log = await manager.create(
    't',
    0,
    TOPIC_ID,
    // A synced log would know that a torn last batch was acknowledged (durable-offset.test.ts).
    storageConfig.topic(new Map([NO_SYNC, ['index.interval.bytes', '100']])),
  )
  for (let index = 0; index < 7; index++) {
    await log.appendAsLeader(clientBatch(['a', `${index}`], clock.now() + 10 * index), index < 3 ? 2 : 3)
    await log.rollAt(10)
  }
  log.updateHighWatermark(log.logEndOffset)
  whole = batchesOf(log)
})

function flip(file: string, position: number, bits: number): void {
  files.open(file).write([Buffer.of(files.readFile(file)![position]! ^ bits)], position)
}

/** Makes the closed segment forget what it has learnt from its files, as a restart does. */
async function forget(): Promise<void> {
  await log.segments()[0]!.overwrite([], 0)
  log.segments()[0]!.forgetEnd()
}

/** Returns the offsets that cannot be read. Throws at a wrong result. */
function refusedOffsets(): number[] {
  const refused: number[] = []
  for (let offset = 13; offset >= 0; offset--) {
    try {
      const { records } = log.read(offset, 200, ALL)
      const right = Buffer.concat(whole.slice(offset >> 1).map(({ bytes }) => bytes))
      if (records.length === 0 || right.indexOf(records) !== 0)
        throw new Error(`wrong bytes at offset ${offset}`)
    } catch (error) {
      if (!(error instanceof DamagedLogError)) throw error
      refused.unshift(offset)
    }
  }
  return refused
}

test.each([0x01, 0x04, 0x80])(
  'no read returns or skips a batch with bit %i changed in any byte, and a repair restores it',
  async (bits) => {
    const good = Buffer.from(files.readFile(`${FIRST}.log`)!)
    for (let position = 0; position < good.length; position++) {
      flip(`${FIRST}.log`, position, bits)
      await forget()
      const index = Math.floor(position / whole[0]!.sizeBytes)
      const refused = refusedOffsets()
      const damage = findDamage(log, 0, Infinity)!
      expect([position, refused[0], refused.at(-1)! + 1]).toEqual([position, 2 * index, damage.endOffset])
      expect(await scrub(log, files)).toEqual([`offset ${2 * index}`])
      await replaceDamaged(log, damage, whole.slice(index))
      expect(files.readFile(`${FIRST}.log`)!.equals(good)).toBe(true)
    }
  },
  60_000,
)

test.each(['.index', '.timeindex'])(
  'a damaged %s misleads no read, and the scrub rebuilds it',
  async (suffix) => {
    await manager.close()
    const stopped = files as CrashingFiles
    for (let position = 0; position < stopped.readFile(FIRST + suffix)!.length; position++) {
      files = stopped.afterCrash(() => 0)
      flip(FIRST + suffix, position, position % 2 === 0 ? 0x80 : 0x04)
      log = (await openLogs('/logs', files, { clock })).get('t', 0)!
      expect(refusedOffsets()).toEqual([])
      expect(await scrub(log, files)).toEqual(['rebuilt a damaged index'])
      expect(await scrub(log, files)).toEqual([])
      expect(log.offsetForTimestamp(whole[3]!.baseTimestamp, Infinity)?.offset).toBe(6)
    }
  },
)

test('a search by time does not skip a batch with a damaged timestamp', () => {
  flip(`${FIRST}.log`, 3 * whole[0]!.sizeBytes + 35, 0x80)
  expect(() => log.offsetForTimestamp(whole[3]!.baseTimestamp, Infinity)).toThrow(DamagedLogError)
})

test('records that stay in the log for sendfile are checked, unless they were written a moment ago', async () => {
  const large = clientBatch(['x'.repeat(100_000)], clock.now())
  for (let count = 0; count < 4; count++) await log.appendAsLeader(Buffer.from(large), 3)
  const active = log.segments()[1]!
  flip(active.path, active.sizeBytes - 5, 1)
  expect(log.readOrLeave(14, 1e6, ALL).records).not.toHaveProperty('wasRead')
  clock.advance(FRESH_MS)
  expect(log.readOrLeave(14, 1e6, ALL).records).toMatchObject({ sizeBytes: 3 * large.length, endOffset: 17 })
  expect(() => log.readOrLeave(17, 1e6, ALL)).toThrow(DamagedLogError)
})

test.each([0x01, 0x04])('a start corrects bit %i in the offset of the last batch', async (bits) => {
  await manager.close()
  flip(log.segments()[1]!.path, whole[5]!.sizeBytes + 7, bits)
  log = (await openLogs('/logs', files, { clock })).get('t', 0)!
  expect([log.logEndOffset, refusedOffsets()]).toEqual([14, []])
})

test.each<[string, boolean, (file: string) => void]>([
  ['a damaged record', false, (file) => flip(file, 70, 1)],
  ['a damaged length', false, (file) => flip(file, 9, 1)],
  ['a torn write', true, (file) => files.open(file).truncate(files.stat(file)!.sizeBytes - 3)],
])('after recovery has cut off %s, the directory counts as complete: %s', async (_, isComplete, harm) => {
  await log.flush()
  files.open('/logs/.complete-since', { create: true }).write([Buffer.from('{"bootId":"b","revision":7}')], 0)
  harm(log.segments()[1]!.path)
  const reopened = await openLogs('/logs', files, { clock, bootId: 'b' })
  expect(reopened.completeSince() !== undefined).toBe(isComplete)
})

test('the scrub writes a batch again that only the page cache still has', async () => {
  const readDirect: Files['readDirect'] = async (file, position, sizeBytes) => {
    const bytes = Buffer.from(files.readFile(file)!)
    if (file === `${FIRST}.log`) bytes[70]! ^= 1
    return bytes.subarray(position, position + sizeBytes)
  }
  expect(await scrub(log, Object.assign(files, { readDirect }))).toEqual([
    'repaired a damaged batch from the page cache',
  ])
})

test.each(RELEASES)(
  'the logs of release %s are intact',
  async (release) => {
    const folder = newPath(release)
    unpackSample(release, 'broker', folder)
    const metas = readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('meta.properties'))
      .map((name) => path.join(folder, name))
    const field = (name: string): string =>
      new RegExp(`^${name}=(.*)`, 'm').exec(readFileSync(metas[0]!, 'utf8'))![1]!
    const dirs = metas.map((file) => path.dirname(file))
    const stored = await openLogs('', undefined, {
      dirs,
      clusterId: field('cluster.id'),
      nodeId: Number(field('node.id')),
    })
    expect([...stored.logs()].length).toBeGreaterThan(3)
    for (const one of stored.logs()) {
      // The first pass writes the checksum files.
      expect([await scrub(one), await scrub(one)]).toEqual([[], []])
      for (const { lastOffset } of batchesOf(one).slice(0, 100))
        expect(splitBatches(one.read(lastOffset, 1, ALL).records)[0]!.lastOffset).toBe(lastOffset)
    }
    await stored.close()
  },
  60_000,
)
