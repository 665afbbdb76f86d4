import { RE2JS } from 're2js'

import { compilePattern, estimatedSize } from '../../../broker/coordinator/patterns.ts'
import * as fc from '../../support/fast-check.ts'

test.each([
  ['a'.repeat(12), 12],
  [String.raw`a\.b[^]x]{3}\pL\p{Greek}(?i)(?:cd){2}`, 12],
  ['((a{10}){10}){10}', 1000],
  [`(${'a'.repeat(900)}){1000}`, 900_000],
  [String.raw`(\Q${'{'.repeat(100)}\E){50}`, 5000],
  ['a{2', 3],
])('estimates the size of %s without compiling it', (pattern, size) => {
  expect(estimatedSize(pattern)).toBe(size)
})

test('never estimates more than the compiled size', () => {
  const pattern = fc.letrec<{ part: string; all: string }>((tie) => ({
    part: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(
        'a',
        '.',
        '[a-z]',
        String.raw`\d`,
        String.raw`\x{41}`,
        String.raw`\x41`,
        String.raw`\pL`,
      ),
      tie('all').map((inner) => `(${inner})`),
      fc.tuple(tie('all'), fc.nat(9)).map(([inner, count]) => `(?:${inner}){1,${count + 1}}`),
    ),
    all: fc.array(tie('part'), { minLength: 1, maxLength: 3 }).map((parts) => parts.join('')),
  })).all
  const property = fc.property(pattern, (text) => estimatedSize(text) <= RE2JS.compile(text).programSize())
  expect(() => fc.assert(property)).not.toThrow()
})

test('refuses an expression whose repetitions make it too large', () => {
  expect(() => compilePattern(`(${'a'.repeat(900)}){1000}`, 'SubscribedTopicRegex')).toThrow('too large')
  expect(compilePattern('orders-[0-9]{1,3}', 'SubscribedTopicRegex')('orders-12')).toBe(true)
})
