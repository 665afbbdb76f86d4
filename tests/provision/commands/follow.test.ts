import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, truncateSync, writeFileSync } from 'node:fs'

import { CAUGHT_UP, followFile, type Backlog } from '../../../provision/commands/follow.ts'
import { AUDIT_MARK } from '../../../provision/commands/log-line.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()
let child: ChildProcess | undefined

afterEach(() => void child?.kill('SIGKILL'))

function start(
  file: string,
  backlog: Backlog,
  follow: boolean,
  only?: string,
): { printed: () => string; process: ChildProcess } {
  const { argv } = followFile(file, backlog, follow, only)
  child = spawn(argv[0]!, argv.slice(1), { stdio: ['pipe', 'pipe', 'inherit'] })
  let printed = ''
  child.stdout!.on('data', (piece: Buffer) => (printed += String(piece)))
  return { printed: () => printed, process: child }
}

test('following a log survives copytruncate, and ends when stdin closes', async () => {
  const file = newPath('kafka.log')
  writeFileSync(file, 'one\ntwo\nthree\n')
  const { printed, process } = start(file, { lines: 2 }, true)
  await waitUntil(() => printed().includes(CAUGHT_UP), 'it has caught up', 60_000)
  appendFileSync(file, 'four\n')
  await waitUntil(() => printed().includes('four'), 'a line that comes is told', 60_000)
  truncateSync(file)
  appendFileSync(file, 'V\n')
  await waitUntil(() => printed().includes('V\n'), 'the file is followed through rotation', 60_000)
  expect(printed()).toBe(`two\nthree\n${CAUGHT_UP}\nfour\nV\n`)
  const closed = once(process, 'close')
  process.stdin!.end()
  await closed
}, 200_000)

test("etcd's repeated warnings about an unreachable member are left out", async () => {
  const file = newPath('quorum.log')
  const noise = '{"level":"warn","msg":"dropped internal Raft message since sending buffer is full"}\n'
  writeFileSync(file, `one\ntwo\n${noise.repeat(100)}`)
  const { printed } = start(file, { lines: 2 }, true)
  await waitUntil(() => printed().includes(CAUGHT_UP), 'it has caught up', 60_000)
  appendFileSync(file, `${noise.repeat(100)}three\n`)
  await waitUntil(() => printed().includes('three'), 'a line that comes is told', 60_000)
  expect(printed()).toBe(`one\ntwo\n${CAUGHT_UP}\nthree\n`)
}, 200_000)

test('audit lines are found among many others, and a client id cannot pass for one', async () => {
  const file = newPath('kafka.log')
  const audit = (msg: string): string => `${JSON.stringify({ part: 'audit', msg })}\n`
  const others = `${JSON.stringify({ part: 'network', clientId: AUDIT_MARK })}\n`.repeat(100)
  writeFileSync(file, audit('one') + others)
  const { printed } = start(file, { lines: 2 }, true, AUDIT_MARK)
  await waitUntil(() => printed().includes(CAUGHT_UP), 'it has caught up', 60_000)
  appendFileSync(file, others + audit('two'))
  await waitUntil(() => printed().includes('two'), 'the new line is printed', 60_000)
  expect(printed()).toBe(`${audit('one')}${CAUGHT_UP}\n${audit('two')}`)
}, 200_000)

test('without following, the command ends at once, and a missing file counts as empty', async () => {
  const { printed, process } = start(newPath('none.log'), { bytes: 10 }, false)
  expect(await once(process, 'close')).toEqual([0, null])
  expect(printed()).toBe(`${CAUGHT_UP}\n`)
}, 60_000)
