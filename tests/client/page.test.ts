/** Runs each example of docs/client.md as a program: once when all goes well, and once with a failure. */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { createTopics, listGroupOffsets } from '../../client/api.ts'
import { edited } from '../promises/behaviour/manuals.ts'
import { waitUntil } from '../support/wait-until.ts'
import { Scene } from './consumer/scene.ts'
import { valuesOf } from './producer/read-back.ts'
import { numbers } from './producer/scene.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const BLOCKS = Array.from(
  readFileSync(`${ROOT}/docs/client.md`, 'utf8').matchAll(/^```js\n(.*?)^```/gms),
  ([, code]) => code!,
)
const [connect, write, run, batches, ownLoop, transform, ownTransactions, properties, ...untested] = BLOCKS
const ORDERS = numbers(1000)
/** The examples parse each order. This makes that fail once. */
const FAILING_ONCE = `const parse = JSON.parse
JSON.parse = (text) => { if (text !== '3') return parse(text); JSON.parse = parse; throw new Error('planned') }`

const scene = new Scene()

/** Topics and groups get `name` as a prefix. */
function start(name: string, ...parts: (string | undefined)[]) {
  const input = [connect, ...parts]
    .join('\n')
    .replaceAll('brokerkit/client', `${ROOT}/lib/client.js`)
    .replace('localhost:9092', scene.brokers.bootstrap[0]!)
    .replaceAll(/'(?=orders|invoices|packing|loading|archive|billing)/g, `'${name}`)
  const child = execa(process.execPath, ['--input-type=module'], {
    input,
    cwd: scene.brokers.folder,
    reject: false,
    env: { FORCE_COLOR: '0' },
    forceKillAfterDelay: false,
  })
  let output = ''
  child.stdout.on('data', (chunk) => (output += chunk))
  return Object.assign(child, {
    prints: (text: string) => waitUntil(() => output.includes(text), `it prints ${text}`),
  })
}

async function withOrders(): Promise<string> {
  const name = scene.name()
  await scene.create(`${name}orders`, ORDERS)
  await scene.create(`${name}invoices`, [])
  return name
}

test('every example has a test', () => expect(untested).toEqual([]))

test('connecting fails if a topic cannot be made', async () => {
  expect(await start('no name ')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('INVALID_TOPIC'),
  })
})

test('writing stores all records, or fails', async () => {
  const [good, bad] = [scene.name(), scene.name()]
  expect(await start(good, write)).toMatchObject({ exitCode: 0, stderr: '' })
  expect(await valuesOf(scene.cluster, `${good}orders`)).toHaveLength(1002)
  await createTopics(scene.cluster, [{ name: `${bad}orders`, configs: { 'cleanup.policy': 'compact' } }])
  expect(await start(bad, write)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('needs a key'),
  })
})

test.each([
  ['run', run, 'packing', 3],
  ['runBatch', batches, 'loading', 0],
  ['a loop', ownLoop, 'archive', 0],
] as const)('%s goes on after a failure, and commits at SIGTERM', async (_, code, group, from) => {
  const name = await withOrders()
  expect(await start(name, FAILING_ONCE, code)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(code === ownLoop ? /planned/ : /BrokerkitWarning.*planned/s),
  })
  const again = start(name, code)
  await again.prints('999').finally(() => again.kill())
  expect(await again).toMatchObject({ exitCode: 0, stderr: '' })
  expect((await again).stdout.match(/\b\d+$/gm)).toEqual(ORDERS.slice(from))
  expect(
    await scene.consumer({ groupId: name + group }).committed([{ topic: `${name}orders`, partition: 0 }]),
  ).toMatchObject([{ offset: 1000 }])
})

test('the loop skips nothing if a bulk insert fails and the program catches that', async () => {
  const name = await withOrders()
  const bulk = edited(ownLoop!, [
    /for \(const .*\n.*/,
    "await Promise.reject((await consumer.poll()).map(({ value }) => String(value)).length + ' rows')",
  ])
  expect(await start(name, `async function main() {\n${bulk}}\nmain().catch(console.log)`)).toMatchObject({
    exitCode: 0,
    stdout: '500 rows',
  })
  expect(await listGroupOffsets(scene.cluster, `${name}archive`)).toEqual([])
})

test('SIGTERM still ends a process that starts run again and again', async () => {
  const program = start(
    await withOrders(),
    'for (;;) {',
    run!.replace('cluster.close()', "console.log('clean end')"),
    '}',
  )
  await program.prints('999').finally(() => program.kill())
  expect(await program).toMatchObject({ signal: 'SIGTERM', stdout: expect.stringContaining('clean end') })
})

async function invoicesOf(name: string, program: ReturnType<typeof start>): Promise<string[]> {
  const invoices = async (): Promise<string[]> =>
    (await valuesOf(scene.cluster, `${name}invoices`)).map((text) => /\d+/.exec(text!)![0])
  await waitUntil(async () => (await invoices()).includes('999'), 'the last invoice').finally(() =>
    program.kill(),
  )
  expect(await program).toMatchObject({ exitCode: 0, stderr: '' })
  return invoices()
}

test('transform writes each invoice once, although its first process fails', async () => {
  const name = await withOrders()
  expect(await start(name, FAILING_ONCE, transform)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('offset 3 of'),
  })
  expect(await invoicesOf(name, start(name, transform))).toEqual(ORDERS)
})

test('a loop of transactions writes each invoice once, although its first transaction fails', async () => {
  const name = await withOrders()
  expect(await invoicesOf(name, start(name, FAILING_ONCE, ownTransactions))).toEqual(ORDERS)
})

test('a properties file is read, or named if it is missing', async () => {
  expect(await start('', properties)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('client.properties'),
  })
  writeFileSync(
    `${scene.brokers.folder}/client.properties`,
    `bootstrap.servers=${scene.brokers.bootstrap[0]}`,
  )
  expect(await start('', properties)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('orders'),
  })
})
