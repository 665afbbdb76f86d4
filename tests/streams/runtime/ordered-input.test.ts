import { Buffer } from 'node:buffer'

import { OrderedInput } from '../../../streams/runtime/ordered-input.ts'
import { Sorter } from '../../../streams/runtime/sorter.ts'
import { Snapshot } from '../../../streams/runtime/watermarks.ts'
import { text } from '../../../streams/serdes.ts'
import { SpoolRoom } from '../../../streams/state/spool.ts'
import { Input } from '../../../streams/tasks/input.ts'
import { stamped } from '../../../streams/tasks/stamp.ts'

const IDLE = { end: 0, offset: 0, isDrained: true, silentMs: 1000, timeMs: -1, lowMs: -1, dueMs: Infinity }

/** A repartition topic with one record of writer 0. */
function inputWith(topic: string, rank: number, turnMs: number): OrderedInput {
  const source = {
    kind: 'source',
    name: topic,
    children: [],
    topics: [{ name: topic, isRepartition: true }],
    key: text,
    value: text,
  } as const
  const sorter = new Sorter(new SpoolRoom('', Infinity), true, 0, [])
  sorter.add({
    topic,
    partition: 0,
    offset: 0,
    key: null,
    value: Buffer.of(),
    timestamp: turnMs,
    headers: stamped([], turnMs, 0),
  })
  return new OrderedInput(new Input(topic, 0, source, () => {}), rank, true, sorter)
}

function snapshotWith(leftEnd: number, rightEnd: number): Snapshot {
  const survey = new Map([
    ['in', [IDLE, IDLE]],
    ['left', [{ ...IDLE, end: leftEnd }]],
    ['right', [{ ...IDLE, end: rightEnd }]],
  ])
  return new Snapshot(survey, survey, {
    feeders: new Map([
      ['in', []],
      ['left', ['in']],
    ]),
    idleMs: 1000,
    quietMs: undefined,
  })
}

test('a paused input never reaches a newer snapshot, and still lets earlier records and the time pass', () => {
  const [left, right] = [inputWith('left', 0, 100), inputWith('right', 1, 50)]
  left.learn(snapshotWith(1, 0), [left, right], 10)
  left.learn(snapshotWith(5000, 1), [left, right], 40)
  left.reach(1)
  expect([left.holding(right, 50), left.commonMs]).toEqual([undefined, 40])
})
