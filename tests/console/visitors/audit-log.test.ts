import { appendFileSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'

import { silentLogger } from '../../../common/runtime/logger.ts'
import type { Context } from '../../../console/parts.ts'
import { AUDIT_FILE, AuditLog } from '../../../console/visitors/audit-log.ts'
import type { AuditLine } from '../../../provision/hosts/audit.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const ENTRY = {
  who: 'ann',
  from: '10.0.0.7',
  action: 'topic.delete',
  target: 'orders',
  outcome: 'done',
} as const

function scene() {
  const [stateFolder, clock] = [newPath('state'), new ManualClock()]
  mkdirSync(stateFolder)
  const open = () =>
    new AuditLog({ settings: { stateFolder }, clock, logger: silentLogger } as unknown as Context)
  return { stateFolder, clock, open, log: open(), file: path.join(stateFolder, AUDIT_FILE) }
}

test("a line has the fields of the hosts' audit log, in a file that only the console reads", async () => {
  const { log, file } = scene()
  log.record('a', { ...ENTRY, outcome: 'failed', message: 'no' })
  await log.stop()
  const line: AuditLine = {
    when: '2023-11-14T22:13:20.000Z',
    who: 'ann',
    pid: process.pid,
    verb: 'topic.delete',
    outcome: 'failed',
    changes: ['orders'],
    error: 'no',
  }
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({ ...line, from: '10.0.0.7' })
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

test('half a line from a crash costs no other line', async () => {
  const { log, open, file } = scene()
  log.record('a', ENTRY)
  await log.stop()
  appendFileSync(file, '{"when":"20')
  const next = open()
  next.record('a', { ...ENTRY, target: 'later' })
  expect((await next.list()).map(({ target }) => target)).toEqual(['later', 'orders'])
})

test('the log has two files of bounded size, and lists across both', async () => {
  const { log, stateFolder } = scene()
  const long = 'x'.repeat(20_000)
  for (let at = 1; at <= 300; at += 1)
    log.record('a', { ...ENTRY, target: String(at), before: long, after: long })
  const targets = (await log.list()).map(({ target }) => Number(target))
  expect(targets).toEqual(Array.from(targets, (_, index) => 300 - index))
  expect(targets.length).toBeGreaterThan(130)
  expect(
    readdirSync(stateFolder).map((name) => [name, statSync(path.join(stateFolder, name)).size < 4.3e6]),
  ).toEqual([
    ['audit.log', true],
    ['audit.log.1', true],
  ])
})

test('a flood of refusals from one address is cut, but no change and no other address', async () => {
  const { log, clock } = scene()
  const refused = { ...ENTRY, outcome: 'refused' } as const
  for (let at = 0; at < 200; at += 1) log.record('a', refused)
  log.record('a', ENTRY)
  log.record('b', refused)
  clock.advance(60_000)
  log.record('a', refused)
  expect(await log.list()).toHaveLength(123)
})

test('only a bounded number of lines waits for the disk', async () => {
  const { log } = scene()
  const long = 'x'.repeat(20_000)
  for (let at = 1; at <= 700; at += 1)
    log.record('a', { ...ENTRY, target: String(at), before: long, after: long })
  expect(Number((await log.list())[0]!.target)).toBeLessThan(600)
  log.record('a', ENTRY)
  expect((await log.list())[0]).toMatchObject(ENTRY)
})
