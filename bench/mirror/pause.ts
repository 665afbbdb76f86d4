/** Measures how long a writer must pause for a cut-over, with the mirror's default periods. */
import { alterGroupOffsets, Producer } from '../../client/api.ts'
import { type Move, offsetsIn } from '../../tests/support/moving-in.ts'
import { PARTITIONS } from './backlog.ts'
import { COPIERS } from './copiers.ts'

const RECORDS_BEFORE = 20_000

export async function pauseSeconds(move: Move, topic: string): Promise<number> {
  await move.create({ name: topic, partitions: PARTITIONS })
  const mirror = await COPIERS.ours(move, topic)
  const value = Buffer.alloc(1000)
  const records = Array.from({ length: 10 * PARTITIONS }, (_, index) => ({
    topic,
    partition: index % PARTITIONS,
    value,
  }))
  const [before, after] = [new Producer(move.there), new Producer(move.here)]
  await move.until(async () => {
    await before.sendAll(records)
    return (await offsetsIn(move.here, topic)) >= RECORDS_BEFORE
  }, 'the mirror follows the writer')
  await before.sendAll(records)
  const stoppedMs = performance.now()
  await alterGroupOffsets(move.there, topic, [{ topic, partition: 0, offset: 1 }])
  await move.cutOver([topic])
  await after.sendAll(records)
  const seconds = (performance.now() - stoppedMs) / 1000
  await Promise.all([before.close(), after.close(), mirror.end('SIGTERM')])
  return seconds
}
