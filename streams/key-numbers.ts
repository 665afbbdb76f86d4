/** How a captured table writes the numbers in its keys. Keys are compared as bytes, but the database takes 1 and 1.00 for equal. */

/** A decimal with this scale, a JavaScript number, a decimal whose rows each have their own scale, or no number at all. */
export type NumberForm = number | 'number' | 'any scale' | undefined

const DECIMAL = /^(-?(?:0|[1-9]\d*))(?:\.(\d+))?$/

export class KeyNumbers {
  /** By column. Undefined before the first key. */
  #forms: Map<string, NumberForm> | undefined
  #topic: string | undefined

  /** Options that serve two topics cannot tell whose key they decode. */
  serve(topics: readonly string[]): void {
    if ((this.#topic ??= topics.join()) !== topics.join()) this.#forms = new Map()
  }

  get isKnown(): boolean {
    return this.#forms !== undefined
  }

  /** After a migration, a column has keys of two forms. Neither is then preferred. */
  learn(forms: readonly (readonly [column: string, NumberForm])[]): void {
    this.#forms ??= new Map(forms)
    if (forms.length !== this.#forms.size) return this.#forms.clear()
    // A column may get another name, but it keeps its place.
    for (const [place, [column, known]] of [...this.#forms].entries())
      if (known !== forms[place]![1]) this.#forms.set(column, undefined)
  }

  /** The key under which the table has an equal value. It is the same object if nothing changes. */
  convert(key: unknown): unknown {
    if (this.#forms === undefined || key === null) return key
    if (this.#forms.size === 1) return inForm(key, this.#forms.values().next().value)
    if (typeof key !== 'object') return key
    const changed = Object.entries(key).flatMap(([column, value]) => {
      const converted = inForm(value, this.#forms!.get(column))
      return Object.is(converted, value) ? [] : [[column, converted] as const]
    })
    return changed.length === 0 ? key : { ...key, ...Object.fromEntries(changed) }
  }
}

/** A value that the form cannot hold stays as it is, and finds no row. */
function inForm(value: unknown, form: NumberForm): unknown {
  const isNumber = typeof value === 'number' || typeof value === 'bigint'
  if (form === undefined || (isNumber ? form === 'number' : typeof value !== 'string')) return value
  const [digits, whole, fraction = ''] = DECIMAL.exec(String(value)) ?? []
  if (whole === undefined) return value
  if (form === 'any scale') return digits
  const scale = form === 'number' ? 0 : form
  if (/[1-9]/.test(fraction.slice(scale))) return value
  if (form === 'number') return Number.isSafeInteger(Number(whole)) ? Number(whole) : BigInt(whole)
  return scale === 0 ? whole : `${whole}.${fraction.slice(0, scale).padEnd(scale, '0')}`
}

/** The numbers of the captured table behind each source of rows. */
export const keyNumbersAt = new WeakMap<object, KeyNumbers>()
