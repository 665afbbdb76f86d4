/**
 * Finds committed offsets beyond the end of a restored log. Without a restore point, or for a topic without a backup, a group may
 * have read records that the bucket lacks. It would skip the new records that get their offsets.
 */
import { PlainBatch } from '../../../common/protocol/plain-batch.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import { decodeGroupRecord } from '../../coordinator/groups/group-records.ts'
import { offsetBatch } from '../../coordinator/groups/offset-records.ts'
import { OffsetStore } from '../../coordinator/groups/offset-store.ts'
import { encodeShareRecord } from '../../coordinator/groups/share/records.ts'
import { replayShare, type ShareGroup } from '../../coordinator/groups/share/share-group.ts'
import { countStates, truncated } from '../../coordinator/shares/record-states.ts'
import { type ReplayTarget, StateLoader, type StateLog } from '../../coordinator/state-loader.ts'

const READ_BYTES = 1024 * 1024

/** The end offset of each partition of each restored topic. */
export type LogEnds = readonly {
  readonly name: string
  readonly id: string
  readonly ends: readonly number[]
}[]

export interface LoweredOffset {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly to: number
}

interface Beyond {
  readonly lowered: LoweredOffset
  readonly correction: PlainBatch
}

/** `log` is a partition of `__consumer_offsets` without open transactions. The order depends only on its records. */
export async function offsetsBeyond(log: StateLog, ends: LogEnds, clock: Clock): Promise<Beyond[]> {
  const { offsets, shares, target } = newReplay()
  const loader = new StateLoader({ bufferBytes: READ_BYTES, clock })
  await loader.run(log, target, { checksBatches: false, isOver: () => false, reached() {} })
  return [...commitsBeyond(offsets, ends), ...sharesBeyond(shares, ends)]
}

function sharesBeyond(shares: ReadonlyMap<string, ShareGroup>, ends: LogEnds): Beyond[] {
  const topics = new Map(ends.map((topic) => [topic.id, topic]))
  return [...shares].flatMap(([group, share]) =>
    share.partitions().flatMap(({ topicId, partition, value }) => {
      const restored = topics.get(topicId)
      const [from, to] = [value.progress.startOffset + countStates(value.progress), restored?.ends[partition]]
      if (to === undefined || from <= to) return []
      const key = { group, topicId, partition }
      const record = encodeShareRecord({
        kind: 'partition',
        key,
        value: { ...value, progress: truncated(value.progress, to) },
      })
      return {
        lowered: { group, topic: restored!.name, partition, from, to },
        correction: PlainBatch.of([record]),
      }
    }),
  )
}

function commitsBeyond(offsets: OffsetStore, ends: LogEnds): Beyond[] {
  const topics = new Map(ends.map((topic) => [topic.name, topic]))
  return [...offsets.groupIds()].flatMap((group) => {
    const own = offsets.of(group)
    return own.stored().flatMap(({ topic, partition }) => {
      const restored = topics.get(topic)
      const [found, to] = [own.get(topic, partition, restored?.id), restored?.ends[partition]]
      if (found === undefined || to === undefined || found.offset <= to) return []
      // The epoch was that of a lost record.
      const committed = { ...found, offset: to, leaderEpoch: -1 }
      return {
        lowered: { group, topic, partition, from: found.offset, to },
        correction: offsetBatch(group, [{ topic, partition, committed }]),
      }
    })
  })
}

/** `offsets` and `shares` get what is replayed to `target`. */
export function newReplay(): { offsets: OffsetStore; shares: Map<string, ShareGroup>; target: ReplayTarget } {
  const offsets = new OffsetStore(() => Promise.reject(new Error('a replay writes nothing')))
  const shares = new Map<string, ShareGroup>()
  const target: ReplayTarget = {
    replay(plain, offset, producerId) {
      const record = decodeGroupRecord(plain)
      if (record.kind === 'offset') offsets.replay(record, offset, producerId)
      if (record.kind === 'share') replayShare(shares, record.record)
    },
    endTransaction: (producerId, committed) => offsets.endTransaction(producerId, committed),
  }
  return { offsets, shares, target }
}
