/**
 * Knows since when a log directory has lost no records. Records that were not flushed are in the memory of the
 * machine. They survive if the process is killed, but not if the machine restarts. So a directory is complete if the
 * broker closed it cleanly, or if the machine has not restarted since.
 *
 *   .complete-since   {"bootId":"…","revision":N,"failed":["/other/directory"]}: nothing can have been lost since the metadata had
 *                     this revision, if the machine is still in the boot of that id. Absent while it is not known.
 *                     With "synced":N, no log with flush.messages=1 has lost an acknowledged record since this
 *                     revision, in whatever boot. The file may have that alone.
 *
 * A failing disk may lose records and also fail to note it. So the other log directories note it in `failed`.
 * With `"checkpointed":true`, the directory had the checkpoints that show removed files. It is not complete without them.
 */
import { readFileSync } from 'node:fs'
import { type Files, isNoSpace, replaceFile } from '../files.ts'

export const COMPLETE_SINCE = '.complete-since'

/** Returns the id of the machine's current boot. Returns undefined if the system has none. */
export function bootIdOfMachine(): string | undefined {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return undefined
  }
}

export class Completeness {
  /** Other log directories that failed and were not used again since. */
  readonly failed: readonly string[]
  #since: number | undefined
  #syncedSince: number | undefined
  /** Whether a power cut could bring a file back. */
  #hadFile: boolean
  readonly #files: Files
  readonly #directory: string
  readonly #path: string
  readonly #bootId: string | undefined

  /** Call this when the directory is locked and before it is used. */
  constructor(o: {
    files: Files
    directory: string
    bootId: string | undefined
    stoppedCleanly: boolean
    lacksCheckpoints?: boolean
  }) {
    this.#files = o.files
    this.#directory = o.directory
    this.#path = `${o.directory}/${COMPLETE_SINCE}`
    this.#bootId = o.bootId
    const last = parse(o.files.readFile(this.#path))
    this.#hadFile = last !== undefined
    const isKept = o.stoppedCleanly || (o.bootId !== undefined && last?.bootId === o.bootId)
    this.#since = isKept ? last?.revision : undefined
    this.#syncedSince = last?.synced ?? this.#since
    this.failed = last?.failed ?? []
    if (this.#syncedSince === undefined || (last?.checkpointed && o.lacksCheckpoints)) this.forget()
  }

  /**
   * The metadata revision since which this directory is complete. Undefined if it may have lost records since its
   * last use.
   */
  get since(): number | undefined {
    return this.#since
  }

  /** Like `since`, but only for the acknowledged records of logs with `flush.messages=1`. A power cut does not end it. */
  get syncedSince(): number | undefined {
    return this.#syncedSince
  }

  /**
   * Declares the directory complete: it will hold everything that the metadata assigns to it after `revision`.
   * `failed` lists the other log directories that have failed.
   */
  async confirm(revision: number, failed: readonly string[] = []): Promise<void> {
    this.#since ??= revision
    this.#syncedSince ??= revision
    await this.#write(failed)
  }

  /**
   * Notes which other log directories have failed. Until that is written, this directory does not count as complete.
   */
  async note(failed: readonly string[]): Promise<void> {
    if (this.#syncedSince === undefined) return
    this.#files.remove(this.#path)
    await this.#write(failed)
  }

  /** The directory no longer counts as complete. Call this after a failed write or flush, or if records are missing. */
  forget(): void {
    this.#since = this.#syncedSince = undefined
    this.#files.remove(this.#path)
  }

  /** Only writes that were not synced are lost. Call `save` afterwards. */
  forgetUnsynced(): void {
    if (this.#since !== undefined) this.#files.remove(this.#path)
    this.#since = undefined
  }

  /** Makes durable what was forgotten. Otherwise a clean stop or a power cut could make the old file valid again. */
  async save(failed: readonly string[]): Promise<void> {
    if (this.#since !== undefined || !this.#hadFile) return
    try {
      if (this.#syncedSince !== undefined) return await this.#write(failed)
    } catch (error) {
      if (!isNoSpace(error)) throw error
      this.#files.remove(this.#path)
    }
    await this.#files.syncDirectory(this.#directory)
  }

  async #write(failed: readonly string[]): Promise<void> {
    this.#hadFile = true
    const more = { ...(failed.length > 0 && { failed }), checkpointed: true, synced: this.#syncedSince }
    await replaceFile(this.#files, this.#path, encodeCompleteSince(this.#bootId ?? '', this.#since, more))
    // It was forgotten during the write.
    if (this.#syncedSince === undefined) this.forget()
  }
}

/** Returns the content of the file. */
export function encodeCompleteSince(
  bootId: string,
  revision: number | undefined,
  more: Partial<Pick<Noted, 'failed' | 'checkpointed' | 'synced'>> = {},
): string {
  return JSON.stringify({ bootId, revision, ...more })
}

interface Noted {
  readonly bootId: string
  readonly revision: number | undefined
  readonly synced: number | undefined
  readonly failed: readonly string[]
  readonly checkpointed: boolean
}

function parse(content: Buffer | undefined): Noted | undefined {
  try {
    const { bootId, revision, synced, failed, checkpointed } = JSON.parse(String(content)) as Record<
      string,
      unknown
    >
    return typeof bootId === 'string'
      ? {
          bootId,
          revision: Number.isSafeInteger(revision) ? (revision as number) : undefined,
          synced: Number.isSafeInteger(synced) ? (synced as number) : undefined,
          failed: Array.isArray(failed) ? failed.map(String) : [],
          checkpointed: checkpointed === true,
        }
      : undefined
  } catch {
    return undefined
  }
}
