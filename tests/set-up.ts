/**
 * `npm run test:setup [-- paths]`: installs the real parts that the suites need (tests/setup/). No test installs anything. Most parts
 * go into .test-tools/. System packages need root and apt.
 */
import { globSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { Command } from 'commander'

import { prerequisitesOf } from './runner/needs.ts'
import { prepareApt } from './setup/apt.ts'
import { isSoak } from './support/soak.ts'

const patterns = new Command('npm run test:setup --')
  .description('Installs the real parts that the suites need. System packages need root.')
  .argument('[paths...]', 'only for the suites with this text in their paths')
  .parse().args
const suites = globSync('**/*.test.ts', { cwd: import.meta.dirname })
  .filter((name) => patterns.length === 0 || patterns.some((pattern) => `tests/${name}`.includes(pattern)))
  .map((name) => path.join(import.meta.dirname, name))
if (suites.length === 0) {
  console.error(`no suite matches ${patterns.join(' ')}`)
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
