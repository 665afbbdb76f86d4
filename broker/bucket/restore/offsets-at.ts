/** Reads from the bucket what groups had committed for a topic at a restore point. */
import { atOnce } from '../../../common/runtime/at-once.ts'
import { OFFSETS_TOPIC } from '../../coordinator/group-coordinator.ts'
import { startOffsets } from '../../coordinator/groups/share/share-group.ts'
import { replaying } from '../../coordinator/state-loader.ts'
import type { GroupOffset } from '../deletions.ts'
import { readManifest } from '../manifest.ts'
import { ObjectReader } from '../object-reader.ts'
import { BucketError, type ObjectStore } from '../object-store.ts'
import type { RestorePoint } from '../points/restore-point.ts'
import { newReplay } from './group-offsets.ts'
import { viewOf } from './moment.ts'
import { DOWNLOADS_AT_ONCE } from './survey.ts'

/** Rejects with BucketError, also if the bucket no longer has the offsets of that time. */
export async function offsetsAt(
  store: ObjectStore,
  point: RestorePoint,
  topicId: string,
): Promise<GroupOffset[]> {
  const topic = point.topics.find(({ id }) => id === topicId)
  const internal = point.topics.find(({ name }) => name === OFFSETS_TOPIC)
  if (topic === undefined || internal === undefined) return []
  const found: GroupOffset[] = []
  await atOnce(DOWNLOADS_AT_ONCE, internal.positions.entries(), async ([partition, [start, end]]) => {
    if (start === end) return
    const stored = await readManifest(store, { topicId: internal.id, partition })
    const view = stored && viewOf(stored.value, { point })
    if (view === undefined || view.misfit !== undefined)
      throw new BucketError(`the bucket does not have ${OFFSETS_TOPIC}-${partition} of that time`)
    const { offsets, shares, target } = newReplay()
    const reader = new ObjectReader(store, view.manifest, view.manifest.segments)
    for (const segment of view.manifest.segments) {
      for await (const batches of reader.read(segment)) {
        const counted = batches.filter(
          ({ lastOffset }) => lastOffset >= segment.baseOffset && lastOffset < segment.endOffset,
        )
        Array.from(replaying(counted, target))
      }
    }
    for (const producerId of point.committing) offsets.endTransaction(producerId, true)
    found.push(...startOffsets(shares.values(), topicId))
    for (const group of offsets.groupIds()) {
      for (const index of topic.positions.keys()) {
        const committed = offsets.of(group).get(topic.name, index, topicId)
        if (committed)
          found.push({ group, partition: index, offset: committed.offset, metadata: committed.metadata })
      }
    }
  })
  return found
}
