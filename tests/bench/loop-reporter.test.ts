import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { REPORTS_TURNS, turnsIn } from '../support/longest-turn.ts'

/** Fills its stderr, takes one long turn, and then writes a line to stdout. */
const PROGRAM = `
  process.stderr.write('x'.repeat(10_000_000) + '\\n')
  setImmediate(() => {
    process.emit('SIGUSR2')
    setImmediate(() => console.log('done'))
  })`

test('a process goes on while nobody reads its report, and the report arrives later', async () => {
  const child = spawn(process.execPath, [...REPORTS_TURNS, '--eval', PROGRAM])
  const exited = once(child, 'exit')
  await Promise.race([once(child.stdout, 'data'), exited])
  const report = await text(child.stderr)
  expect(await exited).toEqual([0, null])
  expect(turnsIn(report.slice(report.indexOf('busy\n')))).not.toEqual([])
})
