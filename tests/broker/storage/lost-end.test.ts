/** If a segment has lost its end, the log does not serve the segments after it, and does not delete them either. */
import { cpSync, existsSync, readdirSync, readFileSync, truncateSync } from 'node:fs'
import path from 'node:path'
import { splitBatches } from '../../../common/protocol/record-batch.ts'
import {
  clientBatch,
  NO_SYNC,
  openLogs,
  smallSegments,
  storageConfig,
  TOPIC_ID,
  valuesOf,
} from '../../support/log-scene.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

test('renames the segments after a truncated one to .lost', async () => {
  const original = newPath('logs')
  const logs = await openLogs(original)
  const config = storageConfig.topic(new Map([...smallSegments.overrides, NO_SYNC]))
  const log = await logs.create('events', 0, TOPIC_ID, config)
  for (let value = 0; value < 30; value += 1) await log.appendAsLeader(clientBatch([`value ${value}`]), 0)
  // This is a copy as after a power loss: without a clean stop, and without a known flush.
  const crashed = newPath('crashed')
  cpSync(original, crashed, { recursive: true })
  await logs.close()

  const partition = path.join(crashed, 'events-0')
  const segments = readdirSync(partition).filter((name) => name.endsWith('.log'))
  expect(segments.length).toBeGreaterThan(2)
  const [first, ...later] = segments.toSorted().map((name) => path.join(partition, name))
  const kept = later.map((file) => readFileSync(file))
  const lastBatch = splitBatches(readFileSync(first!)).at(-1)!
  truncateSync(first!, lastBatch.position)

  const again = await openLogs(crashed)
  const found = again.get('events', 0)!
  expect(found.logEndOffset).toBe(lastBatch.baseOffset)
  expect(valuesOf(found).at(-1)?.value).toBe(`value ${lastBatch.baseOffset - 1}`)
  for (const [index, file] of later.entries()) {
    expect(existsSync(file)).toBe(false)
    expect(readFileSync(`${file}.lost`).equals(kept[index]!)).toBe(true)
  }
  await again.close()
})
