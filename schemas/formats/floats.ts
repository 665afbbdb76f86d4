/** Floats of 32 bits. They hold about 7 digits. */

export const FLOAT_ROUNDS =
  'An integer was rounded, because its field is a float, which holds about 7 digits. Change the field to a double or an integer type.'

/** The number with the fewest digits that is the same float. */
export function shortFloat(value: number): number {
  const float = Math.fround(value)
  if (float === 0) return float
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(float.toPrecision(digits))
    if (Math.fround(short) === float) return short
  }
  return Number(float.toPrecision(9))
}

/** Whether the value is an integer that a float turns into another one. Nearly every fraction is rounded, so fractions do not count. */
export function roundsInteger(value: number): boolean {
  return Number.isInteger(value) && Math.fround(value) !== value && shortFloat(value) !== value
}
