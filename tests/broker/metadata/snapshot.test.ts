import {
  BadSnapshotError,
  decodeSnapshot,
  encodeSnapshot,
  isLasting,
} from '../../../broker/metadata/snapshot.ts'

const SNAPSHOT = {
  clusterId: 'S655TMcnTLS_fixbGP-bEg',
  takenAt: '2026-11-22T00:00:00.000Z',
  revision: 12,
  by: 'broker 1',
  entries: [['/config/topics/t', '{"note":"a\\nb"}']],
} as const

test('a snapshot is read as it was written', () => {
  expect(decodeSnapshot(encodeSnapshot(SNAPSHOT))).toEqual(SNAPSHOT)
})

test.each([
  ['one of which a byte was changed', (text: string) => text.replace('broker 1', 'broker 2'), /damaged/],
  ['one that was cut off', (text: string) => text.slice(0, -10), /damaged/],
  ['an empty file', () => '', /empty, or cut off/],
  ['another file', () => '{"name":"brokerkit"}\n{}\n', /not a metadata snapshot/],
  ['a text', () => 'hello\n', /its first line is not a JSON object/],
  [
    'one of a later release',
    (text: string) => text.replace('"version":1', '"version":2'),
    /version 2; the only supported version is 1/,
  ],
])('%s is refused, and the message says why', (_name, change, message) => {
  const bad = change(encodeSnapshot(SNAPSHOT))
  expect(() => decodeSnapshot(bad)).toThrow(message)
  expect(() => decodeSnapshot(bad)).toThrow(BadSnapshotError)
})

test('a snapshot leaves out keys that end with a process', () => {
  expect(
    ['/brokers/ids/1', '/controller', '/store_clients/x', '/brokers/generations/1', '/else'].filter(
      isLasting,
    ),
  ).toEqual([])
  const lasting = [
    '/cluster/id',
    '/controller_epoch',
    '/brokers/topics/t',
    '/brokers/topics/t/partitions/0/state',
  ]
  expect(lasting.filter(isLasting)).toEqual(lasting)
})
