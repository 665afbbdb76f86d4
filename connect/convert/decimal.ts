/** Kafka's Decimal. A record has its digits as text. Its bytes are the digits without the point, in big-endian two's complement. */
import { scaledText, unscaledBytes, unscaledOf } from '../../schemas/formats/decimal.ts'
import { LOGICAL, type Schema } from '../plugin/data.ts'

export function decimalSchema(scale: number): Schema {
  return { type: 'bytes', name: LOGICAL.decimal, version: 1, parameters: { scale: String(scale) } }
}

export function scaleOf(schema: Schema): number {
  const text = schema.parameters?.['scale'] ?? ''
  if (/^-?(\d{1,3}|1000)$/.test(text)) return Number(text)
  throw new Error('The schema of a Decimal needs the parameter "scale": a whole number from -1000 to 1000.')
}

/** `BigDecimal.toString` has an exponent for a negative scale, and below 0.000001. */
export function javaDecimal(unscaled: bigint, scale: number): string {
  const places = String(unscaled).replace('-', '').length - 1
  const exponent = places - scale
  if (scale >= 0 && exponent >= -6) return scaledText(unscaled, scale)
  return `${scaledText(unscaled, places)}E${exponent > 0 ? '+' : ''}${exponent}`
}

export function decimalBytes(text: string, scale: number): Buffer {
  const unscaled = unscaledOf(text, scale)
  if (unscaled !== undefined) return unscaledBytes(unscaled)
  throw new Error(`A Decimal must be a number with at most ${scale} digits after the point.`)
}
