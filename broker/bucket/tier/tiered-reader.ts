/** Serves fetches of tiered records from the cache. A read never waits: it starts a load, and the fetch comes again. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { eachBatch } from '../../../common/protocol/record-batch.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { PartitionFetch } from '../../replication/partition-read.ts'
import type { Partition } from '../../replication/partition.ts'
import { BucketLoad, type TieredRead } from '../../replication/tiered-records.ts'
import { endOfBatches, NO_RECORDS } from '../../storage/log/log-reader.ts'
import type { PartitionLog } from '../../storage/log/partition-log.ts'
import type { AbortedTransaction } from '../../storage/segment/transaction-index.ts'
import type { Manifests } from './manifests.ts'
import { PieceCache } from './piece-cache.ts'
import { loadPiece, type Piece, type Wanted } from './piece.ts'
import { type BucketAccess, LostObjectError } from './segment-objects.ts'

const CACHE_BYTES = 64 * 1024 * 1024
/** A reader that waits gets a piece of the size that it has asked for. A piece that is read ahead is a large one. */
const PIECE_BYTES = { least: 256 * 1024, most: 4 * 1024 * 1024 }
const NOTHING: TieredRead = { records: NO_RECORDS.records, aborted: [] }

export type TieredFetch = Pick<PartitionFetch, 'offset' | 'maxBytes' | 'minOneBatch' | 'readCommitted'>

export interface TieredReaderOptions extends BucketAccess {
  readonly manifests: Manifests
  readonly clock: Clock
  readonly onFailure: (partition: Partition, error: Error) => void
}

export class TieredReader {
  readonly cache: PieceCache<Partition>
  readonly #options: TieredReaderOptions
  /** The epoch of the record before each piece's `bucketEnd`. After an unclean election the log may have another. */
  readonly #epochs = new WeakMap<Piece, number>()

  constructor(options: TieredReaderOptions) {
    this.#options = options
    const load = (partition: Partition, wanted: Wanted): Promise<Piece> => this.#load(partition, wanted)
    this.cache = new PieceCache({ clock: options.clock, maxBytes: CACHE_BYTES, load })
  }

  /** See TieredRecords. */
  read(partition: Partition, request: TieredFetch, upTo: number): TieredRead | BucketLoad {
    const { log } = partition
    const { offset, maxBytes, minOneBatch } = request
    if (maxBytes <= 0 && !minOneBatch) return NOTHING
    const sizeBytes = Math.min(Math.max(maxBytes, PIECE_BYTES.least), PIECE_BYTES.most)
    const slot = this.cache.demand(partition, offset, sizeBytes)
    if (slot === undefined) return NOTHING
    const piece = slot.result
    if (piece === undefined) return new BucketLoad(slot.ended.promise)
    if (piece instanceof LostObjectError) throw new KafkaError('CORRUPT_MESSAGE', piece.message)
    if (!this.#fits(piece, log)) {
      this.cache.drop(slot)
      return this.read(partition, request, upTo)
    }
    const records =
      piece.records.length > 0
        ? partOf(piece.records, request, upTo)
        : log.read(piece.endOffset, maxBytes, { upTo, minOneBatch }).records
    if (records.length === 0) return NOTHING
    const end = endOfBatches(records, offset)
    const aborted = request.readCommitted === true ? abortedIn(piece, log, offset, end) : []
    if (piece.endOffset < log.localStartOffset)
      this.cache.readAhead(partition, piece.endOffset, PIECE_BYTES.most)
    this.cache.served(slot, end >= Math.min(piece.endOffset, log.localStartOffset))
    return { records, aborted }
  }

  /** Whether the log goes on where the bucket ended, with all later transaction markers. */
  #fits(piece: Piece, log: PartitionLog): boolean {
    const { bucketEnd } = piece
    const isLocal = bucketEnd >= log.localStartOffset && bucketEnd <= log.logEndOffset
    return isLocal && log.epochAt(bucketEnd - 1) === this.#epochs.get(piece)
  }

  async #load(partition: Partition, wanted: Wanted): Promise<Piece> {
    const { manifests, onFailure } = this.#options
    try {
      return await manifests.use(partition, async (manifest) => {
        const epoch = partition.log.epochAt(manifest.endOffset - 1)
        const piece = await loadPiece(this.#options, manifest, wanted)
        this.#epochs.set(piece, epoch)
        return piece
      })
    } catch (error) {
      if (wanted.offset >= partition.log.logStartOffset) onFailure(partition, error as Error)
      throw error
    }
  }
}

function partOf(records: Buffer, { offset, maxBytes, minOneBatch }: TieredFetch, upTo: number): Buffer {
  let [start, end] = [0, 0]
  for (const { lastOffset, sizeBytes, recordCount } of eachBatch(records)) {
    const isFirst = start === end
    if (isFirst && (lastOffset < offset || recordCount === 0)) start += sizeBytes
    else if (lastOffset >= upTo || (end + sizeBytes - start > maxBytes && !(isFirst && minOneBatch))) break
    end += sizeBytes
  }
  return records.subarray(start, end)
}

function abortedIn(piece: Piece, log: PartitionLog, from: number, upTo: number): AbortedTransaction[] {
  const tiered = piece.aborted.filter(
    ({ firstOffset, lastOffset }) => lastOffset >= from && firstOffset < upTo,
  )
  return [...tiered, ...log.abortedTransactions(piece.bucketEnd, upTo)]
}
