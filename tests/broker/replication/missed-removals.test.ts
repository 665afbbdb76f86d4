/**
 * A replica is offline while compaction removes tombstones and markers. When it leads later, it must not bring
 * deleted data back.
 */
import { decodeGroupRecord } from '../../../broker/coordinator/groups/group-records.ts'
import { offsetBatch } from '../../../broker/coordinator/groups/offset-records.ts'
import { OffsetStore } from '../../../broker/coordinator/groups/offset-store.ts'
import type { CommittedOffsets } from '../../../broker/coordinator/groups/offsets.ts'
import { StateLoader } from '../../../broker/coordinator/state-loader.ts'
import { ZERO_UUID } from '../../../common/protocol/schema.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import type { PartitionLog } from '../../../broker/storage/log/partition-log.ts'
import { readCommitted } from '../../support/committed-reader.ts'
import { lastValues } from '../../support/compacted-log.ts'
import { CopyingReplica } from '../../support/copying-replica.ts'
import { marker, producerBatch } from '../../support/transactions.ts'

let leader: CopyingReplica
let other: CopyingReplica

beforeEach(async () => {
  leader = await new CopyingReplica(1).open()
  other = await new CopyingReplica(2).open()
  await leader.lead(1)
})

afterEach(async () => {
  await other.close()
  await leader.close()
})

/** The replica copies everything so far, and is then cut off. */
async function goesAway(replica: CopyingReplica): Promise<void> {
  await replica.follow(leader)
  await replica.hasAllOf(leader)
  await replica.cutOff()
  leader.scene.clock.advance(61_000)
}

/** The other replica is cut off during `meanwhile`, and until the leader has compacted all of it. */
async function isAwayFor(meanwhile: () => Promise<void>): Promise<void> {
  await goesAway(other)
  await meanwhile()
  await leader.forgetRemoved()
  expect(leader.log.removedUpTo).toBeGreaterThan(other.log.logEndOffset)
}

async function returnsAndLeads(): Promise<void> {
  await other.follow(leader)
  await other.hasAllOf(leader)
  await leader.cutOff()
  await other.lead(2)
}

/** Since transaction version 2, a marker raises the epoch of its producer. */
function end(outcome: 'commit' | 'abort', producerId: number): Promise<void> {
  return leader.append(marker(outcome, { producerId, epoch: 1 }), 'coordinator')
}

test('a deleted key stays deleted when a replica returns that missed the tombstone', async () => {
  await leader.write({ key: 'alice', value: 'her address' })
  await isAwayFor(() => leader.write({ key: 'alice', value: null }))
  await returnsAndLeads()
  expect(lastValues(other.log)).toEqual({ filler: 'x' })
})

test('aborted records stay hidden when a replica returns that missed the abort marker', async () => {
  await leader.append(producerBatch(['aborted'], { producerId: 7, sequence: 0, isTransactional: true }))
  await isAwayFor(() => end('abort', 7))
  await returnsAndLeads()
  // The next transaction of the producer would commit an old one that is still open.
  const next = { producerId: 7, epoch: 1, sequence: 0, isTransactional: true }
  await other.append(producerBatch(['next'], next))
  await other.append(marker('commit', { producerId: 7, epoch: 2 }), 'coordinator')
  const read = readCommitted(other.log, 0, 1000)
  expect(read.at(-1)?.value).toBe('next')
  expect(read.map(({ value }) => value)).not.toContain('aborted')
})

const GROUP = 'g'

function offsetsOf(offset: number, producerId: number): Buffer {
  const committed = {
    offset,
    leaderEpoch: -1,
    metadata: '',
    commitTimestampMs: 0,
    expireTimestampMs: -1,
    topicId: ZERO_UUID,
  }
  const batch = offsetBatch(GROUP, [{ topic: 'orders', partition: 0, committed }])
  return batch.finish(0, { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true })
}

