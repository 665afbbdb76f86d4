import { mirrorProblems, mirrorStatusIn } from '../../diagnosis/mirror-problems.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import { mirrorStatus } from '../support/mirror-status.ts'

const LATE = { lag: 9, lagMs: 600_000 }
const OVERTAKEN = { kind: 'overtaken', topic: 'orders' } as const

test.each([
  ['a short lag', mirrorStatus({ lag: 9, lagMs: 59_000 }), []],
  ['a long lag', mirrorStatus(LATE), ['mirror-behind']],
  ['a first copy', mirrorStatus({ ...LATE, isFirstCopy: true }), []],
  ['the lag at a fail-over', mirrorStatus({ ...LATE, state: 'failed-over' }), []],
  ['a pause', mirrorStatus({ ...LATE, state: 'paused' }), ['notice']],
  ['a silent source', mirrorStatus(LATE, {}), ['mirror-stopped']],
  ['two partitions with one cause', mirrorStatus(LATE, OVERTAKEN, OVERTAKEN), ['mirror-stopped']],
  [
    'lag beside a stopped topic',
    mirrorStatus(LATE, { ...OVERTAKEN, topic: 'b' }),
    ['mirror-stopped', 'mirror-behind'],
  ],
])('each cause gives one problem at most: %s', (_, status, expected) => {
  expect(mirrorProblems(status).map(({ severity, kind }) => severity ?? kind)).toEqual(expected)
})

test("a remedy names the cluster's folder, and the source's words cannot steer a terminal", () => {
  const status = mirrorStatus(
    {},
    { what: 'a\u001B[2J', remedy: 'Type: npm run provision -- mirror resume --recopy' },
  )
  expect(findingsOf(mirrorProblems(status), { kind: 'local', folder: '/b' })).toMatchObject([
    { cause: 'a?[2J', steps: [{ say: 'Type: npm run provision -- --folder /b mirror resume --recopy' }] },
  ])
})

test.each(['', 'null', '{"error":"starting"}', '{"topics":['])('%j is no status', (body) => {
  expect(mirrorStatusIn(body)).toBeNull()
})
