/** Shows that the checker of copies reports its violations. The logs here are made by hand. */
import { encodeEndMarker } from '../../common/protocol/control-records.ts'
import { BatchView } from '../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { checkCopies, committedIn, type CopiedPartition } from './copies.ts'
import type { Placed } from './history.ts'

/** Values at consecutive offsets. */
const log = (...values: readonly string[]): Placed[] => values.map((value, offset): Placed => [offset, value])

const found = (copied: Omit<CopiedPartition, 'partition'>): string[] =>
  checkCopies({ partition: 'p', ...copied }).map(({ kind, what }) => `${kind}: ${what}`)

test('accepts records copied once each and in order, with gaps between their offsets', () => {
  const committed: Placed[] = [
    [0, 'a'],
    [4, 'b'],
    [5, 'b'],
  ]
  expect(found({ input: log('a', 'b', 'b'), committed, given: [...committed, [0, 'a']] })).toEqual([])
})

test.each<[what: string, copied: Omit<CopiedPartition, 'partition'>, violation: string]>([
  [
    'a record is not copied',
    { input: log('a', 'b'), committed: log('a'), given: log('a') },
    'not copied: b is there 0 times, and not 1 times',
  ],
  [
    'a record is copied twice',
    { input: log('a'), committed: log('a', 'a'), given: log('a', 'a') },
    'copied twice: a is there 2 times, and not 1 times',
  ],
  [
    'copies are out of order',
    { input: log('a', 'b'), committed: log('b', 'a'), given: log('b', 'a') },
    'copied out of order: b at offset 0 is where a is due',
  ],
  [
    'a reader is given what was aborted',
    { input: log('a'), committed: [[1, 'a']], given: log('a', 'a') },
    'not committed: a was given at 0, where undefined is committed',
  ],
  [
    'a reader is not given a copy',
    { input: log('a', 'b'), committed: log('a', 'b'), given: log('a') },
    'unseen: b at offset 1 was never given',
  ],
])('reports a violation when %s', (_what, copied, violation) => {
  expect(found(copied)).toContain(violation)
})

test('reads only the records of committed transactions from a log', () => {
  let end = 0
  const written = (producerId: number, value: string): BatchView =>
    new BatchView(
      encodeBatch([{ timestamp: 1, key: null, value: Buffer.from(value) }], {
        baseOffset: end++,
        producerId,
        producerEpoch: 0,
        baseSequence: 0,
        isTransactional: true,
      }),
    )
  const marker = (producerId: number, isAborted: boolean): BatchView => {
    end += 1
    return new BatchView(
      encodeEndMarker({ producerId, producerEpoch: 0, isAborted, coordinatorEpoch: 0, timestamp: 1 }),
    )
  }
  const batches = [
    written(1, 'first'),
    written(2, 'aborted'),
    written(3, 'open'),
    marker(2, true),
    written(2, 'second'),
    marker(2, false),
    marker(1, false),
  ]
  expect(committedIn(batches)).toEqual([
    { offset: 0, value: 'first' },
    { offset: 4, value: 'second' },
  ])
})
