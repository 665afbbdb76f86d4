/**
 * `npm test [-- paths] [--all] [--changed[=commit]] [--minutes=n] [jest's options]`: runs the tests. Tests that concern
 * uncommitted changes run first. Prerequisites beyond npm's packages are installed as far as this machine allows. The
 * output ends with the slowest suites, the skipped tests with reasons, the failures, and the counts alone on the last
 * line.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { changedFiles, concernedBy } from './runner/concerned.ts'
import { MINUTES_VARIABLE } from './runner/lanes.ts'
import { prerequisitesOf, weightOf } from './runner/needs.ts'
import { readResults, type TestResults } from './runner/results.ts'
import { notDueAt } from './runner/slow-suites.ts'
import { readWords, type Words } from './runner/words.ts'

const ROOT = path.resolve(import.meta.dirname, '..')
const JEST = [
  '--disable-warning=ExperimentalWarning',
  '--experimental-vm-modules',
  path.join(ROOT, 'node_modules/jest/bin/jest.js'),
]
/** Time for jest to end by itself after the time limit. */
const GRACE_MS = 60_000
const SLOWEST = 20
/** Number of workers for the suites that run no hosts. */
const WORKERS = Math.max(2, os.availableParallelism())

async function main(): Promise<number> {
  const words = readWords(process.argv.slice(2))
  const isEverydayRun = words.all !== true && words.patterns.length === 0 && words.changedSince === undefined
  const notDue = isEverydayRun ? notDueAt(Date.now()) : []
  const files = (await chooseTests(words)).filter((file) => !notDue.includes(file))
  if (files.length === 0) {
    console.log(`no test matches ${process.argv.slice(2).join(' ')}`)
    return 1
  }
  return reportResults(await runJest(files, words), words, notDue)
}

/** Returns the test files in the order in which they will run. */
async function chooseTests({ patterns, changedSince, options }: Words): Promise<string[]> {
  const listed = await execa(process.execPath, [...JEST, '--listTests', ...patterns, ...options], {
    cwd: ROOT,
    reject: false,
  })
  if (listed.failed && listed.stdout === '') console.error(listed.stderr)
  const files = listed.stdout.split('\n').filter((line) => line.endsWith('.test.ts'))
  // Without git, no suites are preferred. But a commit that was given as an option must exist.
  const changed = await (changedSince === undefined
    ? changedFiles('HEAD').catch(() => [])
    : changedFiles(changedSince))
  const concerned = concernedBy(changed, files)
  const chosen = changedSince === undefined ? files : files.filter((file) => concerned.has(file))
  const effort = new Map(await Promise.all(chosen.map(async (file) => [file, await effortOf(file)] as const)))
  return chosen.toSorted(
    (a, b) =>
      (concerned.get(a) ?? Infinity) - (concerned.get(b) ?? Infinity) || effort.get(a)! - effort.get(b)!,
  )
}

/**
 * Suites without prerequisites are quick, so they run first, while others wait for installations. After them, the
 * longest suites start first, so that none of them runs alone at the end.
 */
async function effortOf(file: string): Promise<number> {
  const weight = weightOf(file)
  if (weight === 'light') return (await prerequisitesOf([file])).length > 0 ? 3 : 0
  return weight === 'long' ? 1 : 2
}

async function runJest(files: readonly string[], { options, minutes }: Words): Promise<TestResults> {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-tests-'))
  const outputFile = path.join(folder, 'results.json')
  const runner = path.join(import.meta.dirname, 'runner')
  const child = spawn(
    process.execPath,
    [
      ...JEST,
      `--runner=${path.join(runner, 'lanes.ts')}`,
      `--testSequencer=${path.join(runner, 'given-order.ts')}`,
      `--reporters=${path.join(runner, 'progress.ts')}`,
      ...(options.some((option) => /^(-i|-w|--runInBand|--maxWorkers)\b/.test(option))
        ? []
        : [`--maxWorkers=${WORKERS}`]),
      ...options,
      // A failed test may leave a connection open. The run must end anyway.
      '--forceExit',
      '--json',
      `--outputFile=${outputFile}`,
      '--runTestsByPath',
      ...files,
    ],
    {
      cwd: ROOT,
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { ...process.env, [MINUTES_VARIABLE]: String(minutes) },
      // jest gets its own process group, so that all processes that its tests started can be ended with it.
      detached: true,
    },
  )
  const end = (signal: NodeJS.Signals): void => void process.kill(-child.pid!, signal)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => end(signal))
  const timer = setTimeout(end, minutes * 60_000 + GRACE_MS, 'SIGKILL')
  try {
    const exitCode = await new Promise<number | null>((resolve) => child.once('exit', resolve))
    return readResults(readFileSync(outputFile, { encoding: 'utf8', flag: 'a+' }), exitCode)
  } finally {
    clearTimeout(timer)
    rmSync(folder, { recursive: true })
    try {
      end('SIGKILL')
    } catch {
      // The process group no longer exists.
    }
  }
}

function reportResults(results: TestResults, { options }: Words, notDue: readonly string[]): number {
  const list = (title: string, lines: readonly string[]): void => {
    if (lines.length > 0) console.log(`\n${title}:\n${lines.map((line) => `  ${line}`).join('\n')}`)
  }
  const slowest = results.times.slice(0, SLOWEST)
  list(
    'Slowest',
    slowest.map(({ suite, seconds }) => `${seconds.toFixed(1).padStart(6)} s  ${suite}`),
  )
  list(
    'Slow suites that run on other days, or with --all',
    notDue.map((file) => path.relative(ROOT, file)),
  )
  // With a name pattern, jest reports all other tests as skipped. A list of them would be useless.
  const isByName = options.some((argument) => /^(-t|--testNamePattern)/.test(argument))
  if (!isByName) list('Skipped', results.skipped)
  list('Failed', results.failures)
  console.log(
    `\n${results.passed} passed, ${results.failures.length} failed, ${results.skipped.length} skipped`,
  )
  return results.failures.length === 0 ? 0 : 1
}

process.exitCode = await main().catch((error: unknown) => {
  console.error((error as Error).message)
  return 1
})
