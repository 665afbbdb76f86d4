/** A backlog gives the results of live traffic, and no task waits for ever. */
import { type KStream, type StreamsBuilder, timerStore } from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, numbers, Scene } from './scene.ts'

const scene = new Scene({ 'log.retention.ms': '-1' })
const HASTY = { 'max.task.idle.ms': 50 }
/** More records than a writer may be ahead of its readers. */
const MANY = 220_000

const write = (topic: string, times: number[], partition = 0) =>
  scene.write(
    topic,
    times.map((timestamp) => ({ key: `k${partition}`, value: String(timestamp), timestamp, partition })),
  )

/** Gives an alarm when a key has been silent for 5 ms. */
function alarmsOf(stream: KStream<string | null, string>): KStream<string | null, string> {
  const store = timerStore('silences', { clock: 'stream' })
  return stream.processValues<string>(
    (context) => {
      const timers = context.timers(store, (_, dueMs) => context.forward(`alarm ${dueMs}`))
      return (time, key) => timers.set(key!, Number(time) + 5)
    },
    { stores: [store] },
  )
}

test('a tombstone without a time of its own does not delete its row before it was written', async () => {
  const [rows, input, out] = [await scene.topic('rows'), await scene.topic('in'), await scene.topic('out')]
  for (const timestamp of [10, 30]) {
    await write(rows, [timestamp - 9])
    await scene.write(rows, [{ key: 'k0', value: null, timestamp }])
  }
  await write(input, [5, 15, 25, 35])
  await scene.start(
    HASTY,
    built((b) =>
      b
        .stream(input)
        .leftJoin(b.table(rows, { timestamp: Number }), (_, row) => `${row}`)
        .to(out),
    ),
  )
  expect(await scene.values(out, 4)).toEqual(['1', 'null', '21', 'null'])
})

test('another input of the task fires no timer early', async () => {
  const [input, other, out] = [await scene.topic('in'), await scene.topic('other'), await scene.topic('out')]
  await write(input, [1, 2, 3, 20])
  await write(other, [100])
  await scene.start(
    HASTY,
    built((b) => alarmsOf(b.stream(input)).merge(b.stream(other)).to(out)),
  )
  expect(await scene.values(out, 3)).toEqual(['alarm 8', '100', 'alarm 25'])
})

test('a window waits for the timers of other tasks', async () => {
  const [input, out] = [await scene.topic('in', 2), await scene.topic('out')]
  await write(input, [1, 100])
  await write(input, [2, 20, 30], 1)
  await scene.start(
    HASTY,
    built((b) =>
      alarmsOf(b.stream(input))
        .groupBy(() => 'all')
        .window({ size: 10, grace: 0 })
        .count()
        .final()
        .toStream()
        .mapValues(String)
        .to(out),
    ),
  )
  expect((await scene.values(out, 1))[0]).toBe('2')
})

test.each<[string, string, (builder: StreamsBuilder, input: string) => unknown]>([
  [
    'count of the updates',
    '4',
    (b, input) =>
      b
        .table(input, { store: 'rows' })
        .toStream()
        .groupBy(() => 'all')
        .count('result'),
  ],
  [
    'fold of the rows',
    '1234',
    (b, input) =>
      b
        .table(input)
        .groupBy(() => 'all')
        .aggregate(
          () => '',
          (sum, row) => sum + row,
          (sum) => sum,
          'result',
        ),
  ],
])('a %s of a table gets each update in its turn', async (_, result, add) => {
  const input = await scene.topic('in', 2)
  await write(input, [1, 3])
  await write(input, [2, 4], 1)
  const streams = await scene.start(
    HASTY,
    built((b) => add(b, input)),
  )
  await waitUntil(() => streams.status().processed === 8, 'all updates have arrived')
  expect(String(streams.store('result').get('all'))).toBe(result)
})

test('a writer pauses far ahead of its reader, and goes on with it', async () => {
  const input = await scene.topic('in', 2)
  await write(input, [0])
  const streams = await scene.start(
    { 'max.task.idle.ms': 600_000 },
    built((b) =>
      b
        .stream(input)
        .filter((time) => time === '0')
        .groupBy(String)
        .reduce((first) => first),
    ),
  )
  const writer = () => streams.status().tasks.find(({ id }) => id === '0_0')!
  await waitUntil(
    () => streams.status().tasks.some(({ waitsFor }) => waitsFor?.topic === input),
    'the reader waits',
  )
  await write(input, numbers(MANY))
  await waitUntil(() => writer().waitsFor?.partition === 1, 'the writer pauses')
  expect(streams.status().processed).toBeLessThan(MANY)
  await write(input, [MANY], 1)
  await waitUntil(() => writer().lag === 0, 'the writer has gone on')
})

test('an open window does not pause the writer of a table', async () => {
  const [rows, input, out] = [await scene.topic('rows'), await scene.topic('in'), await scene.topic('out')]
  await write(rows, numbers(MANY))
  await write(input, [1, MANY])
  await scene.start(
    { ...HASTY, 'window.quiet.ms': 600_000 },
    built((b) => {
      const table = b
        .stream(rows)
        .filter((time) => time === '0')
        .repartition()
        .toTable()
      b.stream(input)
        .join(table)
        .groupByKey()
        .window({ size: 10, grace: 0 })
        .count()
        .final()
        .toStream()
        .mapValues(String)
        .to(out)
    }),
  )
  expect(await scene.values(out, 1)).toEqual(['1'])
})

test('a record that comes after its turn is reported, also across a restart', async () => {
  const [left, right, out] = [await scene.topic('left'), await scene.topic('right'), await scene.topic('out')]
  const topology = built((builder) =>
    builder
      .stream(left)
      .leftJoin(builder.table(right, { store: 'rows' }), String)
      .to(out),
  )
  const config = { 'max.task.idle.ms': 50 }
  await scene.write(left, [{ key: 'k', value: 'first', timestamp: 2000 }])
  const first = await scene.start(config, topology)
  await scene.read(out, 1)
  await first.close()
  await scene.write(right, [{ key: 'k', value: 'row', timestamp: 1000 }])
  const second = await scene.start(config, topology)
  await waitUntil(() => second.status().processed === 1, 'the row is processed')
  await second.close()
  expect(scene.warnings.join()).toContain('has come after its turn')
})
