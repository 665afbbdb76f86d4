/** The script of the lock, run by a real shell in its own folder. */
import { spawn, type ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { LOCKED, LOCK_TAKEN, holdLock } from '../../../provision/commands/lock.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()
const running: ChildProcess[] = []

afterEach(() => {
  for (const child of running.splice(0)) child.kill('SIGKILL')
})

interface Run {
  readonly child: ChildProcess
  said(): string
  readonly ended: Promise<number | null>
}

function take(folder: string, owner: string, expiresAfterSeconds = 300, searched = process.env['PATH']): Run {
  return started(holdLock(owner, expiresAfterSeconds, folder).argv, searched)
}

function started(argv: readonly string[], searched = process.env['PATH']): Run {
  const env = { ...process.env, PATH: searched }
  const child = spawn(argv[0]!, argv.slice(1), { stdio: ['pipe', 'pipe', 'inherit'], env })
  running.push(child)
  let text = ''
  child.stdout.on('data', (chunk: Buffer) => (text += String(chunk)))
  return { child, said: () => text, ended: new Promise((resolve) => child.once('close', resolve)) }
}

async function held(run: Run): Promise<Run> {
  await waitUntil(() => run.said().includes(LOCKED), 'the lock is held')
  return run
}

test("a second run is refused with the holder's name until the lock is released", async () => {
  const folder = path.dirname(newPath('lock'))
  const first = await held(take(folder, 'apply by ann@desk (pid 812) since noon'))
  const second = take(folder, 'apply by bob@lap')
  expect(await second.ended).toBe(LOCK_TAKEN)
  expect(second.said()).toBe('apply by ann@desk (pid 812) since noon\n')
  first.child.stdin!.end()
  expect(await first.ended).toBe(0)
  const third = await held(take(folder, 'apply by bob@lap'))
  third.child.stdin!.end()
  await third.ended
  expect(existsSync(path.join(folder, 'brokerkit-run.owner'))).toBe(false)
})

test('the lock expires if its holder sends nothing', async () => {
  const folder = path.dirname(newPath('lock'))
  const run = await held(take(folder, 'apply by ann@desk', 1))
  expect(await run.ended).toBe(0)
  await held(take(folder, 'apply by bob@lap'))
}, 120_000)
