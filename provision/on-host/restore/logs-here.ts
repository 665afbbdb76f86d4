/** Compares the logs on this node's disks with a bucket. It needs neither a broker nor the quorum. */
import { globSync } from 'node:fs'
import path from 'node:path'

import { manifestKey, type PartitionId } from '../../../broker/bucket/layout.ts'
import type { ObjectStore } from '../../../broker/bucket/object-store.ts'
import { CALLS_AT_ONCE, survey } from '../../../broker/bucket/restore/survey.ts'
import { offsetOfFile, parsePartitionDirectory } from '../../../broker/storage/file-names.ts'
import { nodeFiles as files } from '../../../broker/storage/files.ts'
import { isWithoutBackup, TRANSACTION_STATE } from '../../../broker/bucket/left-out.ts'
import { readManifest } from '../../../broker/bucket/manifest.ts'
import { ObjectReader } from '../../../broker/bucket/object-reader.ts'
import { isAsWritten } from '../../../broker/bucket/segment-reading.ts'
import { Segment } from '../../../broker/storage/segment/segment.ts'
import { BATCH_HEADER_BYTES, BatchView } from '../../../common/protocol/record-batch.ts'
import { atOnce } from '../../../common/runtime/at-once.ts'
import { PROBE_TOPIC_PREFIX } from '../../../common/canary.ts'
import { readPartitionMetadata } from '../../../broker/storage/directories/partition-metadata.ts'
import { TIERED_START_FILE } from '../../../broker/storage/log/tiered-start.ts'

export interface LogHere extends PartitionId {
  readonly topic: string
  readonly directory: string
}

/** Also has the logs of extra brokers. */
export function logsHere(logDirs: readonly string[]): LogHere[] {
  return logDirs.flatMap((cwd) =>
    globSync(['*/partition.metadata', 'broker.*/*/partition.metadata'], { cwd }).flatMap((file) => {
      const directory = path.join(cwd, path.dirname(file))
      const [named, topicId] = [
        parsePartitionDirectory(path.basename(directory)),
        readPartitionMetadata(files, directory),
      ]
      return named && topicId ? { ...named, topicId, directory } : []
    }),
  )
}

export function tieredHere(logDirs: readonly string[]): LogHere[] {
  return logsHere(logDirs).filter(({ directory }) => files.exists(`${directory}/${TIERED_START_FILE}`))
}

/** Resolves to a line for each log with records that the store lacks, except the topics in `without`. The brokers should be stopped. */
export async function lackedRecords(
  store: ObjectStore,
  logDirs: readonly string[],
  without: readonly string[],
): Promise<string[]> {
  const lines: string[] = []
  const logs = logsHere(logDirs).filter(
    ({ topic }) =>
      topic !== TRANSACTION_STATE && !without.includes(topic) && !topic.startsWith(PROBE_TOPIC_PREFIX),
  )
  await atOnce(CALLS_AT_ONCE, logs, async (log) => {
    const lack = await lackOf(store, log)
    if (lack !== undefined) lines.push(`${log.topic}-${log.partition}: ${lack}`)
  })
  return lines
}

async function lackOf(store: ObjectStore, log: LogHere): Promise<string | undefined> {
  const last = lastBatchOf(log)
  if (last === undefined) return undefined
  const manifest = (await readManifest(store, log))?.value
  const { lastOffset, crc } = last
  const { endOffset = 0, segments = [] } = manifest ?? {}
  if (manifest && isWithoutBackup(manifest.topic))
    return 'all records, because the bucket lists it with backup.enable=false'
  if (lastOffset >= endOffset) return `offsets ${endOffset} to ${lastOffset}`
  const segment = segments.find((each) => each.baseOffset <= lastOffset && lastOffset < each.endOffset)
  if (segment === undefined || segment.lastBatch?.[1] === crc || !isAsWritten(last)) return undefined
  for await (const batches of new ObjectReader(store, log, [segment]).read(segment)) {
    const stored = batches.find((each) => each.baseOffset <= lastOffset && lastOffset <= each.lastOffset)
    if (stored && isAsWritten(stored) && stored.crc !== crc)
      return `the bucket has a different record at offset ${lastOffset}`
  }
  return undefined
}

function basesOf({ directory }: LogHere): number[] {
  return files
    .list(directory)
    .flatMap(({ name }) => offsetOfFile(name, '.log') ?? [])
    .sort((a, b) => a - b)
}

function lastBatchOf(log: LogHere): BatchView | undefined {
  for (const baseOffset of basesOf(log).reverse()) {
    const segment = Segment.open({ files, directory: log.directory, baseOffset })
    try {
      const near = segment.boundaryAt(segment.sizeBytes).position
      const scanner = segment.scan(near < segment.sizeBytes ? near : 0)
      let position: number | undefined
      for (let at = scanner.position; scanner.nextIntact() !== undefined; at = scanner.position) position = at
      if (position !== undefined) return new BatchView(segment.read(position, BATCH_HEADER_BYTES))
    } finally {
      segment.close()
    }
  }
  return undefined
}

/** Resolves to a line for each log whose tiered records the store does not have. */
export async function lackedTiers(store: ObjectStore, logDirs: readonly string[]): Promise<string[]> {
  const logs = tieredHere(logDirs).map((log) => ({ ...log, localStart: basesOf(log)[0] ?? 0 }))
  const topicIds = [...new Set(logs.map(({ topicId }) => topicId))]
  const stored = await survey(store, { topicIds, depth: 'listing' })
  const byKey = new Map(
    stored.flatMap(({ partitions }) => partitions).map((each) => [manifestKey(each), each]),
  )
  return logs.flatMap((log) => {
    const { topic, partition, localStart } = log
    const { endOffset = 0, lost = [] } = byKey.get(manifestKey(log)) ?? {}
    if (endOffset < localStart) return `${topic}-${partition}: offsets ${endOffset} to ${localStart - 1}`
    const first = lost.find(({ baseOffset }) => baseOffset < localStart)
    return first === undefined ? [] : `${topic}-${partition}: ${first.reason}`
  })
}
