/** The mirror's reports stay short and safe, whatever the source has. */
import { checkText, statusText } from '../../../provision/verbs/mirror-text.ts'

test('with 1,000 topics, status shows the troubled ones and each kind of problem', () => {
  const topics = Array.from(
    { length: 1000 },
    (_, lag) =>
      ({ name: `t${lag}`, state: 'copying', partitions: 1, lag, lagMs: 0, isFirstCopy: false }) as const,
  )
  const problems = [
    ...topics.map(({ name }) => ({ kind: 'unreachable', what: name, remedy: 'Wait.' }) as const),
    { kind: 'diverged', topic: 't3', what: 't3 differs.', remedy: 'Copy it again.' } as const,
  ]
  const groups = { count: 1, copiedAtMs: 0, late: [{ group: 'a\n\u001B[31m', why: 'is late.' }] }
  const lines = statusText(
    { source: 'old:9092', sourceSeenAtMs: 0, topics, groups, held: [], problems, remarks: [] },
    3000,
  ).split('\n')
  expect(lines.length).toBeLessThan(50)
  expect(lines.slice(1, 3).join('\n')).toMatch(/^t3 +copying, PROBLEM.*\nt999 /)
  expect(lines).toEqual(
    expect.arrayContaining([
      'Topics: 1000 copying. Their lag is 499,500 offsets.',
      'PROBLEM: t3 differs.',
      '  The group a??[31m is late.',
    ]),
  )
})

test('check prints add-user only for names that it takes', () => {
  const text = checkText({
    topics: [],
    groups: 0,
    acls: 0,
    staysBehind: [],
    neededBytes: 0,
    freeBytes: null,
    bytesPerSecond: null,
    hours: null,
    problems: [],
    remarks: [],
    users: ['shop', 'CN=a,O=b', '--admin'],
  })
  expect(text.match(/-- add-user .*/g)).toEqual(['-- add-user shop'])
  expect(text).toContain('CN=a,O=b')
})
