/**
 * `npm run sim [-- --seed N] [--runs M] [--minutes T] [--seconds S] [--partitions P] [--processes B] [--work W] [--faults F] [--[no-]durable] [--bucket] [--rot] [--mistakes] [--mirror] [--removals] [--queues] [--story] [--plant BUG]`
 * runs simulations with the seeds N, N+1, … The exit code is 1 if a run found a violation. The last line of the output
 * is then a command that repeats the first such run exactly.
 */
import { Command, InvalidArgumentError, Option } from 'commander'
import { positiveNumber, wholeNumber } from '../support/whole-number.ts'
import { PLANTS } from './plants.ts'
import { Simulation, type SimulationResult } from './simulation.ts'
import { Watchdog } from './watchdog.ts'
import { WORK, type Work } from './topics.ts'
import { MistakesRun } from './backup/mistakes-run.ts'
import { MirrorRun } from './mirror/mirror-run.ts'
import { QueuesRun } from './queues/queues-run.ts'
import { RemovalsRun } from './removals/removals-run.ts'

interface Options {
  readonly seed: number
  readonly runs: number
  readonly minutes?: number
  readonly seconds: number
  readonly partitions: number
  readonly processes: number
  readonly work?: readonly Work[]
  readonly faults?: readonly string[]
  readonly durable?: boolean
  readonly bucket?: boolean
  readonly rot?: boolean
  readonly mistakes?: boolean
  readonly mirror?: boolean
  readonly removals?: boolean
  readonly queues?: boolean
  readonly story?: boolean
  readonly plant?: string
}

const RUNS = { mirror: MirrorRun, removals: RemovalsRun, mistakes: MistakesRun, queues: QueuesRun }
const LINES_OF_A_FAILURE = 120
/** A run may take this much processor time for each simulated second. That is about 30 times what it needs. */
const PROCESSOR_MS_PER_SECOND = 1000

function named(text: string): Work[] {
  return text.split(',').map((name) => {
    const work = WORK.find((known) => known === name)
    if (work !== undefined) return work
    throw new InvalidArgumentError(`"${name}" is none of ${WORK.join(', ')}`)
  })
}

const program = new Command('npm run sim --')
  .description(
    'Three nodes, clients and faults on a simulated clock, network and disk; the seed repeats a run.',
  )
  .option('--seed <n>', 'first seed', wholeNumber, 1 + Math.floor(Math.random() * 2 ** 31))
  .option('--runs <n>', 'how many seeds', wholeNumber, 1)
  .option('--minutes <n>', 'as many seeds as fit into this time, in place of --runs', positiveNumber)
  .option('--seconds <n>', 'simulated time with faults, of each run', wholeNumber, 60)
  .option('--partitions <n>', 'partitions that are written to', wholeNumber, 3)
  .option('--processes <n>', 'brokers on each node', wholeNumber, 1)
  .option(
    '--work <names>',
    `what clients are busy with, separated by commas: ${WORK.join(', ')}; as the seed says unless given`,
    named,
  )
  .option('--faults <names>', 'only these faults, separated by commas; a wrong name prints all', (text) =>
    text.split(','),
  )
  .addOption(
    new Option('--plant <bug>', 'a bug to be found; ends with the first run that finds it').choices(
      Object.keys(PLANTS),
    ),
  )
  .option('--durable', 'sync before each acknowledgement with every seed; otherwise every fourth does not')
  .option('--no-durable', 'sync before an acknowledgement with no seed')
  .option('--rot', 'flip bytes of old segments on the disk of one broker, too')
  .option('--bucket', 'keep a backup in a bucket that has faults, too')
  .option(
    '--mistakes',
    'run transfers with an operator who errs, and restore the bucket; takes only seeds and a plant',
  )
  .option('--mirror', 'move transfers to a second cluster by a mirror; takes only seeds and a plant')
  .option('--removals', 'remove files from log directories by hand; takes only seeds and a plant')
  .option('--queues', 'let the workers of a share group do jobs; takes only seeds and a plant')
  .option('--story', 'print all that happened, also of runs that are fine')
  .parse()

const options = program.opts<Options>()

function report(result: SimulationResult, tookMs: number): void {
  const { seed, violations, story, acknowledged, faults, simulatedMs, happenings, digest } = result
  const flipped = result.flippedBytes === undefined ? '' : `, ${result.flippedBytes} bytes flipped`
  const more = `${result.committed} committed, ${result.copied} copied${flipped}`
  const verdict = violations.length === 0 ? 'ok' : 'VIOLATED'
  console.log(
    `seed ${seed}: ${verdict}, ${acknowledged} acknowledged, ${more}, ${faults} faults, ${Math.round(simulatedMs / 1000)} s simulated in ${(tookMs / 1000).toFixed(1)} s (${happenings} steps, ${digest})`,
  )
  if (options.story === true) console.log(story.join('\n'))
  else if (violations.length > 0) console.log(story.slice(-LINES_OF_A_FAILURE).join('\n'))
  for (const violation of violations) console.log(`  ${violation}`)
}

const endMs = performance.now() + (options.minutes ?? 0) * 60_000
let failed: number[] = []
let runs = 0
const watchdog = new Watchdog(
  PROCESSOR_MS_PER_SECOND * Math.max(60, options.seconds) * Math.max(1, options.partitions / 3),
)
for (
  let seed = options.seed;
  options.minutes === undefined ? runs < options.runs : performance.now() < endMs;
  seed += 1
) {
  const startedMs = performance.now()
  runs += 1
  watchdog.begin(seed)
  const { seconds, partitions, processes, work, faults, plant } = options
  const Run = Object.entries(RUNS).find(([kind]) => options[kind as keyof typeof RUNS])?.[1]
  const simulation = Run
    ? new Run(seed, PLANTS[plant ?? ''])
    : new Simulation({
        seed,
        durationMs: seconds * 1000,
        partitions,
        processes,
        work: work && new Set(work),
        faults,
        isDurable: options.durable,
        hasRot: options.rot,
        hasBucket: options.bucket,
        ...(plant !== undefined && { plant: PLANTS[plant]! }),
      })
  const result = await simulation.run()
  report(result, performance.now() - startedMs)
  if (result.violations.length > 0) failed = [...failed, seed]
  if (plant !== undefined && failed.length > 0) break
}
if (failed.length > 0) {
  console.log(`${failed.length} of ${runs} runs violated what is promised. To repeat the first:`)
  const { seconds, partitions, processes, work, faults } = options
  const several = processes === 1 ? '' : ` --processes ${processes}`
  const only = faults === undefined ? '' : ` --faults '${faults.join()}'`
  const durable = options.durable === undefined ? '' : options.durable ? ' --durable' : ' --no-durable'
  const bucket = (['mirror', 'removals', 'mistakes', 'queues', 'bucket', 'rot'] as const)
    .map((kind) => (options[kind] ? ` --${kind}` : ''))
    .join('')
  const busy = work === undefined ? '' : ` --work ${work.join()}`
  console.log(
    `  npm run sim -- --seed ${failed[0]} --seconds ${seconds} --partitions ${partitions}${several}${busy}${only}${durable}${bucket} --story`,
  )
}
// A pipe may not have taken all of a long story yet.
process.stdout.write('', () => process.exit(failed.length > 0 ? 1 : 0))
