/** `npm test` with real jest, in a project of tiny suites. */
import { readFileSync, readlinkSync, rmSync } from 'node:fs'

import { execa } from 'execa'

import { namespaces } from './setup/namespaces.ts'
import { describeWith } from './support/requires.ts'
import { commitIn, createProject, suite } from './support/small-project.ts'
import { tempFolder } from './support/temp-folder.ts'

const newPath = tempFolder()
let project: string

const FS = "const fs = await import('node:fs');"
/** Uses two CPU seconds in a process whose parent has ended. */
const DAEMON = `(await import('node:child_process')).execSync('(ulimit -t 3; while :; do :; done) &')`

function run(...words: string[]): Promise<{ stdout: string; stderr: string; exitCode?: number }> {
  return execa(process.execPath, ['tests/run.ts', ...words], { cwd: project, reject: false })
}

beforeAll(async () => {
  project = newPath('project')
  await createProject(project)
  await commitIn(project, {
    'package.json': '{ "type": "module" }',
    'tests/mixed.test.ts': `${suite('expect(1).toBe(2)')} test('well', () => {}); test.skip('no kcat', () => {})`,
    'tests/broken/import.test.ts': "throw new Error('on import')",
    'tests/broken/hook.test.ts': `${suite('')} afterAll(() => { throw new Error('in a hook') })`,
    'tests/broken/exit.test.ts': suite(
      `process.exit(0) /* jest starts with the longest file: ${'.'.repeat(99)} */`,
    ),
    'tests/endless.test.ts': suite('for (;;);'),
    'tests/flaky.test.ts': suite(
      `${FS} fs.appendFileSync('n.log', 'x'); expect(fs.statSync('n.log').size).toBe(2)`,
    ),
    'tests/broken/z.test.ts': suite(''),
    'tests/data.txt': '',
    'tests/reader.test.ts': suite(`${FS} fs.readFileSync('tests/data.txt'); await import('../half.ts')`),
    'half.ts': 'export const half = process.pid > 0 ? 1 : 2',
    'tests/daemon.test.ts': suite(DAEMON),
    'tests/support/systemd-hosts.ts': '',
    'tests/hosts/network.test.ts': `import '../support/systemd-hosts.ts'
      ${suite(`${FS} console.log(fs.readlinkSync('/proc/self/ns/net'))`)}`,
  })
})

test('reports skipped and failed tests with their reasons, also after a second try', async () => {
  const { stdout, stderr, exitCode } = await run('mixed', '--retry')
  expect(stdout).toMatch(
    /Skipped.*\n {2}tests\/mixed.test.ts: no kcat\n\nFailed: 1\n {2}tests\/mixed.test.ts: it\n/,
  )
  expect(stdout).toMatch(/Expected: 2\n {4}Received: 1\n\n1 passed, 1 failed, 1 skipped$/)
  expect(stderr.match(/FAILED/g)).toHaveLength(2)
  expect(exitCode).toBe(1)
})

test('fails for a file that cannot load, a failed hook, and a suite that ends jest', async () => {
  const { stdout, exitCode } = await run('broken', '--maxWorkers=1')
  expect(stdout).not.toContain('z.test.ts')
  expect(stdout).toMatch(/import.test.ts: the file could not run\n.*\n +on import/)
  expect(stdout).toContain('in a hook')
  expect(stdout).toContain('exit.test.ts: jest ended with exit code 0')
  expect(exitCode).toBe(1)
})

test('lists a suite that passes at its second try, with its first failure', async () => {
  const { stdout, exitCode } = await run('flaky', '--retry')
  expect(stdout).toMatch(
    /^Flaky.*\n {2}tests\/flaky.test.ts: it\n[^]*Received: 1\n\n1 passed, 0 failed, 0 skipped$/m,
  )
  expect(exitCode).toBe(0)
})

test('ends at the time limit, and names the suites that have not finished', async () => {
  const { stdout, exitCode } = await run('endless', 'mixed', '-i', '--retry', '--minutes=0.03')
  expect(stdout).toContain('endless.test.ts: not finished at the time limit of 0.03 minutes')
  expect(stdout).toContain('mixed.test.ts: not started at the time limit')
  expect(exitCode).toBe(1)
})

test('fails if jest fails although each test has passed', async () => {
  const { stdout } = await run('reader', '--coverage', '--coverageThreshold={"global":{"branches":100}}')
  expect(stdout).toMatch(/exit code 1\n\n1 passed, 1 failed/)
})

test('a removed file affects its users, and a new private path affects no suite', async () => {
  const manifest = (exports: object): string => JSON.stringify({ type: 'module', exports }, undefined, 2)
  await commitIn(project, { 'package.json': manifest({ './a.ts': null }) })
  rmSync(`${project}/tests/data.txt`)
  await commitIn(project, { 'package.json': manifest({ './a.ts': null, './b.ts': null }) })
  expect((await run('--changed=HEAD^', '--list')).stdout).toMatch(/Chosen: 1\n {2}tests\/reader/)
  await commitIn(project, { 'package.json': manifest({ './a.ts': './half.ts' }) })
  expect((await run('--changed=HEAD^', '--list')).stdout).toContain('tests/mixed')
})

await describeWith(namespaces, 'as root', () => {
  test('records the CPU time of daemons too, and nothing for a failed suite', async () => {
    await run('daemon', 'mixed', '--record')
    const costs = readFileSync(`${project}/tests/runner/costs.tsv`, 'utf8')
    expect(Number(/daemon.test.ts\t(\S+)/.exec(costs)![1])).toBeGreaterThanOrEqual(2)
    expect(costs).not.toContain('mixed')
  })

  test('CI gives a suite with hosts its own network, and names the suites that it leaves out', async () => {
    await commitIn(project, { 'tests/runner/costs.tsv': 'tests/endless.test.ts\t9999\t9999\n' })
    const { stdout, stderr } = await run('--for-ci')
    expect(stdout).toMatch(
      /Left out.*: 1\n {2}tests\/endless.test.ts \(slow, 9999 CPU seconds\)\n\n1 passed, 0 failed/,
    )
    expect(/net:\[\d+\]/.exec(stderr)![0]).not.toBe(readlinkSync('/proc/self/ns/net'))
  })
})
