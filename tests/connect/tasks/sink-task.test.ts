import { existsSync, readFileSync } from 'node:fs'

import { writeAborted } from '../../support/aborted-records.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import { deleteRecords, listGroupOffsets } from '../../../client/api.ts'
import { defineSink, type SinkWriter, type Value } from '../../../connect/api.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { recordsOf } from '../support/records-of.ts'
import { WorkerScene } from '../support/worker-scene.ts'

const scene = new WorkerScene()

/** The sink refuses the value "refused", and does not await that. */
async function start(name: string, more: Properties = {}, methods: Partial<SinkWriter> = {}) {
  const seen = { starts: 0, values: [] as Value[] }
  const plugin = defineSink({
    name: 'Collect',
    open({ reject }) {
      seen.starts += 1
      return {
        async write(records) {
          for (const record of records)
            if (record.value === 'refused') void reject(record, new Error('No room'))
            else seen.values.push(record.value)
        },
        ...methods,
      }
    },
  })
  const worker = await scene.worker('standalone', { 'task.shutdown.graceful.timeout.ms': '1000' }, [plugin])
  await worker.rest.put(name, { 'connector.class': 'Collect', topics: name, ...more })
  const committed = async (): Promise<number> =>
    (await listGroupOffsets(scene.cluster, `connect-${name}`))[0]?.offset ?? 0
  const reaches = (offset: number): Promise<void> =>
    waitUntil(async () => (await committed()) === offset, `offset ${offset} is committed`)
  return { ...worker, seen, committed, reaches }
}

test('a sink gets no record of an aborted transaction', async () => {
  await scene.produce('aborts', ['1'])
  await writeAborted(scene.cluster, { topic: 'aborts', partition: 0, value: '2' })
  await scene.produce('aborts', ['3'])
  const { seen } = await start('aborts')
  await waitUntil(() => seen.values.includes(3), 'the sink has the last record')
  expect(seen.values).toEqual([1, 3])
})

test('a bad record stops the task exactly there, and a new offset lets it go on', async () => {
  await scene.produce('stops', ['1', '{"half":', '3'])
  const { rest, seen, committed, reaches } = await start('stops')
  await waitUntil(() => seen.starts > 2, 'the task has started again')
  expect((await rest.tasks('stops'))[0]!.trace).toMatch(
    /topic stops, partition 0, offset 1 fails in value.converter.*errors.tolerance=all/,
  )
  expect(await committed()).toBe(1)
  await rest.call('PUT', '/connectors/stops/stop')
  const offsets = [{ partition: { kafka_topic: 'stops', kafka_partition: 0 }, offset: { kafka_offset: 2 } }]
  expect((await rest.call('PATCH', '/connectors/stops/offsets', { offsets })).status).toBe(200)
  await rest.call('PUT', '/connectors/stops/resume')
  await reaches(3)
  expect(seen.values).toEqual([1, 3])
})

test('each bad record becomes a dead letter with its bytes and its origin, and odd values arrive exactly', async () => {
  const bad = [
    Buffer.from([0x22, 0xff, 0x22]),
    '{"half":',
    '{"schema":{"type":"string"}}',
    Buffer.from([0, 0, 0, 0, 7, 1]),
    'NaN',
  ]
  const inEnvelope = (payload: string): string => `{"schema":null,"payload":${payload}}`
  await scene.produce('mixed', [...bad, inEnvelope('"refused"'), null, inEnvelope('9223372036854775808')])
  const { seen, reaches } = await start('mixed', {
    'value.converter': 'JsonConverter',
    'value.converter.schemas.enable': 'true',
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'letters',
  })
  await reaches(8)
  expect(seen.values).toEqual([null, 2n ** 63n])
  const letters = await recordsOf(scene.bootstrap, 'letters')
  expect(letters.map(({ value }) => value)).toEqual(
    [...bad, inEnvelope('"refused"')].map((value) => Buffer.from(value)),
  )
  const [described] = await describeConfigs(scene.cluster, [{ type: 'topic', name: 'letters' }])
  expect(described!.entries.find(({ name }) => name === 'retention.ms')!.value).toBe('-1')
  const origins = letters.map(({ headers }) =>
    headers
      .filter(({ key }) => /errors\.(topic|partition|offset|stage)$/.test(key))
      .map(({ value }) => String(value))
      .join(),
  )
  expect(origins).toEqual([
    ...bad.map((_, offset) => `mixed,0,${offset},VALUE_CONVERTER`),
    'mixed,0,5,TASK_PUT',
  ])
})

