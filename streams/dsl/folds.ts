/** Turns the arguments of count, reduce and aggregate into folds. Streams, windows, sessions and tables share them. */
import type { Fold } from '../operators/aggregations.ts'
import { returning, withoutJoinedDigits } from '../operators/user-functions.ts'
import { internal, long } from '../serdes.ts'

export const COUNT: Fold = {
  kind: 'AGGREGATE',
  serde: long,
  commutes: true,
  initial: () => 0,
  add: (count) => (count as number) + 1,
  subtract: (count) => (count as number) - 1,
  merge: (count, other) => (count as number) + (other as number),
}

/** A reducer gets no key, so `Math.max` is one. */
export function reducerOf(given: unknown): Fold['add'] {
  const reduce = withoutJoinedDigits('reduce', returning('reduce', given))
  return (sum, value) => (sum === null ? value : reduce(sum, value))
}

export function reducing(given: unknown): Fold {
  const add = reducerOf(given)
  return { kind: 'REDUCE', initial: () => null, add, merge: add }
}

export function aggregating(initial: unknown, add: unknown): Fold {
  return {
    kind: 'AGGREGATE',
    serde: internal,
    initial: returning('aggregate', initial),
    add: withoutJoinedDigits('aggregate', returning('aggregate', add)),
  }
}

export function mergerOf(merge: unknown): Fold['add'] {
  if (typeof merge !== 'function')
    throw new TypeError(
      'aggregate() of sessions needs a third function, which merges the sums of two sessions.',
    )
  return returning('aggregate', merge)
}
