/** Workers as processes: their files, their exit codes, plugins, and faults. */
import { once } from 'node:events'
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { waitUntil } from '../../support/wait-until.ts'
import { propertiesText, usualSettings } from '../support/worker-process.ts'
import { AS_TEXT, WorkerScene } from '../support/worker-scene.ts'

const ROOT = path.resolve(import.meta.dirname, '../../..')
const scene = new WorkerScene()
const textOf = (name: string): string =>
  existsSync(`${scene.folder}/${name}`) ? readFileSync(`${scene.folder}/${name}`, 'utf8') : ''

/** The sample files, with this test's addresses and folder for state. */
function standalone(...names: string[]) {
  cpSync(`${ROOT}/config`, `${scene.folder}/config`, { recursive: true })
  appendFileSync(
    `${scene.folder}/config/connect-standalone.properties`,
    `plugin.path=libs/connect-file-4.3.1.jar\nbootstrap.servers=${scene.bootstrap}\nlisteners=http://127.0.0.1:0\n`,
  )
  const files = names.map((name) => `config/connect-${name}.properties`)
  const child = execa(`${ROOT}/bin/connect-standalone.sh`, files, {
    cwd: scene.folder,
    env: { XDG_STATE_HOME: `${scene.folder}/state` },
    reject: false,
    all: true,
  })
  scene.keep({ stop: () => (child.kill(), child) })
  return child
}

function plugins(files: Readonly<Record<string, string>>): { 'plugin.path': string } {
  mkdirSync(`${scene.folder}/plugins`)
  for (const [name, text] of Object.entries(files)) writeFileSync(`${scene.folder}/plugins/${name}`, text)
  return { 'plugin.path': 'plugins' }
}

test("Kafka's quickstart works, and a second start repeats nothing", async () => {
  for (const lines of ['foo\nbar\n', 'Another line\n']) {
    appendFileSync(`${scene.folder}/test.txt`, lines)
    const worker = standalone('standalone', 'file-source', 'file-sink')
    await waitUntil(() => textOf('test.sink.txt').endsWith(lines), 'the sink has the lines')
    worker.kill('SIGINT')
    const { exitCode, all } = await worker
    // The sink may start before the source has created the topic.
    expect(all).not.toMatch(/WARN(?!.*does not exist yet)|ERROR|Warning/)
    expect(exitCode).toBe(0)
  }
  expect(textOf('test.sink.txt')).toBe('foo\nbar\nAnother line\n')
  expect(statSync(`${scene.folder}/state/brokerkit/connect`).mode & 0o777).toBe(0o700)
  expect((await scene.values('connect-test'))[0]).toBe(
    '{"schema":{"type":"string","optional":false},"payload":"foo"}',
  )
})

test.each([
  [[], 1, 'connect-standalone'],
  [['distributed'], 2, 'offset.storage.file.filename'],
  [
    ['standalone', 'file-sink', 'missing'],
    3,
    'config/connect-missing.properties cannot start:\nThe file does not exist.',
  ],
])('%j ends with the exit code %d', async (names, code, words) => {
  const { exitCode, stderr } = await standalone(...names)
  expect(stderr).toContain(words)
  expect(exitCode).toBe(code)
})

test('kill -9 of the launcher on an old Node ends the worker too', async () => {
  const settings = { ...usualSettings('standalone', scene.folder), 'bootstrap.servers': scene.bootstrap }
  writeFileSync(`${scene.folder}/worker.properties`, propertiesText(settings))
  const asOldNode = `Object.defineProperty(process.versions, 'node', { value: '20.0.0' }); process.execve = undefined
    require(process.argv[1]).launch(['connect-standalone', 'worker.properties'])`
  const launcher = execa(process.execPath, ['-e', asOldNode, `${ROOT}/packaging/brokerkit.cjs`], {
    cwd: scene.folder,
    reject: false,
  })
  await once(launcher.stdout, 'data')
  launcher.kill('SIGKILL')
  // The output ends only with the worker.
  const url = /is at (\S+)/.exec((await launcher).stdout)![1]!
  await expect(fetch(url)).rejects.toThrow('fetch failed')
})

test('the plugins of the manual work', async () => {
  const blocks = readFileSync(`${ROOT}/docs/connect.md`, 'utf8').matchAll(
    /```ts\n(\/\/ plugins\/(\w+\.ts).*?)```/gs,
  )
  const worker = await scene.process(
    'standalone',
    plugins(Object.fromEntries(blocks.map(([, text, name]) => [name!, text!]))),
  )
  await worker.rest.put('in', {
    'connector.class': 'Ticks',
    topic: 'ticks',
    transforms: 'wrap',
    'transforms.wrap.type': 'Wrap',
  })
  await worker.rest.put('out', { 'connector.class': 'Print', topics: 'ticks' })
  await waitUntil(() => worker.output().includes('[out|task-0] {'), 'the sink has a record')
  expect(worker.output()).toContain('{"inner":{"tick":1}}')
})

