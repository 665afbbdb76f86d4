/** Another thread reads ahead what may have to come from the disk, but not what was just written. */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { nodeFiles } from '../../../broker/storage/files.ts'
import { readAhead, readBatches } from '../../../broker/storage/log/log-reader.ts'
import type { SegmentLimits } from '../../../broker/storage/segment/segment.ts'
import { Segment } from '../../../broker/storage/segment/segment.ts'
import { BatchView, stampBatch } from '../../../common/protocol/record-batch.ts'
import { batchOfTexts } from '../../support/records.ts'

const LIMITS: SegmentLimits = {
  segmentBytes: 1e9,
  segmentMs: 1e9,
  jitterMs: 0,
  indexBytes: 1e6,
  indexIntervalBytes: 100,
}
const directory = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-read-ahead-'))

afterAll(() => rmSync(directory, { recursive: true, force: true }))

function options(baseOffset: number) {
  return { files: nodeFiles, directory, baseOffset }
}

function batchAt(offset: number): BatchView {
  const bytes = batchOfTexts(['x'.repeat(200)])
  stampBatch(bytes, 0, offset, 0)
  return new BatchView(bytes)
}

test('reads ahead only closed segments and records from before the log was opened', async () => {
  const old = Segment.create(options(0))
  for (let offset = 0; offset < 10; offset++) old.append([batchAt(offset)], LIMITS)
  expect(readAhead([old], 0, 1000)).toBeUndefined()
  old.seal()
  await old.flush()
  old.close()

  const found = Segment.open(options(0))
  await readAhead([found], 0, 1000)
  found.append([batchAt(10)], LIMITS)
  expect(readAhead([found], 9, 1000)).toBeInstanceOf(Promise)
  expect(readAhead([found], 10, 1000)).toBeUndefined()
  found.seal()

  const active = Segment.create(options(11))
  active.append([batchAt(11)], LIMITS)
  const all = [found, active]
  expect(readAhead(all, 10, 1000)).toBeInstanceOf(Promise)
  expect(readAhead(all, 11, 1000)).toBeUndefined()
  const { records } = readBatches(all, { offset: 9, end: 11, maxBytes: 1e6, minOneBatch: true })
  expect(new BatchView(records).baseOffset).toBe(9)
  for (const segment of all) segment.close()
})

test('reading ahead does not fail if the segment file is missing', async () => {
  const segment = Segment.open(options(500))
  await expect(readAhead([segment], 500, 1000)).resolves.toBeUndefined()
})
