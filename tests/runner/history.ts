/**
 * The history of `npm test -- --resume`: a line for each finished suite, with the commit on which it ran. A suite need not run again
 * if it last passed, and no later change affects it. The default export is the reporter of jest that writes the lines.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Test, TestEvents } from 'jest-runner'

import { changedFiles, concernedBy } from './concerned.ts'
import { shortName } from './results.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const FILE = path.join(ROOT, '.release/suites.tsv')
/** A killed run may have left half a line. */
const LINE = /^(?<suite>\S+)\t(?<outcome>passed|failed)\t(?<commit>[0-9a-f]{40,})\t\d+ s$/gm

/** Returns the suites that must still run, with earlier failures first. `suites` should be all, so that each helper is known. */
export async function unproven(suites: readonly string[]): Promise<string[]> {
  const lines = (existsSync(FILE) ? readFileSync(FILE, 'utf8') : '').matchAll(LINE)
  const last = new Map([...lines].map(({ groups }) => [path.join(ROOT, groups!['suite']!), groups!]))
  const { passed = [], failed = [] } = Object.groupBy(
    suites,
    (suite) => last.get(suite)?.['outcome'] ?? 'new',
  )
  const left = new Set([...failed, ...suites])
  for (const [commit, some] of Map.groupBy(passed, (suite) => last.get(suite)!['commit']!)) {
    // After a rebase, git may no longer have the commit.
    const changed = await changedFiles(commit).catch(() => undefined)
    if (changed === undefined) continue
    const affected = concernedBy(changed, suites)
    for (const suite of some) if (!affected.has(suite)) left.delete(suite)
  }
  return [...left]
}

/** Undefined if the checkout has uncommitted changes. */
export function cleanCommit(): string | undefined {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trim()
  return git('--no-optional-locks', 'status', '--porcelain') === '' ? git('rev-parse', 'HEAD') : undefined
}

export default class History {
  readonly #commitAtStart = new Map<string, string | undefined>()

  onTestFileStart({ path: suite }: Test): void {
    this.#commitAtStart.set(suite, cleanCommit())
  }

  onTestFileResult({ path: suite }: Test, result: TestEvents['test-file-success'][1]): void {
    const commit = this.#commitAtStart.get(suite)
    // If somebody has edited the checkout meanwhile, the result belongs to no commit.
    if (commit === undefined || commit !== cleanCommit()) return
    const { numFailingTests, numPendingTests, numTodoTests, testExecError, perfStats } = result
    const hasPassed = numFailingTests + numPendingTests + numTodoTests === 0 && testExecError === undefined
    const seconds = Math.round((perfStats.end - perfStats.start) / 1000)
    mkdirSync(path.dirname(FILE), { recursive: true })
    appendFileSync(FILE, `${shortName(suite)}\t${hasPassed ? 'passed' : 'failed'}\t${commit}\t${seconds} s\n`)
  }

  /** jest requires this method. Failures are in the results. */
  getLastError(): void {}
}
