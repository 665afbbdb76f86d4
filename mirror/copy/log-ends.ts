/** Looks at the end of our log: whether the source continues it, and which transactions are open there. */
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import type { ProducerState } from '../../client/admin/transactions.ts'
import { checked } from '../../client/errors.ts'
import { COPIED_PRODUCERS } from '../../common/mirror.ts'
import { DescribeProducers } from '../../common/protocol/apis/describe-producers.ts'
import { OffsetForLeaderEpoch } from '../../common/protocol/apis/offset-for-leader-epoch.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'
import { isError } from '../problems.ts'
import { fetchOne, type Leadership, offsetAt } from '../requests.ts'
import type { MirrorStore } from '../store.ts'
import { areEqual, haveOneOrigin, takeBatches } from './batches.ts'

/** A log's end offset and last batch. */
export interface Tail {
  readonly end: number
  /** Undefined if retention has removed it. */
  readonly batch: BatchView | undefined
}

/** `possible`: retention or compaction has left too little to compare. `removed`: the source's log has a gap there. */
type Match = 'equal' | 'possible' | 'removed' | 'different'

export async function tailOf(ours: Leadership): Promise<Tail> {
  const [start, end] = await Promise.all([offsetAt(ours, EARLIEST), offsetAt(ours, LATEST)])
  const [batch] = start < end ? splitBatches((await fetchOne(ours, end - 1)).records) : []
  return { end, batch: batch?.lastOffset === end - 1 ? batch : undefined }
}

/** Whether the source's log continues ours. Also returns its log start offset. `key` names the partition in the notes. */
export async function continuation(
  store: MirrorStore,
  key: string,
  theirs: Leadership,
  tail: Tail,
): Promise<{ continues: boolean; start: number; match: Match }> {
  const found = await matchAt(theirs, tail, store.get('topic', theirs.topic)?.wasCompacted ?? true)
  if (found.match === 'equal' || found.match === 'different')
    return { ...found, continues: found.match === 'equal' }
  const stop = store.get('stop', key)
  if (stop?.end === tail.end && stop.kind !== 'missed-tombstones') return { ...found, continues: false }
  const isCut = async (): Promise<boolean> =>
    (await endOfEpoch(theirs, store.get('epoch', key)?.epoch)) < tail.end
  // Another node may just have copied in a later epoch.
  return { ...found, continues: !((await isCut()) && (await store.refresh().then(isCut))) }
}

/** The end offset of a leader epoch at the source, as a follower asks for it. Infinity if it is not known. */
async function endOfEpoch(
  { connection, topic, partition, epoch }: Leadership,
  leaderEpoch = epoch,
): Promise<number> {
  if (leaderEpoch >= epoch) return Infinity
  const topics = [{ topic, partitions: [{ partition, currentLeaderEpoch: epoch, leaderEpoch }] }]
  const { endOffset } = checked(
    (await connection.request(OffsetForLeaderEpoch, { replicaId: -1, topics })).topics[0]!.partitions[0]!,
  )
  return endOffset < 0 ? Infinity : endOffset
}

/** Compares our last batch with the source's batch at that offset. */
async function matchAt(
  theirs: Leadership,
  { end, batch }: Tail,
  isCompacted: boolean,
): Promise<{ match: Match; start: number }> {
  const [start, sourceEnd] = await Promise.all([offsetAt(theirs, EARLIEST), offsetAt(theirs, LATEST)])
  if (sourceEnd < end) {
    // A high watermark may go back for a moment. Only a log that is too short refuses the offset.
    const failure = await fetchOne(theirs, end, 1, false).then(
      () => notYet(),
      (error: unknown) => error,
    )
    if (isError(failure, 'OFFSET_OUT_OF_RANGE')) return { match: 'different', start }
    throw failure
  }
  if (batch === undefined || start >= end) return { match: 'possible', start }
  const [found] = takeBatches(theirs, (await fetchOne(theirs, end - 1)).records)
  if (found === undefined) throw notYet()
  if (areEqual(found, batch)) return { match: 'equal', start }
  if (found.baseOffset >= end) return { match: 'removed', start }
  const isPossible = (isCompacted || found.recordCount < batch.recordCount) && haveOneOrigin(found, batch)
  return { match: isPossible ? 'possible' : 'different', start }
}

/** The source's producers that have an open transaction here, the oldest first. */
export async function openTransactionsAt({
  connection,
  topic,
  partition,
}: Leadership): Promise<(ProducerState & { transactionStartOffset: number })[]> {
  const { topics } = await connection.request(DescribeProducers, {
    topics: [{ name: topic, partitionIndexes: [partition] }],
  })
  return checked(topics[0]!.partitions[0]!)
    .activeProducers.filter(
      ({ producerId, currentTxnStartOffset }) => producerId >= COPIED_PRODUCERS && currentTxnStartOffset >= 0,
    )
    .map((producer) => ({ ...producer, transactionStartOffset: producer.currentTxnStartOffset }))
    .sort((one, other) => one.transactionStartOffset - other.transactionStartOffset)
}

function notYet(): KafkaError {
  return new KafkaError('OFFSET_NOT_AVAILABLE', 'Its leader does not serve the last copied record yet.')
}
