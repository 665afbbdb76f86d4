/** A store with a tiny cache and a real file, held against a Map, with crashes between any two steps. */
import { readFileSync, writeFileSync } from 'node:fs'

import { unpack } from '../../../streams/packed.ts'
import { Memory } from '../../../streams/state/memory.ts'
import type { RowStore } from '../../../streams/state/row-store.ts'
import type { Change } from '../../../streams/state/state-file.ts'
import { TaskState } from '../../../streams/state/task-state.ts'
import type { Row, StorePlan } from '../../../streams/topology/plan.ts'
import * as fc from '../../support/fast-check.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const PLAN: StorePlan = {
  name: 'store',
  isNamed: true,
  shape: 'rows',
  query: {} as never,
  timeOf: ({ timestamp }) => timestamp,
}
const newPath = tempFolder()
const byKey = (a: Row, b: Row): number => (a.key < b.key ? -1 : 1)

function open(path: string, memory: Memory, changelog: Change[] = []): [TaskState, RowStore] {
  const state = new TaskState(path, 'task 0_0', [PLAN], memory)
  const store = state.stores[0]!
  for (const { key, value, timestamp } of changelog.slice(store.table.position.offsets[0]))
    store.restore(unpack(key), value === null ? null : unpack(value), timestamp)
  store.belongTo({
    holdsUpdates: true,
    place: () => undefined,
    admit() {},
    log: (_, changes) =>
      (store.table.position.offsets[0] = changelog.push(...changes.map((change) => ({ ...change })))),
    passOn: (_, listener, update) => listener(update),
  })
  return [state, store]
}

test('reads, scans and held updates equal the model, and a crash leaves exactly the committed rows', async () => {
  const bytes = fc.string({ unit: fc.constantFrom('\0', 'a', '\xff'), maxLength: 3 })
  const kind = fc.constantFrom(
    'put',
    'put',
    'put',
    'put',
    'delete',
    'get',
    'scan',
    'query',
    'shed',
    'flush',
    'commit',
    'checkpoint',
    'crash',
  )
  const steps = fc.array(fc.tuple(kind, bytes, bytes, fc.nat(5)), { minLength: 80, maxLength: 150 })
  await fc.assert(
    fc.property(steps, fc.boolean(), (steps, holds) => {
      const [path, memory, changelog] = [newPath('state.sqlite'), new Memory(2000), [] as Change[]]
      let [model, downstream] = [new Map<string, Row>(), new Map<string, Row>()]
      let committed = { rows: [...model], length: 0 }
      const start = (): [TaskState, RowStore] => {
        changelog.length = committed.length
        ;[model, downstream] = [new Map(committed.rows), new Map(committed.rows)]
        const opened = open(path, memory, changelog)
        opened[0].markCommitted()
        if (holds)
          opened[1].hold(({ key, row, former }) => {
            expect(former).toEqual(downstream.get(key))
            if (row === undefined) downstream.delete(key)
            else downstream.set(key, row)
          })
        return opened
      }
      let [state, store] = start()
      for (const [kind, key, value, timestamp] of steps) {
        if (kind === 'put') model.set(key, { key, value, timestamp })
        if (kind === 'delete') model.delete(key)
        if (kind === 'put' || kind === 'delete') store.put(key, kind === 'put' ? value : null, timestamp)
        if (kind === 'get') expect(store.get(key)).toEqual(model.get(key))
        if (kind === 'shed') memory.shed()
        if (kind === 'scan') {
          const rows = [...model.values()].sort(byKey)
          expect([...store.range(key, value)]).toEqual(
            rows.filter((row) => row.key >= key && row.key <= value),
          )
          expect([...store.between(timestamp, 4)]).toEqual(
            rows
              .filter((row) => row.timestamp >= timestamp && row.timestamp <= 4)
              .sort((a, b) => a.timestamp - b.timestamp),
          )
        }
        if (kind === 'query') {
          expect(store.committed.get(key)).toEqual(new Map(committed.rows).get(key))
          const rows = committed.rows.map(([, row]) => row).sort(byKey)
          expect([...store.committed.range(key, value)]).toEqual(
            rows.filter((row) => row.key >= key && row.key <= value),
          )
          expect([...store.committed.range()]).toEqual(rows)
        }
        if (kind === 'flush' || kind === 'commit' || kind === 'checkpoint') {
          store.flush()
          if (holds) expect(downstream).toEqual(model)
          if (kind !== 'flush') committed = { rows: [...model], length: changelog.length }
          if (kind !== 'flush') state.markCommitted()
          if (kind === 'checkpoint') state.checkpoint()
        }
        if (kind === 'crash') {
          state.close()
          ;[state, store] = start()
        }
      }
      expect([...store.range()]).toEqual([...model.values()].sort(byKey))
      state.close()
      expect(memory.usedBytes).toBe(0)
    }),
    { numRuns: 30 },
  )
})

