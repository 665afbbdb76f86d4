/**
 * `npm test`: runs the tests. Tests that concern uncommitted changes run first. The output ends with the slowest suites, the skipped
 * tests with reasons, the failures, and the counts alone on the last line.
 */
import { spawn } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { chooseSuites } from './runner/choose.ts'
import { cleanCommit } from './runner/history.ts'
import { LANES } from './runner/lanes.ts'
import { readResults, shortName, type TestResults } from './runner/results.ts'
import { MINUTES_VARIABLE } from './runner/side-by-side.ts'
import { readWords, type Words } from './runner/words.ts'
import { IN_LANE_VARIABLE } from './support/slow-test.ts'

const ROOT = path.resolve(import.meta.dirname, '..')
const JEST = [
  '--disable-warning=ExperimentalWarning',
  '--experimental-vm-modules',
  path.join(ROOT, 'node_modules/jest/bin/jest.js'),
]
/** Time for jest to end by itself after the time limit. */
const GRACE_MS = 60_000
const SLOWEST = 20
/** Number of workers for the suites that run no hosts. Suites often wait, so there is one more than there are cores. */
const WORKERS = os.availableParallelism() + 1
/**
 * jest never frees the ES modules of a suite. With a gigabyte of them, garbage collection makes later suites several times slower. So
 * a new worker takes over.
 */
const WORKER_HEAP = '250MB'

/** Such variables make suites smaller, or point them at other software. A pass with them must not count for a release. */
const ALTERS_SUITES = /^(BROKERKIT|COMPAT|STREAMS|UPDATE)_/

const USAGE = `Usage: npm test [-- OPTIONS]. Without options, it runs the lane quick. See docs/testing.md.

  PATH…               the suites with PATH in their names
  --lane=A,B          these lanes: ${LANES.join(', ')}
  --all               every test
  --changed[=COMMIT]  the suites that your changes may affect
  --resume            every test, without the suites that passed in such a run and that no later commit affects
  --shard=I/N         part I of N of the chosen suites
  --minutes=N         the time limit

Other options go to jest, such as -t NAME.`

async function main(): Promise<number> {
  if (process.argv.includes('--help')) {
    console.log(USAGE)
    return 0
  }
  if (process.platform !== 'linux') throw new Error(`The tests need Linux, and this is ${process.platform}.`)
  const words = readWords(process.argv.slice(2))
  if (words.resumes && cleanCommit() === undefined)
    throw new Error('--resume records on which commit a suite passed. Commit or stash your changes first.')
  const named = await suitesNamed(words)
  const files = await chooseSuites(named, words)
  if (words.resumes && named.length > 0) return resume(named, files, words)
  if (files.length === 0) {
    console.log(`no test matches ${process.argv.slice(2).join(' ')}`)
    return 1
  }
  return reportResults(await runJest(files, words), words)
}

/** Succeeds only if the history then has a pass for each suite. */
async function resume(named: readonly string[], files: readonly string[], words: Words): Promise<number> {
  for (const name of Object.keys(process.env).filter((one) => ALTERS_SUITES.test(one))) {
    console.log(`--resume ignores the variable ${name}.`)
    delete process.env[name]
  }
  console.log(`${files.length} of ${named.length} suites are left to run.`)
  if (files.length > 0 && reportResults(await runJest(files, words), words) !== 0) return 1
  const left = await chooseSuites(named, words)
  if (left.length === 0) return 0
  throw new Error(
    `These suites have skipped tests, or the checkout has changed meanwhile: ${left.map(shortName).join(', ')}`,
  )
}

async function suitesNamed({ patterns, options }: Words): Promise<string[]> {
  const listed = await execa(process.execPath, [...JEST, '--listTests', ...patterns, ...options], {
    cwd: ROOT,
    reject: false,
  })
  if (listed.failed && listed.stdout === '') console.error(listed.stderr)
  return listed.stdout.split('\n').filter((line) => line.endsWith('.test.ts'))
}

/** Keeps what the tests and their programs write in `folder`, or in the checkout. */
function placesIn(folder: string): NodeJS.ProcessEnv {
  return {
    TMPDIR: folder,
    XDG_CACHE_HOME: path.join(folder, 'cache'),
    XDG_STATE_HOME: path.join(folder, 'state'),
    npm_config_cache: path.join(folder, 'npm'),
    npm_config_update_notifier: 'false',
    NODE_COMPILE_CACHE: path.join(ROOT, 'node_modules/.cache/brokerkit'),
  }
}

async function runJest(
  files: readonly string[],
  { options, minutes, lanes, resumes }: Words,
): Promise<TestResults> {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-'))
  // As root, some tests run programs as another user.
  chmodSync(folder, 0o711)
  const outputFile = path.join(folder, 'results.json')
  const runner = path.join(import.meta.dirname, 'runner')
  const child = spawn(
    process.execPath,
    [
      ...JEST,
      `--runner=${path.join(runner, 'side-by-side.ts')}`,
      `--testSequencer=${path.join(runner, 'given-order.ts')}`,
      `--reporters=${path.join(runner, 'progress.ts')}`,
      ...(resumes ? [`--reporters=${path.join(runner, 'history.ts')}`] : []),
      ...(options.some((option) => /^(-i|-w|--runInBand|--maxWorkers)\b/.test(option))
        ? []
        : [`--maxWorkers=${WORKERS}`, `--workerIdleMemoryLimit=${WORKER_HEAP}`]),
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
      env: {
        ...process.env,
        ...placesIn(folder),
        [IN_LANE_VARIABLE]: String(lanes !== undefined),
        [MINUTES_VARIABLE]: String(minutes),
      },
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
    try {
      end('SIGKILL')
    } catch {
      // The process group no longer exists.
    }
    // An interrupted suite may have left file systems mounted there.
    if (!readFileSync('/proc/mounts', 'utf8').includes(folder))
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  }
}

function reportResults(results: TestResults, { options }: Words): number {
  const list = (title: string, lines: readonly string[]): void => {
    if (lines.length > 0) console.log(`\n${title}:\n${lines.map((line) => `  ${line}`).join('\n')}`)
  }
  const slowest = results.times.slice(0, SLOWEST)
  list(
    'Slowest',
    slowest.map(({ suite, seconds }) => `${seconds.toFixed(1).padStart(6)} s  ${suite}`),
  )
  // With a name pattern, jest reports all other tests as skipped. A list of them would be useless.
  const isByName = options.some((argument) => /^(-t|--testNamePattern)/.test(argument))
  if (!isByName) list('Skipped (npm run test:setup installs what is missing)', results.skipped)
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
