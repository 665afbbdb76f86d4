/** `npm run check`: types, lint, format, unused code, generated files, docs, who imports whom, and the lanes' budgets. It runs every step, and prints the steps that fail. */
import path from 'node:path'

import { Command } from 'commander'
import { execa } from 'execa'

import { budgetProblems } from './runner/lanes.ts'

const STEPS = [
  ['tsc'],
  ['tsc', '--project', 'console/page'],
  ['oxlint', '--type-aware', '--deny-warnings'],
  ['oxfmt', '--check', '.'],
  ['knip', '--no-progress'],
  ['node', 'packaging/generate.ts', '--check'],
  [
    'node',
    '--experimental-vm-modules',
    'node_modules/jest/bin/jest.js',
    'tests/layers.test.ts',
    'tests/docs.test.ts',
  ],
] as const

new Command('npm run check')
  .description(
    'Checks types, lint, format, unused code, generated files, layers, docs, and the budgets of the test lanes.',
  )
  .parse()

const run = execa({
  cwd: path.resolve(import.meta.dirname, '..'),
  preferLocal: true,
  all: true,
  reject: false,
})
for (const [program, ...args] of STEPS) {
  const { failed, command, all, shortMessage } = await run(program, args)
  console.log(failed ? `FAILED  ${command}\n${all || shortMessage}` : `ok      ${command}`)
  if (failed) process.exitCode = 1
}
const problems = budgetProblems()
console.log(
  [`${problems.length > 0 ? 'FAILED' : 'ok    '}  the budgets of the lanes`, ...problems].join('\n'),
)
if (problems.length > 0) process.exitCode = 1
