/** The long poll of Fetch: waits until there are enough bytes, or news that the reader needs at once. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { wouldBeCut } from '../../replication/partition-read.ts'
import type { Partition } from '../../replication/partition.ts'
import { ColdReadError, fromMemory, whenInMemory } from '../../storage/cold-reads.ts'
import { NEVER_CUT_BYTES } from '../../storage/log/checked-reads.ts'
import type { RequestContext } from '../context.ts'
import { type FetchOutcome, type FetchReader, type PartitionRead, serves } from './fetch-read.ts'
import type { FetchTarget, FetchTargets } from './fetch-targets.ts'

/** Time alone can make a limit apply, because only older records are checked. */
const CUT_CHECK_MS = 1000

export interface PollLimits {
  readonly minBytes: number
  readonly maxWaitMs: number
}

/** The targets that a fetch has looked at, with one outcome for each. */
export interface Looked {
  readonly targets: readonly FetchTarget[]
  readonly outcomes: readonly FetchOutcome[]
  /** Set if some partitions gave no records because the disk must deliver them first. */
  readonly loads: readonly Promise<void>[] | undefined
}

/** Waits if the outcomes are too little for a response. Returns true if another look can have a different result. */
export async function waitForMore(
  all: FetchTargets,
  looked: Looked,
  limits: PollLimits,
  reader: FetchReader,
  context: RequestContext,
): Promise<boolean> {
  if (limits.maxWaitMs <= 0 || all.size === 0) return false
  if (all.haveChanged) return true
  const reads = enoughToWaitFor(looked.outcomes)
  if (reads === undefined) return false
  const wantsHighWatermarks = isToldHighWatermarksAtOnce(reader, context)
  if (wantsHighWatermarks && looked.targets.some((target) => hasNewHighWatermark(target))) return false
  const size = reads.reduce((sum, { read }) => sum + read.sizeBytes, 0)
  const missingBytes = Math.min(limits.minBytes, reader.maxBytes) - size
  if (missingBytes <= 0) return false
  const anyWillDo = missingBytes === 1
  const progress = new Progress(looked.targets, reads, reader, { anyWillDo, wantsHighWatermarks })
  return waitForBytes(
    all,
    missingBytes,
    progress,
    { minBytes: limits.minBytes, maxWaitMs: limits.maxWaitMs, loads: looked.loads },
    context,
  )
}

/** Whether the response would be empty only because the disk has not delivered yet. */
export function lacksOnlyLoads({ loads, outcomes }: Looked): boolean {
  return loads !== undefined && enoughToWaitFor(outcomes)?.every(({ read }) => read.sizeBytes === 0) === true
}

/**
 * If consumers read from followers, a follower must know at once how far consumers may read. Otherwise it would learn
 * the high watermark only with the next records, or at the end of the wait.
 */
function isToldHighWatermarksAtOnce({ replica }: FetchReader, { config }: RequestContext): boolean {
  return replica !== undefined && config.get('replica.selector.class') !== null
}

/**
 * -1 means that no response of a session had the high watermark yet. This does not count, because every wait would
 * end at once.
 */
function hasNewHighWatermark({ partition, toldHighWatermark }: FetchTarget): boolean {
  return toldHighWatermark !== -1 && partition !== undefined && partition.highWatermark > toldHighWatermark
}

/**
 * Returns the reads, or undefined if an outcome must reach the reader at once: an error, a log that diverges from the
 * reader's, missing records, or another replica to read from.
 */
function enoughToWaitFor(outcomes: readonly FetchOutcome[]): PartitionRead[] | undefined {
  const reads: PartitionRead[] = []
  for (const outcome of outcomes) {
    if ('error' in outcome || outcome.read.divergingEpoch !== undefined) return undefined
    if (outcome.preferredReadReplica !== undefined || outcome.read.missing !== undefined) return undefined
    reads.push(outcome)
  }
  return reads
}

/** Resolves to whether any of the partitions has changed, or a load has ended. */
function waitForBytes(
  all: FetchTargets,
  missingBytes: number,
  progress: Progress,
  { minBytes, maxWaitMs, loads }: PollLimits & Pick<Looked, 'loads'>,
  { clock, signal }: RequestContext,
): Promise<boolean> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve(false)
    let missing = missingBytes
    let hasChanged = false
    let isOver = false
    const cutChecks = minBytes > NEVER_CUT_BYTES ? new AbortController() : undefined
    const finish = (): void => {
      if (isOver) return
      isOver = true
      cancelTimer()
      cutChecks?.abort()
      signal.removeEventListener('abort', finish)
      stopWatching()
      resolve(hasChanged)
    }
    const stopWatching = all.watch((changed) => {
      hasChanged = true
      const bytes = changed === undefined ? 'other' : progress.newBytes(changed)
      if (bytes !== 'other') missing -= bytes
      if (bytes === 'other' || missing <= 0) finish()
    })
    const cancelTimer = clock.after(maxWaitMs, finish)
    signal.addEventListener('abort', finish, { once: true })
    // After an error, the read gives the client the one that it needs.
    if (cutChecks !== undefined) progress.untilCut(clock, cutChecks.signal).then(finish, finish)
    if (loads === undefined) return
    void Promise.race(loads).finally(() => {
      hasChanged = true
      finish()
    })
  })
}

