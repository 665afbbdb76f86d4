/**
 * A plain `close()` cannot know whether the records in hand are handled: `finally` runs after an error too. So these records are
 * committed only when the program has gone through all of them (progress.ts), and ends by itself without an error.
 * Until then the group's offset has a note as its metadata. If the note is still there, nobody has committed since.
 * The note also counts the consumers that have ended at this offset.
 */
import { randomUUID } from 'node:crypto'

import { alterGroupOffsets, listGroupOffsets } from '../admin/groups.ts'
import { partitionName } from '../admin/leaders.ts'
import { Cluster } from '../cluster.ts'
import type { PartitionOffset } from './group/offsets.ts'
import type { Progress } from './progress.ts'

export interface LastRecords {
  readonly settings: Cluster['settings']
  readonly groupId: string
  readonly warn: (message: string) => void
  /** A program may handle its records after `close()`, so the state at its end counts. */
  readonly progress?: Progress
  /** Set if earlier consumers have left the same records. The program fails with this message if it does not commit them either. */
  readonly stuck: string | undefined
  /** The positions behind the records, each with the note of its partition. */
  readonly positions: readonly (PartitionOffset & { readonly note: string })[]
}

const ASKING = { timeoutMs: 3000 }
const MAX_WAITING = 100
const waiting = new Set<LastRecords>()
const stuck = new Set<LastRecords>()

export function noteOf(tries: number): string {
  return `in hand ${tries} ${randomUUID()}`
}

export function triesIn(note: string): number {
  return Number(/^in hand (\d+) /.exec(note)?.[1] ?? 0)
}

export function commitAtExit(records: LastRecords): void {
  process.off('beforeExit', onEnd).once('beforeExit', onEnd)
  if (records.stuck !== undefined) {
    stuck.add(records)
    process.off('exit', failIfStuck).once('exit', failIfStuck)
  }
  // The group reads the records of a forgotten entry again.
  if (waiting.add(records).size > MAX_WAITING) forget([...waiting][0]!)
}

export function forget(records: LastRecords): void {
  waiting.delete(records)
  stuck.delete(records)
}

/** Whether this process has written the note. */
export function isOwn(note: string): boolean {
  return [...waiting].some(({ positions }) => positions.some((one) => one.note === note))
}

/** A warning of the process would come too late here. */
function failIfStuck(exitCode: number): void {
  if (exitCode !== 0) return
  for (const records of stuck) {
    if (records.progress?.isExcused) continue
    process.stderr.write(`Error: ${records.stuck}\n`)
    process.exitCode = 1
  }
}

function onEnd(exitCode: number): void {
  for (const records of waiting) {
    const { unfinished, interruption } = records.progress ?? {}
    if (exitCode === 0 && !unfinished && interruption === undefined) void commit(records)
  }
  waiting.clear()
}

async function commit(records: LastRecords): Promise<void> {
  const { settings, groupId, warn, positions } = records
  const cluster = new Cluster({ ...settings, onRetry() {} })
  try {
    const notes = new Map(
      (await listGroupOffsets(cluster, groupId, ASKING)).map((one) => [partitionName(one), one.metadata]),
    )
    const due = positions.filter((one) => notes.get(partitionName(one)) === one.note)
    for (const { error } of due.length > 0 ? await alterGroupOffsets(cluster, groupId, due, ASKING) : [])
      if (error) throw error
    stuck.delete(records)
  } catch (error) {
    warn(
      `The last records are not committed, so group ${groupId} will read them again. It may have other members. ${(error as Error).message}`,
    )
  } finally {
    cluster.close()
  }
}
