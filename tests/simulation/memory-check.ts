/** Followers get the latest batch of a log from memory. This check compares each such batch with the log file. */
import { isOutOfDescriptors } from '../../broker/storage/files.ts'
import { type ReadBounds, readBatches } from '../../broker/storage/log/log-reader.ts'
import { PartitionLog } from '../../broker/storage/log/partition-log.ts'
import { RecentBatches } from '../../broker/storage/log/recent-batches.ts'
import { replace } from './replace.ts'
import type { Story } from './story.ts'

let present: Story | undefined

/** Reports violations to `story` from now on. A process runs one simulation at a time. */
export function checkMemory(story: Story): void {
  if (present === undefined) replace(RecentBatches.prototype, 'find', checked)
  present = story
}

function checked(find: RecentBatches['find']): RecentBatches['find'] {
  return function findAndCompare(this: RecentBatches, log, offset, end) {
    const batch = find.call(this, log, offset, end)
    if (batch === undefined || !(log instanceof PartitionLog)) return batch
    const bounds = { offset, end, maxBytes: batch.sizeBytes, minOneBatch: true }
    if (fromFile(log, bounds)?.equals(batch.bytes) === false) {
      present?.violation(`${log.directory}: memory has another batch at offset ${offset} than the file`)
    }
    return batch
  }
}

/** Undefined if the file cannot be opened now. */
function fromFile(log: PartitionLog, bounds: ReadBounds): Buffer | undefined {
  try {
    return readBatches(log.segments(), bounds).records
  } catch (error) {
    if (isOutOfDescriptors(error)) return undefined
    throw error
  }
}