test('a store that follows its changelog equals the model, whenever it is read or saved', async () => {
  const key = fc.string({ unit: fc.constantFrom('\0', 'a', '\xff'), maxLength: 3 })
  const kind = fc.constantFrom('restore', 'restore', 'restore', 'restore', 'delete', 'get', 'scan', 'shed')
  const steps = fc.array(fc.tuple(kind, key, fc.constantFrom(0, 1, 7000, 20_000)), {
    minLength: 100,
    maxLength: 200,
  })
  await fc.assert(
    fc.property(steps, (steps) => {
      const [memory, model] = [new Memory(1_000_000), new Map<string, Row>()]
      const [state, store] = open(':memory:', memory)
      for (const [timestamp, [kind, key, size]] of steps.entries()) {
        const value = String.fromCharCode(timestamp).repeat(size)
        if (kind === 'restore') model.set(key, { key, value, timestamp })
        if (kind === 'delete') model.delete(key)
        if (kind === 'restore' || kind === 'delete')
          store.restore(unpack(key), kind === 'restore' ? unpack(value) : null, timestamp)
        if (kind === 'get') expect(store.get(key)).toEqual(model.get(key))
        if (kind === 'scan') expect([...store.range()]).toEqual([...model.values()].sort(byKey))
        if (kind === 'shed') memory.shed()
      }
      state.close()
      expect(memory.usedBytes).toBe(0)
    }),
    { numRuns: 30 },
  )
})

test('one call that writes many rows stays within the memory limit', () => {
  const memory = new Memory(100_000)
  const [, store] = open(':memory:', memory)
  for (let count = 0; count < 2000; count++) store.put(String(count), 'x'.repeat(100), 0)
  expect(memory.usedBytes).toBeLessThan(100_000)
  expect([...store.range()]).toHaveLength(2000)
})

test('a scan leaves out a row that was deleted meanwhile', () => {
  const [, store] = open(':memory:', new Memory(100_000))
  for (const key of 'abc') store.put(key, '', 0)
  expect(Array.from(store.range(), ({ key }) => (store.put('b', null, 0), key))).toEqual(['a', 'c'])
})

test('expired rows vanish at once, and leave the file at the next checkpoint', () => {
  const [state, store] = open(':memory:', new Memory(100_000))
  for (const time of [1, 2]) store.put(String(time), '', time)
  store.expire(2)
  expect([store.get('1'), ...store.range()]).toMatchObject([undefined, { key: '2' }])
  state.checkpoint()
  expect(store.table.byKey('', undefined, 9)).toMatchObject([{ key: '2' }])
})

test('after a failure that a query has swallowed, the file takes and commits nothing more', () => {
  const path = newPath('state.sqlite')
  const [first, written] = open(path, new Memory(100_000))
  written.put('key', 'apple', 0)
  first.checkpoint()
  first.close()
  writeFileSync(path, readFileSync(path, 'latin1').replace('apple', 'ample'), 'latin1')
  const [state, store] = open(path, new Memory(100_000))
  for (const use of [() => store.get('key'), () => store.get('other'), () => state.checkpoint()])
    expect(use).toThrow('is damaged')
  state.close()
})
