/** Parses numbers on the command lines of test programs. */
import { InvalidArgumentError } from 'commander'

/** A seed, or a count. */
export function wholeNumber(text: string): number {
  const value = Number(text)
  if (!Number.isSafeInteger(value) || value < 1) throw new InvalidArgumentError('a whole number of 1 or more')
  return value
}

/** A duration: it may have a fraction. */
export function positiveNumber(text: string): number {
  const value = Number(text)
  if (Number.isFinite(value) && value > 0) return value
  throw new InvalidArgumentError('a number above 0')
}
