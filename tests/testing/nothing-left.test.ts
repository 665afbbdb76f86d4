/** However a test's process ends, no process and no folder stays. The broker is frozen then, which is the hardest case. */
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { withDescendants } from '../../bench/process-usage.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'

const API = path.resolve(import.meta.dirname, '../../testing/api.ts')
/** It runs what it gets on stdin. Each of its variables would keep a broker from starting. */
const USER = `
import { text } from 'node:stream/consumers'
import { startBroker } from ${JSON.stringify(API)}
Object.assign(process.env, { NODE_OPTIONS: '--require=./missing.cjs', NOTIFY_SOCKET: 'missing' })
const broker = await startBroker()
await broker.freeze()
console.log('frozen')
await eval(await text(process.stdin))`
const newPath = tempFolder()

async function startUser() {
  const TMPDIR = newPath('tmp')
  mkdirSync(TMPDIR)
  const user = execa(process.execPath, ['--eval', USER], { env: { TMPDIR }, detached: true, reject: false })
  const frozen = once(user.stdout, 'data')
  await waitUntil(() => withDescendants(user.pid!).length === 3, 'the keeper has started a broker')
  const pids = withDescendants(user.pid!)
  const left = (): unknown[] => [...pids.filter(runs), ...readdirSync(TMPDIR)]
  // A process also has no command line while the kernel loads its program.
  await waitUntil(() => left().length === 4, 'three processes run, and their folder exists')
  return { user, frozen, keeper: pids[1]!, left }
}

/** A process that has ended, but has not been reaped, has no command line. */
function runs(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`).length > 0
  } catch {
    return false
  }
}

test.each([
  ['a forgotten stop', '', { exitCode: 0, stderr: '' }],
  ['a crash', 'throw 1', { exitCode: 1 }],
  ['Ctrl+C', "process.kill(-process.pid, 'SIGINT')", { signal: 'SIGINT' }],
  ['kill -9 of the process group', "process.kill(-process.pid, 'SIGKILL')", { signal: 'SIGKILL' }],
])('%s', async (_title, code, end) => {
  const { user, frozen, left } = await startUser()
  await frozen
  user.stdin.end(code)
  expect(await user).toMatchObject(end)
  await waitUntil(() => left().length === 0, 'nothing is left')
})

test('kill -9 during the start', async () => {
  const { user, left } = await startUser()
  user.kill('SIGKILL')
  expect(await user).toMatchObject({ signal: 'SIGKILL' })
  await waitUntil(() => left().length === 0, 'nothing is left')
})

test('kill -9 of the keeper', async () => {
  const { user, frozen, keeper, left } = await startUser()
  await frozen
  process.kill(keeper, 'SIGKILL')
  user.stdin.end('broker.thaw()')
  expect((await user).stderr).toContain('The process that keeps the brokers has ended (SIGKILL).')
  expect(left()).toEqual([])
})
