import { jest } from '@jest/globals'
import { fork, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { EmbeddedDatabase } from '../../../../broker/metadata/drivers/embedded-database.ts'
import { SharedTree } from '../../../../broker/metadata/drivers/embedded-tree.ts'
import type { TreeUpdate } from '../../../../broker/metadata/store.ts'
import { EmbeddedStore } from '../../../../broker/metadata/drivers/embedded.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { StoreFollower } from '../../../support/follow-store.ts'
import { stopOutsideOfCommits } from '../../../support/stop-outside-of-commits.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { describeStoreContract } from '../store-contract.ts'

jest.setTimeout(240_000)

const folder = mkdtempSync(path.join(tmpdir(), 'brokerkit-embedded-'))
const children: ChildProcess[] = []
let files = 0

afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL')
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const freshFile = (): string => path.join(folder, `${++files}`, 'metadata.db')
const openStore = (file: string): EmbeddedStore =>
  new EmbeddedStore({ file, clock: systemClock, logger: silentLogger })

describeStoreContract(() => ({ freshTree: freshFile, open: openStore }))

/** Starts a process that shares the file, holds a lease and counts. Resolves once it has the lease. */
async function startProcess(file: string, name: string): Promise<ChildProcess> {
  const child = fork(path.join(import.meta.dirname, 'embedded-process.ts'), [file, name], {
    execArgv: [],
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  children.push(child)
  await new Promise<void>((resolve, reject) => {
    child.once('message', () => resolve())
    child.once('exit', (code) => reject(new Error(`${name} ended with ${code}`)))
  })
  return child
}

describe('processes that share a file', () => {
  test('the keys of a killed process disappear at once, and no count is lost', async () => {
    const file = freshFile()
    const processes = await Promise.all(['p1', 'p2', 'p3'].map((name) => startProcess(file, name)))
    const follower = await StoreFollower.open(openStore(file))
    await follower.until('all are there', () =>
      ['p1', 'p2', 'p3'].every((name) => follower.tree.has(`/live/${name}`)),
    )
    const killedMs = performance.now()
    processes[0]!.kill('SIGKILL')
    await follower.untilGone('/live/p1')
    // The leases last 60 s.
    expect(performance.now() - killedMs).toBeLessThan(30_000)
    expect(follower.tree.has('/live/p2')).toBe(true)

    const before = Number(follower.value('/count'))
    await follower.until('the others go on counting', () => Number(follower.value('/count')) > before + 20)
    const values = follower.history('/count').map(Number)
    expect(values).toEqual(values.map((_, i) => values[0]! + i))
    expect(follower.faults).toEqual([])
    await follower.store.close()
  })

  test('a stalled process keeps its lease until it expires, and learns of the loss when it wakes', async () => {
    const file = freshFile()
    const child = await startProcess(file, 'short')
    const follower = await StoreFollower.open(openStore(file))
    await follower.until('it is there', () => follower.tree.has('/live/short'))
    await stopOutsideOfCommits(child.pid!, file)
    await follower.untilGone('/live/short')
    const told = new Promise((resolve) => child.once('message', resolve))
    child.kill('SIGCONT')
    expect(await told).toBe('lost')
    await follower.store.close()
  })
})

test('a follower that is behind the kept history gets the whole tree again', async () => {
  const file = freshFile()
  const updates: TreeUpdate[] = []
  const log = (): void => {}
  const tree = new SharedTree({ file, clock: systemClock, onUpdate: (update) => updates.push(update), log })
  await tree.open(5_000)
  // The follower's timers cannot run while this process commits without a pause.
  const database = new EmbeddedDatabase(file)
  for (let i = 0; i < 10_050; i++)
    database.commit({ conditions: [], changes: [{ key: '/n', value: String(i) }] })
  database.close()
  await waitUntil(() => updates.at(-1)?.revision === 10_050, 'the last value')
  expect(updates.map(({ reset, changes }) => [reset, changes.length])).toEqual([
    [true, 0],
    [true, 1],
  ])
  tree.close()
})

test('a process whose event loop stalls loses its leases, although its store thread still runs', async () => {
  const file = freshFile()
  const [stuck, other] = await Promise.all([
    StoreFollower.open(openStore(file)),
    StoreFollower.open(openStore(file)),
  ])
  const lease = await stuck.store.lease(4_000)
  await stuck.store.commit({ conditions: [], changes: [{ key: '/live', value: '1', lease }] })
  const database = new EmbeddedDatabase(file)
  const deadline = performance.now() + 60_000
  const nobody = new Int32Array(new SharedArrayBuffer(4))
  while (database.leases().length > 0 && performance.now() < deadline) Atomics.wait(nobody, 0, 0, 50)
  database.close()
  await waitUntil(() => lease.lost.aborted, 'it has lost the lease')
  await other.untilGone('/live')
  expect(String(lease.lost.reason)).toContain('it has expired')
  await Promise.all([stuck.store.close(), other.store.close()])
})

test('followers find a commit even without its notice', async () => {
  const file = freshFile()
  const follower = await StoreFollower.open(openStore(file))
  // Writes no notice, like a process that is killed right after the commit.
  const database = new EmbeddedDatabase(file)
  database.commit({ conditions: [], changes: [{ key: '/silent', value: '1' }] })
  await follower.until('the silent one', () => follower.tree.has('/silent'))
  expect(follower.value('/silent')).toBe('1')
  database.close()
  await follower.store.close()
})

test('refuses a file that is not a database, and names it', async () => {
  const file = path.join(folder, 'garbage.db')
  writeFileSync(file, 'this is no database at all, and long enough to be read as a header'.repeat(20))
  await expect(StoreFollower.open(openStore(file))).rejects.toThrow(`${file} is damaged`)
})

test('refuses a database of another program', async () => {
  const file = path.join(folder, 'other.db')
  const database = new DatabaseSync(file)
  database.exec('CREATE TABLE songs (title)')
  database.close()
  await expect(StoreFollower.open(openStore(file))).rejects.toThrow('not one of this broker')
})

test('names a folder that cannot be written to', async () => {
  await expect(StoreFollower.open(openStore('/dev/null/metadata.db'))).rejects.toThrow('/dev/null')
})
