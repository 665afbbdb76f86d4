import { runProgram } from '../../support/run-program.ts'

const SOURCE = new URL('../../../provision/verbs/restore-time.ts', import.meta.url).href

const CASES = [
  [
    'Etc/GMT+12',
    '2026-12-31T11:42Z',
    '11:33Z',
    '2026-12-31T11:33:00.000Z (2026-12-30 23:33:00 local time), 9 min',
  ],
  ['Etc/GMT-14', '2026-12-31T11:42Z', '11:33Z', '--at is 2026-12-31T11:33'],
  ['America/Los_Angeles', '2026-12-31T00:10Z', '23:50Z', '--at is 2026-12-30T23:50'],
  ['UTC', '2026-12-30T23:00Z', '7:30+09', '--at is 2026-12-30T22:30'],
  ['UTC', '2026-12-31T11:42Z', '11:50Z', 'in the future'],
  ['UTC', '2026-12-31T11:42Z', '9:02 pm', 'Write 14:02'],
  ['Europe/Berlin', '2026-12-31T11:42Z', '9:02', '--at is 2026-12-31T08:02'],
  ['Europe/Berlin', '2026-12-31T11:42Z', '2026-12-31 11:33:00+00', '--at is 2026-12-31T11:33'],
  ['Europe/Berlin', '2026-10-25T11:42Z', '02:30', 'For the second one: --at 2026-10-25T01:30'],
] as const

// A test cannot change the time zone of its own process.
test('--at means the right day in every time zone', async () => {
  const script = `
    import { describeTime, pastTime } from ${JSON.stringify(SOURCE)}
    for (const [zone, now, text] of ${JSON.stringify(CASES)}) {
      process.env.TZ = zone
      try {
        console.log(describeTime(pastTime(text, Date.parse(now)), Date.parse(now)))
      } catch (error) {
        console.log(error.message)
      }
    }`
  const printed = await runProgram(process.execPath, ['--input-type=module', '-e', script], {
    timeoutMs: 60_000,
  })
  expect(printed.trim().split('\n')).toEqual(CASES.map((each) => expect.stringContaining(each[3])))
}, 60_000)
