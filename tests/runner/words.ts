/** Reads the words after `npm test --`: patterns for tests, options of `tests/run.ts`, and options for jest. */
import { type Lane, LANES } from './lanes.ts'

export interface Words {
  /** Parts of the paths of the tests. */
  readonly patterns: readonly string[]
  /** A commit. Only tests that are concerned by changes since this commit will run. */
  readonly changedSince?: string
  /** Only the suites of these lanes will run. Missing if `--all`, `--changed` or a pattern chooses among all suites. */
  readonly lanes?: readonly Lane[]
  /** Only this part of the chosen suites will run. The first has the number 1. */
  readonly shard?: { readonly number: number; readonly count: number }
  /** Leaves out the suites that have passed, unless a change affects them (history.ts). */
  readonly resumes?: true
  /** The time limit of the whole run. */
  readonly minutes: number
  /** For jest, with their values. */
  readonly options: readonly string[]
}

/** Well above the usual duration, because some machines are slow. */
const DEFAULT_MINUTES = 300

export function readWords(words: readonly string[]): Words {
  const patterns: string[] = []
  const options: string[] = []
  let changedSince: string | undefined
  const lanes: Lane[] = []
  let shard: Words['shard']
  let minutes = DEFAULT_MINUTES
  const rest = words.values()
  for (const word of rest) {
    const [name, value] = word.split('=', 2)
    if (name === '--changed') changedSince = value ?? 'HEAD'
    else if (name === '--lane') lanes.push(...(value ?? rest.next().value ?? '').split(',').map(laneNamed))
    else if (name === '--minutes') minutes = positive(value ?? rest.next().value)
    else if (name === '--shard') shard = shardNamed(value ?? rest.next().value)
    // After an option of jest, a word may be the value of that option.
    else if (options.length === 0 && !word.startsWith('-')) patterns.push(word)
    else if (word !== '--all' && word !== '--resume') options.push(word)
  }
  const resumes = words.includes('--resume')
  if (resumes && (changedSince !== undefined || lanes.length + options.length > 0))
    throw new Error('--resume runs whole suites. Beside it, give only paths, --shard and --minutes.')
  const isChosen =
    resumes || words.includes('--all') || changedSince !== undefined || patterns.length + lanes.length > 0
  if (!isChosen) lanes.push('quick')
  return {
    patterns,
    minutes,
    options,
    ...(shard && { shard }),
    ...(resumes && { resumes }),
    ...(lanes.length > 0 && { lanes }),
    ...(changedSince !== undefined && { changedSince }),
  }
}

function laneNamed(name: string): Lane {
  const lane = LANES.find((known) => known === name)
  if (lane !== undefined) return lane
  throw new Error(`--lane=${name}: must be one of ${LANES.join(', ')}, as in --lane=heavy,real`)
}

function shardNamed(text = ''): NonNullable<Words['shard']> {
  const [number, count] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? []
  if (number && count && number <= count) return { number, count }
  throw new Error(`--shard=${text}: must be a part and the number of parts, as in --shard=2/8`)
}

function positive(text = ''): number {
  const value = Number(text)
  if (value > 0) return value
  throw new Error(`--minutes=${text}: must be a number above 0, as in --minutes=30`)
}
