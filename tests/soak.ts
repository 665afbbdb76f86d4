/**
 * `npm run soak [-- --hours H] [--only parts] [--resume]`: finds problems that only appear in long runs, with new seeds each time.
 * A failure prints the seed that repeats it. The exit code is 1 if a part failed, otherwise 0.
 */
import { randomInt } from 'node:crypto'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { Command, InvalidArgumentError } from 'commander'
import { execa } from 'execa'

import { git } from './runner/concerned.ts'
import { ROOT, textOf } from './runner/sources.ts'
import { soakVariables } from './support/soak.ts'
import { positiveNumber } from './support/whole-number.ts'

/** The seed, and then a line for each finished part: its outcome, its name, its duration and the commit. */
const PROGRESS = path.join(ROOT, '.release/soak.tsv')

interface Part {
  readonly name: string
  readonly doc: string
  /** Its share of the whole time. A part that ends by itself has none. */
  readonly share?: number
  /** The script of package.json, which has Node's options for it, and its own options; `minutes`: how long it may take. */
  readonly words: (minutes: number, seed: number) => readonly string[]
}

const PARTS: readonly Part[] = [
  { name: 'setup', doc: 'installs the real parts that the suites need', words: () => ['test:setup'] },
  {
    name: 'suites',
    doc: 'every test, with a new seed; the longest request of each kind; every client against one broker and three; runs of the kit that die at each command; each fault that doctor knows; all logins, and LUKS in a virtual machine; a Node that is out of date',
    words: (_minutes, seed) => ['test', `--soak=${seed}`, '--minutes=900'],
  },
  {
    name: 'sim',
    doc: 'whole clusters in simulated time, thousands of seeds',
    share: 0.07,
    words: (minutes) => ['sim', '--minutes', String(minutes)],
  },
  {
    name: 'bucket',
    doc: 'the same with a backup and tiered topics',
    share: 0.07,
    words: (minutes) => ['sim', '--bucket', '--minutes', String(minutes)],
  },
  {
    name: 'nodes',
    doc: 'the same with two brokers on each node',
    share: 0.07,
    words: (minutes) => ['sim', '--processes', '2', '--minutes', String(minutes)],
  },
  {
    name: 'rot',
    doc: 'the same with a disk that changes old bytes',
    share: 0.03,
    words: (minutes) => ['sim', '--rot', '--minutes', String(minutes)],
  },
  {
    name: 'mistakes',
    doc: "the same with an operator's mistakes, and point-in-time restores",
    share: 0.05,
    words: (minutes) => ['sim', '--mistakes', '--minutes', String(minutes)],
  },
  {
    name: 'mirror',
    doc: 'the same with a cut-over or a fail-over to a second cluster',
    share: 0.05,
    words: (minutes) => ['sim', '--mirror', '--minutes', String(minutes)],
  },
  {
    name: 'queues',
    doc: 'the same with the workers of a share group',
    share: 0.03,
    words: (minutes) => ['sim', '--queues', '--minutes', String(minutes)],
  },
  {
    name: 'removals',
    doc: 'the same with an operator who removes files from log directories',
    share: 0.03,
    words: (minutes) => ['sim', '--removals', '--minutes', String(minutes)],
  },
  {
    name: 'chaos',
    doc: 'real brokers and a real quorum, broken under real clients',
    share: 0.2,
    words: (minutes) => ['chaos', '--minutes', String(minutes)],
  },
  {
    name: 'double',
    doc: 'the same with two faults at a time',
    share: 0.1,
    words: (minutes) => ['chaos', '--double', '--minutes', String(minutes)],
  },
  {
    name: 'hosts',
    doc: 'the same on hosts with systemd, with power cuts',
    share: 0.1,
    words: (minutes) => ['chaos', '--hosts', '--minutes', String(minutes)],
  },
  {
    name: 'churn',
    doc: 'members come and go in a group while its coordinator is lost',
    share: 0.05,
    words: (minutes) => ['churn', '--bounces', '5', '--minutes', String(minutes)],
  },
  {
    name: 'crash',
    doc: 'power is lost at every write to a log',
    share: 0.1,
    words: (minutes) => ['crash', '--minutes', String(minutes)],
  },
  {
    name: 'fuzz',
    doc: 'random and damaged bytes for every decoder',
    share: 0.05,
    words: (minutes) => ['fuzz', '--minutes', String(minutes)],
  },
]

function chosen(text: string): Part[] {
  return text.split(',').map((name) => {
    const part = PARTS.find((known) => known.name === name)
    if (part !== undefined) return part
    throw new InvalidArgumentError(`"${name}" is none of ${PARTS.map((known) => known.name).join(', ')}`)
  })
}

const {
  hours,
  only: parts,
  resume,
} = new Command('npm run soak --')
  .description('Looks for what only a long run finds, with other seeds each time.')
  .option('--hours <n>', 'how long, beside the suites', positiveNumber, 4)
  .option('--only <parts>', 'only these, separated by commas', chosen, PARTS)
  .option('--resume', 'continue the last soak with its seed, without the parts and suites that have passed')
  .addHelpText('after', `\nParts:\n${PARTS.map(({ name, doc }) => `  ${name.padEnd(8)} ${doc}`).join('\n')}`)
  .parse()
  .opts<{ hours: number; only: readonly Part[]; resume?: true }>()

if (!resume || textOf(PROGRESS) === '') {
  mkdirSync(path.dirname(PROGRESS), { recursive: true })
  writeFileSync(PROGRESS, `${randomInt(3, 1_000_000)}\n`)
}
const seed = Number.parseInt(textOf(PROGRESS))
const env = soakVariables(seed)
console.log(
  `To repeat a suite of this run: ${Object.entries(env)
    .map((pair) => pair.join('='))
    .join(' ')} npm test -- PATH`,
)

const whole = parts.reduce((sum, { share = 0 }) => sum + share, 0)
for (const { name, share = 0, words } of parts) {
  if (textOf(PROGRESS).includes(`\nok\t${name}\t`)) continue
  const [script, ...options] = words(Math.max(0.1, (hours * 60 * share) / (whole || 1)), seed)
  const commit = git('rev-parse', '--short', 'HEAD')
  console.log(`\n--- ${name}: npm run ${script} -- ${options.join(' ')}`)
  const startedMs = performance.now()
  const { exitCode } = await execa(process.execPath, ['--run', script!, '--', ...options], {
    cwd: import.meta.dirname,
    env,
    stdio: 'inherit',
    reject: false,
  })
  const minutes = ((performance.now() - startedMs) / 60_000).toFixed(1)
  if (exitCode !== 0) process.exitCode = 1
  appendFileSync(PROGRESS, `${exitCode === 0 ? 'ok' : 'FAILED'}\t${name}\t${minutes} min\t${commit}\n`)
}
console.log(`\nThe soak with the seed ${textOf(PROGRESS).trim()}`)
