/**
 * The ways in which a program can end with records in hand, and what each release does with them (docs/design/client.md).
 * The topic has ten records. An outcome compares the handled records with the group's offset after the process has ended:
 * `=` is exact, `+3` repeats three handled records, `-3` skips three records, and `.` lacks the call. 0.1 had no library.
 * The column `today` is frozen since 0.5.0: any other outcome would make some program skip records, or stop advancing.
 */
import { execa } from 'execa'

import { listGroupOffsets } from '../../../client/api.ts'
import { numbers } from '../producer/scene.ts'
import type { Scene } from './scene.ts'

const LOOPS = {
  'for-of': 'for (const r of await poll()) { await handle(r); if (done) break }',
  'for-of, checks first':
    'for (const { value } of await poll()) { if (done) break; await handle({ value }) }',
  'for-of, only offsets': 'for (const { offset } of await poll()) handleNow({ value: offset })',
  'for-of, seeks back':
    'for (const r of await poll()) { if (done) { consumer.seek(r, r.offset); break } await handle(r) }',
  'for-of, polls on':
    'for (let all; (all = await poll()).length > 0; ) for (const r of all) { if (done) break; await handle(r) }',
  'index loop':
    'const all = await poll(); for (let i = 0; i < all.length && !done; i++) await handle(all[i])',
  'peek, index loop':
    'const all = await poll(); all.at(-1).offset; for (let i = 0; i < 10; i++) await handle(all[i])',
  shift: 'const all = await poll(); while (all.length > 0) await handle(all.shift())',
  destructuring: 'const [r] = await consumer.poll({ maxRecords: 1 }); await handle(r)',
  forEach: '(await poll()).forEach(handleNow)',
  'Promise.all': 'await Promise.all((await poll()).map(handle))',
  'Promise.allSettled': 'await Promise.allSettled((await poll()).map(handle))',
  'spread, loop': 'for (const r of [...(await poll())]) { await handle(r); if (done) break }',
  'slice, loop': 'for (const r of (await poll()).slice(0, 4)) await handle(r)',
  'reverse, loop': 'for (const r of (await poll()).toReversed()) await handle(r)',
  'by partition': 'for (const r of Object.groupBy(await poll(), (r) => r.partition)[0]) await handle(r)',
  'parallel slices':
    'const all = await poll(); await Promise.all([0, 3, 6, 9].map(async (at) => { for (const r of all.slice(at, at + 3)) await handle(r) }))',
  'worker pool':
    'const all = (await poll()).values(); await Promise.allSettled([1, 2].map(async () => { for (const r of all) await handle(r) }))',
  'sorted copy, loop':
    'for (const r of [...(await poll())].sort((a, b) => a.offset - b.offset)) await handle(r)',
  'map, loop':
    'for (const value of (await poll()).map((r) => String(r.value))) { await handle({ value }); if (done) break }',
  'filter, loop': 'for (const r of (await poll()).filter((r) => r.value)) await handle(r)',
  'collect, save':
    'const rows = []; for (const r of await poll()) rows.push({ ...r }); for (const r of rows) { await handle(r); if (done) break }',
  'close, loop': 'const all = await poll(); await consumer.close(); for (const r of all) await handle(r)',
  'only counts':
    'const { length } = await poll(); for (let value = 0; value < length; value++) handleNow({ value })',
  'for await': 'for await (const r of consumer) { await handle(r); if (done) break }',
  'for await, closes':
    'for await (const r of consumer) { await handle(r); if (done) await consumer.close() }',
  'for await, signal': 'for await (const r of consumer.records(stop)) await handle(r)',
  'for await, batches':
    'const batch = []; for await (const r of consumer) if (batch.push(r) === 8) for (const one of batch.splice(0)) await handle(one)',
  pipeline: 'await pipeline(consumer.records(stop), writable)',
  'Readable.from': 'await pipeline(Readable.from(consumer.records(stop)), writable)',
  'pipeline, loop':
    'await pipeline(consumer.records(stop), async (all) => { for await (const r of all) await handle(r) })',
  run: 'await consumer.run(handle)',
}

const SIGNAL =
  'await new Promise((go) => { process.once(NAME, go); process.kill(process.pid, NAME) }); done = true'

