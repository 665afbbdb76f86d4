/** Prints a `.snapshot` file: what a partition knew of its producers at one offset. */
import { CorruptSnapshotError, decodeSnapshot } from '../../../broker/storage/log/producer-snapshot.ts'
import type { InputFile } from './input-file.ts'
import { optionalText, type Printer, textOf } from './printer.ts'

/** This is enough for five million producers. */
const MAX_BYTES = 256 * 1024 * 1024

export async function dumpSnapshot(file: InputFile, printer: Printer): Promise<void> {
  try {
    if (file.size > MAX_BYTES) throw new CorruptSnapshotError(`it has ${file.size} bytes`)
    for (const [producerId, producer] of decodeSnapshot(file.bytes(0, file.size)).entries()) {
      const [batch] = producer.batches
      const currentTxnFirstOffset =
        producer.transactionFirstOffset < 0 ? null : producer.transactionFirstOffset
      const fields = {
        producerId,
        producerEpoch: producer.epoch,
        coordinatorEpoch: producer.coordinatorEpoch,
        currentTxnFirstOffset,
        lastTimestamp: producer.lastTimestamp,
        ...(batch && {
          firstSequence: batch.firstSequence,
          lastSequence: batch.lastSequence,
          lastOffset: batch.lastOffset,
          offsetDelta: batch.lastOffset - batch.firstOffset,
          timestamp: batch.timestamp,
        }),
      }
      printer.line(
        'producer',
        fields,
        textOf({ ...fields, currentTxnFirstOffset: optionalText(currentTxnFirstOffset) }),
      )
      if (printer.isFull) await printer.flush()
    }
  } catch (error) {
    if (!(error instanceof CorruptSnapshotError)) throw error
    printer.finding(`Snapshot is corrupt: ${file.path}`, `  ${error.message}`)
  }
}
