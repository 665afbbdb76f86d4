/** Keys that several transforms have. */
import { type Problem, setting } from '../plugin/settings.ts'

export const USES_DEFAULTS = {
  'replace.null.with.default': setting.boolean({
    default: false,
    doc: "Whether an optional field's default takes the place of null.",
  }),
}

/** Splits `a:b,c:d`. Each entry must have from `min` to `max` parts. */
export function tuplesOf(
  text: string,
  [min, max]: readonly [number, number],
  form: string,
): [string, ...string[]][] {
  const tuples = setting
    .list()
    .parse(text)
    .map((entry) => entry.split(':').map((part) => part.trim()) as [string, ...string[]])
  if (tuples.every((parts) => parts.length >= min && parts.length <= max && !parts.includes('')))
    return tuples
  throw new Error(`Each entry must have the form ${form}.`)
}

/** For `check`. */
export function problemIf(isWrong: boolean, key: string, message: string): Problem[] {
  return isWrong ? [{ key, message }] : []
}
