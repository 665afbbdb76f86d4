/** Puts a new table's early changes into today's columns. The WAL has the names and the types that the columns had then. */
import type { Row } from './pgoutput.ts'
import type { Cell } from './test-decoding.ts'

export type Cells = ReadonlyMap<string, Cell>

/** A column that the table has, or had. */
export interface Attribute {
  /** Null if it was dropped. */
  readonly name: string | null
  readonly type: string
  /** The WAL has null for it. */
  readonly isVirtual: boolean
  /** The text that the rows got when it was added, if Postgres still has that. */
  readonly missing: string | null
}

export interface EarlyRow {
  readonly row: Row
  /** The indexes of the columns for which the change has no value. */
  readonly unknown: number[]
  /** The names of the unknown columns that may have had a value at this change. */
  readonly lost: string[]
  readonly isAltered: boolean
}

/** Each type can read the texts of those before it. */
const WIDENINGS = [
  ['smallint', 'integer', 'bigint', 'numeric'],
  ['smallint', 'integer', 'real', 'double precision'],
  ['json', 'jsonb', 'json'],
]

function keepsText(from: string, to: string): boolean {
  if (from === to || to === 'text' || to === 'character varying') return true
  return WIDENINGS.some((types) => types.includes(from) && types.indexOf(from) < types.lastIndexOf(to))
}

export class EarlyColumns {
  readonly #names: readonly string[]
  readonly #attributes: readonly Attribute[]
  readonly #goesByPlace: boolean
  /** From which change on the rows had which names. `own` maps those to today's names. */
  readonly #layouts: { readonly from: number; readonly names: string; readonly own: Map<string, string> }[] =
    []

  /** `names` are the columns of events. `attributes` are in the table's order. Unless `goesByPlace`, only equal names match. */
  constructor(names: readonly string[], attributes: readonly Attribute[], goesByPlace: boolean) {
    this.#names = names
    this.#attributes = attributes
    this.#goesByPlace = goesByPlace
  }

  /** Takes each new row in order. An old row leaves out its nulls, so only these show the places of the columns. */
  note(number: number, after: Cells): void {
    const names = [...after.keys()]
    if (this.#layouts.at(-1)?.names === names.join('\0')) return
    this.#layouts.push({ from: number, names: names.join('\0'), own: this.#ownNames(names) })
  }

  /** Postgres adds columns only at the end. A dropped one may or may not be in the row, so only equal names match after it. */
  #ownNames(names: readonly string[]): Map<string, string> {
    const firstDropped = this.#attributes.findIndex(({ name }) => name === null)
    const certain = !this.#goesByPlace ? 0 : firstDropped < 0 ? this.#attributes.length : firstDropped
    const later = this.#attributes.slice(certain).map(({ name }) => name)
    return new Map(
      names.flatMap((name, at) =>
        at < certain ? [[name, this.#attributes[at]!.name!]] : later.includes(name) ? [[name, name]] : [],
      ),
    )
  }

  rowOf(cells: Cells, number: number, isOld: boolean): EarlyRow {
    const { own } = this.#layouts.findLast(({ from }) => from <= number) ?? { own: new Map<string, string>() }
    // A delete may be the first change after a rename.
    const ownNameOf = (name: string): string | undefined => own.get(name) ?? (isOld ? name : undefined)
    const known = new Map(cells.entries().map(([name, cell]) => [ownNameOf(name), cell]))
    const result = { unknown: [] as number[], lost: [] as string[], isAltered: false }
    const row = this.#names.map((name, at) => {
      const attribute = this.#attributes.find((one) => one.name === name)
      const cell = attribute?.isVirtual ? undefined : known.get(name)
      result.isAltered ||= cell?.type !== attribute?.type || !cells.has(name)
      if (cell && attribute && (cell.text === null || keepsText(cell.type, attribute.type))) return cell.text
      // Without a cell, the column was added later, unless the row has a cell of unknown origin.
      const isAdded = attribute?.isVirtual || (!cell && !known.has(undefined))
      if (isAdded && !isOld && typeof attribute?.missing === 'string') return attribute.missing
      result.unknown.push(at)
      if (!isAdded) result.lost.push(name)
      return null
    })
    return { row, ...result }
  }
}
