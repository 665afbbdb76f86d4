/** The script of the lock, run by a real shell in its own folder. */
import { spawn, type ChildProcess } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { HEARTBEAT, LOCKED, LOCK_TAKEN, holdLock } from '../../../provision/commands/lock.ts'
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

test('each heartbeat gives the lock its full time again', async () => {
  const folder = newPath('lock')
  const periods = path.join(folder, 'periods')
  mkdirSync(folder)
  // Writes down the time that it is asked for, then runs the real timeout.
  writeFileSync(
    path.join(folder, 'timeout'),
    `#!/bin/sh\necho "$1" >> ${periods}\nPATH=\${PATH#*:} exec timeout "$@"\n`,
    { mode: 0o755 },
  )
  const run = await held(take(folder, 'apply by ann@desk', 300, `${folder}:${process.env['PATH']}`))
  for (const heard of ['300\n', '300\n300\n', '300\n300\n300\n']) {
    await waitUntil(() => existsSync(periods) && readFileSync(periods, 'utf8') === heard, 'it listens')
    run.child.stdin!.write(HEARTBEAT)
  }
  run.child.stdin!.end()
  expect(await run.ended).toBe(0)
}, 120_000)

test('a run and the first releases exclude each other, and the guard excludes only the first releases', async () => {
  const folder = newPath('lock')
  mkdirSync(folder)
  const file = path.join(folder, 'brokerkit.lock')
  const holding = (...options: string[]): Promise<Run> =>
    held(started(['flock', ...options, file, 'sh', '-c', `echo ${LOCKED}; cat`]))
  const asFirstRelease = (): Promise<number | null> => started(['flock', '--nonblock', file, 'true']).ended
  const end = async ({ child, ended }: Run): Promise<unknown> => (child.stdin!.end(), ended)

  const old = await holding()
  writeFileSync(path.join(folder, 'brokerkit.owner'), 'apply by an old kit\n')
  const refused = take(folder, 'apply by bob@lap')
  expect([await refused.ended, refused.said()]).toEqual([LOCK_TAKEN, 'apply by an old kit\n'])
  await end(old)

  const guard = await holding('--shared')
  const run = await held(take(folder, 'apply by bob@lap'))
  await end(guard)
  expect(await asFirstRelease()).toBe(1)
  await end(run)
  expect(await asFirstRelease()).toBe(0)
})
