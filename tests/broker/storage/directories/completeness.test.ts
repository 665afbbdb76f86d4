/** Since when a log directory counts as complete: after a kill, a clean stop, and a reboot. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { bootIdOfMachine, Completeness } from '../../../../broker/storage/directories/completeness.ts'
import { nodeFiles } from '../../../../broker/storage/files.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'completeness-'))
})
afterEach(() => rmSync(directory, { recursive: true }))

const open = (bootId: string | undefined, stoppedCleanly = false): Completeness =>
  new Completeness({ files: nodeFiles, directory, bootId, stoppedCleanly })

test('a new directory does not count as complete', () => {
  expect(open('boot 1').since).toBeUndefined()
})

test('a directory stays complete when the process is killed', async () => {
  await open('boot 1').confirm(7)
  expect(open('boot 1').since).toBe(7)
  await open('boot 1').confirm(12)
  expect(open('boot 1').since).toBe(7)
})

test('a reboot makes a directory incomplete until the broker confirms it again', async () => {
  await open('boot 1').confirm(7)
  expect(open('boot 2').since).toBeUndefined()
  // The broker was killed before it confirmed the directory, so nothing has changed.
  expect(open('boot 2').since).toBeUndefined()
  await open('boot 2').confirm(20)
  expect(open('boot 2').since).toBe(20)
})

test('a directory stays complete over a reboot after a clean stop', async () => {
  await open('boot 1').confirm(7)
  const second = open('boot 2', true)
  expect(second.since).toBe(7)
  await second.confirm(30)
  expect(open('boot 2').since).toBe(7)
})

test('a clean stop does not make an incomplete directory complete', async () => {
  await open('boot 1').confirm(7)
  // The broker starts, and stops before it confirms the directory.
  await open('boot 2').save([])
  expect(open('boot 2', true)).toMatchObject({ since: undefined, syncedSince: 7 })
})

test('the synced logs stay complete over reboots and lost writes', async () => {
  await open('boot 1').confirm(7)
  await open('boot 2').confirm(20)
  const third = open('boot 2')
  expect(third).toMatchObject({ since: 20, syncedSince: 7 })
  third.forgetUnsynced()
  await third.save([])
  expect(open('boot 2')).toMatchObject({ since: undefined, syncedSince: 7 })
})

test('the file of release 0.6 says nothing about synced logs after a reboot', () => {
  writeFileSync(path.join(directory, '.complete-since'), '{"bootId":"boot 1","revision":7}')
  expect(open('boot 1').syncedSince).toBe(7)
  expect(open('boot 2').syncedSince).toBeUndefined()
})

test('a failed directory does not count as complete', async () => {
  const first = open('boot 1')
  await first.confirm(7)
  first.forget()
  expect(open('boot 1')).toMatchObject({ since: undefined, syncedSince: undefined })
})

test('a directory notes which others have failed, and stays complete itself', async () => {
  const first = open('boot 1')
  await first.confirm(7)
  await first.note(['/other'])
  expect(open('boot 1')).toMatchObject({ since: 7, failed: ['/other'] })
  await open('boot 1').confirm(9)
  expect(open('boot 1')).toMatchObject({ since: 7, failed: [] })
})

test('without a boot id, a directory is complete only after a clean stop', async () => {
  await open(undefined).confirm(7)
  expect(open(undefined, true).since).toBe(7)
  expect(open(undefined).since).toBeUndefined()
})

test('ignores a damaged .complete-since file', () => {
  writeFileSync(path.join(directory, '.complete-since'), '{"bootId":"boot 1"')
  expect(open('boot 1').since).toBeUndefined()
})

test('reads the boot id of a Linux machine', () => {
  expect(bootIdOfMachine()).toMatch(/^[0-9a-f-]{36}$/)
})
