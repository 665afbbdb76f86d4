import { eligibleAfter, type EligibleOptions } from '../../../broker/metadata/eligible-replicas.ts'
import type { PartitionImage } from '../../../broker/metadata/image.ts'

const state = (isr: readonly number[], eligible: readonly [number, number][] = []): PartitionImage => ({
  index: 0,
  replicas: [1, 2, 3],
  addingReplicas: [],
  removingReplicas: [],
  leader: 1,
  leaderEpoch: 5,
  isr,
  stateRevision: 100,
  isrRevision: 90,
  eligible: new Map(eligible),
})

const options = (min: number, mayBeDead = false): EligibleOptions => ({
  replicas: [1, 2, 3],
  areEnough: (isr) => isr.length >= min,
  mayBeDead,
})

test.each([
  // what happens                        before                       in sync then   eligible then
  ['enough are left', state([1, 2, 3]), [1, 2], []],
  ['too few are left', state([1, 2]), [1], [[2, 90]]],
  [
    'two leave at once',
    state([1, 2, 3]),
    [1],
    [
      [2, 90],
      [3, 90],
    ],
  ],
  [
    'another one leaves',
    state([1, 2], [[3, 80]]),
    [1],
    [
      [3, 80],
      [2, 90],
    ],
  ],
  [
    'an eligible one comes back, and enough are in sync',
    state(
      [1],
      [
        [2, 80],
        [3, 80],
      ],
    ),
    [1, 2],
    [],
  ],
] as const)('decides which replicas are eligible when %s', (_what, before, isr, expected) => {
  const next = { leader: 1, leaderEpoch: 5, isr }
  expect([...eligibleAfter(before, next, options(2))]).toEqual(expected)
})

test('replicas stay eligible while the partition has no leader', () => {
  const next = { leader: -1, leaderEpoch: 6, isr: [1] }
  expect([...eligibleAfter(state([1], [[2, 80]]), next, options(1))]).toEqual([[2, 80]])
})

test('a replica that is removed from the partition is no longer eligible', () => {
  const next = { leader: 1, leaderEpoch: 5, isr: [1] }
  expect([...eligibleAfter(state([1, 2], [[3, 80]]), next, { ...options(2), replicas: [1, 2] })]).toEqual([
    [2, 90],
  ])
})

test('after a power cut, a removed replica stays eligible until the leader writes a state itself', () => {
  const next = { leader: 1, leaderEpoch: 5, isr: [1, 2] }
  expect([...eligibleAfter(state([1, 2, 3]), next, options(2, true))]).toEqual([[3, 90]])
  expect([...eligibleAfter(state([1, 2], [[3, 90]]), next, options(2))]).toEqual([])
})
