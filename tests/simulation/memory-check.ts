/** Followers get the latest batch of a log from memory. This check compares each such batch with the log file. */
import { isOutOfDescriptors } from '../../broker/storage/files.ts'
import { type ReadBounds, readBatches } from '../../broker/storage/log/log-reader.ts'
import { PartitionLog } from '../../broker/storage/log/partition-log.ts'
import { RecentBatches } from '../../broker/storage/log/recent-batches.ts'
import { replace } from './replace.ts'
import type { SimulatedDisk } from './simulated-disk.ts'
import type { Story } from './story.ts'

interface Watched {
  readonly story: Story
  readonly disks: readonly SimulatedDisk[]
}

let present: Watched | undefined

/** Reports violations to the story from now on. A process runs one simulation at a time. */
export function checkMemory(watched: Watched): void {
  if (present === undefined) replace(RecentBatches.prototype, 'find', checked)
  present = watched
}

function checked(find: RecentBatches['find']): RecentBatches['find'] {
  return function findAndCompare(this: RecentBatches, log, offset, end) {
    const batch = find.call(this, log, offset, end)
    if (batch === undefined || !(log instanceof PartitionLog)) return batch
    const bounds = { offset, end, maxBytes: batch.sizeBytes, minOneBatch: true }
    if (fromFile(log, bounds)?.equals(batch.bytes) === false) {
      present?.story.violation(`${log.directory}: memory has another batch at offset ${offset} than the file`)
    }
    return batch
  }
}

/** Reads the bytes as they were before a fault damaged them. Undefined if the file cannot be opened now. */
function fromFile(log: PartitionLog, bounds: ReadBounds): Buffer | undefined {
  const restorers = present?.disks.map((disk) => disk.hideDamages()) ?? []
  try {
    return readBatches(log.segments(), bounds).records
  } catch (error) {
    if (isOutOfDescriptors(error)) return undefined
    throw error
  } finally {
    for (const restore of restorers) restore()
  }
}
