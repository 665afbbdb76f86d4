/** Coordinators read the logs of their state topics to the end, a few records in each turn of the event loop. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { inspect } from 'node:util'
import {
  DamagedStateError,
  type ReplayTarget,
  type StateLog,
  StateLoader,
} from '../../../broker/coordinator/state-loader.ts'
import { encodeEndMarker } from '../../../common/protocol/control-records.ts'
import { splitBatches, stampBatch } from '../../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { findDamage } from '../../../broker/storage/log/damage.ts'
import { CrashingFiles } from '../../support/crashing-files.ts'
import { openLogs, storageConfig, TOPIC_ID } from '../../support/log-scene.ts'
import { ManualClock } from '../../support/manual-clock.ts'

/** A log that may grow while it is read. */
class GrowingLog implements StateLog {
  readonly logStartOffset = 0
  logEndOffset = 0
  readonly #batches: Buffer[] = []

  append(batch: Buffer): void {
    stampBatch(batch, 0, this.logEndOffset, 0)
    this.#batches.push(batch)
    this.logEndOffset = splitBatches(batch)[0]!.lastOffset + 1
  }

  write(keys: readonly string[], producerId = -1): void {
    const records = keys.map((key) => ({ timestamp: 0, key: Buffer.from(key), value: null }))
    const producer = { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true }
    this.append(encodeBatch(records, producerId < 0 ? {} : producer))
  }

  end(producerId: number, isAborted: boolean): void {
    this.append(
      encodeEndMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, isAborted, timestamp: 0 }),
    )
  }

  readAhead(): undefined {}

  isInPlace(): boolean {
    return true
  }

  read(offset: number, maxBytes: number) {
    const rest = this.#batches.filter((batch) => splitBatches(batch)[0]!.lastOffset >= offset)
    let size = 0
    const some = rest.filter((batch, index) => {
      size += batch.length
      return index === 0 || size <= maxBytes
    })
    const records = Buffer.concat(some)
    return { records, sizeBytes: records.length }
  }
}

function scene(bufferBytes = 1000, checksBatches = true) {
  const clock = new ManualClock()
  const replays = new StateLoader({ bufferBytes, clock })
  const seen: string[] = []
  let isOver = false
  const target: ReplayTarget = {
    replay({ key }, offset, producerId) {
      clock.advance(1)
      seen.push(`${String(key)}@${offset}${producerId < 0 ? '' : ` of ${producerId}`}`)
    },
    endTransaction(producerId, committed) {
      clock.advance(1)
      seen.push(`${producerId} ends: ${committed}`)
    },
  }
  const run = (log: StateLog) =>
    replays.run(log, target, {
      checksBatches,
      isOver: () => isOver,
      reached: () => void seen.push('reached'),
    })
  return { seen, target, run, stop: () => (isOver = true) }
}

test('replays records and transaction markers in the order of the log', async () => {
  const { seen, run } = scene()
  const log = new GrowingLog()
  log.write(['a', 'b'])
  log.write(['c'], 7)
  log.end(7, false)
  log.write(['d'], 7)
  log.end(7, true)
  expect(await run(log)).toBe(4)
  expect(seen).toEqual(['a@0', 'b@1', 'c@2 of 7', '7 ends: true', 'd@4 of 7', '7 ends: false', 'reached'])
})

test('finishes an empty log at once', () => {
  const { seen, run } = scene()
  void run(new GrowingLog())
  expect(seen).toEqual(['reached'])
})

test('replays records that are written during the replay', async () => {
  const { seen, run } = scene(1)
  const log = new GrowingLog()
  log.write(['a'])
  log.write(['b'])
  const done = run(log)
  await nextTurn()
  log.write(['c'])
  await done
  expect(seen).toEqual(['a@0', 'b@1', 'c@2', 'reached'])
})

test('replays several logs side by side, one slice of one log in each turn', async () => {
  const { seen, run } = scene(1_000_000)
  const logs = [new GrowingLog(), new GrowingLog(), new GrowingLog()]
  for (const log of logs) for (let batch = 0; batch < 20; batch++) log.write(Array<string>(100).fill('k'))
  const done = Promise.all(logs.map(run))
  let most = 0
  let turns = 0
  for (let before = 0; seen.filter((each) => each === 'reached').length < 3; before = seen.length) {
    await nextTurn()
    turns += 1
    most = Math.max(most, seen.length - before)
  }
  await done
  expect(seen).toHaveLength(3 * 2000 + 3)
  expect(turns).toBeGreaterThan(10)
  // Each record takes a millisecond here, so a slice ends when it first looks at the clock.
  expect(most).toBeLessThanOrEqual(257)
})

