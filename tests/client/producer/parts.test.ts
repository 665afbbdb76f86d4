/** The parts of the producer that need no broker. */
import { Batch } from '../../../client/producer/batch.ts'
import { BufferPool } from '../../../client/producer/buffer-pool.ts'
import { producerOptionsOf, settingsOf } from '../../../client/producer/options.ts'
import { PartitionQueue } from '../../../client/producer/partition-queue.ts'
import { drawPartition, murmur2, partitionOfKey } from '../../../client/producer/partitioner.ts'
import { Entry } from '../../../client/producer/record.ts'
import { ClientProperties } from '../../../client/properties.ts'
import { randomFrom } from '../../support/seeded-random.ts'

describe('the partitioner', () => {
  test.each([
    ['21', -973_932_308],
    ['foobar', -790_332_482],
    ['a-little-bit-long-string', -985_981_536],
    ['a-little-bit-longer-string', -1_486_304_829],
    ['lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8', -58_897_971],
    ['abc', 479_470_107],
  ])('hashes %s as Java does', (key, hash) => {
    expect([murmur2(key), murmur2(Buffer.from(key))]).toEqual([hash, hash])
  })

  test('hashes a string of any length as its UTF-8 bytes', () => {
    for (const key of ['', 'ü€😀', '€'.repeat(341), '€'.repeat(342)])
      expect(partitionOfKey(key, 1000)).toBe(partitionOfKey(Buffer.from(key), 1000))
  })

  test('gives a partition with a long queue fewer turns', () => {
    const [queues, random] = [[{ batches: [1, 2] }, { batches: [] }, { batches: [] }], randomFrom(1)]
    const turns = Array.from({ length: 900 }, () => queues.indexOf(drawPartition(queues, random)))
    const hundreds = [0, 1, 2].map((index) => Math.round(turns.filter((turn) => turn === index).length / 100))
    expect(hundreds).toEqual([1, 4, 4])
  })
})

test('the pool uses buffers again, and drops spare ones that would exceed its limit', () => {
  const pool = new BufferPool(2048)
  const first = pool.take(1000)
  pool.give(first, true)
  expect(pool.take(600)).toBe(first)
  pool.give(first, true)
  pool.give(pool.take(2048), false)
  expect([pool.take(1000) === first, pool.usedBytes]).toEqual([false, 1024])
})

describe('the options', () => {
  const of = (properties: Record<string, string>): ReturnType<typeof settingsOf> =>
    settingsOf(producerOptionsOf(new ClientProperties(Object.entries(properties))))

  test("have Java's names", () => {
    const properties = {
      acks: '-1',
      'compression.type': 'ZSTD',
      'compression.zstd.level': '-5',
      'batch.size': '100',
    }
    expect(of(properties)).toMatchObject({
      acks: 'all',
      idempotent: true,
      compression: 'zstd',
      compressionLevel: -5,
      batchBytes: 100,
      stickyBytes: 100,
    })
  })

  test.each([
    { acks: '0' },
    { acks: '1' },
    { retries: '0' },
    { 'max.in.flight.requests.per.connection': '6' },
  ])('%j turns idempotence off, unless it was asked for', (properties) => {
    const setting = properties as Record<string, string>
    expect(of(setting).idempotent).toBe(false)
    expect(() => of({ ...setting, 'enable.idempotence': 'true' })).toThrow(
      'An idempotent or transactional producer needs',
    )
    expect(() => of({ ...setting, 'transactional.id': 'a' })).toThrow(
      'An idempotent or transactional producer needs',
    )
  })

  test('name a wrong value, and what is right', () => {
    expect(() => settingsOf({ lingerMs: NaN })).toThrow(
      'lingerMs is "NaN". It must be a number of at least 0.',
    )
    expect(() => settingsOf({ compression: 'gzip', compressionLevel: 12 })).toThrow(
      'between 1 and 9 for gzip',
    )
    expect(() => of({ 'partitioner.class': 'com.example.Mine' })).toThrow('com.example.Mine')
  })
})

test('a partition whose epochs are used up needs a new producer id, and begins with sequence 0 there', () => {
  const [queue, route] = [new PartitionQueue('t', 0), {}]
  const sendAndFail = (identity: { producerId: number; producerEpoch: number }): (number | undefined)[] => {
    const batch = new Batch(new BufferPool(1000), new Entry({ topic: 't', value: 'v' }, undefined, 0), 0)
    queue.batches.push(batch)
    queue.depart(batch, route, identity)
    queue.land(batch)
    queue.drop(batch)
    return [queue.producerId, queue.epoch, batch.sequence]
  }
  const old = { producerId: 1, producerEpoch: 0x7ffe }
  expect([sendAndFail(old), queue.hasUsedUp(old)]).toEqual([[1, 0x7ffe, 0], false])
  expect([sendAndFail(old), queue.hasUsedUp(old)]).toEqual([[1, 0x7fff, 0], true])
  expect(sendAndFail({ producerId: 2, producerEpoch: 0 })).toEqual([2, 0, 0])
})
