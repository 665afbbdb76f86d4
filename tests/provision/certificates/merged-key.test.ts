/** Which versions a master key has if its places disagree. A letter stands for a version, and the first one wraps. */
import { mergedKey } from '../../../provision/certificates/merged-key.ts'

const file = (letters: string) => new Map(letters.split('').map((letter) => [letter, Buffer.from(letter)]))

test.each<[string, string[], string[], string, string, string]>([
  ['a rotation that has reached one host', ['ab', 'a', 'a'], [], 'ab', 'ab', ''],
  ['a rotation that most hosts have finished', ['ab', 'ba', 'ba'], [], '', 'ba', ''],
  ['a tie between two hosts', ['ab', 'ba'], [], 'ba', 'ba', ''],
  ['a checkout from the middle of a rotation', ['ba', 'ba'], [], 'ab', 'ba', ''],
  ['a host with another key of that name', ['x', 'a', 'a'], [], 'x', 'ax', ''],
  ['a node that comes back with a retired version', ['b', 'b'], ['a'], '', 'b', 'a'],
  ['a stale checkout after destroy', [], ['b', 'b'], 'a', 'b', 'a'],
  ['hosts without the key', [], [], 'ba', 'ba', ''],
])('%s', (_case, inUse, left, here, wanted, wantedSpare) => {
  const places = { inUse: inUse.map(file), left: left.map(file), here: file(here), retired: file('') }
  const { versions, spare } = mergedKey(places, new Set())
  expect([[...versions.keys()].join(''), [...spare.keys()].join('')]).toEqual([wanted, wantedSpare])
})
