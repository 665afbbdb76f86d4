import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, readFileSync, readSync } from 'node:fs'
import { createLogger } from '../../../common/runtime/logger.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()

/** Creates a pipe from which the test reads. */
function newPipe(): { readonly path: string; readonly reader: number } {
  const path = newPath('pipe')
  execFileSync('mkfifo', [path])
  return { path, reader: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK) }
}

/** Reads everything that is in the pipe now. */
function readAll(reader: number): string {
  const chunk = Buffer.alloc(1024 * 1024)
  let text = ''
  try {
    for (let count = 1; count > 0; text += chunk.toString('utf8', 0, count)) count = readSync(reader, chunk)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
  }
  return text
}

test('does not wait for a stalled reader, and reports how many lines are missing', async () => {
  const { path, reader } = newPipe()
  const writer = openSync(path, 'w')
  const logger = createLogger('info', writer)
  const written = 20_000
  for (let number = 0; number < written; number += 1) logger.info({ number }, 'x'.repeat(100))
  let text = ''
  await waitUntil(() => (text += readAll(reader)).includes('lines of this log are missing'), 'the count')
  const lines = text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Record<string, unknown>)
  const last = lines.pop()
  expect(lines.map(({ number }) => number)).toEqual(lines.map((_line, index) => index))
  expect(last).toMatchObject({ level: 'warn', lines: written - lines.length, reason: 'EAGAIN' })
  expect(text.length).toBeLessThan(1.5 * 1024 * 1024)
  closeSync(writer)
  closeSync(reader)
})

test('shortens long texts in a line to their beginning', () => {
  const path = newPath('kafka.log')
  const file = openSync(path, 'a')
  const clientId = 'x'.repeat(30_000)
  createLogger('info', file).child({ part: 'api' }).warn({ clientId, key: clientId, count: 1 }, 'a setting')
  const text = readFileSync(path, 'utf8')
  expect(text.length).toBeLessThan(3_000)
  const begin = `${'x'.repeat(1_000)}… (30000 characters)`
  expect(JSON.parse(text)).toMatchObject({ clientId: begin, key: begin, count: 1 })
  closeSync(file)
})

test('writes each line to a file at once', () => {
  const path = newPath('kafka.log')
  const file = openSync(path, 'a')
  createLogger('info', file).child({ part: 'network' }).info({ port: 1 }, 'listening')
  expect(JSON.parse(readFileSync(path, 'utf8'))).toMatchObject({ level: 'info', part: 'network', port: 1 })
  closeSync(file)
})
