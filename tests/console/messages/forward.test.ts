/** Records go to another topic, with real brokers and the real reader process. */
import { deleteRecords } from '../../../client/admin/records.ts'
import { partitionOfKey } from '../../../client/producer/partitioner.ts'
import {
  forwardRecords,
  type ForwardRequest,
  positionsText,
  previewForward,
  type ShownRecord,
} from '../../../console/api/messages.ts'
import { HOSTILE, numbers, Scene, valuesOf } from './scene.ts'

const scene = new Scene()
const preview = (source: ForwardRequest['source'], target: string, keepsPartitions = false) =>
  scene.messages.call(previewForward, { source, target, keepsPartitions })
const valuesIn = async (topic: string) => valuesOf(await scene.messages.search({ topic, limit: 20_000 }))
const counting = (count: number) => numbers(count).map((n) => ({ value: String(n) }))

test('keys, values and headers keep their bytes, and the timestamp is new', async () => {
  const headers = [
    { key: 'é', value: HOSTILE.broken },
    { key: 'é', value: null },
    { key: '', value: '' },
  ]
  const records = [
    { key: HOSTILE.broken, value: HOSTILE.broken, headers },
    { key: '', value: null },
    { value: '' },
  ]
  const topic = await scene.topic(
    {},
    records.map((record) => ({ ...record, timestamp: 1 })),
    { compression: 'gzip' },
  )
  const target = await scene.topic()
  const { forward } = await preview({ topic }, target)
  expect(await scene.messages.call(forwardRecords, forward)).toEqual({
    sent: forward.positions,
    unsure: [],
    unsent: [],
    reason: null,
  })
  const copies = (await scene.messages.search({ topic: target, fromMs: 2 })).hits as ShownRecord[]
  expect(copies.map((copy) => ({ ...copy, timestamp: 1 }))).toEqual(
    (await scene.messages.search({ topic })).hits,
  )
})

test('exactly the hits of the preview are sent, and the account names a deleted one', async () => {
  const [topic, target] = [await scene.topic({}, counting(1000)), await scene.topic()]
  const { forward } = await preview({ topic, expression: '^7+$' }, target)
  await scene.write(topic, [{ value: '7777' }])
  await deleteRecords(scene.cluster, [{ topic, partition: 0, offset: 8 }])
  await expect(scene.messages.call(forwardRecords, { ...forward, topicId: 'former' })).rejects.toMatchObject({
    code: 'changed',
  })
  expect(await scene.messages.call(forwardRecords, forward)).toMatchObject({
    unsent: [[0, 7]],
    reason: expect.stringContaining('deleted'),
  })
  expect(await valuesIn(target)).toEqual(['77', '777'])
})

test('one record goes by its key, or keeps its partition', async () => {
  const own = partitionOfKey('anna', 3)
  const partition = own === 2 ? 1 : 2
  const topic = await scene.topic(
    { partitions: 3 },
    counting(3).map((record) => ({ ...record, key: 'anna', partition })),
  )
  const source = { topic, partition, offset: 1 }
  for (const keeps of [false, true]) {
    const target = await scene.topic({ partitions: 3 })
    await scene.messages.call(forwardRecords, (await preview(source, target, keeps)).forward)
    expect((await scene.messages.search({ topic: target })).hits).toMatchObject([
      { partition: keeps ? partition : own, value: { data: '1' } },
    ])
  }
  await expect(preview(source, await scene.topic(), true)).rejects.toThrow('It has only partition 0.')
  await expect(preview(source, topic)).rejects.toThrow('Choose another topic.')
  await expect(preview(source, 'none')).rejects.toThrow('does not exist')
})

test('beyond the bound, the next preview goes on, and no record is missed or repeated', async () => {
  const [topic, target] = [await scene.topic({}, counting(10_005)), await scene.topic()]
  const first = await preview({ topic }, target)
  const second = await preview({ topic, rest: first.rest! }, target)
  expect(first.remarks).toMatchObject([{ text: expect.stringContaining('the other 5 offsets') }])
  expect([positionsText(second.forward.positions), second.rest]).toEqual(['partition 0: 10000-10004', null])
  for (const { forward } of [first, second]) await scene.messages.call(forwardRecords, forward)
  expect(await valuesIn(target)).toEqual(numbers(10_005).map(String))
})

test('after a refusal half way, the account agrees with the target', async () => {
  const topic = await scene.topic({}, counting(1500).with(700, { value: 'x'.repeat(30_000) }))
  const target = await scene.topic({ configs: { 'max.message.bytes': '20000' } })
  const { forward, remarks } = await preview({ topic }, target)
  expect(remarks).toMatchObject([{ text: expect.stringContaining('1 record above max.message.bytes') }])
  const { sent, unsure, unsent, reason } = await scene.messages.call(forwardRecords, forward)
  expect(reason).toMatch(/^Offset 700 of partition 0 has failed. The record is larger/)
  expect([unsure, unsent[0], unsent.at(-1), sent.length + unsent.length]).toEqual([
    [],
    [0, 700],
    [0, 1499],
    1500,
  ])
  expect(await valuesIn(target)).toEqual(sent.map(([, offset]) => String(offset)))
})

test('a field is found in the dialects of JSON, and a value that is no JSON is reported', async () => {
  const values = ['\uFEFF{"id":1}', '\0\0\0\0"{"id":1}', '{"id":1,"x":[NaN,-Infinity]}', '{"id":2}', null]
  const [topic, target] = [
    await scene.topic(
      {},
      values.map((value) => ({ value })),
    ),
    await scene.topic(),
  ]
  const source = { topic, field: { path: 'id', value: '1' } }
  expect(await preview(source, target)).toMatchObject({ forward: { positions: { length: 3 } }, remarks: [] })
  expect((await scene.messages.search({ topic, text: '"id": 1' })).hits).toHaveLength(3)
  await scene.write(topic, [{ value: '{"id":1,"cut' }])
  expect((await preview(source, target)).remarks).toMatchObject([
    { text: expect.stringContaining('not JSON') },
  ])
})

test('the preview says what a compacted target does', async () => {
  const topic = await scene.topic({}, [{ value: 'no key' }, { key: 'a', value: null }])
  const { forward, remarks } = await preview(
    { topic },
    await scene.topic({ configs: { 'cleanup.policy': 'compact' } }),
  )
  expect(forward.positions).toEqual([[0, 1]])
  expect(remarks.map(({ text }) => text).join(' ')).toMatch(
    /1 tombstone.*even a newer one.*1 record without a key/,
  )
})

test('a record that no broker confirms counts neither as sent nor as unsent', async () => {
  await scene.brokers.start(2)
  const topic = await scene.topic({}, counting(1))
  const target = await scene.topic({ assignment: [[1, 2]], configs: { 'min.insync.replicas': '2' } })
  const { forward } = await preview({ topic }, target)
  await scene.brokers.stop(2)
  expect(await scene.start({ deliveryMs: 100 }).call(forwardRecords, forward)).toMatchObject({
    sent: [],
    unsure: [[0, 0]],
    unsent: [],
  })
})
