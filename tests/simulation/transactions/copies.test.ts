/** Shows that the checker of copies reports its violations. The histories here are made by hand. */
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { BatchView } from '../../../common/protocol/record-batch.ts'
import { encodeEndMarker } from '../../../common/protocol/control-records.ts'
import { Story } from '../story.ts'
import { World } from '../world.ts'
import { committedRecords } from './committed-reads.ts'
import { Copies, copyOf } from './copies.ts'

let story: Story
let copies: Copies

beforeEach(() => {
  story = new Story(new World(1))
  copies = new Copies(story)
})

/** The violations, without the time at which each was found. */
const found = (): string[] => story.violations.map((violation) => violation.replace(/^at [\d.]+ s: /, ''))

const OWN = { number: 1, takenOver: 1 }

/** A transaction that copies records of one partition, each to the given output partition. */
function transaction(name: string, copied: readonly (readonly [offset: number, to: number])[]): string[] {
  const values = copied.map(([offset]) => copyOf(0, offset, name))
  copies.writes(name, values)
  return values
}

test('accepts records copied once each, whatever the outcome of unanswered transactions', () => {
  copies.tookOver('t', 1)
  const [zero, one] = transaction('t.1.1', [
    [0, 0],
    [1, 1],
  ]) as [string, string]
  copies.committed('t.1.1', OWN)
  transaction('t.1.2', [[2, 0]])
  copies.aborted('t.1.2')
  const [two] = transaction('t.1.3', [[2, 0]]) as [string]
  transaction('t.1.4', [[3, 0]])
  copies.read(0, 0, zero)
  copies.read(1, 0, one)
  copies.read(0, 5, two)
  copies.read(0, 5, two)
  copies.checkEnd([3])
  expect(found()).toEqual([])
  expect(copies.copied).toBe(3)
})

test.each<[what: string, happens: () => void, violation: string]>([
  ['a record is not copied', () => copies.checkEnd([1]), 'copies: 0:0 is not there'],
  [
    'a record is copied twice',
    () => {
      copies.read(0, 0, transaction('a', [[0, 0]])[0]!)
      copies.read(0, 1, transaction('b', [[0, 0]])[0]!)
    },
    'copies: 0:0 is there twice, at 0-0 (a) and 0-1 (b)',
  ],
  [
    'what an aborted transaction wrote is read',
    () => {
      const [value] = transaction('a', [[0, 0]]) as [string]
      copies.aborted('a')
      copies.read(0, 0, value)
    },
    'copies: 0:0 a of an aborted transaction was read, at 0-0 (a)',
  ],
  [
    'a transaction is torn',
    () => {
      const [value] = transaction('a', [
        [0, 0],
        [1, 1],
      ])
      copies.read(0, 0, value!)
      copies.checkEnd([])
    },
    'copies: a is torn: of 0:0 a, 0:1 a there is no 0:1 a',
  ],
  [
    'a committed transaction is not there',
    () => {
      transaction('a', [[0, 0]])
      copies.committed('a', OWN)
      copies.checkEnd([])
    },
    'copies: a is committed, and 0:0 a is not there',
  ],
  [
    'a fenced producer commits',
    () => copies.committed('a', { number: 1, takenOver: 2 }),
    'copies: a was committed, although its producer was fenced before it asked',
  ],
  [
    'copies are out of order',
    () => {
      const values = transaction('a', [
        [1, 0],
        [0, 0],
      ])
      for (const [offset, value] of values.entries()) copies.read(0, offset, value)
      copies.checkEnd([])
    },
    'copies: 0:0 a at offset 1 is behind 0:1',
  ],
  [
    'an offset has two values',
    () => {
      const values = transaction('a', [
        [0, 0],
        [1, 0],
      ])
      for (const value of values) copies.read(0, 0, value)
    },
    'copies: offset 0 of 0 is 0:1 a, was 0:0 a',
  ],
])('reports a violation when %s', (_what, happens, violation) => {
  happens()
  expect(found()).toContain(violation)
})

describe('a read_committed consumer', () => {
  const [anna, bert] = [
    { producerId: 7, producerEpoch: 0 },
    { producerId: 8, producerEpoch: 0 },
  ]
  let end: number

  beforeEach(() => {
    end = 0
  })

  function written(value: string, producer?: typeof anna): BatchView {
    const records = [{ timestamp: 1, key: null, value: Buffer.from(value) }]
    const sequence = producer && { ...producer, baseSequence: 0, isTransactional: true }
    return new BatchView(encodeBatch(records, { baseOffset: end++, ...sequence }))
  }

  function marker(isAborted: boolean, producer: typeof anna): BatchView {
    const bytes = encodeEndMarker({ ...producer, isAborted, coordinatorEpoch: 0, timestamp: 1 })
    bytes.writeBigInt64BE(BigInt(end++))
    return new BatchView(bytes)
  }

  test('gets no control records and no records of aborted transactions', () => {
    const batches = [
      written('a0', anna),
      written('b0', bert),
      written('plain'),
      marker(true, anna),
      written('a1', anna),
      marker(false, bert),
      marker(false, anna),
    ]
    const abortedTransactions = [{ producerId: 7, firstOffset: 0 }]
    expect([...committedRecords({ batches, abortedTransactions })]).toEqual([
      [1, 'b0'],
      [2, 'plain'],
      [4, 'a1'],
    ])
  })
})
