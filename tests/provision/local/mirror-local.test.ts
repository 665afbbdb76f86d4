/** The verb `mirror` on a secure cluster on this machine, by the command line. The tests build on each other. */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { jest } from '@jest/globals'

import type { Login } from '../../support/ledger.ts'
import { startSource, type MirrorSource } from '../../support/mirror-source.ts'
import { useLocalCluster } from '../../support/use-local-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

jest.setTimeout(600_000)
const { folder, usersFile, run, attempt } = useLocalCluster()
const services = path.join(folder, 'services.yaml')
let source: MirrorSource
let bootstrap: string[]
let admin: WireClient
let shop: WireClient

const clientOf = ({ user, password, authority }: Login): WireClient =>
  WireClient.secure(bootstrap, {
    tls: { ca: authority },
    login: { mechanism: 'SCRAM-SHA-512', user, password },
  })
const arrives = (topic: string, value: string) =>
  waitUntil(
    async () => (await admin.readAll(topic, 0).catch((): string[] => [])).includes(value),
    `${value} arrives`,
    120_000,
  )
const refusal = (text: string) => ({ exitCode: 1, stderr: expect.stringContaining(text) })

beforeAll(async () => {
  source = await startSource()
  await source.setPassword('sesame')
  const made = JSON.parse(await run('--secure --json')) as { bootstrap: string[]; firstUser: Login }
  bootstrap = made.bootstrap
  admin = clientOf(made.firstUser)
})
afterAll(() => Promise.all([source.stop(), admin?.close(), shop?.close()]))

test('start refuses a wrong password, and copies with the right one', async () => {
  const file = source.writeSettings(path.dirname(folder), 'wrong')
  expect(await attempt(`mirror start --from ${file}`)).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('Nothing was changed'),
  })
  expect(await attempt('mirror status')).toMatchObject(refusal('mirror start --from FILE'))
  source.writeSettings(path.dirname(folder), 'sesame')
  expect(await run(`mirror check --from ${file}`)).toContain(`--folder ${folder} add-user shop`)
  await run(`mirror start --from ${file} --topics orders`)
  await arrives('orders', 'two')
  rmSync(file)
  await run('mirror start --topics cl.*')
  await arrives('clicks', 'two')
  expect(await run('mirror verify')).toContain('Compared 4 records of 2 topics. They are the same')
})

test('add-user and apply leave what was copied', async () => {
  await waitUntil(
    async () => (await attempt('access shop write orders')).exitCode === 0,
    'the ACL arrives',
    120_000,
  )
  shop = clientOf(JSON.parse(await run('add-user shop --json')) as Login)
  appendFileSync(usersFile, 'topics: { orders: { partitions: 2 } }\n')
  expect(JSON.parse(await run('--json'))).toMatchObject({ changes: [] })
  expect(await shop.produce('orders', 0, ['early'])).toBe('POLICY_VIOLATION')
  const text = readFileSync(services)
  writeFileSync(services, '')
  expect(await attempt('apply')).toMatchObject(refusal('these topics are mirrored: clicks, orders'))
  writeFileSync(services, text)
})

test('pause, resume and cut-over take the chosen topics', async () => {
  await run('mirror pause --topics clicks')
  expect((await attempt('mirror status')).stdout).toMatch(/^clicks +paused.*\norders +copying/m)
  expect(await attempt('mirror resume --recopy --topics clicks')).toMatchObject(refusal('--yes'))
  await run('mirror resume')
  expect(await attempt('mirror fail-over --trim-topics orders')).toMatchObject({ exitCode: 64 })
  expect(await run('mirror cut-over --topics orders --trim-topics orders --accept-groups g')).toContain(
    `bootstrap.servers=${bootstrap.join()}`,
  )
  await shop.write('orders', 0, ['three'])
})

test('apply has nothing to revoke after a later copy of the ACLs', async () => {
  await source.letWrite('late', 'clicks')
  await waitUntil(
    async () => (await attempt('access late write clicks')).exitCode === 0,
    'the ACL arrives',
    120_000,
  )
  expect((await attempt('plan')).stdout).not.toContain('change acl')
})

test('fail-over needs no source, and the copied ACLs outlast the mirror', async () => {
  await source.stop()
  expect(await attempt('mirror fail-over')).toMatchObject(refusal('A fail-over would take'))
  await run('mirror fail-over --yes')
  await admin.write('clicks', 0, ['three'])
  rmSync(services)
  expect(JSON.parse(await run('--json'))).toMatchObject({
    changes: ['changed topic orders: 2 partitions', 'stopped the mirror'],
  })
  await shop.write('orders', 0, ['four'])
  expect(await admin.readAll('orders', 0)).toEqual(['one', 'two', 'three', 'four'])
})

test('destroy leaves no mirror for the next cluster', async () => {
  writeFileSync(services, 'schemas: true\nmirror:\n  from: old.properties\n')
  await run('destroy --yes')
  expect(readFileSync(services, 'utf8')).toBe('schemas: true\n')
})