interface Counted {
  /** Bytes below this offset are counted already. */
  from: number
  /** How many more bytes of the partition fit into the response. */
  left: number
  /** How many bytes of the partition are counted. */
  sizeBytes: number
}

interface Wanted {
  /** A single byte is enough. */
  readonly anyWillDo: boolean
  readonly wantsHighWatermarks: boolean
}

/** Counts the bytes that have become readable since the fetch looked at the partitions. */
class Progress {
  readonly #targets: readonly FetchTarget[]
  readonly #reads: readonly PartitionRead[]
  readonly #reader: FetchReader
  readonly #wanted: Wanted
  /** Created when the first partition changes, because most waits end without a change. */
  #counted: Map<FetchTarget, Counted> | undefined

  constructor(
    targets: readonly FetchTarget[],
    reads: readonly PartitionRead[],
    reader: FetchReader,
    wanted: Wanted,
  ) {
    this.#targets = targets
    this.#reads = reads
    this.#reader = reader
    this.#wanted = wanted
  }

  newBytes(target: FetchTarget): number | 'other' {
    const { partition } = target
    if (partition === undefined || !serves(partition, this.#reader)) return 'other'
    if (partition.leaderEpoch !== target.leaderEpoch) return 'other'
    if (this.#wanted.wantsHighWatermarks && hasNewHighWatermark(target)) return 'other'
    const counted = this.#countedOf(target)
    const end = partition.readableEnd(this.#reader.replica, this.#reader.readCommitted)
    if (end <= counted.from || counted.left <= 0) return 0
    if (this.#wanted.anyWillDo) return 1
    const bytes = bytesBetween(partition, counted.from, end)
    counted.from = end
    if (bytes === 'other') return bytes
    const fitting = Math.min(bytes, counted.left)
    counted.left -= fitting
    counted.sizeBytes += fitting
    return fitting
  }

  /** Resolves when a partition has more than one read returns. Its rest would otherwise wait once more. */
  async untilCut(clock: RequestContext['clock'], signal: AbortSignal): Promise<void> {
    const { replica } = this.#reader
    for (this.#counted ??= this.#begin(); ; await clock.sleep(CUT_CHECK_MS, signal)) {
      for (const [{ partition, asked }, { sizeBytes }] of this.#counted) {
        if (partition === undefined || sizeBytes <= NEVER_CUT_BYTES) continue
        const read = { offset: asked.fetchOffset, replica, wantsSealed: asked.wantsSealed }
        if (await whenInMemory(() => wouldBeCut(partition.log, read, sizeBytes))) return
        await nextTurn(undefined, { signal })
      }
    }
  }

  /** If the fetch did not look at a target, the target was at the end of what is readable. */
  #countedOf(target: FetchTarget): Counted {
    this.#counted ??= this.#begin()
    let counted = this.#counted.get(target)
    if (counted === undefined) {
      counted = { from: target.asked.fetchOffset, left: target.asked.partitionMaxBytes, sizeBytes: 0 }
      this.#counted.set(target, counted)
    }
    return counted
  }

  #begin(): Map<FetchTarget, Counted> {
    const counted = this.#reads.map(({ read, isHeldBack }, position) => {
      const target = this.#targets[position]!
      const { fetchOffset, partitionMaxBytes } = target.asked
      const from = Math.max(fetchOffset, read.readableEnd)
      const left = isHeldBack || read.cold !== undefined ? 0 : partitionMaxBytes - read.sizeBytes
      return [target, { from, left, sizeBytes: read.sizeBytes }] as const
    })
    return new Map(counted)
  }
}

function bytesBetween(partition: Partition, from: number, end: number): number | 'other' {
  try {
    const bytes = fromMemory(() => partition.log.readableBytes(from, end))
    return bytes instanceof ColdReadError ? 'other' : bytes
  } catch {
    // Retention has deleted the records. Another read gives the client the error that it needs.
    return 'other'
  }
}
