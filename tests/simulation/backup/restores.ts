/** Restores a copy of the bucket with the code of a real restore, and compares the result with what the bank promises. */
import assert from 'node:assert/strict'
import { type Manifest, readManifest } from '../../../broker/bucket/manifest.ts'
import { writeOwner } from '../../../broker/bucket/owner.ts'
import { downloadReplica } from '../../../broker/bucket/restore/download.ts'
import { findPoint } from '../../../broker/bucket/restore/find-point.ts'
import { viewOf } from '../../../broker/bucket/restore/moment.ts'
import { rewind } from '../../../broker/bucket/restore/rewind.ts'
import { takeManifest } from '../../../broker/bucket/restore/take.ts'
import { decodeGroupRecord } from '../../../broker/coordinator/groups/group-records.ts'
import { stagedPath } from '../../../broker/storage/directories/staged-logs.ts'
import { readEndMarker } from '../../../common/protocol/control-records.ts'
import { type BatchView, splitBatches } from '../../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import { storageConfig } from '../../support/log-scene.ts'
import { MemoryBucket } from '../../support/memory-bucket.ts'
import { SimulatedDisk } from '../simulated-disk.ts'
import { SimulatedProcess } from '../simulated-process.ts'
import { World } from '../world.ts'
import { TELLERS } from './bank.ts'
import { listPoints, readPoint } from '../../../broker/bucket/points/restore-point.ts'
import { batchesIn, manifestIn } from '../../support/bucket-content.ts'

type Records = ReturnType<typeof decodeRecords>

/** Downloads the whole partition onto an empty disk, also if it is tiered. */
export async function downloaded(store: MemoryBucket, stored: Manifest): Promise<BatchView[]> {
  const world = new World(1)
  // A world ends when it has no event, although a download may only wait for its next turn.
  const tick = (): void => void world.after(10, tick)
  tick()
  const [disk, process] = [new SimulatedDisk(world.random), new SimulatedProcess(world, 'restore')]
  const manifest = { ...stored, topic: { ...stored.topic, configs: {} } }
  const parts = { files: disk.of(process), clock: process.clock, store }
  parts.files.makeDirectory('/logs')
  const download = downloadReplica({ ...parts, manifest, config: storageConfig, logDirectory: '/logs' })
  await world.until(download, 60_000, 'a partition is restored')
  const logs = disk.filesIn(stagedPath('/logs', manifest)).filter((file) => file.endsWith('.log'))
  return logs.flatMap((file) => splitBatches(disk.contentOf(file)!))
}

/** Resolves to the number of restored transfers. Rejects if a promise is broken. */
export async function checkRestore(objects: ReadonlyMap<string, Buffer>, atMs?: number): Promise<number> {
  const store = new MemoryBucket(new Map(objects))
  const { point } = await findPoint(store, { atMs })
  assert(point, 'the bucket has no complete point')
  const [moment, clusterId] = [{ point, atMs }, 'restored']
  await writeOwner(store, { clusterId, isRestoring: true, requests: 0 }, {})
  const topics = new Map<string, Records[]>()
  for (const { id: topicId, name, positions } of point.topics) {
    topics.set(name, [])
    for (const partition of positions.keys()) {
      const at = { topicId, partition, clusterId }
      const taken = await takeManifest(store, at, clusterId)
      if (taken === undefined) continue
      const { misfit, gaps } = viewOf(taken, moment)
      const isAccepted = name === 'diary' && misfit?.includes('the restore point lacks') === true
      if (!isAccepted) assert.deepEqual([misfit, gaps], [undefined, []], `${name} is not whole`)
      await rewind(store, at, moment, point.takenMs)
      topics.get(name)![partition] = committed(
        await downloaded(store, (await readManifest(store, at))!.value),
      )
    }
  }
  return checkBank((name) => topics.get(name) ?? [])
}

/** Checks each complete point. It reads the objects without a download, which would take too long. */
export async function checkAllPoints(objects: Map<string, Buffer>): Promise<void> {
  const store = new MemoryBucket(objects)
  for (const name of await listPoints(store)) {
    const point = (await readPoint(store, name))!
    const views = point.topics.flatMap(({ id: topicId, positions }) =>
      positions.map((_, partition) => viewOf(manifestIn(objects, { topicId, partition })!, { point })),
    )
    if (views.some(({ misfit }) => misfit !== undefined)) continue
    checkBank((topic) =>
      views
        .filter(({ manifest }) => manifest.topic.name === topic)
        .map(({ manifest }) => committed(batchesIn(objects, manifest), point.committing)),
    )
  }
}

function checkBank(recordsOf: (topic: string) => Records[]): number {
  const valuesOf = (topic: string): string[] =>
    recordsOf(topic)
      .flat()
      .map(({ value }) => String(value))
  const bookings = valuesOf('accounts').map((value) => value.split(' ').map(Number))
  assert.equal(
    bookings.reduce((sum, [, , amount]) => sum + amount!, 0),
    0,
    'the sum of the accounts is wrong',
  )
  const commits = recordsOf('__consumer_offsets')
    .flat()
    .map(({ key, value }) => decodeGroupRecord({ key: key!, value }))
  for (const teller of TELLERS) {
    const last = commits.findLast((record) => record.kind === 'offset' && record.partition === teller)
    const offset = last?.kind === 'offset' ? last.value!.offset : 0
    assert.deepEqual(
      bookings.flatMap(([by, order]) => (by === teller ? order! : [])).sort((a, b) => a - b),
      Array.from({ length: 2 * offset }, (_, index) => index >> 1),
      `teller ${teller} has skipped or repeated an order before offset ${offset}`,
    )
    assert(offset <= (recordsOf('orders')[teller]?.length ?? 0), 'a teller is ahead of its orders')
  }
  const position = valuesOf('positions').at(-1)
  assert(
    position === undefined || valuesOf('lines').includes(position),
    `the source is ahead of its lines, at ${position}`,
  )
  return bookings.length / 2
}

/** Without `committing`, each transaction must have its marker. */
function committed(batches: readonly BatchView[], committing?: readonly number[]): Records {
  const records: Records = []
  const open = new Map<number, Records>()
  for (const batch of batches) {
    const { producerId, isControl, isTransactional } = batch
    const before = open.get(producerId) ?? []
    if (isControl) {
      if (readEndMarker(batch)?.isAborted === false) records.push(...before)
      open.delete(producerId)
    } else if (isTransactional) open.set(producerId, [...before, ...decodeRecords(batch)])
    else records.push(...decodeRecords(batch))
  }
  if (committing) return [...records, ...committing.flatMap((id) => open.get(id) ?? [])]
  assert.deepEqual([...open.values()].flat(), [], 'a transaction is open')
  return records
}
