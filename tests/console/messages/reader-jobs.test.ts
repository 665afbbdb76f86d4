/** The life of the reader process, and the turns of its jobs. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'

import { silentLogger } from '../../../common/runtime/logger.ts'
import { BOUNDS, type Bounds, MiB } from '../../../console/messages/jobs.ts'
import { ReaderJobs } from '../../../console/messages/reader-jobs.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { all, Scene } from './scene.ts'

const scene = new Scene()
const started: ReaderJobs[] = []
let topic: string
beforeAll(async () => {
  topic = await scene.topic({}, [{ value: 'one' }])
})
afterEach(() => Promise.all(started.splice(0).map((jobs) => jobs.stop())))

function start(bounds: Partial<Bounds> = {}) {
  const clock = new ManualClock()
  const jobs = new ReaderJobs({ clock, logger: silentLogger }, { ...BOUNDS, ...bounds })
  started.push(jobs)
  const visit = (signal = new AbortController().signal) => ({
    signal,
    clientProperties: () => ({ 'bootstrap.servers': scene.bootstrap, 'ssl.key.password': 'of-the-visitor' }),
  })
  const search = (signal?: AbortSignal) => jobs.run('search', { topic, order: 'newest' }, visit(signal))
  return { clock, jobs, search, tail: () => jobs.run('tail', { topic }, visit()) }
}

function hasEnded(pid: number): Promise<void> {
  const isGone = (): Promise<boolean> =>
    readFile(`/proc/${pid}/stat`, 'utf8').then(
      (stat) => stat.includes(') Z '),
      () => true,
    )
  return waitUntil(isGone, `process ${pid} has ended`)
}

test('the first job starts the process, which stays warm for a while and gets the login only through its channel', async () => {
  const { clock, jobs, search } = start()
  expect(jobs.pid).toBeUndefined()
  await all(search())
  const pid = jobs.pid!
  for (const file of ['cmdline', 'environ'])
    expect(readFileSync(`/proc/${pid}/${file}`, 'utf8')).not.toContain('of-the-visitor')
  clock.advance(BOUNDS.warmMs - 1)
  await all(search())
  clock.advance(BOUNDS.warmMs - 1)
  expect(jobs.pid).toBe(pid)
  clock.advance(1)
  await hasEnded(pid)
})

test('two searches run at a time, whatever the tails do, and a slot is free when its browser leaves or falls asleep', async () => {
  const { clock, search, tail } = start()
  await Promise.all(Array.from({ length: 8 }, () => tail().next()))
  const leaving = new AbortController()
  const asleep = search()
  await Promise.all([search(leaving.signal).next(), asleep.next()])

  const refused = [search().next(), tail().next()]
  clock.advance(BOUNDS.queueMs)
  await Promise.all([
    expect(refused[0]).rejects.toMatchObject({
      code: 'busy',
      message: expect.stringContaining('Two searches'),
    }),
    expect(refused[1]).rejects.toMatchObject({
      code: 'busy',
      message: expect.stringContaining('Eight live tails'),
    }),
  ])

  const waiting = search().next()
  leaving.abort()
  expect((await waiting).done).toBe(false)
  clock.advance(BOUNDS.silenceMs)
  await expect(asleep.next()).rejects.toThrow('The browser has read no records for 60 s.')
  expect(await Promise.all([search().next(), search().next()])).toHaveLength(2)
})

test('a process that hangs is killed, and the next job gets a new one', async () => {
  const { clock, jobs, search, tail } = start()
  const items = tail()
  await items.next()
  const pid = jobs.pid!
  process.kill(pid, 'SIGSTOP')
  const next = items.next()
  clock.advance(BOUNDS.silenceMs)
  await expect(next).rejects.toThrow('was busy for 60 s and was stopped')
  await hasEnded(pid)
  expect((await all(search())).at(-1)).toMatchObject({ stop: 'end' })
})

test('a process that grows beyond its bound ends, and its job says why', async () => {
  await expect(all(start({ memoryBytes: 40 * MiB }).tail())).rejects.toThrow('needed more than 40 MB')
})

test('the process ends with a console that is killed', async () => {
  const source = path.resolve(import.meta.dirname, '../../../console/messages/reader-process.ts')
  const program = `const { ReaderProcess } = await import(process.argv[1])
    const reader = new ReaderProcess(2 ** 28, console)
    await reader.ask({ id: 1, step: 'next' }).catch(() => {})
    process.stdout.write(String(reader.pid))`
  const parent = spawn(process.execPath, ['--input-type=module', '-e', program, source])
  const [pid] = (await once(parent.stdout, 'data')) as [Buffer]
  expect(existsSync(`/proc/${String(pid)}`)).toBe(true)
  parent.kill('SIGKILL')
  await hasEnded(Number(String(pid)))
})
