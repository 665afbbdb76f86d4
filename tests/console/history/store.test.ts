import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { Minutes } from '../../../console/history/minutes.ts'
import { Recent } from '../../../console/history/recent.ts'
import { keyOf, Sampler } from '../../../console/history/series.ts'
import { HistoryStore, type Line } from '../../../console/history/store.ts'
import { madeGroup, madeSnapshot, madeTopic } from '../../support/made-snapshots.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const temp = tempFolder()
const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000]
const A: Line = { keys: ['a'], combine: 'sum' }

function scene() {
  const [clock, folder, { logger, lines }] = [
    new ManualClock(500_000 * HOUR_MS - 2 * MINUTE_MS),
    temp('state'),
    recordingLogger(),
  ]
  return {
    clock,
    lines,
    file: path.join(folder, 'history.sqlite'),
    open: () => new HistoryStore({ clock, logger }, folder),
    /** One minute for each value. */
    sample(this: void, store: HistoryStore, ...values: number[]): void {
      for (const value of values) {
        for (let slot = 0; slot < 12; slot++) {
          store.add([
            ['a', value + (slot % 2 === 0 ? 1 : -1)],
            ['b', 5],
          ])
          clock.advance(5000)
        }
      }
    },
  }
}

test('minutes survive a restart, and the time without a console is a gap', async () => {
  const { clock, lines, open, sample } = scene()
  const first = open()
  sample(first, 1, 2, 30)
  await first.stop()
  clock.advance(MINUTE_MS)
  const second = open()
  sample(second, 40)
  const both = await second.read(
    [A, { keys: ['a', 'b'], combine: 'max' }, { keys: [], combine: 'sum' }],
    2 * HOUR_MS,
  )
  expect(both).toMatchObject({ fromMs: clock.now() - 2 * HOUR_MS, stepMs: MINUTE_MS })
  expect(both.values.map((line) => line.slice(-6))).toEqual([
    [null, 1, 2, 30, null, 40],
    [null, 5, 5, 30, null, 40],
    Array(6).fill(null),
  ])
  const fine = await second.read([A], 3 * MINUTE_MS)
  expect(fine.values[0]).toEqual([
    ...Array(12).fill(30),
    ...Array(12).fill(null),
    ...Array.from({ length: 6 }, () => [41, 39]).flat(),
  ])
  const week = await second.read([A], Infinity)
  expect([week.values[0]!.length, week.stepMs]).toEqual([720, 14 * MINUTE_MS])
  await second.stop()
  expect(lines).toEqual([])
})

test.each([
  ['a damaged file', (file: string) => writeFileSync(file, Buffer.alloc(9000, 'no database')), () => {}],
  [
    'a file that cannot be written',
    (file: string) => mkdirSync(file),
    (file: string) => rmSync(file, { recursive: true }),
  ],
])('%s gets one warning, and the next write has the same minutes', async (_, damage, mend) => {
  const { file, lines, open, sample } = scene()
  mkdirSync(path.dirname(file))
  damage(file)
  const store = open()
  sample(store, 1, 2, 3, 4, 5, 6)
  await waitUntil(() => lines.length > 0, 'a warning')
  expect((await store.read([A], 10_000)).values).toEqual([[7, 5]])
  mend(file)
  await store.stop()
  const next = open()
  expect((await next.read([A], 2 * HOUR_MS)).values[0]!.slice(-6)).toEqual([1, 2, 3, 4, 5, 6])
  await next.stop()
  expect(lines).toMatchObject([{ level: 'warn', fields: { file } }])
})

test('the file keeps a week, and drops its oldest hours to stay within its size', () => {
  const hoursIn = (minutes: Minutes): number[] =>
    [...minutes.read({ lines: [A], from: 0, count: 200 * 60 })[0]!].flatMap((value, at) =>
      value === 0 ? at / 60 : [],
    )
  const write = (minutes: Minutes, hour: number): void =>
    minutes.write({
      keys: ['a', ...'bcdefghijklmnopqrst'.split('')],
      from: hour * 60,
      values: Float32Array.from({ length: 20 * 60 }, (_, at) => at),
    })
  const roomy = new Minutes(temp('roomy.sqlite'), 10_000_000)
  for (const hour of [0, 2, 170]) write(roomy, hour)
  expect(hoursIn(roomy)).toEqual([2, 170])
  const file = temp('tight.sqlite')
  const tight = new Minutes(file, 250_000)
  for (let hour = 0; hour < 60; hour++) write(tight, hour)
  const hours = hoursIn(tight)
  expect(statSync(file).size).toBeLessThanOrEqual(250_000)
  expect(hours.length).toBeGreaterThan(25)
  expect(hours).toEqual(Array.from(hours, (_, index) => 60 - hours.length + index))
  expect(hours[0]).toBeGreaterThan(0)
})

test('memory has a bounded number of series, no value of an earlier hour, and follows a clock that is set back', () => {
  const recent = new Recent(2)
  recent.add(1000, [
    ['a', 1],
    ['b', 2],
    ['c', 3],
  ])
  expect(recent.keys).toEqual(['a', 'b'])
  recent.add(1001, [
    ['c', 3],
    ['a', 1],
  ])
  expect(recent.keys).toEqual(['a', 'c'])
  recent.add(1722, [['a', 9]])
  expect([...recent.read(['a'], 'sum', 1720, 3)]).toEqual([NaN, NaN, 9])
  recent.add(10, [['a', 4]])
  expect([...recent.read(['a'], 'sum', 9, 2)]).toEqual([NaN, 4])
})

test('of too many series, the largest topics and the groups that had the largest lag stay', () => {
  const sampler = new Sampler(9)
  const topics = [madeTopic('small', { bytes: [1] }), madeTopic('large', { bytes: [9] })]
  const keysWith = (lag: number): string[] =>
    sampler
      .samplesOf(madeSnapshot(topics, [madeGroup('calm', ['large', 1]), madeGroup('wild', ['large', lag])]))
      .slice(5)
      .map(([key]) => key)
  const wanted = [
    ...(['recordsRate', 'bytes'] as const).map((what) => keyOf({ of: 'topic', name: 'large', what })),
    ...(['lag', 'lagSeconds'] as const).map((what) =>
      keyOf({ of: 'group', id: 'wild', topic: 'large', what }),
    ),
  ]
  expect([keysWith(90), keysWith(0)]).toEqual([wanted, wanted])
})
