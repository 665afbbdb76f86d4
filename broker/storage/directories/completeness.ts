/**
 * Knows since when a log directory has lost no records. Records that were not flushed are in the memory of the
 * machine. They survive if the process is killed, but not if the machine restarts. So a directory is complete if the
 * broker closed it cleanly, or if the machine has not restarted since.
 *
 *   .complete-since   {"bootId":"…","revision":N,"failed":["/other/directory"]}: nothing can have been lost since the metadata had
 *                     this revision, if the machine is still in the boot of that id. Absent while it is not known.
 *
 * A failing disk may lose records and also fail to note it. So the other log directories note it in `failed`.
 * With `"checkpointed":true`, the directory had the checkpoints that show removed files. It is not complete without them.
 */
import { readFileSync } from 'node:fs'
import { type Files, replaceFile } from '../files.ts'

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
  readonly #files: Files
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
    this.#path = `${o.directory}/${COMPLETE_SINCE}`
    this.#bootId = o.bootId
    const last = parse(o.files.readFile(this.#path))
    const isKept = o.stoppedCleanly || (o.bootId !== undefined && last?.bootId === o.bootId)
    this.#since = isKept && !(last?.checkpointed && o.lacksCheckpoints) ? last?.revision : undefined
    this.failed = last?.failed ?? []
    // Otherwise a clean stop before the next `confirm` would make the old file valid again.
    if (this.#since === undefined) this.forget()
  }

  /**
   * The metadata revision since which this directory is complete. Undefined if it may have lost records since its
   * last use.
   */
  get since(): number | undefined {
    return this.#since
  }

  /**
   * Declares the directory complete: it will hold everything that the metadata assigns to it after `revision`.
   * `failed` lists the other log directories that have failed.
   */
  async confirm(revision: number, failed: readonly string[] = []): Promise<void> {
    this.#since ??= revision
    await this.#write(this.#since, failed)
  }

  /**
   * Notes which other log directories have failed. Until that is written, this directory does not count as complete.
   */
  async note(failed: readonly string[]): Promise<void> {
    if (this.#since === undefined) return
    this.#files.remove(this.#path)
    await this.#write(this.#since, failed)
  }

  /** The directory no longer counts as complete. Call this after a failed write or flush, or if records are missing. */
  forget(): void {
    this.#since = undefined
    this.#files.remove(this.#path)
  }

  #write(since: number, failed: readonly string[]): Promise<void> {
    return replaceFile(this.#files, this.#path, encodeCompleteSince(this.#bootId ?? '', since, failed, true))
  }
}

/** Returns the content of the file. */
export function encodeCompleteSince(
  bootId: string,
  revision: number,
  failed: readonly string[] = [],
  checkpointed?: true,
): string {
  return JSON.stringify({ bootId, revision, ...(failed.length > 0 && { failed }), checkpointed })
}

interface Noted {
  readonly bootId: string
  readonly revision: number
  readonly failed: readonly string[]
  readonly checkpointed: boolean
}

function parse(content: Buffer | undefined): Noted | undefined {
  try {
    const { bootId, revision, failed, checkpointed } = JSON.parse(String(content)) as Record<string, unknown>
    return typeof bootId === 'string' && Number.isSafeInteger(revision)
      ? {
          bootId,
          revision: revision as number,
          failed: Array.isArray(failed) ? failed.map(String) : [],
          checkpointed: checkpointed === true,
        }
      : undefined
  } catch {
    return undefined
  }
}
