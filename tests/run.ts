/** `npm test`: runs the tests. The output ends with what was left out, skipped, flaky or failed, and the counts alone on the last line. */
import { setMaxListeners } from 'node:events'
import process from 'node:process'

import { execa } from 'execa'

import { chooseSuites } from './runner/choose.ts'
import { costOf, recordCost } from './runner/costs.ts'
import { openHistory } from './runner/history.ts'
import { laneOf, LANES } from './runner/lanes.ts'
import { JEST, runSuites } from './runner/pool.ts'
import type { Result } from './runner/reporter.ts'
import { ROOT, shortName } from './runner/sources.ts'
import { readWords, type Words } from './runner/words.ts'
import { soakVariables } from './support/soak.ts'

/** Such variables make suites smaller, or point them at other software. A pass with them must not count for a release. */
const ALTERS_SUITES = /^(BROKERKIT|COMPAT|STREAMS|UPDATE)_/

const USAGE = `Usage: npm test [-- OPTIONS]. Without options, it runs the lane quick. See docs/testing.md.

  PATH…               the suites with PATH in their names
  --lane=A,B          these lanes: ${LANES.join(', ')}
  --all               every test
  --changed[=COMMIT]  the suites that your changes may affect, the nearest first
  --for-ci[=COMMIT]   what CI runs after the lane quick, for the changes since COMMIT
  --resume            every test, without the suites that passed in such a run and that no later commit affects
  --soak=SEED         as --resume, but every test in its long form, once for each seed; npm run soak uses it
  --shard=I/N         part I of N of the chosen suites
  --list              print the chosen suites with their lanes and costs, and run nothing
  --record            write the costs of the suites that pass to tests/runner/costs.tsv
  --retry             run each failed suite once more, alone, and list it as flaky if it then passes
  --maxWorkers=N      the number of suites at a time
  --minutes=N         the time limit

Other options go to jest, such as -t NAME.`

async function main(): Promise<void> {
  if (process.argv.includes('--help')) return console.log(USAGE)
  if (process.platform !== 'linux') throw new Error(`The tests need Linux, and this is ${process.platform}.`)
  const words = readWords(process.argv.slice(2))
  const named = await suitesNamed(words)
  const suites = chooseSuites(named, words)
  if ((words.resumes ? named : suites).length === 0)
    throw new Error(`no test matches ${process.argv.slice(2).join(' ')}`)
  if (words.lists) return list('Chosen', suites.map(describeSuite))
  if (words.ciSince !== undefined) {
    const others = named.filter((suite) => !suites.includes(suite) && laneOf(suite) !== 'quick')
    list('Left out (a release runs them)', others.toSorted().map(describeSuite))
  }
  if (words.resumes) return resume(named, suites, words)
  await run(suites, words, (result) => {
    if (!words.records) return
    if (result.failures.length + result.skipped.length === 0) recordCost(result.suite, result)
    else console.error('Its cost is not recorded, because it has failed or skipped tests.')
  })
}

/** Succeeds only if the history then has a pass for each suite. */
async function resume(named: readonly string[], suites: readonly string[], words: Words): Promise<void> {
  for (const name of Object.keys(process.env).filter((one) => ALTERS_SUITES.test(one))) {
    console.log(`--resume ignores the variable ${name}.`)
    delete process.env[name]
  }
  if (words.soakSeed !== undefined) Object.assign(process.env, soakVariables(words.soakSeed))
  console.log(`${suites.length} of ${named.length} suites are left to run.`)
  await run(suites, words, openHistory(words.soakSeed))
  const left = chooseSuites(named, words).map(shortName).join(', ')
  if (left !== '' && process.exitCode === 0)
    throw new Error(`These suites have skipped tests, or the checkout has changed meanwhile: ${left}`)
}

async function suitesNamed({ patterns, options }: Words): Promise<string[]> {
  const args = [...JEST, '--listTests', ...patterns, ...options]
  const { stdout } = await execa(process.execPath, args, { cwd: ROOT, reject: false, stderr: 'inherit' })
  return stdout.split('\n').filter((line) => line.endsWith('.test.ts'))
}

async function run(
  suites: readonly string[],
  words: Words,
  onResult: (result: Result) => void,
): Promise<void> {
  const stop = new AbortController()
  setMaxListeners(0, stop.signal)
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => stop.abort(`at ${name}`))
  setTimeout(
    () => stop.abort(`at the time limit of ${words.minutes} minutes`),
    words.minutes * 60_000,
  ).unref()
  const settings = { ...words, onResult, signal: stop.signal }
  const results = await runSuites(suites, settings)
  const flaky: Result[] = []
  for (const [index, first] of results.entries()) {
    if (first.failures.length === 0 || !words.retries || stop.signal.aborted) continue
    results[index] = (await runSuites([first.suite], settings))[0]!
    if (results[index].failures.length === 0) flaky.push(first)
  }
  report(results, flaky, words)
}

function report(results: readonly Result[], flaky: readonly Result[], { options, isInLane }: Words): void {
  const tests = (some: readonly Result[], kind: 'failures' | 'skipped'): string[] =>
    some.flatMap((result) => result[kind].map((test) => `${shortName(result.suite)}: ${test}`))
  const [failures, skipped] = [tests(results, 'failures'), tests(results, 'skipped')]
  // The first suite of a process also pays for the start of jest.
  const grown = results.filter(({ suite, cpu }) => isInLane && cpu > 2 * costOf(suite).cpu + 3)
  list(
    'Costlier than recorded (npm test -- --record PATH measures again)',
    grown.map(({ suite, cpu }) => `${describeSuite(suite)}: now ${cpu.toFixed(1)}`),
  )
  // With a name pattern, jest reports all other tests as skipped. A list of them would be useless.
  if (!options.some((option) => /^(-t|--testNamePattern)/.test(option)))
    list('Skipped (npm run test:setup installs what is missing)', skipped)
  list('Flaky (failed, and then passed alone; find the cause before a release)', tests(flaky, 'failures'))
  list('Failed', failures)
  const passed = results.reduce((sum, result) => sum + result.passed, 0)
  console.log(`\n${passed} passed, ${failures.length} failed, ${skipped.length} skipped`)
  process.exitCode = failures.length === 0 ? 0 : 1
}

function describeSuite(suite: string): string {
  return `${shortName(suite)} (${laneOf(suite)}, ${costOf(suite).cpu} CPU seconds)`
}

function list(title: string, lines: readonly string[]): void {
  if (lines.length > 0)
    console.log(`\n${title}: ${lines.length}\n${lines.map((line) => `  ${line}`).join('\n')}`)
}

await main().catch((error: unknown) => {
  console.error((error as Error).message)
  process.exitCode = 1
})
