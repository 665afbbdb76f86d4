/** How a captured table writes the numbers in its keys. Keys are compared as bytes, but the database takes 1 and 1.00 for equal. */
import { KeySample, withColumns } from './key-sample.ts'

/** A decimal with this scale, a JavaScript number, a decimal without trailing zeros, or no number at all. */
export type NumberForm = number | 'number' | 'shortest' | undefined

const DECIMAL = /^(-?(?:0|[1-9]\d*))(?:\.(\d+))?$/

export class KeyNumbers {
  readonly sample = new KeySample()
  /** The forms that each column has had. A key of one column has the name ''. Undefined before the first key. */
  #forms: Map<string, Set<NumberForm>> | undefined
  #topic: string | undefined

  /** Options that serve two topics cannot tell whose key they decode. */
  serve(topics: readonly string[]): void {
    if ((this.#topic ??= topics.join()) !== topics.join()) this.#forms = new Map()
  }

  get isKnown(): boolean {
    return this.#forms !== undefined
  }

  /** The decoded keys are of several tables, or have different columns. */
  get isAmbiguous(): boolean {
    return this.#forms?.size === 0
  }

  learn(key: unknown, forms: readonly (readonly [column: string, NumberForm])[]): void {
    this.sample.add(key)
    this.#forms ??= new Map(forms.map(([column]) => [forms.length === 1 ? '' : column, new Set()]))
    if (forms.length !== this.#forms.size) return this.#forms.clear()
    // A column may get another name, but it keeps its place.
    this.#forms.values().forEach((known, place) => known.add(forms[place]![1]))
  }

  /** After a migration, a column has keys of two forms. Neither is then preferred. */
  hasSeveralForms(column: string): boolean {
    return (this.#forms?.get(column)?.size ?? 0) > 1
  }

  /** The key under which the table has an equal value. It is the same object if nothing changes. */
  convert(key: unknown): unknown {
    return withColumns(key, (value, column) =>
      this.hasSeveralForms(column) ? value : inForm(value, this.#forms?.get(column)?.values().next().value),
    )
  }
}

/** A value that the form cannot hold stays as it is, and finds no row. */
function inForm(value: unknown, form: NumberForm): unknown {
  const isNumber = typeof value === 'number' || typeof value === 'bigint'
  if (form === undefined || (isNumber ? form === 'number' : typeof value !== 'string')) return value
  const [, whole, written = ''] = DECIMAL.exec(String(value)) ?? []
  if (whole === undefined) return value
  const fraction = written.slice(0, written.split('').findLastIndex((digit) => digit !== '0') + 1)
  const shortest = fraction === '' ? whole : `${whole}.${fraction}`
  if (form === 'shortest') return shortest
  if (form !== 'number')
    return fraction.length > form ? value : form === 0 ? whole : `${whole}.${fraction.padEnd(form, '0')}`
  if (fraction === '') return Number.isSafeInteger(Number(whole)) ? Number(whole) : BigInt(whole)
  return String(Number(shortest)) === shortest ? Number(shortest) : value
}

/** The numbers of the captured table behind each source of rows. */
export const keyNumbersAt = new WeakMap<object, KeyNumbers>()