test('a slice also ends in a log with only markers or small batches', async () => {
  const { seen, run } = scene(1_000_000)
  const log = new GrowingLog()
  for (let producerId = 0; producerId < 1000; producerId++) log.end(producerId, false)
  for (let batch = 0; batch < 1000; batch++) log.write(['k'])
  const done = run(log)
  let most = 0
  for (let before = 0; seen.at(-1) !== 'reached'; before = seen.length) {
    await nextTurn()
    most = Math.max(most, seen.length - before)
  }
  expect(await done).toBe(1000)
  expect(seen).toHaveLength(2001)
  expect(most).toBeLessThanOrEqual(257)
})

test('a replay that is no longer needed stops before the end of the log', async () => {
  const { seen, run, stop } = scene(1)
  const log = new GrowingLog()
  for (const key of ['a', 'b', 'c']) log.write([key])
  const done = run(log)
  await nextTurn()
  stop()
  expect(await done).toBeLessThan(3)
  expect(seen).not.toContain('reached')
})

test('fails with the offset of a record that cannot be read', async () => {
  const { run, target } = scene()
  const log = new GrowingLog()
  log.write(['a', 'b'])
  target.replay = (_record, offset) => {
    if (offset === 1) throw new RangeError('no such version')
  }
  await expect(run(log)).rejects.toThrow('the record at offset 1 cannot be read: RangeError: no such version')
})

describe('in a log that the disk has damaged', () => {
  const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']
  const EVERYTHING = [...KEYS.map((key, offset) => `${key}@${offset}`), 'reached']

  /** Two segments with three batches each, and a function that flips bits of a byte. */
  async function written() {
    const files = new CrashingFiles()
    const log = await (
      await openLogs('/logs', files)
    ).create('t', 0, TOPIC_ID, storageConfig.topic(new Map()))
    for (const key of KEYS) {
      // A year later, the log begins a new segment.
      const timestamp = key < 'd' ? 1 : 365 * 24 * 3_600_000
      const batch = encodeBatch([{ timestamp, key: Buffer.from(key), value: null }])
      stampBatch(batch, 0, log.logEndOffset, 0)
      await log.appendAsFollower(batch)
    }
    const flip = (file: string, position: number, bits: number): void => {
      const byte = Buffer.alloc(1)
      files.open(file).read(byte, position)
      files.open(file).write([Buffer.of(byte[0]! ^ bits)], position)
    }
    return { log, flip }
  }

  test.each([1, 150, 1000])(
    'a replay that reads %i bytes at a time gives all records, or says where a repair finds the damage',
    async (bufferBytes) => {
      const { log, flip } = await written()
      const unnoticed: string[] = []
      for (const { path, sizeBytes } of log.segments()) {
        for (let position = 0; position < sizeBytes; position += 1) {
          for (const bits of [0x01, 0x02, 0x04, 0x80]) {
            flip(path, position, bits)
            const { seen, run } = scene(bufferBytes)
            const error = await run(log).then(
              () => undefined,
              (failure: unknown) => failure,
            )
            const isFine =
              error instanceof DamagedStateError
                ? findDamage(log, error.offset, Infinity) !== undefined
                : String(seen) === String(EVERYTHING)
            if (!isFine) unnoticed.push(`${path} at ${position} ^ ${bits}: ${inspect(error ?? seen)}`)
            flip(path, position, bits)
          }
        }
      }
      expect(unnoticed).toEqual([])
    },
  )

  test('a replay without checks takes the records as they are, and reaches the end', async () => {
    const { log, flip } = await written()
    const { path, sizeBytes } = log.segments()[1]!
    flip(path, sizeBytes - 3, 0x01)
    flip(path, 7, 0x02)
    const { seen, run } = scene(1, false)
    await run(log)
    expect(seen).toEqual(['a@0', 'b@1', 'c@2', 'd@1', 'e@4', 'g@5', 'reached'])
  })
})
