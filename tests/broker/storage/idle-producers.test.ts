/**
 * How long a log remembers an idle producer. The time since its last append counts, not the timestamps of its records
 * or the wall clock.
 */
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import type { LogManager } from '../../../broker/storage/directories/log-manager.ts'
import { CrashingFiles } from '../../support/crashing-files.ts'
import { openLogs, smallSegments, TOPIC_ID } from '../../support/log-scene.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const DAY_MS = 86_400_000

/** A batch with an old timestamp, as in a copy of old records. */
const old = (clock: ManualClock): Buffer =>
  encodeBatch([{ timestamp: clock.now() - 2 * DAY_MS, key: null, value: Buffer.from('copied') }], {
    producerId: 9,
    producerEpoch: 0,
    baseSequence: 0,
  })

test('detects a repeated batch of old records, also after a restart, until its producer was idle for a day', async () => {
  const clock = new ManualClock()
  const files = new CrashingFiles()
  const open = (): Promise<LogManager> => openLogs('/logs', files, { clock })
  let manager = await open()
  const isRepeat = async (): Promise<boolean> =>
    (await manager.get('t', 0)!.appendAsLeader(old(clock), 1)).duplicate

  await manager.create('t', 0, TOPIC_ID, smallSegments)
  expect(await isRepeat()).toBe(false)
  clock.advance(DAY_MS / 2)
  expect(await isRepeat()).toBe(true)

  await manager.close()
  manager = await open()
  clock.advance(DAY_MS / 2)
  expect(await isRepeat()).toBe(true)
  clock.advance(DAY_MS)
  expect(await isRepeat()).toBe(false)
  await manager.close()
})
