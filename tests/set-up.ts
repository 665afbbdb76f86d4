/**
 * `npm run test:setup [-- paths]`: installs the real parts that the suites need (tests/setup/). No test installs anything. Most parts
 * go into .test-tools/. System packages need root and apt.
 */
import { globSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { prerequisitesOf } from './runner/needs.ts'
import { prepareApt } from './setup/apt.ts'
import { isSoak } from './support/soak.ts'

const patterns = process.argv.slice(2)
const suites = globSync('**/*.test.ts', { cwd: import.meta.dirname })
  .filter((name) => patterns.length === 0 || patterns.some((pattern) => `tests/${name}`.includes(pattern)))
  .map((name) => path.join(import.meta.dirname, name))
if (suites.length === 0) {
  console.error(`no suite matches ${patterns.join(' ')}. Usage: npm run test:setup [-- tests/compat …]`)
  process.exit(1)
}

await prepareApt(console.log)
for (const prerequisite of await prerequisitesOf(suites)) {
  if (prerequisite.isForSoak && !isSoak) continue
  const say = (line: string): void => console.log(`${prerequisite.name}: ${line}`)
  const found = await prerequisite.ensure(say)
  say(found.available ? 'ready' : `MISSING: ${found.missing}`)
  if (!found.available) process.exitCode = 1
}