test('a plugin that crashes, blocks or leaks ends alone', async () => {
  const settings = plugins({
    'package.json': '{ "type": "commonjs" }',
    'broken.ts': 'export default {',
    'shout.ts':
      'export default (record: { value: string }) => ({ ...record, value: record.value.toUpperCase() })',
    'faulty.ts': `import { defineSource } from 'brokerkit/connect'
      export default defineSource({
        async *read({ connector }) {
          if (connector === 'crashes') setTimeout(() => { throw new Error('Late') })
          if (connector === 'blocks') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
          for (const kept: unknown[] = []; connector === 'leaks'; yield []) kept.push(new Array(1e6).fill(1))
        },
      })`,
  })
  const once = { 'task.restart.backoff.ms': '300000', 'task.restart.backoff.max.ms': '300000' }
  const worker = await scene.process('standalone', {
    ...settings,
    ...once,
    'connector.heap.mb': '64',
    'connector.blocked.timeout.ms': '8000',
  })
  const { rest } = worker
  await rest.put('good', {
    ...AS_TEXT,
    'connector.class': 'FileStreamSource',
    file: 'in.txt',
    topic: 'loud',
    transforms: 'a',
    'transforms.a.type': 'shout',
  })
  const causes = {
    crashes: 'has not caught an error: Late',
    leaks: 'connector.heap.mb',
    blocks: 'has not responded',
  }
  for (const name of Object.keys(causes)) await rest.put(name, { 'connector.class': 'faulty' })
  for (const [name, words] of Object.entries(causes))
    expect((await rest.until(name, 'FAILED'))[0]!.trace).toContain(words)
  writeFileSync(`${scene.folder}/in.txt`, 'still here\n')
  expect(await scene.values('loud', 1)).toEqual(['STILL HERE'])
  await expect(rest.put('other', { 'connector.class': './plugins/faulty.ts' })).rejects.toThrow(
    /no such connector.*broken\.ts in plugin\.path cannot be loaded/,
  )
})

test('sources write exactly once through kills, a frozen worker, a restart of Kafka, and new numbers of tasks', async () => {
  const [parts, perRound] = [4, 3200]
  const settings = {
    ...plugins({
      'counter.ts': `import { statSync } from 'node:fs'
        import { setTimeout as sleep } from 'node:timers/promises'
        import { defineSource } from 'brokerkit/connect'
        export default defineSource({
          maxTasks: () => ${parts},
          async *read({ task, offsets, signal }) {
            const next = Array.from({ length: ${parts} }, (_, part) => offsets.get({ part })?.next ?? 0)
            for (;; await sleep(20, undefined, { signal }))
              for (let part = task.index; part < ${parts}; part += task.count)
                if (next[part] < statSync('rounds').size * ${perRound})
                  yield Array.from({ length: 50 }, () => ({ topic: 'counted', value: part + ':' + next[part]++, partition: { part }, offset: { next: next[part] } }))
          },
        })`,
    }),
    'session.timeout.ms': '3000',
  }
  const start = () => scene.process('distributed', settings)
  let [one, other] = await Promise.all([start(), start()])
  const setTasks = (count: number) =>
    other.rest.put('counter', { ...AS_TEXT, 'connector.class': 'counter', 'tasks.max': String(count) })
  const workersOfTasks = (count: number): Promise<void> =>
    waitUntil(
      async () =>
        new Set((await other.rest.tasks('counter')).map(({ worker_id }) => worker_id)).size === count,
      `${count} workers have tasks`,
    )
  const faults: (() => unknown)[] = [
    () => process.kill(one.pidOf('counter')!, 'SIGKILL'),
    () => setTasks(4),
    async () => (one = await one.stop('SIGKILL').then(start)),
    () => scene.brokers.stop(1).then(() => scene.brokers.start(1)),
    // The tasks of a frozen worker go on in their own process, with the old number of tasks.
    () =>
      workersOfTasks(2)
        .then(() => (process.kill(one.pid, 'SIGSTOP'), setTasks(1)))
        .then(() => other.rest.until('counter', 'RUNNING')),
    () => setTasks(3).then(() => workersOfTasks(1)),
    () => process.kill(one.pid, 'SIGCONT'),
    async () => (other = await other.stop('SIGKILL').then(start)),
  ]
  writeFileSync(`${scene.folder}/rounds`, '')
  await setTasks(2)
  await waitUntil(() => one.pidOf('counter') !== undefined, 'the first worker has a task')
  for (const [round, fault] of faults.entries()) {
    appendFileSync(`${scene.folder}/rounds`, '.')
    await scene.values('counted', round * parts * perRound + 1)
    await fault()
    await scene.values('counted', (round + 1) * parts * perRound)
  }
  const values = await scene.values('counted')
  for (let part = 0; part < parts; part += 1) {
    const own = values.filter((value) => value.startsWith(`${part}:`))
    expect([own.length, own.findIndex((value, index) => value !== `${part}:${index}`)]).toEqual([
      faults.length * perRound,
      -1,
    ])
  }
}, 240_000)
