/** Numbers of plain JSON whose digits a float64 would change, on their way from the JsonConverter to a built-in sink. */
import type { Value } from '../plugin/data.ts'

const NUMBER = /^[+-]?(\d*)\.?(\d*)(?:e([+-]?\d+))?$/i
/** Enough to identify each float64. */
const FLOAT64_DIGITS = 17

/** Computes as the nearest float64, and prints as it was written. */
export class ExactNumber extends Number {
  readonly #text: string

  constructor(text: string) {
    super(text)
    this.#text = text
  }

  override toString(): string {
    return this.#text
  }

  /** Whether the text is only a longer way to print the float64, such as C's 0.10000000000000001 for 0.1. */
  get isFloat(): boolean {
    const { digits } = significantDigits(this.#text)
    if (digits.length > FLOAT64_DIGITS) return false
    return significantDigits(this.toPrecision(digits.length || 1)).digits === digits
  }
}

export const withoutDigits = (value: Value): Value => (value instanceof ExactNumber ? Number(value) : value)

export const fitsFloat64 = (text: string): boolean =>
  significantDigits(String(Number(text))).digits === significantDigits(text).digits

/** The digits without the zeros around them, and how many places lie before the point. */
export function significantDigits(text: string): { digits: string; point: number } {
  const [, whole = '', fraction = '', exponent = 0] = NUMBER.exec(text) ?? []
  const all = (whole + fraction).replace(/^0+/, '')
  let end = all.length
  while (all[end - 1] === '0') end -= 1
  return { digits: all.slice(0, end), point: all.length - fraction.length + Number(exponent) }
}
