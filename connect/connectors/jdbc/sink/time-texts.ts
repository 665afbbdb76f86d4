/** Times as SQL reads them, also before the year 1 and at infinity. */
import { UTC } from '../database/time-zone.ts'

/** A Date ends here. Each of Debezium's numbers for infinity lies at least as far out. */
const END_MICROS = 8_640_000_000_000_000_000n

export function timestampText(micros: bigint, zone = UTC): string {
  if (micros >= END_MICROS) return 'infinity'
  return micros <= -END_MICROS ? '-infinity' : isoText(zone.textOf(micros))
}

/** Drops the Z. The year 0 of ISO is 1 BC, and Debezium writes infinity as a year of nine digits. */
export function isoText(iso: string): string {
  const text = iso.replace('T', ' ').replace(/Z$/, '')
  const [, digits, rest] = /^([+-]\d+|0000)(-.*)$/.exec(text) ?? []
  if (digits === undefined) return text
  const year = Number(digits)
  if (Math.abs(year) >= 1e8) return year > 0 ? 'infinity' : '-infinity'
  return year > 0 ? `${year}${rest}` : `${String(1 - year).padStart(4, '0')}${rest} BC`
}

export const dayOf = (timestamp: string): string => timestamp.replace(/ [\d:.]+/, '')

/** Marks a time that has no offset. */
export const inUtc = (text: string): string => text.replace(/(^| )\d+:[\d:.]+(?= BC|$)/, '$&+00')

/** Such as '-26:00:03.000004'. */
export function clockText(micros: bigint): string {
  if (micros < 0n) return `-${clockText(-micros)}`
  const hour = 3_600_000_000n
  return String(micros / hour).padStart(2, '0') + UTC.textOf(micros % hour).slice('1970-01-01 00'.length)
}
