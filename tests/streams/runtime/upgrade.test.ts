/** An application rolls from the real code of the last release to this one, and back. */
import { deleteRecords } from '../../../client/api.ts'
import * as present from '../../../streams/api.ts'
import { runOurs } from '../../cli/harness/in-process.ts'
import { unpackFormerRelease } from '../../support/former-release.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { numbers, Scene, tasksOf } from './scene.ts'

type Library = typeof present
type Steps = (builder: present.StreamsBuilder, library: Library) => unknown

const scene = new Scene()
const folder = tempFolder()
const libraries = new Map([['present', present]])
let [orders, customers] = ['', '']

beforeAll(async () => {
  const checkout = folder('release')
  unpackFormerRelease(checkout)
  libraries.set('last', (await import(`${checkout}/lib/streams.js`)) as Library)
}, 120_000)
beforeEach(async () => {
  orders = await scene.topic('orders', 2, { 'retention.ms': '-1' })
  customers = await scene.topic('customers', 2)
})

async function start(version: string, steps: Steps, config = {}): Promise<present.KafkaStreams> {
  const library = libraries.get(version)!
  const builder = new library.StreamsBuilder()
  steps(builder, library)
  const streams = scene.application(
    { 'max.task.idle.ms': 100, ...config },
    builder.build(),
    library.KafkaStreams,
  )
  await streams.start()
  return streams
}

/** Counts the orders of each country. */
function report(builder: present.StreamsBuilder): void {
  const countries = builder.table(customers, { store: 'customers' })
  builder
    .table(orders, { store: 'orders' })
    .leftJoin(countries, (_, country) => country ?? 'none', { by: String, store: 'joined', name: 'join' })
    .groupBy((country) => country.slice(0, 4))
    .aggregate(
      () => 0,
      (sum) => sum + 1,
      (sum) => sum - 1,
      'sums',
    )
}

function untilSums(streams: present.KafkaStreams, wanted: string): Promise<void> {
  const sums = () =>
    [...streams.store<string, number>('sums').all()].flatMap(({ key, value }) =>
      value === 0 ? [] : `${key}=${value}`,
    )
  return waitUntil(
    () => tasksOf(streams).length === 6 && sums().sort().join() === wanted,
    `the sums are ${wanted}`,
  )
}

const write = (topic: string, count: number, valueOf: (id: number) => string) =>
  scene.write(
    topic,
    numbers(count).map((id) => ({ key: `${id}`, value: valueOf(id) })),
  )

test('a sum behind a join by foreign key rolls from the last release and back, while its rows change', async () => {
  let round = 0
  async function change(): Promise<void> {
    round += 1
    await write(orders, 60, (id) => `${(id + round) % 6}`)
    await write(customers, 6, (id) => `${'ab'[id % 2]}${round}`)
  }
  let running = await start('last', report)
  for (const version of ['present', 'present', 'last']) {
    await change()
    const [next] = await Promise.all([start(version, report), change()])
    await waitUntil(async () => {
      await change()
      return tasksOf(next).length === 3 && next.status().processed > 200
    }, 'both processes work')
    await Promise.all([running.close(), change()])
    running = next
  }
  await expect(untilSums(running, `a${round}=30,b${round}=30`)).resolves.toBeUndefined()
}, 120_000)

test('a topology without stores rolls from the last release, which gives it no transactions', async () => {
  const output = await scene.topic('out')
  const copy: Steps = (builder) => builder.stream(orders).to(output)
  let running = await start('last', copy)
  for (const [round, version] of ['present', 'last'].entries()) {
    const [next] = await Promise.all([start(version, copy), write(orders, 60, (id) => `${round} a${id}`)])
    await waitUntil(() => tasksOf(next).length === 1, 'both processes work')
    await Promise.all([running.close(), write(orders, 60, (id) => `${round} b${id}`)])
    running = next
  }
  const values = await scene.values(output, 240)
  expect([values.length, new Set(values).size]).toEqual([240, 240])
})

/** Runs until it has processed a new record. */
async function deploy(version: string, steps: Steps, config = {}): Promise<void> {
  await scene.write(orders, [{ partition: 0, key: '{"id":1}', value: '{"op":"c","after":{}}' }])
  const streams = await start(version, steps, config)
  await Promise.race([
    streams.ended,
    waitUntil(() => streams.status().processed > 0, 'a record is processed'),
  ])
  await streams.close()
}

