/** Durations in the form of ISO 8601, as Java's `Duration` reads them: days, hours, minutes and seconds, each with a sign. */

const NUMBER = String.raw`([+-]?\d+)`
const DURATION = new RegExp(
  String.raw`^([+-]?)P(?!$)(?:${NUMBER}D)?(?:T(?!$)(?:${NUMBER}H)?(?:${NUMBER}M)?(?:([+-]?\d+(?:[.,]\d{0,9})?)S)?)?$`,
  'i',
)
const UNITS_MS = [86_400_000, 3_600_000, 60_000, 1000]

/** Returns the milliseconds of a text such as `P1DT12H`, or undefined if the text is no duration. */
export function durationMs(text: string): number | undefined {
  const [, sign, ...amounts] = DURATION.exec(text) ?? []
  if (sign === undefined) return undefined
  const ms = UNITS_MS.reduce(
    (sum, unit, index) => sum + unit * Number(amounts[index]?.replace(',', '.') ?? 0),
    0,
  )
  return Math.round(sign === '-' ? -ms : ms)
}
