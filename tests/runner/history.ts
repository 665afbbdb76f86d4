/**
 * The history of `npm test -- --resume`: a line for each finished suite, with the commit on which it ran. A suite need not run again
 * if it last passed, and no later change affects it.
 */
import { appendFileSync, mkdirSync } from 'node:fs'
import path from 'node:path'

import { changedFiles, concernedBy, git } from './concerned.ts'
import type { Result } from './reporter.ts'
import { ROOT, shortName, textOf } from './sources.ts'

const FILE = path.join(ROOT, '.release/suites.tsv')
/** A killed run may have left half a line. */
const LINE =
  /^(?<suite>\S+)\t(?<outcome>passed|failed)\t(?<commit>[0-9a-f]{40,})\t\d+ s(?:.*\tsoak (?<seed>\d+))?/gm

/** Returns the suites that must still run, with earlier failures first. */
export function unproven(suites: readonly string[]): string[] {
  const lines = textOf(FILE).matchAll(LINE)
  const last = new Map([...lines].map(({ groups }) => [path.join(ROOT, groups!['suite']!), groups!]))
  const { passed = [], failed = [] } = Object.groupBy(suites, (one) => last.get(one)?.['outcome'] ?? 'new')
  const left = new Set([...failed, ...suites])
  for (const [commit, some] of Map.groupBy(passed, (suite) => last.get(suite)!['commit']!)) {
    // After a rebase, git may no longer have the commit.
    if (git('rev-list', '-1', '--ignore-missing', commit) === '') continue
    const affected = concernedBy(changedFiles(commit), some)
    for (const suite of some) if (!affected.has(suite)) left.delete(suite)
  }
  return [...left]
}

/** Returns the suites that have not passed in the soak with this seed. There a pass counts on any commit. */
export function unsoaked(suites: readonly string[], seed: number): string[] {
  const passed = new Set<string>()
  for (const { groups } of textOf(FILE).matchAll(LINE))
    if (groups!['outcome'] === 'passed' && groups!['seed'] === String(seed)) passed.add(groups!['suite']!)
  return suites.filter((suite) => !passed.has(shortName(suite)))
}

/** Returns the function that adds a result of the present commit. */
export function openHistory(soakSeed?: number): (result: Result) => void {
  const commit = git('rev-parse', 'HEAD')
  let isEdited = changedFiles(commit).length > 0
  if (isEdited)
    throw new Error('--resume records on which commit a suite passed. Commit or stash your changes first.')
  mkdirSync(path.dirname(FILE), { recursive: true })
  const soak = soakSeed === undefined ? '' : `\tsoak ${soakSeed}`
  return ({ suite, failures, skipped, cpu, seconds }) => {
    // Once somebody has edited the checkout, results belong to no commit.
    if (isEdited) return
    const [changed] = changedFiles(commit)
    isEdited = changed !== undefined
    if (isEdited)
      return console.error(`${changed} has changed, so the further results of this run do not count.`)
    const outcome = failures.length + skipped.length === 0 ? 'passed' : 'failed'
    appendFileSync(
      FILE,
      `${shortName(suite)}\t${outcome}\t${commit}\t${Math.round(seconds)} s\t${Math.round(cpu)} CPU s${soak}\n`,
    )
  }
}