test.each([0, 1])('the last release runs topology %i of an accepted change', async (index) => {
  const v1: Steps = (builder) => builder.stream(orders).groupByKey().count('counts')
  const v2: Steps = (builder) => builder.stream(orders).filter(Boolean).groupByKey().count('counts')
  await deploy('last', v1)
  const refusal = await start('present', v2).then(String, String)
  await deploy('present', v2, { 'accept.topology.change': /change=(\w+)/.exec(refusal)![1] })
  await expect(deploy('last', [v1, v2][index]!)).resolves.toBeUndefined()
})

test('the last release runs a confirmed table without a warning', async () => {
  const copy: Steps = (builder, { captured }) =>
    builder.table(orders, captured({ store: 'rows', schemaless: true }))
  await deploy('last', copy)
  await deleteRecords(scene.cluster, [{ topic: orders, partition: 0, offset: 1 }])
  await runOurs(/kafka-consumer-groups .*/.exec(await start('present', copy).then(String, String))![0])
  await deploy('present', copy)
  scene.warnings = []
  await deploy('last', copy)
  expect(scene.warnings).toEqual([])
})

/** The connector has read a row with the op r again. */
const event = (op: string, id: number) => ({
  partition: 0,
  key: `{"id":${id}}`,
  value: JSON.stringify({ op, after: {}, ts_ms: Date.now() }),
  headers: op === 'r' ? { '__brokerkit.repeated': 'true' } : {},
})

test('a captured stream rolls from the last release and back, and leaves out the repeats of its earlier rows', async () => {
  const ids: unknown[] = []
  const steps: Steps = (builder, { captured }) =>
    builder.stream(orders, captured({ schemaless: true })).peek((_, id) => void ids.push(id))
  let running = await start('last', steps)
  for (const [id, version] of ['present', 'last', 'present', 'present'].entries()) {
    await scene.write(orders, [...numbers(id).map((old) => event('r', old)), event('c', id)])
    await waitUntil(() => ids.includes(id), 'the new row has passed')
    const next = await start(version, steps)
    await running.close()
    running = next
  }
  expect(ids).toEqual([0, 1, 2, 3])
}, 120_000)

describe('a captured stream whose releases take turns', () => {
  let ids: unknown[] = []
  let running: present.KafkaStreams | undefined
  const steps: Steps = (builder, { captured }) =>
    builder.stream(orders, captured({ schemaless: true })).peek((_, id) => void ids.push(id))
  const repeat = (id: number) => event('r', id)
  const requested = (id: number) => ({ ...event('r', id), headers: {} })
  beforeEach(() => {
    ids = []
    running = undefined
  })

  async function insert(id: number): Promise<void> {
    await scene.write(orders, [event('c', id)])
    await waitUntil(() => ids.includes(id), 'the new row has passed')
  }

  /** Each version takes the task over from the one before, and gets a new row. */
  async function takeTurns(versions: readonly string[]): Promise<void> {
    for (const version of versions) {
      const next = await start(version, steps)
      await running?.close()
      running = next
      await insert(ids.length)
    }
  }

  test.each([
    ['a migration', 'present last present', repeat],
    ['a requested snapshot', 'last present', requested],
    ['a requested snapshot', 'last last present last present', requested],
    ['a requested snapshot', 'present last present', requested],
    ['a requested snapshot', 'present last present last present present', requested],
  ])(
    'passes no row twice after %s, and the turns %s',
    async (_, turns, again) => {
      await takeTurns(turns.split(' '))
      const rows = numbers(ids.length)
      await scene.write(orders, rows.map(again))
      await insert(99)
      expect(ids).toEqual([...rows, 99])
    },
    120_000,
  )

  test('leaves out the repeat of a row that the last release has processed, and that the topic has lost', async () => {
    await takeTurns(['present', 'last'])
    await insert(2)
    await running!.close()
    await deleteRecords(scene.cluster, [{ topic: orders, partition: 0, offset: 2 }])
    await scene.write(orders, [repeat(1), requested(2), requested(7)])
    await start('present', steps)
    await insert(99)
    expect(ids).toEqual([0, 1, 2, 7, 99])
  })

  test('does not report a bad record again that the last release has skipped', async () => {
    await takeTurns(['present'])
    await running!.close()
    running = await start('last', steps, { onError: 'skip' })
    await scene.write(orders, [{ ...event('c', 5), value: 'bad' }])
    await insert(1)
    await takeTurns(['present'])
    expect(ids).toEqual([0, 1, 2])
  })

  test('passes the repeat of a row that it has not had, if only this release has run', async () => {
    await takeTurns(['present', 'present'])
    await scene.write(orders, [0, 1, 7].map(repeat))
    await insert(99)
    expect(ids).toEqual([0, 1, 7, 99])
  })
})
