/** Each suite belongs to one lane (docs/testing.md). Its imports and its recorded cost decide which. */
import { costOf, COSTS, cpuOf } from './costs.ts'
import { needsHosts, needsSetup } from './needs.ts'
import { allSuites, shortName } from './sources.ts'

export const LANES = ['quick', 'heavy', 'install', 'real', 'hosts', 'slow'] as const
export type Lane = (typeof LANES)[number]

/** In CPU seconds. Two cores work off about 85 of them in a minute. `required` is what `--for-ci` always runs. */
const BUDGETS = {
  quick: 260,
  heavy: 3800,
  install: 600,
  real: 4850,
  hosts: 3000,
  slow: 29_000,
  required: 1000,
}
/** The most that one suite of the lane `quick` may cost. */
const QUICK = { cpu: 1.5, seconds: 20 }
/** A suite that costs more CPU seconds is in the lane `slow`. */
const SLOW_CPU = 200
/** A provision and an upgrade on hosts, and the samples of earlier releases. */
const REQUIRED = /^tests\/(hosts\/(provision|journey\/upgrade)\.|promises\/(stored-|offer\.|cluster-files\.))/
/** The suites of each folder in tests/, the cheapest first. A suite outside of these folders, such as main-job, is a part by itself. */
const PARTS = Map.groupBy(
  allSuites().toSorted((a, b) => costOf(a).cpu - costOf(b).cpu),
  partOf,
)

export function laneOf(suite: string): Lane {
  const { cpu, seconds } = costOf(suite)
  if (partOf(suite) === 'install') return 'install'
  if (cpu > SLOW_CPU && !isRequired(suite)) return 'slow'
  if (needsHosts(suite)) return 'hosts'
  if (needsSetup(suite)) return 'real'
  if (cpu <= QUICK.cpu && seconds <= QUICK.seconds) return 'quick'
  return PARTS.get(partOf(suite))?.find((one) => !needsSetup(one)) === suite ? 'quick' : 'heavy'
}

export function isRequired(suite: string): boolean {
  return REQUIRED.test(shortName(suite))
}

function partOf(suite: string): string {
  return shortName(suite).split('/')[1]!
}

/** For `npm run check`. */
export function budgetProblems(suites = allSuites()): string[] {
  const groups = { ...Object.groupBy(suites, laneOf), required: suites.filter(isRequired) }
  const problems = suites
    .filter((suite) => !COSTS.has(suite))
    .map((suite) => `A suite has no recorded cost. Type: npm test -- --record ${shortName(suite)}`)
  for (const name of [...LANES, 'required'] as const) {
    const cpu = Math.round(cpuOf(groups[name] ?? []))
    if (cpu <= BUDGETS[name]) continue
    problems.push(
      `The ${name} suites cost ${cpu} CPU seconds, and their budget is ${BUDGETS[name]}. See docs/testing.md#costs-and-budgets.`,
    )
  }
  return problems
}
