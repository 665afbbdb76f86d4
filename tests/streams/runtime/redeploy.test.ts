/** A redeploy keeps the stores right, or is refused. */
import {
  alterGroupOffsets,
  createTopics,
  deleteGroup,
  deleteGroupOffsets,
  listGroupOffsets,
  listTopics,
} from '../../../client/api.ts'
import { captured, type KStream, type StreamsBuilder, type Topology } from '../../../streams/api.ts'
import { runOurs } from '../../cli/harness/in-process.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, Scene } from './scene.ts'

const scene = new Scene()
let input: string
beforeEach(async () => void (input = await scene.topic('in')))

/** Runs the topology until it has processed a new record. */
async function deploy(topology: Topology, config = {}): Promise<void> {
  await scene.write(input, [{ key: 'k', value: 'v' }])
  const streams = await scene.start(config, topology)
  await waitUntil(() => streams.status().processed > 0, 'a record is processed')
  await streams.close()
}

const ofStream = (add: (stream: KStream<string | null, string>) => unknown) =>
  built((b) => add(b.stream(input)))
const count = (stream: KStream<string | null, string>, store = 'counts') => stream.groupByKey().count(store)
const accepting = (refusal: string) => ({ 'accept.topology.change': /change=(\w+)/.exec(refusal)![1]! })

test('the offsets of a stop show at once, so a deploy right after it is checked against them', async () => {
  for (let offset = 1; offset <= 15; offset++) {
    await deploy(ofStream(count))
    expect(await listGroupOffsets(scene.cluster, scene.name)).toMatchObject([{ topic: input, offset }])
  }
})

test('a store that has missed records is refused until a reset', async () => {
  const [v1, v2] = [ofStream(() => {}), ofStream(count)]
  await deploy(v2)
  await (await scene.start({}, v1)).close()
  await deploy(v2)
  await deploy(v1)
  const refusal = await scene.failureOf({}, v2)
  expect(refusal).toMatch(`Store counts has missed records of topic ${input}`)
  await runOurs(/kafka-streams-application-reset .*/.exec(refusal)![0])
  const streams = await scene.start({}, v2)
  await waitUntil(() => streams.store('counts').get('k') === 3, 'all records are counted')
})

test('a new step before a store needs its own token once, and other steps need none', async () => {
  await deploy(ofStream(count))
  await deploy(
    ofStream((stream) => {
      count(stream.mapValues(String), 'beside')
      count(stream.peek(() => {})).filter(Boolean, 'after')
    }),
  )
  const filtered = ofStream((stream) => count(stream.filter(Boolean)))
  const refusal = await scene.failureOf({}, filtered)
  expect(refusal).toMatch('Store counts was filled by different steps')
  await deploy(filtered, accepting(refusal))
  expect(scene.warnings.at(-1)).toMatch('continues because of accept.topology.change')
  await deploy(filtered)
  const third = ofStream((stream) => count(stream.mapValues(String)))
  expect(await scene.failureOf(accepting(refusal), third)).toMatch('different steps')
})

test('both topologies of an accepted change start without a token, during the deploy and after it', async () => {
  const [v1, v2] = [ofStream(count), ofStream((stream) => count(stream.filter(Boolean)))]
  await deploy(v1)
  const running = await scene.start(accepting(await scene.failureOf({}, v2)), v2)
  await (await scene.start({}, v1)).close()
  await running.close()
  await deploy(v2)
  scene.warnings = []
  for (const topology of [v1, v1, v2, v2]) await deploy(topology)
  expect(scene.warnings).toEqual(Array(2).fill(expect.stringContaining('as in a rollback')))
  expect((await scene.start({}, v1)).store('counts').get('k')).toBe(6)
})

test('a store that has got another input can go back to its former one', async () => {
  const other = await scene.topic('other')
  const [v1, v2] = [0, 1].map((index) => built((b) => count([b.stream(input), b.stream(other)][index]!))) as [
    Topology,
    Topology,
  ]
  await deploy(v1)
  await scene.write(other, [{ key: 'k', value: 'v' }])
  await deploy(v2, accepting(await scene.failureOf({}, v2)))
  await deploy(v2)
  await deploy(v1)
  expect(scene.warnings.at(-1)).toMatch('as in a rollback')
})

test('a store replaces another one with a token, and the former changelog stays', async () => {
  await deploy(ofStream(count))
  const replaced = ofStream((stream) => count(stream, 'other'))
  await deploy(replaced, accepting(await scene.failureOf({}, replaced)))
  scene.warnings = []
  await deploy(replaced)
  expect(scene.warnings).toEqual([])
  expect(await scene.read(`${scene.name}-counts-changelog`, 1)).toHaveLength(1)
})

