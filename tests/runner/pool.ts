/** Runs suites in several jest processes, and prints a line for each. A suite with hosts gets a network namespace of its own. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'

import { removeCgroup, SUITE_CGROUP, withinCgroup } from '../support/own-cgroup.ts'
import { IN_LANE_VARIABLE } from '../support/slow-test.ts'
import { kill } from '../support/systemd-hosts-reaper.ts'
import { cpuOf } from './costs.ts'
import { needsHosts } from './needs.ts'
import type { Result } from './reporter.ts'
import { ROOT, shortName } from './sources.ts'
import type { Words } from './words.ts'

export const JEST = [
  '--disable-warning=ExperimentalWarning',
  '--experimental-vm-modules',
  path.join(ROOT, 'node_modules/jest/bin/jest.js'),
]
const OWN_NETWORK = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
/** Cheap suites share a process, up to this many CPU seconds. jest never frees their modules, and a large heap is slow. */
const BATCH_CPU = 15
/** After this time without output, a line names the running suites. */
const SILENCE_MS = 60_000
const SUCCESS = 'jest ended with exit code 0'

export interface Run extends Words {
  /** Ends the run. The suites that have not finished fail with its reason. */
  readonly signal: AbortSignal
  readonly onResult: (result: Result) => void
}

export async function runSuites(suites: readonly string[], run: Run): Promise<Result[]> {
  const isOneRun = run.options.some((option) => /^(--coverage|--collectCoverage|--bail|-b)/.test(option))
  const results: Result[] = []
  const running = new Set<string>()
  const silence = setInterval(() => say(`running: ${[...running].map(shortName).join(', ')}`), SILENCE_MS)
  const onResult = (result: Result): void => {
    const { suite, failures, seconds, output } = result
    const outcome = `${failures.length > 0 ? 'FAILED' : 'ok'} ${shortName(suite)} (${duration(seconds)})`
    say([`${results.push(result)}/${suites.length} ${outcome}`, ...output].join('\n'))
    running.delete(suite)
    silence.refresh()
    run.onResult(result)
  }
  const runBatch = async (batch: readonly string[]): Promise<void> => {
    for (const suite of batch) running.add(suite)
    const why = run.signal.aborted ? `not started ${run.signal.reason}` : await runJest(batch, run, onResult)
    const left = batch.filter((suite) => running.has(suite))
    const hasFailed = results.some(({ suite, failures }) => batch.includes(suite) && failures.length > 0)
    // jest may fail although its suites pass, for example with a coverage threshold.
    for (const suite of left.length > 0 || hasFailed || why === SUCCESS ? left : batch.slice(-1))
      // After a crash, a process for each suite shows which one has caused it.
      if (left.length > 0 && batch.length > 1 && !isOneRun && !run.signal.aborted) await runBatch([suite])
      else onResult({ suite, passed: 0, failures: [why], skipped: [], output: [], cpu: 0, seconds: 0 })
  }
  const work = async (queue: string[], mostCpu: number): Promise<void> => {
    while (queue.length > 0) {
      const batch = [queue.shift()!]
      while (queue.length > 0 && cpuOf([...batch, queue[0]!]) < mostCpu) batch.push(queue.shift()!)
      await runBatch(batch)
    }
  }
  const { hosts = [], others = [] } = Object.groupBy(suites, (one) => (needsHosts(one) ? 'hosts' : 'others'))
  const mostCpu = isOneRun ? Infinity : Math.min(BATCH_CPU, cpuOf(others) / run.workers)
  await Promise.all(Array.from({ length: run.workers }, () => work(others, mostCpu)))
  // Hosts use the CPU for as long as they run, so each gets two cores to itself (docs/design/testing.md).
  await Promise.all(Array.from({ length: Math.max(1, Math.floor(run.workers / 2)) }, () => work(hosts, 0)))
  clearInterval(silence)
  return results
}

/** Says how the process has ended. */
async function runJest(batch: readonly string[], run: Run, onResult: Run['onResult']): Promise<string> {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-'))
  // As root, some tests run programs as another user.
  chmodSync(folder, 0o711)
  const [isRoot, cgroup] = [process.getuid!() === 0, path.basename(folder) + SUITE_CGROUP]
  const [program, ...args] = [
    isRoot && (run.records ?? run.resumes) ? withinCgroup(cgroup, []) : [],
    isRoot && batch.some(needsHosts) ? OWN_NETWORK : [],
    [process.execPath, ...JEST, `--reporters=${path.join(import.meta.dirname, 'reporter.ts')}`],
    // A failed test may leave a connection open. The process must end anyway.
    [...run.options, '--runInBand', '--forceExit', '--runTestsByPath', ...batch],
  ].flat()
  const env = { ...process.env, ...placesIn(folder), [IN_LANE_VARIABLE]: String(run.isInLane) }
  // jest gets its own process group, so that all processes that its tests started can be ended with it.
  const child = spawn(program!, args, {
    cwd: ROOT,
    env,
    stdio: ['ignore', 'ignore', 2, 'pipe'],
    detached: true,
  })
  const end = (): void => kill(-child.pid!)
  run.signal.addEventListener('abort', end)
  createInterface(child.stdio[3] as Readable).on('line', (line) => onResult(JSON.parse(line) as Result))
  await once(child.once('exit', end), 'close')
  run.signal.removeEventListener('abort', end)
  removeCgroup(cgroup)
  // An interrupted suite may have left file systems mounted there.
  if (!readFileSync('/proc/mounts', 'utf8').includes(folder))
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  if (run.signal.aborted) return `not finished ${run.signal.reason}`
  return `jest ended with ${child.signalCode ?? `exit code ${child.exitCode}`}`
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

function say(line: string): void {
  process.stderr.write(`[${duration(process.uptime())}] ${line}\n`)
}

/** Formats a duration like "12:05". */
function duration(seconds: number): string {
  return `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, '0')}`
}
