/** A log remembers up to which offset compaction has removed tombstones and transaction markers. */
import { batchesOf, CompactedLog } from '../../../support/compacted-log.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { randomFrom } from '../../../support/seeded-random.ts'

const CHECKPOINT = '/logs/t-0/removal-checkpoint'

/** Closes the segments written so far, and compacts them. */
async function compact(scene: CompactedLog): Promise<void> {
  const { length } = scene.log.segments()
  while (scene.log.segments().length < length + 2) await scene.append([{ key: 'filler', value: 'x' }])
  await scene.log.flush()
  await scene.compact()
}

const hasBatchAt = (scene: CompactedLog, offset: number): boolean =>
  batchesOf(scene.log).some(({ baseOffset, recordCount }) => baseOffset === offset && recordCount > 0)

describe('a log', () => {
  let scene: CompactedLog
  beforeEach(async () => {
    scene = await new CompactedLog().open()
  })
  afterEach(() => scene.close())

  test('knows up to which offset tombstones were removed, also after a restart', async () => {
    await scene.append([{ key: 'a', value: '1' }])
    await scene.append([{ key: 'a', value: null }])
    await compact(scene)
    expect([hasBatchAt(scene, 1), scene.log.removedUpTo]).toEqual([true, 0])
    scene.clock.advance(1000)
    await compact(scene)
    expect([hasBatchAt(scene, 1), scene.log.removedUpTo]).toEqual([false, 2])
    await scene.close()
    await scene.open()
    expect(scene.log.removedUpTo).toBe(2)
  })

  test('knows up to which offset transaction markers were removed', async () => {
    await scene.append([{ key: 'a', value: '1' }], { producerId: 7, sequence: 0, isTransactional: true })
    await scene.end(7, 'abort', 1)
    for (let round = 0; round < 3; round++) {
      await compact(scene)
      scene.clock.advance(1000)
    }
    expect([hasBatchAt(scene, 1), scene.log.removedUpTo]).toEqual([false, 2])
  })

  test('does not count the tombstone of a key that was written again', async () => {
    await scene.append([{ key: 'a', value: null }])
    await compact(scene)
    scene.clock.advance(1000)
    await scene.append([{ key: 'a', value: '2' }])
    await compact(scene)
    expect([hasBatchAt(scene, 0), scene.log.removedUpTo]).toEqual([false, 0])
  })

  test('keeps a tombstone for a replica that has yet to copy it, until the replica is silent for a minute', async () => {
    await scene.append([{ key: 'a', value: '1' }])
    await scene.append([{ key: 'a', value: null }])
    await compact(scene)
    expect(scene.log.copies.goOn(2, 1, true)).toBe(true)
    scene.clock.advance(50_000)
    await compact(scene)
    expect(hasBatchAt(scene, 1)).toBe(true)
    scene.clock.advance(20_000)
    await compact(scene)
    expect(hasBatchAt(scene, 1)).toBe(false)
    expect(scene.log.copies.goOn(2, 1, false)).toBe(false)
  })

  test('lowers the offset at a truncation, and assumes the worst if the checkpoint is damaged', async () => {
    await scene.log.lacksRemoved(20)
    for (let count = 0; count < 30; count++) await scene.append([{ key: 'a', value: '1' }])
    await scene.log.truncateTo(5)
    expect(scene.log.removedUpTo).toBe(5)
    for (let count = 0; count < 30; count++) await scene.append([{ key: 'a', value: '1' }])
    await compact(scene)
    const { compactedUpTo } = scene.log
    await scene.close()
    const file = scene.files.open(CHECKPOINT, { create: true })
    file.write([Buffer.from('x')], 0)
    file.close()
    await scene.open()
    expect(scene.log.removedUpTo).toBe(compactedUpTo)
  })

  test('assumes the worst if the checkpoint was removed, but not after a compaction that removed no tombstone', async () => {
    for (const value of ['1', '2']) await scene.append([{ key: 'a', value }])
    await compact(scene)
    const { compactedUpTo } = scene.log
    await scene.close()
    await scene.open()
    expect([compactedUpTo > 0, scene.log.removedUpTo]).toEqual([true, 0])
    await scene.close()
    scene.files.remove(CHECKPOINT)
    await scene.open()
    expect(scene.log.removedUpTo).toBe(compactedUpTo)
  })
})

/** Writes a key, deletes it, and compacts until the tombstone is removed or the power fails. */
async function runUntilCrash(files: CrashingFiles): Promise<void> {
  try {
    const scene = await new CompactedLog({ files }).open()
    await scene.append([{ key: 'a', value: '1' }])
    await scene.append([{ key: 'a', value: null }])
    await compact(scene)
    scene.clock.advance(1000)
    await compact(scene)
    await scene.close()
  } catch {
    expect(() => files.mustHavePower()).toThrow('no power')
  }
}

test('a log that lacks a tombstone knows that, after a power loss at any moment', async () => {
  const whole = new CrashingFiles()
  await runUntilCrash(whole)
  const found = new Set<string>()
  for (let crashAt = 1; crashAt <= whole.changeCount; crashAt++) {
    const files = new CrashingFiles(crashAt)
    await runUntilCrash(files)
    const scene = await new CompactedLog({ files: files.afterCrash(randomFrom(crashAt)) }).open()
    if (scene.log.logEndOffset > 1) {
      const [isThere, isKnown] = [hasBatchAt(scene, 1), scene.log.removedUpTo === 2]
      expect({ crashAt, isToldOrThere: isThere || isKnown }).toEqual({ crashAt, isToldOrThere: true })
      found.add(`${isThere} ${isKnown}`)
    }
    await scene.close()
  }
  expect([...found].toSorted()).toEqual(['false true', 'true false', 'true true'])
}, 120_000)
