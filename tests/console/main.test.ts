/** The console as a process. No broker runs. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import type { Failure } from '../../console/api/call.ts'
import { getSession, logIn } from '../../console/api/session.ts'
import { ADDRESS_FILE } from '../../console/settings.ts'
import { consoleProcess } from '../support/console-process.ts'
import { freePorts } from '../support/free-ports.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { startTestConsole } from '../support/test-console.ts'

const newPath = tempFolder()

test('it serves without a broker, says where, logs JSON, and ends with 0 at SIGTERM', async () => {
  const folder = newPath('console')
  mkdirSync(folder)
  const kafka = { 'bootstrap.servers': `127.0.0.1:${await freePorts(1)}` }
  const file = path.join(folder, 'console.json')
  writeFileSync(file, JSON.stringify({ name: 'shop', kafka, stateFolder: 'state', web: { port: 0 } }))
  const { child, client } = consoleProcess(['--settings', file])
  const addressFile = path.join(folder, 'state', ADDRESS_FILE)
  try {
    const web = await client()
    expect(JSON.parse(readFileSync(addressFile, 'utf8'))).toEqual({ url: web.url, pid: child.pid })
    expect(await web.call(getSession, {})).toMatchObject({ cluster: 'shop', visitor: null })
  } finally {
    child.kill('SIGTERM')
  }
  const { exitCode, stdout } = await child
  expect([exitCode, existsSync(addressFile)]).toEqual([0, false])
  const lines = stdout.split('\n').map((line) => JSON.parse(line) as { level: string; msg: string })
  expect(lines.filter(({ level }) => level === 'error')).toEqual([])
  expect(lines.at(-1)!.msg).toBe('console stopped')
})

test('the console that a local cluster advises for Prometheus serves the metrics without a login', async () => {
  const bootstrap = `127.0.0.1:${await freePorts(1)}`
  const local = await startTestConsole({ bootstrap, role: null, settings: { place: 'local' } })
  const { message } = (await (await local.fetch('metrics')).json()) as Failure
  await local.stop()
  const advised = /npm run ui -- (.*)/.exec(message)![1]!.split(' ')
  const { child, client } = consoleProcess([...advised, '--port', '0'])
  try {
    expect((await (await client()).fetch('metrics')).status).toBe(200)
  } finally {
    child.kill('SIGTERM')
    await child
  }
})

test('with a Kafka login, only the printed link lets anybody in, and only once', async () => {
  const file = newPath('client.properties')
  const jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required username=ann password=pw;'
  writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}`)
  const args = [
    '--bootstrap-server',
    `127.0.0.1:${await freePorts(1)}`,
    '--command-config',
    file,
    '--port',
    '0',
  ]
  const [closed, open] = [consoleProcess(args), consoleProcess([...args, '--anonymous', 'reader'])]
  try {
    const web = await closed.client()
    expect(await web.call(getSession, {})).toMatchObject({ visitor: null })
    const link = new URL(web.url).hash.replace('#link=', '')
    expect(await web.call(logIn, { link })).toMatchObject({ visitor: { role: 'administrator' } })
    await expect((await closed.client()).call(logIn, { link })).rejects.toThrow('start the console again')
    expect(await (await open.client()).call(getSession, {})).toMatchObject({ visitor: { role: 'reader' } })
  } finally {
    for (const { child } of [closed, open]) child.kill('SIGTERM')
    await Promise.all([closed.child, open.child])
  }
})

test.each([
  [['--help'], 0, 'KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS'],
  [['--prot', '1'], 2, "Unknown option '--prot'"],
  [['--settings', 'a.json', '--port', '1'], 2, 'Leave out --port'],
  [['--bootstrap-server', '127.0.0.1', '--port', '0'], 1, 'The console cannot start.'],
])('%j ends with %i and no stack', async (args, code, text) => {
  const { exitCode, stdout, stderr } = await consoleProcess(args).child
  expect([exitCode, stdout + stderr]).toEqual([code, expect.stringContaining(text)])
  expect(stderr).not.toMatch(/^\s+at /m)
})
