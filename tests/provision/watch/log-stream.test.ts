import { PassThrough } from 'node:stream'

import { CAUGHT_UP } from '../../../provision/commands/follow.ts'
import { commandLine, type Command } from '../../../provision/commands/shell.ts'
import type { HostStream } from '../../../provision/ssh/host.ts'
import { BROKER_UNIT, type Unit } from '../../../provision/commands/host-layout.ts'
import { streamLogs, type LogEntry, type LogStreamOptions } from '../../../provision/watch/log-stream.ts'
import { entryJson, formatEntry } from '../../../provision/watch/log-text.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { waitUntil } from '../../support/wait-until.ts'

const START_MS = Date.parse('2026-11-21T12:00:00.000Z')
const line = (seconds: number, msg: string): string =>
  JSON.stringify({ level: 'info', time: new Date(START_MS + seconds * 1_000).toISOString(), msg })

/** A host whose log files are streams of the test. */
class LoggingHost {
  readonly asked: string[] = []
  #output = new PassThrough()

  stream(command: Command): Promise<HostStream> {
    this.asked.push(commandLine(command))
    this.#output = new PassThrough({ encoding: 'utf8' })
    return Promise.resolve({ output: this.#output, close: () => this.close() })
  }

  say(...lines: readonly string[]): void {
    for (const text of lines) this.#output.write(`${text}\n`)
  }

  close(): void {
    this.#output.end()
  }

  lose(): void {
    this.#output.destroy()
  }
}

interface Streamed {
  readonly told: LogEntry[]
  readonly texts: () => string[]
  readonly clock: ManualClock
  readonly stop: () => Promise<void>
}

function stream(hosts: readonly LoggingHost[], o: Partial<LogStreamOptions> = {}): Streamed {
  const clock = new ManualClock(START_MS)
  const told: LogEntry[] = []
  const end = new AbortController()
  const units: readonly Unit[] = [BROKER_UNIT]
  const done = streamLogs(
    hosts.map((host, index) => ({ id: index + 1, connect: () => Promise.resolve(host) })),
    {
      units,
      start: { lines: 20 },
      follow: true,
      clock,
      signal: end.signal,
      write: async (entry) => void told.push(entry),
      ...o,
    },
  )
  const stop = async (): Promise<void> => {
    end.abort()
    await done
  }
  return { told, texts: () => told.map(({ node, text }) => `${node} ${text}`), clock, stop }
}

/** Advances the clock until the condition is true. */
async function until(clock: ManualClock, condition: () => boolean, what: string): Promise<void> {
  await waitUntil(
    () => {
      clock.advance(500)
      return condition()
    },
    what,
    60_000,
  )
}

test('the logs of two hosts are merged in order of time', async () => {
  const [one, two] = [new LoggingHost(), new LoggingHost()]
  const { texts, clock, stop } = stream([one, two])
  await until(clock, () => one.asked.length + two.asked.length === 2, 'both are asked')
  one.say(line(1, 'a'), line(3, 'c'), CAUGHT_UP)
  two.say(line(2, 'b'), CAUGHT_UP)
  await until(clock, () => texts().length === 3, 'the stream prints the backlog')
  two.say(line(4, 'd'))
  await until(clock, () => texts().length === 4, 'what comes is told')
  expect(texts()).toEqual([
    `1 ${line(1, 'a')}`,
    `2 ${line(2, 'b')}`,
    `1 ${line(3, 'c')}`,
    `2 ${line(4, 'd')}`,
  ])
  await stop()
}, 120_000)

test('a lost host is connected to again, and its log continues without repeated lines', async () => {
  const host = new LoggingHost()
  const { told, texts, clock, stop } = stream([host])
  await until(clock, () => host.asked.length === 1, 'it is asked')
  host.say(line(1, 'a'), line(2, 'b'), CAUGHT_UP)
  await until(clock, () => texts().length === 2, 'the stream prints the backlog')
  host.lose()
  await until(clock, () => host.asked.length === 2, 'it is asked again')
  host.say(line(1, 'a'), line(2, 'b'), line(2, 'c'), line(3, 'd'), CAUGHT_UP)
  await until(clock, () => texts().length === 6, 'the stream prints the other lines')
  const own = told.filter(({ unit }) => unit !== undefined).map(({ text }) => text)
  expect(own).toEqual([line(1, 'a'), line(2, 'b'), line(2, 'c'), line(3, 'd')])
  const notes = told.filter(({ unit }) => unit === undefined).map(({ text }) => text)
  expect(notes).toEqual([expect.stringMatching(/; trying again$/), 'connected again'])
  await stop()
}, 120_000)

test('logs since a given time leave out earlier lines and an incomplete first line', async () => {
  const host = new LoggingHost()
  const { texts, clock } = stream([host], { start: { sinceMs: START_MS + 2_000 }, follow: false })
  await until(clock, () => host.asked.length === 1, 'it is asked')
  host.say('f a line', line(1, 'old'), line(2, 'new'), '    at its stack', CAUGHT_UP)
  host.close()
  await until(clock, () => texts().length === 2, 'it is told')
  expect(texts()).toEqual([`1 ${line(2, 'new')}`, '1     at its stack'])
}, 120_000)

test('ending the stream does not wait for a host that does not answer', async () => {
  const end = new AbortController()
  const never = new Promise<LoggingHost>(() => {})
  const done = streamLogs([{ id: 1, connect: () => never }], {
    units: [BROKER_UNIT],
    start: { lines: 1 },
    follow: true,
    clock: new ManualClock(START_MS),
    signal: end.signal,
    write: async () => {},
  })
  end.abort()
  await expect(done).resolves.toBeUndefined()
})

test('the stream fails if no host can be reached', async () => {
  const clock = new ManualClock(START_MS)
  const options: LogStreamOptions = {
    units: [BROKER_UNIT],
    start: { lines: 1 },
    follow: false,
    clock,
    signal: new AbortController().signal,
    write: async () => {},
  }
  const nodes = [{ id: 1, connect: () => Promise.reject(new Error('node 1: no route')) }]
  await expect(streamLogs(nodes, options)).rejects.toThrow('node 1: no route')
})

test('a log line is printed for people, without control characters, or as JSON', () => {
  const text =
    '{"level":"warn","time":"2026-11-21T12:00:00.000Z","part":"storage","n":1,"msg":"full\\u001b[2J"}'
  const entry: LogEntry = { node: 2, unit: BROKER_UNIT, timeMs: START_MS, text }
  expect(formatEntry(entry, false)).toBe(
    '2026-11-21 12:00:00.000 node 2 broker  warn  full?[2J part=storage n=1',
  )
  expect(formatEntry(entry, true)).toContain('\u001b[33mwarn ')
  expect(entryJson(entry)).toEqual({
    node: 2,
    unit: 'broker',
    time: '2026-11-21T12:00:00.000Z',
    level: 'warn',
    message: 'full\u001b[2J',
    fields: { part: 'storage', n: 1 },
  })
  expect(formatEntry({ ...entry, text: '    at stack', timeMs: undefined }, false)).toBe(
    `${' '.repeat(23)} node 2 broker      at stack`,
  )
  expect(entryJson({ ...entry, unit: undefined, text: 'lost' })).toMatchObject({ node: 2, note: 'lost' })
})

test("no line is repeated if a node's brokers have written slightly out of order", async () => {
  const host = new LoggingHost()
  const { told, clock, stop } = stream([host])
  const own = (): string[] => told.filter(({ unit }) => unit !== undefined).map(({ text }) => text)
  await until(clock, () => host.asked.length === 1, 'it is asked')
  host.say(line(2, 'b'), line(1, 'a'), CAUGHT_UP)
  await until(clock, () => own().length === 2, 'the stream prints the backlog')
  host.lose()
  await until(clock, () => host.asked.length === 2, 'it is asked again')
  host.say(line(2, 'b'), line(1, 'a'), line(3, 'c'), CAUGHT_UP)
  await until(clock, () => own().includes(line(3, 'c')), 'the stream prints the other lines')
  expect(own()).toEqual([line(1, 'a'), line(2, 'b'), line(3, 'c')])
  await stop()
}, 120_000)
