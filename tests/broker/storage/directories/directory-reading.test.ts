/** Reading a log directory without opening it finds what a broker finds when it opens the directory. */
import { appendFileSync, cpSync, readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { encodeBatch } from '../../../../common/protocol/record-codec.ts'
import { readLogDirectory } from '../../../../broker/storage/directories/directory-reading.ts'
import { nodeFiles } from '../../../../broker/storage/files.ts'
import type { PartitionLog } from '../../../../broker/storage/log/partition-log.ts'
import { clientBatch, openLogs, smallSegments, storageConfig, TOPIC_ID } from '../../../support/log-scene.ts'
import { randomFrom } from '../../../support/seeded-random.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const newPath = tempFolder()
const wholeSegments = storageConfig.topic(new Map())

/** Returns two copies of a directory: `crashed` as after a power loss, and `closed` as after a clean stop. */
async function written(
  write: (log: PartitionLog) => Promise<void>,
  config = smallSegments,
): Promise<{ crashed: string; closed: string }> {
  const [closed, crashed] = [newPath('closed'), newPath('crashed')]
  const logs = await openLogs(closed)
  await write(await logs.create('events', 0, TOPIC_ID, config))
  cpSync(closed, crashed, { recursive: true })
  await logs.close()
  return { crashed, closed }
}

/** Returns what a broker finds when it opens the directory. */
async function opened(directory: string) {
  const logs = await openLogs(directory)
  const { logStartOffset, logEndOffset, latestEpoch } = logs.get('events', 0)!
  await logs.close()
  return { startOffset: logStartOffset, endOffset: logEndOffset, lastEpoch: latestEpoch }
}

function read(directory: string) {
  const { partitions } = readLogDirectory(nodeFiles, directory)
  expect(partitions).toHaveLength(1)
  return partitions[0]!
}

function lastSegment(directory: string): string {
  const folder = path.join(directory, 'events-0')
  return path.join(
    folder,
    readdirSync(folder)
      .filter((name) => name.endsWith('.log'))
      .toSorted()
      .at(-1)!,
  )
}

test.each([
  ['many segments', smallSegments],
  ['one segment', wholeSegments],
])('finds the log end offset and last epoch of a log with %s, closed or not', async (_name, config) => {
  const { crashed, closed } = await written(async (log) => {
    for (let value = 0; value < 30; value += 1)
      await log.appendAsLeader(clientBatch([`value ${value}`]), value < 20 ? 3 : 5)
  }, config)
  for (const directory of [crashed, closed]) {
    const found = read(directory)
    expect(found).toMatchObject({ topic: 'events', partition: 0, topicId: TOPIC_ID })
    expect(found).toMatchObject({ startOffset: 0, endOffset: 30, lastEpoch: 5, maxProducerId: -1 })
    expect(found.problem).toBeUndefined()
    expect(await opened(directory)).toEqual({ startOffset: 0, endOffset: 30, lastEpoch: 5 })
  }
})

test('reports leader epoch -1 for an empty log', async () => {
  const { crashed, closed } = await written(async () => {})
  for (const directory of [crashed, closed])
    expect(read(directory)).toMatchObject({ startOffset: 0, endOffset: 0, lastEpoch: -1 })
})

test('finds the largest producer id, in the records or in a producer snapshot', async () => {
  const { crashed, closed } = await written(async (log) => {
    const records = [{ timestamp: 1_700_000_000_000, key: null, value: Buffer.from('x') }]
    const batch = encodeBatch(records, { producerId: 4711, producerEpoch: 0, baseSequence: 0 })
    await log.appendAsLeader(batch, 0)
    for (let value = 0; value < 9; value += 1) await log.appendAsLeader(clientBatch([`value ${value}`]), 0)
  })
  for (const directory of [crashed, closed]) expect(read(directory).maxProducerId).toBe(4711)
})

test('ignores an incomplete batch at the end of the log, and reports it', async () => {
  const { crashed } = await written(async (log) => {
    for (let value = 0; value < 30; value += 1) await log.appendAsLeader(clientBatch([`value ${value}`]), 1)
  })
  appendFileSync(lastSegment(crashed), Buffer.alloc(30, 1))
  const found = read(crashed)
  expect(found).toMatchObject({
    endOffset: 30,
    problem: expect.stringContaining("less than a batch's header"),
  })
  expect(await opened(crashed)).toMatchObject({ endOffset: found.endOffset })
})

test('finds the same offsets as a broker that opens the log, wherever a file is cut', async () => {
  const random = randomFrom(11)
  const { crashed, closed } = await written(async (log) => {
    for (let value = 0; value < 40; value += 1)
      await log.appendAsLeader(clientBatch([`value ${value}`]), Math.floor(value / 10))
  })
  for (let round = 0; round < 40; round += 1) {
    const copy = newPath('cut')
    const original = random() < 0.7 ? crashed : closed
    cpSync(original, copy, { recursive: true })
    const folder = path.join(copy, 'events-0')
    const names = readdirSync(folder).filter((name) => /\.(log|index)$/.test(name))
    const file = path.join(folder, names[Math.floor(random() * names.length)]!)
    // If the log was closed, only its last segment is read.
    const isCut = file.endsWith('.index') || original === crashed || file === lastSegment(copy)
    if (isCut && file.endsWith('.log')) truncateSync(file, Math.floor(random() * statSync(file).size))
    const { startOffset, endOffset, lastEpoch } = read(copy)
    expect({ round, ...(await opened(copy)) }).toEqual({ round, startOffset, endOffset, lastEpoch })
  }
}, 60_000)

test('ignores damaged checkpoints, and counts the logs that were set aside', async () => {
  const { closed } = await written(async (log) => {
    await log.appendAsLeader(clientBatch(['x']), 7)
  })
  writeFileSync(path.join(closed, 'replication-offset-checkpoint'), 'damaged')
  writeFileSync(path.join(closed, 'events-0/leader-epoch-checkpoint'), 'damaged')
  cpSync(path.join(closed, 'events-0'), path.join(closed, `events-0.${'a'.repeat(32)}-stray`), {
    recursive: true,
  })
  expect(readLogDirectory(nodeFiles, closed)).toMatchObject({
    strays: 1,
    partitions: [{ highWatermark: 0, lastEpoch: 7, endOffset: 1 }],
  })
})
