/**
 * `npm run release` with real git, npm and jest, in a project of four tiny suites. Its scripts for checks, samples and tarballs are
 * small stand-ins: tests/promises and tests/install test the real ones. The tests build on each other.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { jest } from '@jest/globals'
import { execa } from 'execa'

import { commitIn, createProject, suite } from '../../support/small-project.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
let project: string
jest.setTimeout(240_000)

const read = (file: string): string => readFileSync(path.join(project, file), 'utf8')
const git = async (...args: string[]): Promise<string> => (await execa('git', args, { cwd: project })).stdout
const commit = (files: Readonly<Record<string, string>>): Promise<void> => commitIn(project, files)

/** `ran` has the suites before the version was set. */
async function release(version = '0.5.0'): Promise<{ ok: boolean; error?: string; ran: string[] }> {
  const words = ['packaging/release/main.ts', version, '--json']
  const { stdout, stderr, exitCode } = await execa(process.execPath, words, {
    cwd: project,
    env: { COMPAT_BOOTSTRAP: 'left in the shell' },
    reject: false,
  })
  const outcome = JSON.parse(stdout) as { ok: boolean }
  expect(exitCode).toBe(outcome.ok ? 0 : 1)
  const ran =
    stderr.split('--- set the version')[0]!.match(/(?<=\d (ok|FAILED) tests\/)\S+(?=\.test\.ts)/g) ?? []
  return { ...outcome, ran: ran.toSorted() }
}

beforeAll(async () => {
  project = newPath('project')
  await createProject(project)
  const scripts = {
    check: 'true',
    'test:setup': 'true',
    test: `"${process.execPath}" tests/run.ts`,
    package: `sh -c '[ "$1" = --libraries ] || npm pack "$@"' sh`,
  }
  const own = { name: 'brokerkit', version: '0.5.0-dev', license: 'Apache-2.0' }
  await commit({
    'package.json': JSON.stringify({ ...own, type: 'module', files: ['broker', 'CHANGELOG.md'], scripts }),
    'package-lock.json': JSON.stringify({ ...own, packages: { '': own } }),
    'CHANGELOG.md': '# Changelog\n\n## Unreleased\n\n- A fix.\n\n## 0.4.0 (2026-12-31)\n',
    'tests/runner/costs.tsv': 'tests/chaos/chaos.test.ts\t999\t999\n',
    'broker/sum.ts': 'export const sum = 1\n',
    'tests/chaos/chaos.test.ts': suite("expect((await import('../../broker/sum.ts')).sum).toBe(2)"),
    'tests/sum.test.ts': suite("expect((await import('../broker/sum.ts')).sum).toBeGreaterThan(0)"),
    'tests/docs.test.ts': suite(''),
    'tests/env.test.ts': suite('expect(process.env.COMPAT_BOOTSTRAP).toBeUndefined()'),
    'tests/promises/record.ts': `import fs from 'node:fs'
      if (fs.existsSync(${JSON.stringify(`${project}.broken`)})) process.exit(1)
      fs.mkdirSync('tests/fixtures'); fs.copyFileSync('package.json', 'tests/fixtures/' + process.argv[3])`,
  })
})

test.each([
  ['v0.5', '"v0.5" is no version'],
  ['0.4.0', 'package.json has the version 0.5.0-dev, and 0.4.0 is not later'],
])('refuses the version %s before any test', async (version, why) => {
  expect(await release(version)).toEqual({ ok: false, error: expect.stringContaining(why), ran: [] })
})

test('refuses uncommitted changes', async () => {
  writeFileSync(path.join(project, 'new.ts'), '')
  expect((await release()).error).toMatch(/Commit or stash.*\n.*new\.ts/)
  rmSync(path.join(project, 'new.ts'))
})

test('refuses to start while CI has listed a flaky suite', async () => {
  mkdirSync(path.join(project, '.test-tools'))
  writeFileSync(path.join(project, '.test-tools/flaky.txt'), 'tests/sum.test.ts: it\n')
  const { error, ran } = await release()
  expect([error, ran]).toEqual([expect.stringContaining('tests/sum.test.ts: it'), []])
  await execa('sh', ['-c', /type: (.*)/.exec(error!)![1]!], { cwd: project })
})

test('a soak runs a suite once for each seed, in its long form', async () => {
  const soak = async (seed: number): Promise<string> =>
    (await execa({ cwd: project })`${process.execPath} tests/run.ts --soak=${seed} tests/soaked`).stdout
  const hasSeed =
    "expect([process.env.BROKERKIT_SOAK, process.env.BROKERKIT_SEED]).toEqual(['true', expect.stringMatching(/^[78]$/)])"
  await commit({ 'tests/soaked.test.ts': suite(hasSeed) })
  expect(await soak(7)).toContain('1 of 1 suites are left')
  await commit({ 'tests/soaked.test.ts': `${suite(hasSeed)}// Changed.\n` })
  expect(await soak(7)).toContain('0 of 1 suites are left')
  expect(await soak(8)).toContain('1 of 1 suites are left')
})

