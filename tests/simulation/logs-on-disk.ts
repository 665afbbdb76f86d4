/** Reads the logs of partitions from the disks of a machine, whether or not a broker runs there. */
import { BATCH_HEADER_BYTES, BatchView, headerProblem } from '../../common/protocol/record-batch.ts'
import { offsetOfFile } from '../../broker/storage/file-names.ts'
import { MOVING_TO } from '../../broker/storage/directories/log-moves.ts'
import path from 'node:path'
import { LOG_DIRECTORIES, type SimulatedBroker } from './simulated-broker.ts'

export interface SegmentOnDisk {
  readonly baseOffset: number
  readonly bytes: Buffer
}

/** The segments of the log, in order. The log must belong to the topic with this id, not to an earlier topic of its name. */
export function segmentsOn({ disk }: SimulatedBroker, partition: string, topicId: string): SegmentOnDisk[] {
  const folders = LOG_DIRECTORIES.map((directory) => `${directory}/${partition}`)
  const own = folders.filter((folder) => disk.contentOf(`${folder}/partition.metadata`)?.includes(topicId))
  // While a replica moves, both directories briefly hold its log.
  const present =
    own.length < 2 ? own : own.filter((folder) => disk.contentOf(`${folder}/${MOVING_TO}`) === undefined)
  return present.flatMap((folder) =>
    disk.filesIn(folder).flatMap((name) => {
      const baseOffset = offsetOfFile(path.basename(name), '.log')
      return baseOffset === undefined ? [] : [{ baseOffset, bytes: disk.contentOf(name)! }]
    }),
  )
}

export interface WholeEnd {
  /** The leader epoch of the last batch, or -1 if the log is empty. */
  readonly leaderEpoch: number
  readonly offset: number
}

/** The end of the valid part of the log. That part ends at the first damaged batch or at the first gap between segments. */
export function wholeEnd(segments: readonly SegmentOnDisk[]): WholeEnd {
  let end: WholeEnd = { leaderEpoch: -1, offset: segments[0]?.baseOffset ?? 0 }
  for (const { baseOffset, bytes } of segments) {
    if (baseOffset > end.offset) return end
    let position = 0
    while (bytes.length - position >= BATCH_HEADER_BYTES) {
      const batch = new BatchView(bytes, position)
      const isThere = headerProblem(batch) === undefined && batch.sizeBytes <= bytes.length - position
      if (!isThere || !batch.isIntact()) return end
      end = { leaderEpoch: batch.leaderEpoch, offset: batch.lastOffset + 1 }
      position += batch.sizeBytes
    }
    if (position < bytes.length) return end
  }
  return end
}

/** The log that leads after all machines have lost power: the longest one of the latest leader epoch. */
export function furthest(ends: readonly WholeEnd[]): WholeEnd | undefined {
  return ends.toSorted((a, b) => b.leaderEpoch - a.leaderEpoch || b.offset - a.offset)[0]
}
