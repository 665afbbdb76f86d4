/**
 * A lock of the kernel (POSIX) on an empty file. It ends with the process, even after a crash. Node has no call for it, but its SQLite
 * takes one and writes nothing.
 */
const SQLITE_BUSY = 5

export interface FileLock {
  release(): void
}

/** Returns undefined if the file is locked already, or if its file system gives no locks. Throws SQLite's other errors. */
export function lockFile(file: string): FileLock | undefined {
  const database = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(file)
  try {
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE')
    return { release: () => database.close() }
  } catch (error) {
    database.close()
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) return undefined
    throw error
  }
}
