import { clientBatch, openLogs, smallSegments, TOPIC_ID } from '../support/log-scene.ts'
import { Cluster } from './cluster.ts'

const FOLDER = '/data/a/t-0'

/** A log of broker 1 with one batch, which is still in memory. `read` returns that batch. */
async function logWithBatch(seed: number) {
  const cluster = new Cluster(seed)
  const { world, story, client } = cluster
  const { disk } = cluster.broker(1)
  const open = async () => {
    const manager = await openLogs('/data/a', disk.of(client.process), { clock: client.process.clock })
    const log = await manager.create('t', 0, TOPIC_ID, smallSegments)
    await log.appendAsLeader(clientBatch(['a', 'b']), 0)
    return log
  }
  const log = await world.until(open(), 1000, 'the log has a batch')
  const read = (): Buffer => log.read(0, 1000, { upTo: Infinity, minOneBatch: true }).records
  return { story, disk, read }
}

test('a byte that a fault has damaged in the file is no violation, and stays damaged', async () => {
  // The seed chooses the byte.
  for (let seed = 1; seed <= 50; seed += 1) {
    const { story, disk, read } = await logWithBatch(seed)
    const file = disk.damageBelow([FOLDER])!
    const damaged = Buffer.from(disk.contentOf(file)!)
    expect(read()).not.toEqual(damaged)
    expect(story.violations).toEqual([])
    expect(disk.contentOf(file)).toEqual(damaged)
  }
})

test('a wrong byte in memory is a violation, even while the file is damaged', async () => {
  const { story, disk, read } = await logWithBatch(1)
  const inMemory = read()
  disk.damageBelow([FOLDER])
  inMemory[inMemory.length - 1]! ^= 1
  read()
  expect(story.violations).toEqual([expect.stringContaining('memory has another batch at offset 0')])
})
