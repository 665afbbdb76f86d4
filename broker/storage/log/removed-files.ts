/**
 * Notices files that somebody removes from an open log. Otherwise their space would not become free, and new records
 * would go into a file that the next start does not find.
 */
import { BatchView } from '../../../common/protocol/record-batch.ts'
import { whenInMemory } from '../cold-reads.ts'
import { offsetFileName, PARTITION_METADATA } from '../file-names.ts'
import { isAbsent } from '../files.ts'
import type { Segment } from '../segment/segment.ts'
import { type BackfillOptions, PIECE_BYTES } from './backfill.ts'
import { LEADER_EPOCH_FILE } from './leader-epochs.ts'
import type { PartitionLog, PartitionLogOptions } from './partition-log.ts'
import { DATA_KEYS_FILE } from './sealing.ts'

export class RemovedFiles {
  readonly #log: PartitionLog
  readonly #options: BackfillOptions & Pick<PartitionLogOptions, 'restoreFolder'>
  /** The times of the folder at the last two checks. Two changes in quick succession can have the same time. */
  #modifiedMs: (number | undefined)[] = [-1, -1]
  /** The end of the log at the last check. */
  #checkedEnd: number
  #isChecking = false

  constructor(log: PartitionLog, options: BackfillOptions & Pick<PartitionLogOptions, 'restoreFolder'>) {
    this.#log = log
    this.#options = options
    this.#checkedEnd = log.logEndOffset
  }

  /** Never rejects. */
  async check(): Promise<void> {
    const { files, directory, logger } = this.#options
    if (this.#isChecking || !this.#log.isUsable) return
    this.#isChecking = true
    try {
      const { logEndOffset } = this.#log
      const modifiedMs = files.stat(directory)?.modifiedMs
      if (modifiedMs === undefined || this.#modifiedMs.some((ms) => ms !== modifiedMs)) await this.#repair()
      this.#modifiedMs = [modifiedMs, this.#modifiedMs[0]]
      this.#checkedEnd = logEndOffset
    } catch (error) {
      logger.debug({ directory, error }, 'cannot check for removed files now')
    } finally {
      this.#isChecking = false
    }
  }

  /** `> FILE` empties a segment without a change of its folder, so a reader notices that first. Never rejects. */
  async checkAt(offset: number): Promise<void> {
    const { files, segments, logger, directory } = this.#options
    const segment = segments.all.findLast(({ baseOffset }) => baseOffset <= offset)
    try {
      if (segment?.sizeBytes && files.stat(segment.path)?.sizeBytes === 0) await this.#replace(segment, false)
    } catch (error) {
      logger.debug({ directory, error }, 'cannot check for removed files now')
    }
  }

  async #repair(): Promise<void> {
    const { files, directory, guard, epochs, segments } = this.#options
    const log = this.#log
    const lacksId = !files.exists(`${directory}/${PARTITION_METADATA}`)
    if (lacksId) await guard.exclusive(async () => this.#options.restoreFolder?.())
    const names = new Set(files.list(directory).map(({ name }) => name))
    const removed = segments.all.filter(
      ({ baseOffset, path }) => !names.has(offsetFileName(baseOffset, '.log')) && !files.exists(path),
    )
    if (!names.has(LEADER_EPOCH_FILE)) epochs.fileIsGone()
    for (const segment of removed) await this.#replace(segment, segment.sizeBytes > 0)
    if (!names.has(DATA_KEYS_FILE) && log.dataKeys !== '') await log.writeDataKeys(log.dataKeys)
    if (lacksId) await log.flush()
  }

  /** Writes the segment again from its open file if it may have got records after its removal. */
  async #replace(segment: Segment, hasBytes: boolean): Promise<void> {
    const { guard, segments, writer, bounds, health, logger } = this.#options
    const wasActive = segment === segments.active
    await guard.exclusive(async () => {
      writer.write()
      if (segment !== segments.active) return
      if (segment.sizeBytes > 0) writer.roll()
      else segments.renewActive()
    })
    if (!segments.all.includes(segment)) return
    const [from, to] = [segment.baseOffset, segments.all[segments.all.indexOf(segment) + 1]!.baseOffset]
    if (hasBytes && (to > this.#checkedEnd || (wasActive && !health.isShort))) {
      try {
        await this.#log.backfill.run({ from, to: segment.endOffset, read: readerOf(segment), isWhole: true })
        return logger.warn({ file: segment.path }, 'a segment was removed while in use, and is written again')
      } catch (error) {
        if (!isAbsent(error)) throw error
      }
    }
    await guard.exclusive(async () => bounds.drop(segment))
  }
}

function readerOf(segment: Segment): () => Promise<BatchView[]> {
  let position = 0
  return async () =>
    whenInMemory(() => {
      const scanner = segment.scan(position)
      const batches: BatchView[] = []
      while (scanner.position < position + PIECE_BYTES) {
        const batch = scanner.nextIntact()
        if (batch === undefined) break
        batches.push(new BatchView(Buffer.from(batch.bytes)))
      }
      position = scanner.position
      return batches
    })
}
