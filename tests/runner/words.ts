/** Reads the words after `npm test --`: patterns for tests, options of `tests/run.ts`, and options for jest. */
import { type Lane, LANES } from './lanes.ts'

export interface Words {
  /** Parts of the paths of the tests. */
  readonly patterns: readonly string[]
  /** A commit. Only tests that are concerned by changes since this commit will run. */
  readonly changedSince?: string
  /** Only the suites of these lanes will run. Missing if `--all`, `--changed` or a pattern chooses among all suites. */
  readonly lanes?: readonly Lane[]
  /** The time limit of the whole run. */
  readonly minutes: number
  /** For jest, with their values. */
  readonly options: readonly string[]
}

/** Well above the usual duration, because some machines are slow. */
const DEFAULT_MINUTES = 120

export function readWords(words: readonly string[]): Words {
  const patterns: string[] = []
  const options: string[] = []
  let changedSince: string | undefined
  const lanes: Lane[] = []
  let minutes = DEFAULT_MINUTES
  const rest = words.values()
  for (const word of rest) {
    const [name, value] = word.split('=', 2)
    if (name === '--changed') changedSince = value ?? 'HEAD'
    else if (name === '--lane') lanes.push(...(value ?? rest.next().value ?? '').split(',').map(laneNamed))
    else if (name === '--minutes') minutes = positive(value ?? rest.next().value)
    // After an option of jest, a word may be the value of that option.
    else if (options.length === 0 && !word.startsWith('-')) patterns.push(word)
    else if (word !== '--all') options.push(word)
  }
  const isChosen = words.includes('--all') || changedSince !== undefined || patterns.length + lanes.length > 0
  if (!isChosen) lanes.push('quick')
  return {
    patterns,
    minutes,
    options,
    ...(lanes.length > 0 && { lanes }),
    ...(changedSince !== undefined && { changedSince }),
  }
}

function laneNamed(name: string): Lane {
  const lane = LANES.find((known) => known === name)
  if (lane !== undefined) return lane
  throw new Error(`--lane=${name}: must be one of ${LANES.join(', ')}, as in --lane=heavy,real`)
}

function positive(text = ''): number {
  const value = Number(text)
  if (value > 0) return value
  throw new Error(`--minutes=${text}: must be a number above 0, as in --minutes=30`)
}
