/**
 * `node tests/promises/record.ts COMMIT [NAME]` runs a release in a temporary folder, and stores its samples in
 * tests/fixtures/releases/NAME. NAME may be an absolute path, and its default is the commit's short name. Record each
 * published release once. Samples never change. The release runs with today's node_modules. If it needs other packages,
 * `--packages FOLDER` names its own node_modules.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { parseArgs } from 'node:util'

import { ROOT } from './offer/package.ts'

const RELEASES = path.join(ROOT, 'tests/fixtures/releases')

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { packages: { type: 'string', default: path.join(ROOT, 'node_modules') } },
})
const [commit, given] = positionals
if (commit === undefined)
  throw new Error('usage: node tests/promises/record.ts COMMIT [NAME] [--packages FOLDER]')
const git = (...args: readonly string[]): Buffer =>
  execFileSync('git', ['-C', ROOT, ...args], { maxBuffer: 1024 ** 3 })
const name = given ?? git('rev-parse', '--short=7', commit).toString().trim()
const output = path.resolve(RELEASES, name)
if (existsSync(output)) throw new Error(`${output} is there: what a release has stored does not change`)

const checkout = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-recorded-'))
try {
  execFileSync('tar', ['-x', '-C', checkout], { input: git('archive', commit) })
  symlinkSync(path.resolve(values.packages), path.join(checkout, 'node_modules'))
  symlinkSync(path.join(ROOT, '.test-tools'), path.join(checkout, '.test-tools'))
  const samples = path.join(checkout, 'samples')
  // The samples must not depend on this machine's cores or its temporary folder. Their keys are kept, in CI too.
  const env = {
    ...process.env,
    BROKERKIT_CORES: '2',
    BROKERKIT_UI: 'off',
    BROKERKIT_JOB_KEEPS_KEYS: 'true',
    TMPDIR: '/tmp',
  }
  execFileSync(process.execPath, ['tests/promises/recorder.ts', samples], {
    cwd: checkout,
    env,
    stdio: 'inherit',
  })
  cpSync(samples, output, { recursive: true })
} finally {
  rmSync(checkout, { recursive: true })
}
