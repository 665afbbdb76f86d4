/** Regular expressions from settings. RE2 has most of Java's syntax, and no text can make it slow. */
import { createRequire } from 'node:module'

import type { RE2JS } from 're2js'

export type Pattern = RE2JS

/** For `setting.custom`. The package is loaded at the first use, because most connectors have no pattern. */
export function patternOf(text: string, { ignoreCase = false } = {}): Pattern {
  const engine = (createRequire(import.meta.filename)('re2js') as { RE2JS: typeof RE2JS }).RE2JS
  try {
    return engine.compile(text, ignoreCase ? engine.CASE_INSENSITIVE : 0)
  } catch (cause) {
    throw new Error(
      `It must be a regular expression without lookarounds and backreferences (${(cause as Error).message}).`,
      { cause },
    )
  }
}
