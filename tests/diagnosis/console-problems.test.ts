import { consoleProblems } from '../../diagnosis/console-problems.ts'

test.each([
  [5_000, []],
  [30_000, ['console-cut-off', 'console-cut-off']],
])('two consoles miss each other, and one has run for %i ms', (upMs, kinds) => {
  const consoles = [1, 2].map((id) => ({
    node: { id, address: `10.0.1.1${id}` },
    down: undefined,
    upMs: id === 1 ? upMs : 3_600_000,
    health: { silentNodes: [3 - id], channels: [] },
  }))
  expect(consoleProblems(consoles).map(({ kind }) => kind)).toEqual(kinds)
})
