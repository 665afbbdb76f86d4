/**
 * Runs the fuzzer for a limited number of cases, once with a fixed seed and once with a new one. A failure names its
 * seed. The fuzzer has its own process, because each case has a limit of processor time. Within jest, a case would also
 * pay for the garbage of earlier suites.
 */
import path from 'node:path'

import { runProgram } from '../support/run-program.ts'
import { SEED } from '../support/soak.ts'

const PROGRAM = path.join(import.meta.dirname, 'main.ts')
const CASES = '6000'

test.each([
  ['the fixed seed', 1],
  ['a seed of this run', SEED],
])('decoders handle hostile bytes, with %s', async (_name, seed) => {
  const said = await runProgram(process.execPath, [PROGRAM, '--seed', String(seed), '--cases', CASES])
  expect(said).toContain(`${CASES} cases, none failed`)
  expect(Number(/(\d+) messages/.exec(said)![1])).toBeGreaterThan(40)
})
