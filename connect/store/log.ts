/** A worker keeps all its state in three logs of keys and values. A change counts when the worker reads it back. */

/** null removes the key. */
export type Entry = readonly [key: string, value: string | null]

export interface Reader {
  /** Throws if the entry makes no sense. */
  apply(entry: Entry, offset: number): void
}

export interface Log {
  /** From now on, the reader gets all entries in their order. */
  open(reader: Reader): Promise<void>
  /** Resolves when the entries are safe, and the reader has got them. */
  write(entries: readonly Entry[]): Promise<void>
  /** Like `write`, but the reader may get the entries later. */
  append(entries: readonly Entry[]): Promise<void>
  /** Resolves when the reader has got what any worker has written so far. */
  readToEnd(): Promise<void>
  /** Whether the entries are a mirror's copies from another cluster. */
  isMirrored?(): Promise<boolean>
  close(): Promise<void>
}

/** For a standalone worker. */
export class MemoryLog implements Log {
  #reader: Reader | undefined
  #offset = 0

  async open(reader: Reader): Promise<void> {
    this.#reader = reader
  }

  async write(entries: readonly Entry[]): Promise<void> {
    for (const entry of entries) this.#reader?.apply(entry, this.#offset++)
  }

  append(entries: readonly Entry[]): Promise<void> {
    return this.write(entries)
  }

  async readToEnd(): Promise<void> {}

  async close(): Promise<void> {}
}
