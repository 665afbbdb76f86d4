import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'

import { unifiedDiff } from '../../../provision/operator/unified-diff.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import * as fc from '../../support/fast-check.ts'

const newPath = tempFolder()

test('equal texts have no diff', () => {
  expect(unifiedDiff('a\nb\n', 'a\nb\n')).toEqual([])
})

test('a changed line is shown with three lines of context', () => {
  const lines = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((n) => `line ${n}\n`)
  expect(unifiedDiff(lines.join(''), lines.with(4, 'changed\n').join(''))).toEqual([
    '@@ -2,7 +2,7 @@',
    ' line 2',
    ' line 3',
    ' line 4',
    '-line 5',
    '+changed',
    ' line 6',
    ' line 7',
    ' line 8',
  ])
})

test('a new file is all additions, and an emptied file is all removals', () => {
  expect(unifiedDiff('', 'a\nb\n')).toEqual(['@@ -0,0 +1,2 @@', '+a', '+b'])
  expect(unifiedDiff('a\n', '')).toEqual(['@@ -1 +0,0 @@', '-a'])
})

test('a missing line break at the end is shown', () => {
  expect(unifiedDiff('a\n', 'a')).toEqual(['@@ -1 +1 @@', '-a', '+a (no line break at the end)'])
})

test('patch turns the old text into the new one with the diff', () => {
  const texts = fc
    .array(fc.constantFrom('a', 'b', 'c', 'd'), { maxLength: 24 })
    .map((lines) => lines.map((line) => `${line}\n`).join(''))
  const file = newPath('text')
  const property = fc.property(texts, texts, (before, after) => {
    const hunks = unifiedDiff(before, after)
    if (before === after) return hunks.length === 0
    writeFileSync(file, before)
    const input = `--- ${file}\n+++ ${file}\n${hunks.join('\n')}\n`
    execFileSync('patch', ['--silent', file], { input })
    return readFileSync(file, 'utf8') === after
  })
  expect(() => fc.assert(property, { numRuns: 60 })).not.toThrow()
})
