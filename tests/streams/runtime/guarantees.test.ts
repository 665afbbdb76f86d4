/** One quick case for each guard against lost or wrong results. The heavy suites test them under faults. */
import { LATEST, listGroupOffsets, listOffsets } from '../../../client/api.ts'
import { EndTxn } from '../../../common/protocol/apis/end-txn.ts'
import {
  type KafkaStreams,
  keyValueStore,
  StoreUnavailableError,
  StreamsBuilder,
} from '../../../streams/api.ts'
import { writeAborted } from '../../support/aborted-records.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, numbers, Scene, WATCHED } from './scene.ts'

const scene = new Scene()

async function copying(outputSettings = {}) {
  const [input, output] = [await scene.topic('in'), await scene.topic('out', 1, outputSettings)]
  const builder = new StreamsBuilder()
  builder.stream(input).to(output)
  return { input, output, topology: builder.build() }
}

test.each(['exactly_once_v2', 'at_least_once'] as const)(
  '%s: aborted input is not processed',
  async (guarantee) => {
    const { input, output, topology } = await copying()
    await writeAborted(scene.cluster, { topic: input, value: '1' })
    await scene.write(input, [{ value: '2' }])
    await scene.start({ 'processing.guarantee': guarantee }, topology)
    expect(await scene.values(output, 1)).toEqual(['2'])
  },
)

test('a topology without stores writes each result once, although its first process fails before a commit', async () => {
  const [input, output] = [await scene.topic('in'), await scene.topic('out')]
  const copy = (failing: string) =>
    built((b) =>
      b
        .stream(input)
        .peek((value) => {
          if (value === failing) throw new Error('planned')
        })
        .to(output),
    )
  await scene.write(input, [{ value: 'a' }])
  const first = await scene.start({ 'commit.interval.ms': 30_000 }, copy('b'))
  const end = { topic: output, partition: 0, timestamp: LATEST }
  await waitUntil(
    async () => (await listOffsets(scene.cluster, [end])).some((one) => !one.error && one.offset > 0),
    'the result is in the log',
  )
  await scene.write(input, [{ value: 'b' }])
  await expect(first.ended).rejects.toThrow('planned')
  await scene.start({}, copy('none'))
  expect(await scene.values(output, 2)).toEqual(['a', 'b'])
})

test('aborted records of a changelog are not restored', async () => {
  const tally = await scene.tally(1)
  const first = await scene.start()
  await tally.write('a')
  await tally.counted()
  await first.close()
  await writeAborted(scene.cluster, { topic: `${scene.name}-counts-changelog`, key: 'a', value: null })
  const second = await scene.start({ 'state.dir': scene.newPath('empty') })
  expect(second.store('counts').get('a')).toBe(1)
})

test('an offset is not committed before the broker has taken the result', async () => {
  const { input, topology } = await copying({ 'max.message.bytes': '100' })
  await scene.write(input, [{ value: JSON.stringify('x'.repeat(200)) }])
  const config = { 'processing.guarantee': 'at_least_once', 'linger.ms': 5000 } as const
  expect(await scene.failureOf(config, topology)).toContain('cannot be written')
  expect((await listGroupOffsets(scene.cluster, scene.name)).filter(({ offset }) => offset > 0)).toEqual([])
})

test('close commits the updates that a table still holds', async () => {
  const tally = await scene.tally(1)
  const streams = await scene.start({
    'processing.guarantee': 'at_least_once',
    'commit.interval.ms': 600_000,
  })
  await tally.write('a a a')
  await waitUntil(() => streams.store('counts').get('a') === 3, 'the store has the count')
  await streams.close()
  await tally.counted()
  expect(tally.seen.get('a')).toEqual([3])
})

