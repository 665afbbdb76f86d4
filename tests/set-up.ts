/**
 * `npm run test:setup [-- paths]`: installs the real parts that the suites need (tests/setup/). No test installs anything. Most parts
 * go into .test-tools/. System packages need root and apt.
 */
import process from 'node:process'

import { Command } from 'commander'

import { chooseSuites } from './runner/choose.ts'
import { prerequisitesOf } from './runner/needs.ts'
import { allSuites, shortName } from './runner/sources.ts'
import { readWords } from './runner/words.ts'
import { prepareApt } from './setup/apt.ts'

new Command('npm run test:setup --')
  .description('Installs the real parts that the suites need. System packages need root.')
  .argument('[paths...]', 'only for the suites with this text in their paths')
  .option('--lane <lanes>', 'only for these lanes, as in npm test')
  .option('--shard <I/N>', 'only for this part of the suites, as in npm test')
  .option('--for-ci [commit]', 'only for the suites that CI chooses, as in npm test')
  .parse()
const words = readWords(['--all', ...process.argv.slice(2)])
const { patterns } = words
const named = allSuites().filter(
  (suite) => patterns.length === 0 || patterns.some((pattern) => shortName(suite).includes(pattern)),
)
if (named.length === 0) {
  console.error(`no suite matches ${patterns.join(' ')}`)
  process.exit(1)
}

await prepareApt(console.log)
for (const prerequisite of await prerequisitesOf(chooseSuites(named, words))) {
  const say = (line: string): void => console.log(`${prerequisite.name}: ${line}`)
  const found = await prerequisite.ensure(say)
  say(found.available ? 'ready' : `MISSING: ${found.missing}`)
  if (!found.available) process.exitCode = 1
}