/** `fourth` runs when the fourth record is handled. The record at `fails` throws. The default `end` is `main().catch(log)`. */
const EVENTS = {
  none: {},
  break: { fourth: 'done = true' },
  'caught error': { fails: 4 },
  'caught at last': { fails: 9 },
  'uncaught error': { fails: 4, end: 'await main()' },
  exitCode: { fails: 4, end: 'main().catch(() => (process.exitCode = 3))' },
  'SIGTERM, flag': { fourth: SIGNAL.replaceAll('NAME', "'SIGTERM'") },
  'SIGINT, flag': { fourth: SIGNAL.replaceAll('NAME', "'SIGINT'") },
  'SIGTERM, abort': { fourth: `${SIGNAL.replaceAll('NAME', "'SIGTERM'")}; stop.abort()` },
  'SIGTERM kills': { fourth: 'process.kill(process.pid); await new Promise(() => {})' },
  abort: { fourth: 'done = true; stop.abort()' },
  'abort, goes on': { fourth: 'stop.abort()' },
  'process.exit': { end: 'await main(); process.exit()' },
  'other member': {},
  unsubscribe: { after: 'await consumer.unsubscribe()' },
  'commit: true': { after: 'await consumer.close({ commit: true })', end: 'await main(); process.exit()' },
} satisfies Record<string, Event>

interface Event {
  readonly fourth?: string
  readonly fails?: number
  readonly after?: string
  readonly end?: string
}

/** The last column has words of today's warning. */
const TABLE = `
loop                 | event          | 0.2 | 0.3 | 0.4 | today | warning
for-of               | none           | =   | +10 | =   | =     | has read them
for-of               | unsubscribe    | =   | +10 | =   | =     | has read them
for-of               | commit: true   | =   | =   | =   | =     |
for-of               | process.exit   | =   | +10 | +10 | +10   | process.exit()
for-of               | other member   | =   | +10 | +10 | +10   | other members
for-of               | break          | -6  | +4  | -6  | +4    | not finished
for-of               | caught error   | -6  | +4  | -6  | +4    | not finished
for-of               | caught at last | -1  | +9  | -1  | +9    | not finished
for-of               | uncaught error | -6  | +4  | +4  | +4    | not finished
for-of               | SIGTERM, flag  | -6  | +4  | -6  | +4    | SIGTERM
for-of               | SIGTERM, abort | -6  | +4  | -6  | +4    | SIGTERM
for-of               | SIGTERM kills  | +4  | +4  | +4  | +4    |
for-of               | abort          | -6  | +4  | -6  | +4    | is aborted
for-of               | abort, goes on | =   | +10 | =   | +10   | is aborted
for-of, checks first | break          | -6  | +4  | -6  | +4    | not finished
for-of, only offsets | none           | =   | +10 | =   | =     | has read them
for-of, seeks back   | break          | =   | +4  | =   | +4    | not finished
for-of, polls on     | abort          | -6  | -6  | -6  | +4    | is aborted
index loop           | none           | =   | +10 | =   | =     | has read them
index loop           | break          | -6  | +4  | -6  | +4    | not finished
index loop           | caught error   | -6  | +4  | -6  | +4    | not finished
index loop           | caught at last | -1  | +9  | -1  | -1    | even after an error
index loop           | SIGTERM, flag  | -6  | +4  | -6  | +4    | SIGTERM
peek, index loop     | caught error   | -6  | +4  | -6  | +4    | not finished
shift                | none           | =   | +10 | =   | =     | has read them
shift                | caught error   | -6  | +4  | -6  | +4    | not finished
destructuring        | none           | =   | +1  | =   | =     | has read them
forEach              | none           | =   | +10 | =   | =     | has read them
forEach              | caught error   | -6  | +4  | -6  | +4    | not finished
forEach              | caught at last | -1  | +9  | -1  | +9    | not finished
Promise.all          | none           | =   | +10 | =   | =     | has read them
Promise.all          | caught error   | -1  | +9  | -1  | +9    | not finished
Promise.allSettled   | caught error   | -1  | +9  | -1  | +9    | not finished
spread, loop         | none           | =   | +10 | =   | =     | has read them
spread, loop         | break          | -6  | +4  | -6  | +4    | not finished
spread, loop         | caught error   | -6  | +4  | -6  | +4    | not finished
spread, loop         | caught at last | -1  | +9  | -1  | -1    | even after an error
slice, loop          | none           | -6  | +4  | -6  | +4    | not finished
reverse, loop        | caught error   | -5  | +5  | -5  | +5    | not finished
by partition         | caught error   | -6  | +4  | -6  | +4    | not finished
parallel slices      | caught error   | -2  | +8  | -2  | +8    | not finished
worker pool          | none           | =   | +10 | =   | =     | has read them
worker pool          | caught error   | -1  | +9  | -1  | +9    | not finished
sorted copy, loop    | caught error   | -6  | +4  | -6  | -6    | even after an error
map, loop            | none           | =   | +10 | =   | =     | has read them
map, loop            | break          | -6  | +4  | -6  | -6    | has read them
map, loop            | caught error   | -6  | +4  | -6  | -6    | even after an error
filter, loop         | caught error   | -6  | +4  | -6  | +4    | not finished
collect, save        | none           | =   | +10 | =   | =     | has read them
collect, save        | caught error   | -6  | +4  | -6  | -6    | even after an error
collect, save        | uncaught error | -6  | +4  | +4  | +4    | exit code 0
collect, save        | exitCode       | -6  | +4  | +4  | +4    | exit code 0
collect, save        | SIGTERM, flag  | -6  | +4  | -6  | +4    | SIGTERM
collect, save        | SIGINT, flag   | -6  | +4  | -6  | +4    | SIGINT
collect, save        | abort          | -6  | +4  | -6  | +4    | is aborted
close, loop          | none           | =   | +10 | =   | =     | not finished
close, loop          | caught error   | -6  | +4  | -6  | +4    | not finished
only counts          | none           | =   | +10 | =   | +10   | not finished
for await            | break          | =   | +1  | =   | +1    | not finished
for await            | caught error   | -1  | =   | -1  | =     | not finished
for await            | SIGTERM, flag  | =   | +1  | =   | +1    | SIGTERM
for await, closes    | break          | =   | +1  | =   | =     | has read them
for await, signal    | abort          | =   | =   | =   | =     |
for await, batches   | caught error   | -4  | -3  | -4  | -3    | in a batch, they are skipped
pipeline             | abort          | =   | =   | =   | =     | stream reads ahead
Readable.from        | abort          | =   | =   | =   | =     | stream reads ahead
pipeline, loop       | abort          | =   | =   | =   | =     |
run                  | caught error   | .   | =   | =   | =     | handler has failed
run                  | SIGTERM, flag  | .   | =   | =   | =     |
`

