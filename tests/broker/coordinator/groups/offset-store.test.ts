/** The committed offsets of groups. A transactional commit is pending until the marker of its transaction arrives. */
import { OffsetStore } from '../../../../broker/coordinator/groups/offset-store.ts'
import type { StateProducer } from '../../../../broker/coordinator/state-writer.ts'
import { decodeGroupRecord } from '../../../../broker/coordinator/groups/group-records.ts'
import { KafkaError } from '../../../../common/protocol/errors.ts'
import type { PlainBatch } from '../../../../common/protocol/plain-batch.ts'
import { BatchView } from '../../../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../../../common/protocol/record-codec.ts'
import { ZERO_UUID } from '../../../../common/protocol/schema.ts'

const GROUP = 'copier'
const PRODUCER: StateProducer = { id: 7, epoch: 0 }

/** An append in progress. `done` completes it with the offset of its first record, `fail` rejects it. */
interface Append {
  readonly records: PlainBatch
  readonly producer: StateProducer | undefined
  done(): void
  fail(error: KafkaError): void
}

function scene() {
  const appends: Append[] = []
  let endOffset = 0
  const store = new OffsetStore((records, { producer } = {}) => {
    const baseOffset = endOffset
    endOffset += records.recordCount
    return new Promise((resolve, reject) => {
      appends.push({ records, producer, done: () => resolve(baseOffset), fail: reject })
    })
  })
  return { store, appends }
}

function recordsIn({ records }: Append) {
  return decodeRecords(new BatchView(records.finish(1)))
}

function firstRecord(append: Append) {
  const [record] = recordsIn(append)
  return decodeGroupRecord({ key: record!.key!, value: record!.value })
}

function at(offset: number, partition = 0) {
  const committed = {
    offset,
    leaderEpoch: -1,
    metadata: '',
    commitTimestampMs: 1,
    expireTimestampMs: -1,
    topicId: ZERO_UUID,
  }
  return [{ topic: 'orders', partition, committed }]
}

function view(store: OffsetStore, partition = 0): { offset: number | undefined; stable: boolean } {
  const offsets = store.of(GROUP)
  return {
    offset: offsets.get('orders', partition, undefined)?.offset,
    stable: !offsets.pending.has('orders', partition),
  }
}

test('a transactional offset commit takes effect when the commit marker arrives', async () => {
  const { store, appends } = scene()
  const commit = store.commitInTransaction(GROUP, at(5), PRODUCER)
  expect(appends[0]!.producer).toEqual(PRODUCER)
  expect(view(store)).toEqual({ offset: undefined, stable: false })
  appends[0]!.done()
  await commit
  expect(view(store)).toEqual({ offset: undefined, stable: false })
  expect(view(store, 1).stable).toBe(true)
  store.endTransaction(8, true)
  expect(view(store).stable).toBe(false)
  store.endTransaction(PRODUCER.id, true)
  expect(view(store)).toEqual({ offset: 5, stable: true })
})

test('an aborted offset commit leaves neither an offset nor a group', async () => {
  const { store, appends } = scene()
  const commit = store.commitInTransaction(GROUP, at(5), PRODUCER)
  appends[0]!.done()
  await commit
  store.endTransaction(PRODUCER.id, false)
  expect(view(store)).toEqual({ offset: undefined, stable: true })
  expect(store.has(GROUP)).toBe(false)
})

test.each([
  [true, 5],
  [false, undefined],
])(
  'a marker may arrive before the append of its offset commit completes (committed: %s)',
  async (committed, offset) => {
    const { store, appends } = scene()
    const commit = store.commitInTransaction(GROUP, at(5), PRODUCER)
    store.endTransaction(PRODUCER.id, committed)
    expect(view(store).stable).toBe(true)
    appends[0]!.done()
    await commit
    expect(view(store)).toEqual({ offset, stable: true })
  },
)

