/** Reads the words after `npm test --`: patterns for tests, options of `tests/run.ts`, and options for jest. */
import os from 'node:os'

import { type Lane, LANES } from './lanes.ts'

/** `npm test -- --help` explains the options. */
export interface Words {
  patterns: string[]
  changedSince?: string
  ciSince?: string
  /** Missing if `--all`, `--changed` or a pattern chooses among all suites. */
  lanes?: Lane[]
  /** The first part has the number 1. */
  shard?: { readonly number: number; readonly count: number }
  resumes?: true
  /** With `resumes`: the suites run in their long form, with this seed. */
  soakSeed?: number
  records?: true
  retries?: true
  lists?: true
  /** Leaves out slow tests (support/slow-test.ts). */
  isInLane?: boolean
  workers: number
  minutes: number
  /** For jest, with their values. */
  options: string[]
}

export function readWords(typed: readonly string[]): Words {
  // Suites often wait, so there is one worker more than there are cores.
  const words: Words = { patterns: [], options: [], minutes: 300, workers: os.availableParallelism() + 1 }
  const rest = typed.values()
  for (const word of rest) {
    const [name, given] = word.replace(/^-w(?=\d)/, '-w=').split('=', 2)
    const value = (): string => given ?? rest.next().value ?? ''
    if (name === '--changed') words.changedSince = given ?? 'HEAD'
    else if (name === '--for-ci') words.ciSince = given ?? 'HEAD'
    else if (name === '--lane') (words.lanes ??= []).push(...value().split(',').map(laneNamed))
    else if (name === '--minutes') words.minutes = positive(name, value())
    else if (name === '--shard') words.shard = shardNamed(value())
    else if (name === '--maxWorkers' || name === '-w') words.workers = workersNamed(value())
    else if (word === '--runInBand' || word === '-i') words.workers = 1
    else if (word === '--resume') words.resumes = true
    else if (name === '--soak') [words.resumes, words.soakSeed] = [true, positive(name, value())]
    else if (word === '--record') words.records = true
    else if (word === '--retry') words.retries = true
    else if (word === '--list') words.lists = true
    // After an option of jest, a word may be the value of that option.
    else if (words.options.length === 0 && !word.startsWith('-')) words.patterns.push(word)
    else if (word !== '--all') words.options.push(word)
  }
  const { resumes, changedSince, ciSince, lanes, records, retries, options, patterns } = words
  if (resumes && [changedSince, ciSince, lanes, records, retries, ...options].some(Boolean))
    throw new Error('--resume runs whole suites. Beside it, give only paths, --shard and --minutes.')
  if (ciSince !== undefined) words.lanes ??= LANES.filter((lane) => lane !== 'quick')
  if (![resumes, changedSince, typed.includes('--all'), ...patterns].some(Boolean)) words.lanes ??= ['quick']
  return { ...words, isInLane: records ?? words.lanes !== undefined }
}

function laneNamed(name: string): Lane {
  const lane = LANES.find((known) => known === name)
  if (lane !== undefined) return lane
  throw new Error(`--lane=${name}: must be one of ${LANES.join(', ')}, as in --lane=heavy,real`)
}

function shardNamed(text: string): NonNullable<Words['shard']> {
  const [number, count] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? []
  if (number && count && number <= count) return { number, count }
  throw new Error(`--shard=${text}: must be a part and the number of parts, as in --shard=2/8`)
}

function workersNamed(text: string): number {
  const unit = text.endsWith('%') ? os.availableParallelism() / 100 : 1
  return Math.ceil(positive('--maxWorkers', text.replace(/%$/, '')) * unit)
}

function positive(option: string, text: string): number {
  const value = Number(text)
  if (value > 0) return value
  throw new Error(`${option}=${text}: must be a number above 0, as in ${option}=4`)
}
