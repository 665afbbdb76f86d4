/**
 * `npm run fuzz [-- --seed N] [--minutes M | --cases C | --case K]`: runs cases until the time is over, all C cases are
 * done, or a case fails.
 */
import process from 'node:process'

import { Command } from 'commander'

import { positiveNumber, wholeNumber } from '../support/whole-number.ts'
import { FuzzFailure, MESSAGES, runCase } from './fuzz.ts'

const PROGRESS_EVERY_MS = 10_000

const {
  seed,
  minutes,
  cases,
  case: only,
} = new Command('npm run fuzz --')
  .description('Decodes random and damaged bytes by every table, until the time is over or a case fails.')
  .option('--seed <n>', 'repeats the cases', wholeNumber, 1 + (Date.now() % 1_000_000))
  .option('--minutes <m>', 'for so long', positiveNumber, 1)
  .option('--cases <c>', 'ends after so many', wholeNumber, Infinity)
  .option('--case <k>', 'this case alone, as a failure names it', Number)
  .parse()
  .opts<{ seed: number; minutes: number; cases: number; case?: number }>()
const endMs = performance.now() + minutes * 60_000

console.log(`seed ${seed}: ${MESSAGES.length} messages in all their versions, record batches and logins`)
try {
  if (only === undefined) await fuzzUntil(endMs)
  else await runCase(seed, only)
} catch (error) {
  if (!(error instanceof FuzzFailure)) throw error
  console.log(error.message)
  process.exitCode = 1
}

async function fuzzUntil(deadlineMs: number): Promise<void> {
  let progressMs = performance.now() + PROGRESS_EVERY_MS
  let index = 0
  for (; index < cases && performance.now() < deadlineMs; index += 1) {
    await runCase(seed, index)
    if (performance.now() > progressMs) {
      console.log(`${index} cases`)
      progressMs += PROGRESS_EVERY_MS
    }
  }
  console.log(`${index} cases, none failed`)
}