test('a new sum over a table that has rows is refused, and so is a new filter before it', async () => {
  const rows = (b: StreamsBuilder) => b.table(input, { store: 'rows' })
  await deploy(built(rows))
  const summed = built((b) => rows(b).groupBy(String).count('sums'))
  const refusal = await scene.failureOf({}, summed)
  expect(refusal).toMatch('Store sums is new, and would lack the rows')
  await deploy(summed, accepting(refusal))
  const filtered = built((b) => rows(b).filter(Boolean).groupBy(String).count('sums'))
  expect(await scene.failureOf({}, filtered)).toMatch('changed. Store sums was filled by different steps')
})

test('a join by foreign key keeps its numbered store with the advised name', async () => {
  const other = await scene.topic('other')
  const joined = (name?: string, hasStep = true) =>
    built((b) => {
      const rows = b.table(input, { store: 'rows' })
      if (hasStep) rows.toStream()
      rows.leftJoin(b.table(other, { store: 'other' }), String, {
        by: String,
        store: 'joined',
        ...(name && { name }),
      })
    })
  await scene.write(input, [{ key: 'k', value: 'v' }])
  const first = await scene.start({}, joined(undefined, false))
  await waitUntil(() => first.store('joined').get('k') === 'v', 'the row is joined')
  await first.close()
  const [, name] = /name: '(.+?)'/.exec(await scene.failureOf({}, joined()))!
  await deploy(joined(name))
  expect(scene.warnings).toEqual([expect.stringContaining(name!)])
})

test('the fingerprint stays the same in each release, because offsets keep it', () => {
  const { subtopologies } = built((b) => {
    const table = b.table('a', captured()).filter(Boolean).leftJoin(b.table('b'), String, { by: String })
    const sums = table.mapValues(String).groupBy(String).count()
    b.stream('c')
      .flatMapValues(() => [''])
      .selectKey(String)
      .join(sums)
      .groupByKey()
      .count('last')
  })
  const [, lineage] = subtopologies
    .flatMap(({ lineages }) => [...lineages])
    .find(([{ name }]) => name === 'last')!
  expect(lineage.fingerprint).toBe('uiBJyH0Sl7Y9iv2zN2g79z5_EciFOzSXsU-lF0xUUOw')
})

test('a task with too many stores for its history says so, and commits', async () => {
  await deploy(ofStream((stream) => Array.from({ length: 70 }, (_, at) => count(stream, `s${at}`))))
  expect(scene.warnings).toEqual([expect.stringContaining('feeds too many stores')])
}, 120_000)

describe('a reset of an application whose id begins that of another', () => {
  const reset = () =>
    runOurs(
      `kafka-streams-application-reset --bootstrap-server ${scene.cluster.settings.bootstrap[0]} --application-id ${scene.name} --input-topics ${input}`,
    )
  const internalTopics = async () =>
    (await listTopics(scene.cluster)).flatMap(({ name }) => (name.startsWith(`${scene.name}-`) ? name : []))
  const daily = () => ofStream((stream) => stream.groupBy((value) => value).count('daily-sales'))

  test.each([
    ['with stores', daily],
    ['without stores', () => ofStream(() => {})],
  ])('%s, it keeps the topics of the other, which has no group', async (_name, topology) => {
    const other = `${scene.name}-v2-counts-changelog`
    await createTopics(scene.cluster, [{ name: other }])
    await deploy(topology())
    expect(await reset()).toMatchObject({ code: 0, stderr: expect.stringContaining(`${other} stays`) })
    // The first reset has cleared the offsets' metadata.
    expect(await reset()).toMatchObject({ code: 1 })
    expect(await internalTopics()).toEqual([other])
  })

  test('it deletes its present and former stores, although their names fit another group', async () => {
    await deploy(ofStream((stream) => count(stream, 'daily-visits')))
    await alterGroupOffsets(scene.cluster, `${scene.name}-daily`, [{ topic: input, partition: 0, offset: 0 }])
    // That group must not hide the renamed store either.
    await deploy(daily(), accepting(await scene.failureOf({}, daily())))
    expect(await reset()).toMatchObject({ code: 0 })
    expect(await internalTopics()).toEqual([])
  })

  test('it deletes a store whose input has lost its offsets', async () => {
    const other = await scene.topic('other')
    await deploy(built((b) => [count(b.stream(input), 'daily-visits'), count(b.stream(other))]))
    await deleteGroupOffsets(scene.cluster, scene.name, [{ topic: input, partition: 0 }])
    expect(await reset()).toMatchObject({ code: 0 })
    expect(await internalTopics()).toEqual([])
  })

  test('without offsets, the application names its topics for the reset', async () => {
    const other = `${scene.name}-v2-counts-changelog`
    await createTopics(scene.cluster, [{ name: other }])
    const topology = ofStream((stream) => count(stream, 'daily-visits'))
    await deploy(topology)
    await deleteGroup(scene.cluster, scene.name)
    await scene.follow(await scene.failureOf({}, topology))
    expect(await internalTopics()).toEqual([other])
  })
})
