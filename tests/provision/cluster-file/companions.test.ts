/** What follows from the descriptions of the companions, without a host. */
import { parseClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { COMPANIONS, desiredIn } from '../../../provision/cluster-file/companions/list.ts'
import {
  SYSTEM_MEMORY_MIB,
  memoryText,
  nodeMemory,
} from '../../../provision/cluster-file/companions/memory.ts'
import { BUNDLE_ITEMS } from '../../../provision/watch/bundle-items.ts'

/** A machine with 8 GiB reports this much, or more. */
const EIGHT_GIB = 7600
const fileWith = (keys: object) =>
  parseClusterFile(
    JSON.stringify({ name: 'demo', nodes: [{ id: 1, address: '10.0.1.11' }], ...keys }),
    '/demo/cluster.yaml',
  )
const everything = fileWith(Object.assign({}, ...COMPANIONS.map(({ keys }) => keys)) as object)

test('the defaults fit 8 GiB with every service on', () => {
  expect(desiredIn(everything)).toHaveLength(COMPANIONS.length)
  expect(nodeMemory(everything).memoryMiB + SYSTEM_MEMORY_MIB).toBeLessThan(EIGHT_GIB)
})

test('the sum names each part, and a large worker counts', () => {
  expect(memoryText(nodeMemory(fileWith({ connect: { memoryMiB: 4096 } })))).toBe(
    'a node needs 9728 MiB (system 1024, broker 5120, quorum 1024, console 512, connect 4096, less 2048 of page cache that the broker can spare)',
  )
})

test.each([512, 1000, 5120, 60_000])(
  'brokers with %d MiB need 1 GiB more, and at most 2 GiB more with Connect',
  (memoryMiB) => {
    expect(nodeMemory(fileWith({ broker: { memoryMiB } })).memoryMiB).toBe(memoryMiB + 1024)
    expect(nodeMemory(fileWith({ broker: { memoryMiB }, connect: {} })).memoryMiB).toBeLessThanOrEqual(
      memoryMiB + 2048,
    )
  },
)

test.each([
  [9405, 'traffic between the consoles'],
  [9404, "the brokers' metrics"],
  [2379, 'the quorum'],
])('a service cannot take port %d', (port, holder) => {
  expect(() => fileWith({ connect: { port }, monitoring: { from: ['10.0.0.0/24'] } })).toThrow(
    `connect.port: ${port} is for ${holder}`,
  )
})

test("a bundle has the worker's unit, but neither its log nor its settings", () => {
  expect(BUNDLE_ITEMS.map(({ file }) => file).filter((file) => /connect|worker/.test(file))).toEqual([
    'connect.service',
  ])
})
