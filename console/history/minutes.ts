/**
 * The minutes of seven days in a SQLite file: one row for each series and hour. Its calls block, so a thread makes them.
 * A row names its series by a hash, which keeps rows short and users' names out of the file.
 */
import { hash } from 'node:crypto'
import { mkdirSync, rmSync } from 'node:fs'
import path from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { isUint8Array } from 'node:util/types'

import { type Combine, combined } from './recent.ts'

/** A minute is counted from 1970. `values` has the same number of minutes for each key, key by key. */
export interface Written {
  readonly keys: readonly string[]
  readonly from: number
  readonly values: Float32Array
}

export interface Asked {
  readonly lines: readonly { readonly keys: readonly string[]; readonly combine: Combine }[]
  readonly from: number
  readonly count: number
}

const KEPT_HOURS = 7 * 24
const PAGE_BYTES = 4096
/** The rest is for the next write and its journal. */
const FILLED_SHARE = 0.95
const SCHEMA = `CREATE TABLE IF NOT EXISTS minutes (
  hour INTEGER NOT NULL, series INTEGER NOT NULL, floats BLOB NOT NULL, PRIMARY KEY (hour, series)
) WITHOUT ROWID`
const [SQLITE_ERROR, SQLITE_CORRUPT, SQLITE_NOTADB] = [1, 11, 26]

export class Minutes {
  readonly #file: string
  readonly #maxBytes: number

  constructor(file: string, maxBytes: number) {
    this.#file = file
    this.#maxBytes = maxBytes
  }

  write({ keys, from, values }: Written): void {
    const count = values.length / keys.length
    const series = keys.map((key, index) => ({ id: idOf(key), index })).sort((a, b) => a.id - b.id)
    const [firstHour, lastHour] = [hourOf(from), hourOf(from + count - 1)]
    this.#using((database) => {
      const select = database.prepare('SELECT floats FROM minutes WHERE hour = ? AND series = ?')
      const replace = database.prepare('REPLACE INTO minutes VALUES (?, ?, ?)')
      this.#makeRoom(database, lastHour)
      database.exec('BEGIN IMMEDIATE')
      for (let hour = firstHour; hour <= lastHour; hour++) {
        const [begin, end] = [Math.max(from, hour * 60), Math.min(from + count, hour * 60 + 60)]
        for (const { id, index } of series) {
          const fresh = values.subarray(index * count + begin - from, index * count + end - from)
          if (fresh.every(Number.isNaN)) continue
          const floats = floatsOf(select.get(hour, id)?.['floats'])
          for (const [at, value] of fresh.entries())
            if (!Number.isNaN(value)) floats[(begin % 60) + at] = value
          replace.run(hour, id, bytesOf(floats))
        }
      }
      database.exec('COMMIT')
    })
  }

  read({ lines, from, count }: Asked): Float32Array[] {
    return this.#using((database) => {
      const select = database.prepare('SELECT floats FROM minutes WHERE hour = ? AND series = ?')
      database.exec('BEGIN')
      return lines.map(({ keys, combine }) => {
        const result = new Float32Array(count).fill(NaN)
        const ids = keys.map(idOf).sort((a, b) => a - b)
        for (let hour = hourOf(from); hour <= hourOf(from + count - 1); hour++) {
          const first = hour * 60 - from
          for (const id of ids) {
            const row = select.get(hour, id)
            if (row === undefined) continue
            const floats = floatsOf(row['floats'])
            for (let at = Math.max(0, first); at < Math.min(count, first + 60); at++)
              result[at] = combined(combine, result[at]!, floats[at - first]!)
          }
        }
        return result
      })
    })
  }

  /** Removes the hours that are over a week old or in the future, and then the oldest hours until the rest fits. */
  #makeRoom(database: DatabaseSync, nowHour: number): void {
    const pragma = (name: string): number => Number(database.prepare(`PRAGMA ${name}`).get()![name])
    const removeOldest = database.prepare('DELETE FROM minutes WHERE hour = (SELECT min(hour) FROM minutes)')
    database.prepare('DELETE FROM minutes WHERE hour < ?').run(nowHour - KEPT_HOURS)
    database.prepare('DELETE FROM minutes WHERE hour > ?').run(nowHour + KEPT_HOURS)
    while ((pragma('page_count') - pragma('freelist_count')) * PAGE_BYTES > this.#maxBytes * FILLED_SHARE)
      if (removeOldest.run().changes === 0) return
  }

  /** A damaged file is removed, so that the next call begins a new one. Closing rolls back what is unfinished. */
  #using<T>(use: (database: DatabaseSync) => T): T {
    mkdirSync(path.dirname(this.#file), { recursive: true, mode: 0o700 })
    try {
      const database = new DatabaseSync(this.#file, { timeout: 1000 })
      try {
        const maxPages = Math.floor(this.#maxBytes / PAGE_BYTES)
        database.exec(`PRAGMA page_size = ${PAGE_BYTES}; PRAGMA max_page_count = ${maxPages}; ${SCHEMA}`)
        return use(database)
      } finally {
        database.close()
      }
    } catch (error) {
      const code = ((error as { errcode?: number }).errcode ?? 0) & 0xff
      if (![SQLITE_ERROR, SQLITE_CORRUPT, SQLITE_NOTADB].includes(code)) throw error
      for (const end of ['', '-journal']) rmSync(this.#file + end, { force: true })
      throw new Error(`The file was damaged, so the history begins again: ${(error as Error).message}`, {
        cause: error,
      })
    }
  }
}

function idOf(key: string): number {
  return hash('sha256', key, 'buffer').readUIntBE(0, 6)
}

function hourOf(minute: number): number {
  return Math.floor(minute / 60)
}

/** An hour without a change takes one number. Most series of most clusters are like that. */
function bytesOf(floats: Float32Array): Uint8Array {
  return new Uint8Array(
    floats.buffer,
    0,
    floats.every((value) => value === floats[0]) ? 4 : floats.byteLength,
  )
}

function floatsOf(bytes: unknown): Float32Array {
  const floats = new Float32Array(60).fill(NaN)
  if (!isUint8Array(bytes) || ![4, floats.byteLength].includes(bytes.length)) return floats
  new Uint8Array(floats.buffer).set(bytes)
  return bytes.length === 4 ? floats.fill(floats[0]!) : floats
}