/** Returns the offsets that a coordinator has for the group after it has read the log. */
async function offsetsIn(log: PartitionLog): Promise<CommittedOffsets> {
  const store = new OffsetStore(() => Promise.reject(new Error('nothing is stored here')))
  await new StateLoader({ bufferBytes: 1000, clock: systemClock }).run(
    log,
    {
      replay(record, logOffset, producerId) {
        const decoded = decodeGroupRecord(record)
        if (decoded.kind === 'offset') store.replay(decoded, logOffset, producerId)
      },
      endTransaction: (producerId, committed) => store.endTransaction(producerId, committed),
    },
    { checksBatches: true, isOver: () => false, reached: () => {} },
  )
  return store.of(GROUP)
}

test('a group keeps its committed offsets when a replica returns that missed the commit marker', async () => {
  await leader.append(offsetsOf(20, 7), 'coordinator')
  await isAwayFor(async () => {
    await end('commit', 7)
    await leader.append(offsetsOf(30, 8), 'coordinator')
    await end('commit', 8)
  })
  await returnsAndLeads()
  const offsets = await offsetsIn(other.log)
  expect(offsets.get('orders', 0, undefined)?.offset).toBe(30)
  expect(offsets.pending.isEmpty).toBe(true)
})

describe('a copy that takes longer than delete.retention.ms', () => {
  /** Deletes each key after the other replica has copied it, and compacts the tombstones before the copy ends. */
  async function copySlowly(): Promise<void> {
    const keys = ['a', 'b', 'c', 'd', 'e', 'f']
    for (const key of keys) await leader.write({ key, value: 'old' })
    await leader.forgetRemoved()
    await other.follow(leader, { stepwise: true })
    for (const key of keys) {
      await other.step()
      await leader.write({ key, value: null })
      await leader.forgetRemoved()
    }
    while (other.log.logEndOffset < leader.log.logEndOffset) await other.step()
  }

  test('ends with the right records, without a restart', async () => {
    await copySlowly()
    expect(other.fetchedFrom).toEqual(other.fetchedFrom.toSorted((one, another) => one - another))
    expect(other.fetchedFrom.filter((offset) => offset === 0)).toHaveLength(1)
    expect(lastValues(other.log)).toEqual({ filler: 'x' })
  })

  test('no longer delays the removal of tombstones that it has read', async () => {
    await copySlowly()
    await other.step()
    const { removedUpTo } = leader.log
    await leader.forgetRemoved()
    expect(leader.log.removedUpTo).toBeGreaterThan(removedUpTo)
  })
})

test('a replica that copied a compacted log makes others restart if they missed a removal', async () => {
  const third = await new CopyingReplica(3).open()
  await leader.write({ key: 'alice', value: 'her address' })
  await goesAway(third)
  await leader.write({ key: 'alice', value: null })
  await leader.forgetRemoved()
  await returnsAndLeads()
  expect(other.log.removedUpTo).toBe(leader.log.removedUpTo)
  await third.follow(other)
  await third.hasAllOf(other)
  expect(lastValues(third.log)).toEqual({ filler: 'x' })
  await third.close()
})

test('a replica does not restart its copy while it is in the in-sync replicas', async () => {
  await leader.write({ key: 'alice', value: 'her address' })
  await isAwayFor(() => leader.write({ key: 'alice', value: null }))
  await leader.lead(2, [1, 2])
  await other.follow(leader, { stepwise: true })
  for (let count = 0; count < 3; count++) await other.step()
  expect(lastValues(other.log)).toEqual({ alice: 'her address' })
  await leader.lead(3)
  await other.follow(leader)
  await other.hasAllOf(leader)
  expect(lastValues(other.log)).toEqual({ filler: 'x' })
})

test('a replica that restarts its copy also drops the records below the log start offset', async () => {
  for (let count = 0; count < 5; count++) await leader.write({ key: 'alice', value: 'her address' })
  await isAwayFor(() => leader.write({ key: 'alice', value: null }))
  await leader.log.raiseLogStartOffset(3)
  await other.follow(leader)
  await other.hasAllOf(leader)
  expect(other.log.logStartOffset).toBe(3)
  expect(lastValues(other.log)).toEqual({ filler: 'x' })
})