const [HEAD, ...ROWS] = TABLE.trim()
  .split('\n')
  .map((line) => line.split('|').map((cell) => cell.trim()))

export type Shape = Record<'0.2' | '0.3' | '0.4' | 'today' | 'warning', string> & {
  readonly loop: keyof typeof LOOPS
  readonly event: keyof typeof EVENTS
}

export const SHAPES = ROWS.map((row) => Object.fromEntries(HEAD!.map((name, at) => [name, row[at]])) as Shape)

/** Runs the program with the library of the package in `folder`. */
export async function runShape(
  scene: Scene,
  { loop, event }: Shape,
  folder: string,
): Promise<{ outcome: string; stderr: string }> {
  const { fourth = '', fails = -1, after = '', end = 'main().catch(console.error)' }: Event = EVENTS[event]
  const topic = await scene.topic(numbers(10))
  if (event === 'other member') await scene.member([await scene.topic([])], { groupId: topic }).has(1)
  const input = `
    import { Readable, Writable } from 'node:stream'
    import { pipeline } from 'node:stream/promises'
    import { Cluster, Consumer } from 'brokerkit/client'
    const cluster = new Cluster({ bootstrap: ['${scene.brokers.bootstrap[0]}'] })
    const consumer = new Consumer(cluster, { groupId: '${topic}', autoOffsetReset: 'earliest' })
    const stop = new AbortController()
    const poll = () => consumer.poll({ signal: stop.signal })
    let done = false
    function handleNow({ value }) {
      if (String(value) === '${fails}') throw new Error('planned')
      console.log(String(value))
    }
    async function handle({ value }) {
      await new Promise(setImmediate)
      handleNow({ value })
      if (String(value) === '3') { ${fourth} }
    }
    const writable = new Writable({ objectMode: true, write: (r, _, end) => void handle(r).then(end, end) })
    async function main() {
      consumer.subscribe(['${topic}'])
      try { ${LOOPS[loop]}; ${after} } finally { await consumer.close().finally(() => cluster.close()) }
    }
    ${end}`
  const { stdout, stderr, timedOut } = await execa(process.execPath, ['--input-type=module'], {
    input,
    cwd: folder,
    reject: false,
    timeout: 50_000,
  })
  if (stderr.includes('consumer.run is not a function')) return { outcome: '.', stderr }
  if (timedOut || stdout === '') throw new Error(`The program hangs, or has handled nothing. ${stderr}`)
  const handled = stdout.split('\n').map(Number)
  const offset =
    (await listGroupOffsets(scene.cluster, topic)).find((one) => one.topic === topic)?.offset ?? 0
  const repeated = handled.filter((one) => one >= offset).length
  const skipped = offset - (handled.length - repeated)
  return { outcome: skipped > 0 ? `-${skipped}` : repeated > 0 ? `+${repeated}` : '=', stderr }
}
