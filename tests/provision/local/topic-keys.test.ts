/** What the cluster on this machine says and refuses about master keys and open listeners. The tests build on each other. */
import { existsSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { jest } from '@jest/globals'

import type { Finding } from '../../../diagnosis/finding.ts'
import type { ProvisionLocalResult } from '../../../provision/local/provision-local.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { commandsIn, obey } from '../../support/type-advice.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

jest.setTimeout(300_000)

const newPath = tempFolder()
const { folder, usersFile, run, attempt } = useLocalCluster()
const file = path.join(folder, 'master-keys/main.key')
const cwd = path.dirname(folder)
let client: WireClient
let address: string

afterAll(() => client?.close())

test('a deleted key shows in status, stops a restart, and is not made again', async () => {
  const { firstUser, bootstrap } = JSON.parse(await run('--secure --json')) as ProvisionLocalResult
  const { user, password, authority, snippet } = firstUser!
  writeFileSync(path.join(cwd, 'client.properties'), snippet)
  const login = { mechanism: 'SCRAM-SHA-512', user: user!, password: password! } as const
  client = WireClient.secure(bootstrap, { tls: { ca: authority! }, login })
  address = bootstrap[0]!
  const topics = 'topics:\n  orders: { settings: { encryption.key: main } }\n'
  writeFileSync(usersFile, readFileSync(usersFile, 'utf8') + topics)
  await run('apply')
  await client.write('orders', 0, ['a'])
  renameSync(file, `${file}.away`)
  expect(await attempt('status')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringContaining('critical: node 3 cannot use the master key main of the topic orders'),
  })
  const { stderr } = await attempt('master-key main')
  expect(stderr).toContain(`none was made. Put your copy at ${file}`)
  expect((await attempt('--listen 127.0.0.2')).stderr).toContain('broker 1 was not restarted')
  expect(existsSync(file)).toBe(false)
  renameSync(`${file}.away`, file)
  await obey(/npm run.* main(?=\.)/.exec(stderr)![0], cwd)
  await waitUntil(async () => (await attempt('status')).exitCode === 0, 'all is well')
  expect(await client.readAll('orders', 0)).toEqual(['a'])
})

test('status does not call a cluster secure that somebody has opened', async () => {
  expect(await run('status')).toContain('clients need TLS and authentication')
  await client.setBrokerConfig(address, '', 'security.optional.listeners', 'CLIENTS')
  const { exitCode, stdout } = await attempt('status')
  expect([exitCode, stdout.includes('clients need TLS')]).toEqual([3, false])
  expect(stdout).toContain('critical: clients get in without TLS and without authentication')
  const { findings } = JSON.parse((await attempt('doctor --json')).stdout) as { findings: Finding[] }
  await obey(commandsIn(findings[0]!)[0]!, cwd)
  await waitUntil(async () => (await attempt('status')).exitCode === 0, 'all is well')
})

test('a topic whose key is lost for good takes records with a key of another name', async () => {
  await run('stop')
  rmSync(file)
  writeFileSync(usersFile, readFileSync(usersFile, 'utf8').replace('key: main', 'key: next'))
  await run('apply')
  await client.write('orders', 0, ['b'])
  expect((await attempt('doctor')).stdout).toContain('cannot use the master key main')
  await client.deleteTopic('orders')
  await waitUntil(async () => (await attempt('status')).exitCode === 0, 'all is well', 120_000)
})

test('destroy keeps the master keys if records stay behind a link', async () => {
  await run('stop')
  const [logs, elsewhere] = [path.join(folder, 'broker1/logs'), newPath('logs')]
  renameSync(logs, elsewhere)
  symlinkSync(elsewhere, logs)
  expect(JSON.parse(await run('destroy --yes --json'))).toMatchObject({ left: ['master-keys'] })
  // A folder without a cluster must be empty.
  renameSync(path.dirname(file), newPath('keys'))
})