test('a run names the file that a suite has left in the checkout, and does not count that suite', async () => {
  await commit({ 'tests/untidy.test.ts': suite("(await import('node:fs')).writeFileSync('left.txt', '')") })
  const run = execa({ cwd: project, reject: false })`${process.execPath} tests/run.ts --resume tests/untidy`
  expect(await run).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('left.txt has changed') })
  expect(read('.release/suites.tsv')).not.toContain('untidy')
  rmSync(path.join(project, 'left.txt'))
  await git('revert', '--no-edit', 'HEAD')
})

test("a failed suite of the slow lane stops the release, which does not repeat the soak's passes", async () => {
  expect(await release()).toMatchObject({ ok: false, ran: ['chaos/chaos', 'docs', 'env', 'sum'] })
})

test('repeats only that suite, and does not take a skipped test for a passed one', async () => {
  const failing = read('tests/chaos/chaos.test.ts')
  await commit({ 'tests/chaos/chaos.test.ts': failing.replace('(', '.skip(') })
  expect(await release()).toMatchObject({ ok: false, ran: ['chaos/chaos'] })
  await commit({ 'tests/chaos/chaos.test.ts': failing })
})

test('a fix also repeats the suites that it affects, and a failure after the tests changes nothing', async () => {
  await commit({ 'broker/sum.ts': 'export const sum = 2\n' })
  writeFileSync(`${project}.broken`, '')
  const before = await git('show-ref')
  const error = expect.stringContaining('Could not record the samples')
  expect(await release()).toEqual({ ok: false, error, ran: ['chaos/chaos', 'sum'] })
  expect([await git('show-ref'), await git('status', '--porcelain')]).toEqual([before, ''])
  rmSync(`${project}.broken`)
})

test('then releases without another run of the suites', async () => {
  const files = [
    'RELEASE-NOTES.md',
    'SHA256SUMS',
    'THIRD-PARTY-NOTICES.txt',
    'brokerkit-0.5.0.cdx.json',
    'brokerkit-0.5.0.tgz',
  ]
  expect(await release()).toMatchObject({ ok: true, files, ran: [] })
  expect(await git('describe', '--dirty')).toBe('v0.5.0')
  expect(read('CHANGELOG.md')).toMatch(
    /^# Changelog\n\n## 0\.5\.0 \(\d{4}-\d\d-\d\d\)\n\nCommit \w+\.\n\n- A fix/,
  )
  expect(JSON.parse(read('tests/fixtures/0.5.0'))).toMatchObject({ version: '0.5.0' })
  expect(read('package-lock.json')).not.toContain('-dev')
  expect(existsSync(path.join(project, 'tests/fixtures/checkout-0.5.0.tar.br'))).toBe(true)
  const checked = await execa({ cwd: path.join(project, '.release/0.5.0') })`sha256sum --check SHA256SUMS`
  expect(checked.stdout.match(/: OK/g)).toHaveLength(files.length - 1)
})

test('the changelog names the commit "Release 0.5.0", and the tag and the files have that line', async () => {
  expect(await git('log', '-2', '--format=%s', 'v0.5.0')).toBe('Name the commit of 0.5.0\nRelease 0.5.0')
  expect(await git('diff', '--name-only', 'v0.5.0^', 'v0.5.0')).toBe('CHANGELOG.md')
  const line = `Commit ${(await git('rev-parse', 'v0.5.0^')).slice(0, 8)}.`
  expect(read('CHANGELOG.md').match(/^Commit .*/gm)).toEqual([line])
  expect(read('.release/0.5.0/RELEASE-NOTES.md')).toBe(`${line}\n\n- A fix.\n`)
  const packed = await execa({
    cwd: project,
  })`tar -xOf .release/0.5.0/brokerkit-0.5.0.tgz package/CHANGELOG.md`
  expect(packed.stdout).toContain(line)
})

test('completes a run that ended between the tag and the move of the branch', async () => {
  await git('reset', '--hard', 'HEAD~2')
  expect(await release()).toMatchObject({ ok: true, ran: [] })
  expect(await git('describe')).toBe('v0.5.0')
})

test('refuses the same version for later commits, and a next one without a changelog entry', async () => {
  await commit({ 'broker/sum.ts': 'export const sum = 3\n' })
  expect((await release()).error).toContain('The tag v0.5.0 exists already')
  expect((await release('0.5.1')).error).toContain('has nothing under "## Unreleased"')
})