test.each([
  ['strict', {}, 'No room'],
  [
    'unwritten',
    {
      'errors.tolerance': 'all',
      'errors.deadletterqueue.topic.name': 'tiny',
      'producer.override.max.request.size': '100',
    },
    'dead letter cannot be written',
  ],
])('a refused record without a dead letter is not committed (%s)', async (name, more, words) => {
  await scene.produce(name, ['"refused"'])
  const { rest, committed } = await start(name, more)
  expect((await rest.until(name, 'FAILED'))[0]!.trace).toContain(words)
  expect(await committed()).toBe(0)
})

test('a task that failed works again by itself, and has lost nothing', async () => {
  await scene.produce('away', ['1', '2'])
  let isAway = true
  const { rest, reaches, committed } = await start(
    'away',
    {},
    { write: async () => (isAway ? Promise.reject(new Error('It is away')) : undefined) },
  )
  await rest.until('away', 'FAILED')
  expect(await committed()).toBe(0)
  isAway = false
  await rest.until('away', 'RUNNING')
  await reaches(2)
})

test("a sink starts at the destination's offset, and records that it holds are not committed", async () => {
  await scene.produce('holds', ['0', '1', '2', '3'])
  const assigned: SinkWriter['assigned'] = async (partitions) =>
    partitions.map((one) => ({ ...one, offset: 1 }))
  const { seen, reaches, stop, committed } = await start('holds', {}, { assigned, firstHeld: () => 2 })
  await reaches(2)
  await stop()
  expect([seen.values, await committed()]).toEqual([[1, 2, 3], 2])
})

test.each([
  ['kept', 2, 0, [2]],
  ['regrown', 2, 1, [0, 1, 2]],
  ['shorter', 9, 0, [0, 1, 2]],
])(
  "a destination's offset counts only while the topic has its last record (%s)",
  async (name, offset, shiftMs, values) => {
    await scene.produce(name, ['0', '1', '2'])
    const lastTimestamp = (await recordsOf(scene.bootstrap, name))[1]!.timestamp - shiftMs
    const { seen, reaches, output } = await start(
      name,
      {},
      { assigned: async ([one]) => [{ ...one!, offset, lastTimestamp }] },
    )
    await reaches(3)
    expect([seen.values, output().includes('was restored')]).toEqual([values, name !== 'kept'])
  },
)

test('a sink that never answers does not keep the worker from stopping', async () => {
  await scene.produce('hangs', ['1'])
  const called = Promise.withResolvers<void>()
  const { stop, output, committed } = await start(
    'hangs',
    {},
    { write: () => new Promise(() => called.resolve()) },
  )
  await called.promise
  await stop()
  expect(output()).toContain('has not stopped within 1000 ms')
  expect(await committed()).toBe(0)
})

test('a pattern chooses the topics, and a predicate the records of a transform', async () => {
  await scene.produce('shop-a', [null, '1'])
  const { seen, reaches } = await start('some', {
    topics: '',
    'topics.regex': 'shop-.',
    transforms: 'wrap',
    'transforms.wrap.type': 'org.apache.kafka.connect.transforms.HoistField$Value',
    'transforms.wrap.field': 'n',
    'transforms.wrap.predicate': 'gone',
    'transforms.wrap.negate': 'true',
    predicates: 'gone',
    'predicates.gone.type': 'RecordIsTombstone',
  })
  await reaches(2)
  expect(seen.values).toEqual([null, { n: 1 }])
})

test("a built-in sink gets all digits of plain JSON, and a user's sink may accept a rounded number", async () => {
  await scene.produce('digits', ['{"n":1234567.123456789012345678}'])
  const { rest, seen, reaches } = await start('digits', {
    'value.converter': 'JsonConverter',
    'value.converter.allow.lossy.conversions': 'true',
  })
  await reaches(1)
  expect(seen.values).toStrictEqual([{ n: 1234567.123456789 }])
  const file = `${scene.folder}/digits.txt`
  await rest.put('digits-file', { 'connector.class': 'FileStreamSink', topics: 'digits', file })
  await waitUntil(() => existsSync(file) && readFileSync(file).length > 0, 'the file has the record')
  expect(readFileSync(file, 'utf8')).toBe('{n=1234567.123456789012345678}\n')
})

test.each([
  ['current', 2, false],
  ['restored', 1, true],
])(
  'retention behind the last record is no loss for a destination that has it (%s)',
  async (name, offset, isLoss) => {
    await scene.produce(name, ['0', '1'])
    await writeAborted(scene.cluster, { topic: name, partition: 0, value: '2' })
    const first = await start(name, {}, { assigned: async () => [] })
    await first.reaches(4)
    await first.stop()
    await deleteRecords(scene.cluster, [{ topic: name, partition: 0, offset: 4 }])
    await scene.produce(name, ['4'])
    const { reaches, output } = await start(name, {}, { assigned: async ([one]) => [{ ...one!, offset }] })
    await reaches(5)
    expect(output().includes('has removed records')).toBe(isLoss)
  },
)
