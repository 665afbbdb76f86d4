/** Runs simulations in a child process, as `npm run sim` does. */
import path from 'node:path'
import { runProgram } from '../support/run-program.ts'

/** The options of V8 in `npm run sim`. Without them, collecting garbage takes a third of a run. */
const V8_OPTIONS = [
  // Most objects of a run die young.
  '--max-semi-space-size=32',
  // Otherwise the buffers of the simulated disks cause several full collections a second.
  '--initial-old-space-size=256',
  '--external-memory-accounted-in-global-limit',
  // Each run needs the code that starts a broker again.
  '--no-flush-bytecode',
  '--single-threaded-gc',
]
const MAIN = path.join(import.meta.dirname, 'main.ts')
export const TIMEOUT_MS = 1_800_000

/** Resolves to the output. Rejects, with the story of the run, if a promise was broken. */
export function simulate(work: string, ...options: readonly string[]): Promise<string> {
  const all = [...V8_OPTIONS, MAIN, '--partitions', '1', '--work', work, ...options]
  return runProgram(process.execPath, all, { timeoutMs: TIMEOUT_MS })
}
