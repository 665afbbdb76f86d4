import { inspect } from 'node:util'

import type { ConsumedRecord } from '../../../client/api.ts'
import { observe, Progress } from '../../../client/consumer/progress.ts'

function plain(): ConsumedRecord[] {
  return Array.from({ length: 15 }, (_, index) => ({
    topic: 'orders',
    partition: Math.floor(index / 5),
    offset: index % 5,
    timestamp: 0,
    timestampType: 'CreateTime',
    leaderEpoch: 0,
    key: null,
    value: Buffer.from('x'),
    headers: [],
  }))
}

function observed(): [ConsumedRecord[], Progress] {
  const [records, progress] = [plain(), new Progress()]
  observe(records, progress)
  return [records, progress]
}

test.each<[string, (records: ConsumedRecord[]) => unknown]>([
  ['compared', (records) => records],
  ['numbered', (records) => [...records.entries()]],
  ['printed', (records) => inspect(records)],
  ['written as JSON', (records) => JSON.stringify(records)],
  ['sent to a worker', (records) => structuredClone(records)],
  ['changed', (records) => records.map((record) => Object.assign(record, { value: null }))],
  ['frozen', (records) => Object.freeze(records).map(Object.freeze)],
])('observed records can be %s', (_, use) => {
  const [records, progress] = observed()
  expect(use(records)).toStrictEqual(use(plain()))
  expect(progress.unfinished).toBe(0)
})

test('each partition must be read to its end', () => {
  const [records, progress] = observed()
  JSON.stringify(records.toSpliced(9, 1))
  expect(progress.unfinished).toBe(1)
})

test('map keeps a promise that has members of its own', () => {
  const promise = Object.assign(Promise.resolve(), { cancel() {} })
  expect(observed()[0].map(() => promise)[0]).toBe(promise)
})