test('the offset commit that is later in the log wins, transactional or not', async () => {
  const { store, appends } = scene()
  const inside = store.commitInTransaction(GROUP, at(5), PRODUCER)
  const outside = store.commit(GROUP, at(6))
  for (const append of appends) append.done()
  await Promise.all([inside, outside])
  expect(view(store)).toEqual({ offset: 6, stable: false })
  store.endTransaction(PRODUCER.id, true)
  expect(view(store)).toEqual({ offset: 6, stable: true })
})

test('a failed append that may still be in the log keeps the offset unstable until the marker', async () => {
  const { store, appends } = scene()
  const commit = store.commitInTransaction(GROUP, at(5), PRODUCER)
  appends[0]!.fail(new KafkaError('COORDINATOR_NOT_AVAILABLE'))
  await expect(commit).rejects.toThrow('COORDINATOR_NOT_AVAILABLE')
  expect(view(store)).toEqual({ offset: undefined, stable: false })
  store.endTransaction(PRODUCER.id, true)
  expect(view(store)).toEqual({ offset: undefined, stable: true })
})

test('the offset commit of a fenced producer leaves nothing pending', async () => {
  const { store, appends } = scene()
  const commit = store.commitInTransaction(GROUP, at(5), PRODUCER)
  appends[0]!.fail(new KafkaError('INVALID_PRODUCER_EPOCH'))
  await expect(commit).rejects.toThrow('INVALID_PRODUCER_EPOCH')
  expect(view(store)).toEqual({ offset: undefined, stable: true })
  expect(store.has(GROUP)).toBe(false)
})

test('an offset without a transaction is unstable until its append completes', async () => {
  const { store, appends } = scene()
  const commit = store.commit(GROUP, at(5))
  expect(view(store)).toEqual({ offset: undefined, stable: false })
  appends[0]!.done()
  await commit
  expect(view(store)).toEqual({ offset: 5, stable: true })
})

test('the deletion of a topic discards its pending offset commits', async () => {
  const { store, appends } = scene()
  const commit = store.commitInTransaction(GROUP, at(5), PRODUCER)
  appends[0]!.done()
  await commit
  const forget = store.forgetTopic('orders')
  expect(firstRecord(appends[1]!)).toMatchObject({ topic: 'orders', value: null })
  appends[1]!.done()
  await forget
  store.endTransaction(PRODUCER.id, true)
  expect(view(store)).toEqual({ offset: undefined, stable: true })
  expect(store.has(GROUP)).toBe(false)
})

function manyPartitions(count: number) {
  return Array.from({ length: count }, (_, partition) => ({ topic: 'orders', partition }))
}

test('the deletion of a group keeps an offset that is committed while the tombstones are stored', async () => {
  const { store, appends } = scene()
  const committed = store.commit(GROUP, [...at(1, 0), ...at(1, 2400)])
  appends[0]!.done()
  await committed
  const tombstone = { key: Buffer.from('the group'), value: null }
  const deleted = store.delete(GROUP, manyPartitions(2500), [tombstone])
  expect(appends.slice(1).map(({ records }) => records.recordCount)).toEqual([1000, 1000, 501])
  expect(recordsIn(appends[3]!).at(-1)).toMatchObject(tombstone)
  const later = store.commit(GROUP, at(9, 2400))
  for (const append of appends.slice(1)) append.done()
  await Promise.all([deleted, later])
  expect(view(store, 0).offset).toBeUndefined()
  expect(view(store, 2400).offset).toBe(9)
})

test('offsets whose tombstones cannot be stored remain, and the next deletion removes them', async () => {
  const { store, appends } = scene()
  const committed = store.commit(GROUP, [...at(1, 0), ...at(1, 1400)])
  appends[0]!.done()
  await committed
  const deleted = store.delete(GROUP, manyPartitions(1500))
  appends[1]!.done()
  appends[2]!.fail(new KafkaError('COORDINATOR_NOT_AVAILABLE'))
  await expect(deleted).rejects.toThrow('COORDINATOR_NOT_AVAILABLE')
  expect(view(store, 0).offset).toBeUndefined()
  expect(view(store, 1400).offset).toBe(1)
  const again = store.delete(GROUP, store.of(GROUP).stored())
  appends[3]!.done()
  await again
  expect(store.has(GROUP)).toBe(false)
})
