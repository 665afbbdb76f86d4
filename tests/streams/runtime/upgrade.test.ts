/** An application rolls from the real code of earlier releases to this one, and back. */
import { deleteRecords } from '../../../client/api.ts'
import * as present from '../../../streams/api.ts'
import { runOurs } from '../../cli/harness/in-process.ts'
import { RELEASES, unpackFormerRelease, versionOfRelease } from '../../support/former-release.ts'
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
  for (const version of ['0.4.0', '0.5.0']) {
    const checkout = folder('release')
    unpackFormerRelease(
      checkout,
      RELEASES.find((release) => versionOfRelease(release) === version),
    )
    libraries.set(version, (await import(`${checkout}/streams/api.ts`)) as Library)
  }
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

/** Counts the orders of each country. Returns the table of customers. */
function report(builder: present.StreamsBuilder) {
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
  return countries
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

test.each(['0.4.0', '0.5.0'])(
  'a sum behind a join by foreign key rolls from %s and back, while its rows change',
  async (former) => {
    let round = 0
    async function change(): Promise<void> {
      round += 1
      await write(orders, 60, (id) => `${(id + round) % 6}`)
      await write(customers, 6, (id) => `${'ab'[id % 2]}${round}`)
    }
    let running = await start(former, report)
    for (const version of ['present', 'present', former]) {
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
  },
  120_000,
)

test('if it has not come from 0.4, the refusal of 0.4 names the release, and its steps work', async () => {
  await write(orders, 5, String)
  const first = await start('present', report)
  await expect(start('0.4.0', report)).rejects.toThrow(/another release of brokerkit.*stop them all/)
  await untilSums(first, 'none=5')
  await first.close()
  await write(orders, 6, String)
  await untilSums(await start('0.4.0', report), 'none=6')
})

test('a stop leaves no unfinished update of joined rows to 0.4', async () => {
  const stopping = (builder: present.StreamsBuilder) =>
    report(builder)
      .toStream()
      .forEach(() => void next?.close())
  let next: present.KafkaStreams | undefined = undefined
  await write(orders, 50, () => '0')
  const first = await start('0.4.0', stopping)
  await untilSums(first, 'none=50')
  await first.close()
  next = await start('present', stopping)
  await write(customers, 1, () => 'x'.repeat(100_000))
  await next.ended
  await expect(untilSums(await start('0.4.0', stopping), 'xxxx=50')).resolves.toBeUndefined()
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

test.each([0, 1])('0.5.0 runs topology %i of an accepted change', async (index) => {
  const v1: Steps = (builder) => builder.stream(orders).groupByKey().count('counts')
  const v2: Steps = (builder) => builder.stream(orders).filter(Boolean).groupByKey().count('counts')
  await deploy('0.5.0', v1)
  const refusal = await start('present', v2).then(String, String)
  await deploy('present', v2, { 'accept.topology.change': /change=(\w+)/.exec(refusal)![1] })
  await expect(deploy('0.5.0', [v1, v2][index]!)).resolves.toBeUndefined()
})

test('0.5.0 runs a confirmed table without a warning', async () => {
  const copy: Steps = (builder, { captured }) =>
    builder.table(orders, captured({ store: 'rows', schemaless: true }))
  await deploy('0.5.0', copy)
  await deleteRecords(scene.cluster, [{ topic: orders, partition: 0, offset: 1 }])
  await runOurs(/kafka-consumer-groups .*/.exec(await start('present', copy).then(String, String))![0])
  await deploy('present', copy)
  scene.warnings = []
  await deploy('0.5.0', copy)
  expect(scene.warnings).toEqual([])
})
