/**
 * The ways in which a program can end with records in hand (docs/design/client.md). The topic has ten records. An outcome compares the
 * handled records with the group's offset after the process has ended: `=` is exact, `+3` repeats three handled records, and `-3`
 * skips three records.
 */
import { execa } from 'execa'

import { listGroupOffsets } from '../../../client/api.ts'
import { numbers } from '../producer/scene.ts'
import type { Scene } from './scene.ts'

const LOOPS = {
  'for-of': 'for (const r of await poll()) { await handle(r); if (done) break }',
  'for-of, commits': 'for (const r of await poll()) await handle(r); await consumer.commit()',
  'for-of, polls on':
    'for (let all; (all = await poll()).length > 0; ) for (const r of all) { if (done) break; await handle(r) }',
  'Promise.allSettled': 'await Promise.allSettled((await poll()).map(handle))',
  'collect, save':
    'const rows = []; for (const r of await poll()) rows.push({ ...r }); for (const r of rows) { await handle(r); if (done) break }',
  'close, loop': 'const all = await poll(); await consumer.close(); for (const r of all) await handle(r)',
  'for await': 'for await (const r of consumer) { await handle(r); if (done) break }',
  'for await, signal': 'for await (const r of consumer.records(stop)) await handle(r)',
  'for await, batches':
    'const batch = []; for await (const r of consumer) if (batch.push(r) === 4) { for (const one of batch.splice(0)) await handle(one); await consumer.commit() }',
  pipeline: 'await pipeline(consumer.records(stop), writable)',
  run: 'await consumer.run(handle)',
  runBatch:
    'await consumer.runBatch(async (all) => { for (const r of all) await handle(r) }, { maxRecords: 4 })',
}

const SIGNAL =
  "await new Promise((go) => { process.once('SIGTERM', go); process.kill(process.pid) }); done = true"

/** `fourth` runs when the fourth record is handled. The record at `fails` throws. The default `end` is `main().catch(log)`. */
const EVENTS = {
  none: {},
  break: { fourth: 'done = true' },
  'caught error': { fails: 4 },
  'caught at last': { fails: 9 },
  'SIGTERM, flag': { fourth: SIGNAL },
  'SIGTERM kills': { fourth: 'process.kill(process.pid); await new Promise(() => {})' },
  abort: { fourth: 'done = true; stop.abort()' },
  unsubscribe: { after: 'await consumer.unsubscribe()' },
  'commit: true': { after: 'await consumer.close({ commit: true })', end: 'await main(); process.exit()' },
} satisfies Record<string, Event>

interface Event {
  readonly fourth?: string
  readonly fails?: number
  readonly after?: string
  readonly end?: string
}

/** The last column has words of the warning or the error. */
const TABLE = `
loop               | autoCommit | event          | outcome | stderr
for-of             |            | none           | =       | need the option autoCommit
for await, batches |            | caught error   | =       | need the option autoCommit
pipeline           |            | abort          | =       | need the option autoCommit
run                |            | caught error   | =       | handler has failed
run                |            | SIGTERM, flag  | =       |
runBatch           |            | caught at last | +1      | handler has failed
runBatch           |            | SIGTERM, flag  | =       |
for-of, commits    | false      | none           | =       |
for-of, commits    | false      | caught error   | +4      | planned
for await, batches | false      | caught error   | =       | planned
for-of, commits    | true       | none           | =       |
for-of             | true       | commit: true   | =       |
for-of             | true       | none           | +10     | will read them again
for-of             | true       | unsubscribe    | +10     | will read them again
for-of             | true       | break          | +4      | will read them again
for-of             | true       | caught at last | +9      | will read them again
for-of             | true       | SIGTERM, flag  | +4      | will read them again
for-of             | true       | SIGTERM kills  | +4      |
for-of, polls on   | true       | abort          | +4      | will read them again
Promise.allSettled | true       | caught error   | +9      | will read them again
collect, save      | true       | caught error   | +4      | will read them again
close, loop        | true       | caught error   | +4      | will read them again
for await          | true       | break          | +1      | will read them again
for await          | true       | caught error   | =       | will read them again
for await, signal  | true       | abort          | =       |
pipeline           | true       | abort          | =       |
`

const [HEAD, ...ROWS] = TABLE.trim()
  .split('\n')
  .map((line) => line.split('|').map((cell) => cell.trim()))

export type Shape = Record<'autoCommit' | 'outcome' | 'stderr', string> & {
  readonly loop: keyof typeof LOOPS
  readonly event: keyof typeof EVENTS
}

export const SHAPES = ROWS.map((row) => Object.fromEntries(HEAD!.map((name, at) => [name, row[at]])) as Shape)

/** Runs the program with the library of the package in `folder`. */
export async function runShape(
  scene: Scene,
  { loop, autoCommit, event }: Shape,
  folder: string,
): Promise<{ outcome: string; stderr: string }> {
  const { fourth = '', fails = -1, after = '', end = 'main().catch(console.error)' }: Event = EVENTS[event]
  const topic = await scene.topic(numbers(10))
  const input = `
    import { Readable, Writable } from 'node:stream'
    import { pipeline } from 'node:stream/promises'
    import { Cluster, Consumer } from 'brokerkit/client'
    const cluster = new Cluster({ bootstrap: ['${scene.brokers.bootstrap[0]}'] })
    const consumer = new Consumer(cluster, { groupId: '${topic}', autoCommit: ${autoCommit || 'undefined'} })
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
  if (timedOut) throw new Error(`The program hangs. ${stderr}`)
  const handled = stdout.match(/\d+/g)?.map(Number) ?? []
  const offset =
    (await listGroupOffsets(scene.cluster, topic)).find((one) => one.topic === topic)?.offset ?? 0
  const repeated = handled.filter((one) => one >= offset).length
  const skipped = offset - (handled.length - repeated)
  return { outcome: skipped > 0 ? `-${skipped}` : repeated > 0 ? `+${repeated}` : '=', stderr }
}
