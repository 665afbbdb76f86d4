/** What a process remembers of the keys on one side of a join. */
import { CASELESS_KEY } from '../common/change-headers.ts'
import type { LastRecord } from './topology/plan.ts'

const MAX_KEYS = 1000

/** A key of one column has the name ''. */
export function columnsOfKey(key: unknown): [column: string, value: unknown][] {
  return typeof key === 'object' && key !== null ? Object.entries(key) : [['', key]]
}

/** Returns the same object if nothing changes. */
export function withColumns(key: unknown, change: (value: unknown, column: string) => unknown): unknown {
  if (typeof key !== 'object' || key === null) return change(key, '')
  const changed = Object.entries(key).flatMap(([column, value]) => {
    const next = change(value, column)
    return Object.is(next, value) ? [] : [[column, next] as const]
  })
  return changed.length === 0 ? key : { ...key, ...Object.fromEntries(changed) }
}

/** Postgres counts characters, and not the halves of surrogate pairs. */
export function widthOf(text: string): number {
  return text.length - (text.match(/[\ud800-\udbff]/g)?.length ?? 0)
}

export function withoutPadding(text: string): string {
  let end = text.length
  while (text[end - 1] === ' ') end -= 1
  return text.slice(0, end)
}

/** Keys with the same outline differ at most in case, in trailing spaces, and in how they write their numbers. */
function outlineOf(key: unknown): string {
  return columnsOfKey(key)
    .map(([column, value]) => {
      const text = typeof value === 'object' ? '' : withoutPadding(`${value as string | number}`)
      return `${column}\0${/^-?\d+\.\d+$/.test(text) ? text.replace(/\.0+$|(?<=[1-9])0+$/, '') : text}`
    })
    .sort()
    .join('\0')
    .toLowerCase()
}

export class KeySample {
  /** Undefined for a column that has had different widths. */
  readonly #widths = new Map<string, number | undefined>()
  readonly #byOutline = new Map<string, unknown>()
  readonly #caseless = new Set<string>()
  #lastHeader = '[]'

  ignoresCase(column: string): boolean {
    return column === '' ? this.#caseless.size > 0 : this.#caseless.has(column)
  }

  /** Notes what an event of the table says of its key. Events of release 0.6 say nothing. */
  readHeaders(headers: LastRecord['headers']): void {
    const header = headers.find(({ key }) => key === CASELESS_KEY)?.value?.toString()
    if (header === undefined || header === this.#lastHeader) return
    this.#lastHeader = header
    for (const column of JSON.parse(header) as string[]) this.#caseless.add(column)
  }

  /** The width of a column whose values have all had the same, as those of a `char(n)` do. */
  widthOf(column: string): number | undefined {
    return this.#widths.get(column)
  }

  measure(key: unknown): void {
    for (const [column, value] of columnsOfKey(key)) {
      if (typeof value !== 'string') continue
      if (!this.#widths.has(column)) this.#widths.set(column, widthOf(value))
      else if (this.widthOf(column) !== widthOf(value)) this.#widths.set(column, undefined)
    }
  }

  /** Measures the key, and keeps it for a while. */
  add(key: unknown): void {
    this.measure(key)
    if (this.#byOutline.size >= MAX_KEYS) this.#byOutline.clear()
    this.#byOutline.set(outlineOf(key), key)
  }

  /** A kept key that the database may take as equal. */
  like(key: unknown): unknown {
    return this.#byOutline.size === 0 ? undefined : this.#byOutline.get(outlineOf(key))
  }
}
