/** Reads the words after `npm test --`: patterns for tests, options of `tests/run.ts`, and options for jest. */

export interface Words {
  /** Parts of the paths of the tests. */
  readonly patterns: readonly string[]
  /** A commit. Only tests that are concerned by changes since this commit will run. */
  readonly changedSince?: string
  /** Set if the slow suites of other days shall run too. */
  readonly all?: true
  /** The time limit of the whole run. */
  readonly minutes: number
  /** For jest, with their values. */
  readonly options: readonly string[]
}

/** Well above the usual duration, because some machines are slow. */
const DEFAULT_MINUTES = 75

export function readWords(words: readonly string[]): Words {
  const patterns: string[] = []
  const options: string[] = []
  let changedSince: string | undefined
  let minutes = DEFAULT_MINUTES
  for (const word of words) {
    const [name, value] = word.split('=', 2)
    if (name === '--changed') changedSince = value ?? 'HEAD'
    else if (name === '--minutes') minutes = positive(value)
    // After an option of jest, a word may be the value of that option.
    else if (options.length === 0 && !word.startsWith('-')) patterns.push(word)
    else if (word !== '--all') options.push(word)
  }
  return {
    patterns,
    minutes,
    options,
    ...(words.includes('--all') && { all: true }),
    ...(changedSince !== undefined && { changedSince }),
  }
}

function positive(text = ''): number {
  const value = Number(text)
  if (value > 0) return value
  throw new Error(`--minutes=${text}: must be a number above 0, as in --minutes=30`)
}