describe('a query', () => {
  const NO_COMMIT = { 'commit.interval.ms': 50_000 }

  test('shows no update before its commit, in this process or over HTTP', async () => {
    const input = await scene.topic('in')
    let updates = 0
    const topology = built((b) =>
      b
        .table(input, { store: 'rows' })
        .toStream()
        .peek(() => void (updates += 1))
        .groupByKey()
        .window({ size: 10, grace: 0 })
        .count('windows'),
    )
    const rows = (timestamp: number, values: Record<string, string | null>) =>
      Object.entries(values).map(([key, value]) => ({ key, value, timestamp }))
    await scene.write(input, rows(1, { changed: 'old', deleted: 'old' }))
    const first = await scene.start({}, topology)
    await waitUntil(() => first.status().processed === 2, 'the rows are processed')
    await first.close()

    const second = await scene.start({ ...NO_COMMIT, 'query.listener': '127.0.0.1:0' }, topology)
    await scene.write(input, rows(100, { added: 'new', changed: 'new', deleted: null }))
    await waitUntil(() => updates === 5, 'the updates are processed')
    expect(second.status().processed).toBe(0)
    const shown = (streams: KafkaStreams) => ({
      rows: Array.from(streams.store('rows').all(), ({ key, value }) => [key, value]).join(' '),
      windows: streams
        .store('windows')
        .windows('changed')
        .map(({ start }) => start),
    })
    expect(shown(second)).toEqual({ rows: 'changed,old deleted,old', windows: [0] })
    expect(second.store('rows').get('added')).toBeUndefined()
    expect(await second.query('rows').get('deleted')).toBe('old')
    const response = await fetch(`http://${second.status().queryAddress}/stores/rows/changed`)
    expect(await response.json()).toMatchObject({ value: 'old' })
    await second.close()
    expect(shown(await scene.start({}, topology))).toEqual({ rows: 'added,new changed,new', windows: [100] })
  })

  test('shows all that a backlog has caused, once the lag is 0', async () => {
    const input = await scene.topic('in')
    await scene.write(
      input,
      numbers(3).map(() => ({ key: 'a', value: '' })),
    )
    const topology = built((b) => b.stream(input).groupByKey().count('counts'))
    const streams = await scene.start({ 'commit.interval.ms': 1000 }, topology)
    await waitUntil(() => streams.status().tasks[0]!.lag === 0, 'it has no lag')
    expect(streams.store('counts').get('a')).toBe(3)
  })

  test('from a step sees the updates of its own transaction, and waits for no commit', async () => {
    const input = await scene.topic('in')
    const last = keyValueStore('last')
    const seen: unknown[] = []
    const topology = built((b) =>
      b
        .stream(input)
        .processValues<string>(
          (context) => (value, key) => {
            context.store(last).put(key!, value)
            context.forward(value)
          },
          { stores: [last] },
        )
        .peek((_, key) => void seen.push(streams.store('last').get(key)))
        .mapAsync(async (_, key) => {
          await new Promise(setImmediate)
          return streams.query('last').get(key)
        })
        .forEach((value) => void seen.push(value)),
    )
    const streams: KafkaStreams = await scene.start(NO_COMMIT, topology)
    await scene.write(input, [{ key: 'a', value: 'new' }])
    await waitUntil(() => seen.length === 2, 'the record has passed all steps')
    expect(seen).toEqual(['new', 'new'])
    expect(streams.store('last').get('a')).toBeUndefined()
  })

  test('waits for the commit if one call replaces more rows than memory may keep', async () => {
    const input = await scene.topic('in')
    const large = keyValueStore('large')
    const topology = built((b) =>
      b.stream(input).processValues(
        (context) => (value) => {
          const rows = context.store(large)
          for (const key of numbers(100).map(String))
            rows.put(key, rows.get(key) ? value : 'x'.repeat(700_000))
        },
        { stores: [large] },
      ),
    )
    await scene.write(input, [{ value: 'fill' }])
    const first = await scene.start({ 'compression.type': 'lz4' }, topology)
    await waitUntil(() => first.store('large').get('0') !== undefined, 'the rows are committed')
    await first.close()

    const second = await scene.start({ ...NO_COMMIT, ...WATCHED }, topology)
    const release = Promise.withResolvers<void>()
    scene.proxy.delays.set(WATCHED['client.id'], async () =>
      scene.proxy.requests.at(-1) === EndTxn.key ? release.promise : undefined,
    )
    scene.proxy.requests.length = 0
    await scene.write(input, [{ value: 'small' }])
    await waitUntil(() => scene.proxy.requests.includes(EndTxn.key), 'it commits before its interval ends')
    try {
      expect(() => second.store('large').get('0')).toThrow(StoreUnavailableError)
    } finally {
      release.resolve()
      scene.proxy.delays.clear()
    }
    expect(await second.query('large').get('0')).toBe('small')
  })
})
