/** Accounts, links, commands and roles, on a cluster without logins. No broker runs. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { aborted } from '../../../common/runtime/aborted.ts'
import { call, stream } from '../../../console/api/call.ts'
import { RIGHTS } from '../../../console/api/rights.ts'
import { allowChanges, getSession, listAudit, logIn, logOut } from '../../../console/api/session.ts'
import { handler } from '../../../console/http/handler.ts'
import { hashPassword } from '../../../console/http/passwords.ts'
import { freePorts } from '../../support/free-ports.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import {
  type ConsoleClient,
  startTestConsole,
  type TestConsole,
  type TestConsoleOptions,
} from '../../support/test-console.ts'
import { waitUntil } from '../../support/wait-until.ts'

const PASSWORD = 'pässword of ann'
const HASH = await hashPassword(PASSWORD)
const change = call('test.change', 'topics').answers<string>()
const ticks = stream('test.ticks', 'view').answers<number>()
const handlers = [
  handler(change, (_, visit) => visit.who),
  handler(ticks, async function* (_, visit) {
    yield 1
    await aborted(visit.signal)
  }),
]

const started: TestConsole[] = []
let clock: ManualClock

async function start(options: Partial<TestConsoleOptions> = {}): Promise<TestConsole> {
  const web = await startTestConsole({
    bootstrap: `127.0.0.1:${await freePorts(1)}`,
    role: null,
    clock,
    more: () => ({ handlers, stop: async () => {} }),
    settings: { web: { accounts: [{ name: 'ann', role: 'operator' }] } },
    secrets: { passwordHashes: { ann: HASH } },
    ...options,
  })
  started.push(web)
  return web
}

function asCommand(web: TestConsole): ConsoleClient {
  const client = web.visitor()
  client.headers['authorization'] = `Bearer ${web.token('command')}`
  return client
}

const nameOn = async (client: ConsoleClient) => (await client.call(getSession, {})).visitor?.name

beforeEach(() => void (clock = new ManualClock()))
afterEach(() => Promise.all(started.splice(0).map((web) => web.stop())))

test('an account logs in read-only, and may change things for 15 minutes after it says so', async () => {
  const web = await start()
  expect(await web.call(getSession, {})).toMatchObject({ visitor: null, login: 'account', rights: [] })
  await expect(web.call(change, {})).rejects.toMatchObject({ code: 'login' })
  expect(await web.logIn('ann', PASSWORD.normalize('NFD'))).toMatchObject({
    visitor: { name: 'ann', role: 'operator' },
    rights: ['view', 'messages', 'schemas', 'export', 'produce', 'offsets', 'topics', 'connectors', 'alerts'],
    changesUntilMs: null,
  })
  await expect(web.call(change, {})).rejects.toMatchObject({ code: 'locked' })
  expect((await web.allowChanges()).changesUntilMs).toBe(clock.now() + 900_000)
  expect(await web.call(change, {})).toBe('ann')
  clock.jump(900_001)
  await expect(web.call(change, {})).rejects.toMatchObject({ code: 'locked' })
  await web.allowChanges()
  await web.call(allowChanges, { allow: false })
  await expect(web.call(change, {})).rejects.toMatchObject({ code: 'locked' })
  const kept =
    readFileSync(path.join(web.settings.stateFolder, 'audit.log'), 'utf8') + JSON.stringify(web.log)
  expect(kept).not.toContain('word of ann')
})

test('a cookie is good on another node and after a restart, but not with a new password, without the account, or changed', async () => {
  const web = await start()
  await web.logIn('ann', PASSWORD)
  await web.restart()
  expect(await nameOn(web)).toBe('ann')
  const nameWith = async (options: Partial<TestConsoleOptions>, cookie = web.headers['cookie']!) => {
    const other = await start({ secrets: web.secrets, ...options })
    other.headers['cookie'] = cookie
    return nameOn(other)
  }
  expect(await nameWith({})).toBe('ann')
  expect(await nameWith({ settings: {} })).toBeUndefined()
  expect(await nameWith({ secrets: { ...web.secrets, passwordHashes: { ann: `${HASH}x` } } })).toBeUndefined()
  expect(await nameWith({}, web.headers['cookie']!.replace('=ey', '=fy'))).toBeUndefined()
})

test('scripts cannot read the cookie, and two clusters on localhost have cookies with different names', async () => {
  const cookieOf = async (web: TestConsole, origin: string): Promise<string> => {
    const headers = { 'content-type': 'application/json', 'sec-fetch-site': 'same-origin', origin }
    const body = JSON.stringify({ link: web.token('link') })
    return (await web.fetch('api/session.log-in', { method: 'POST', headers, body })).headers.get(
      'set-cookie',
    )!
  }
  const [one, two] = [
    await cookieOf(await start(), 'http://localhost'),
    await cookieOf(await start(), 'https://proxy.example'),
  ]
  expect([one, two]).toEqual([
    expect.stringMatching(/; HttpOnly; SameSite=Strict$/),
    expect.stringMatching(/; Secure$/),
  ])
  expect(one.split('=')[0]).not.toBe(two.split('=')[0])
})

test('five wrong passwords, also at one time, make a name wait for a minute', async () => {
  const web = await start()
  const tries = await Promise.allSettled(Array.from({ length: 7 }, () => web.logIn('ann', 'wrong')))
  const codes = tries.map((one) => one.status === 'rejected' && (one.reason as { code: string }).code)
  expect(codes.filter((code) => code === 'login')).toHaveLength(5)
  await expect(web.logIn('ann', PASSWORD)).rejects.toThrow('Try again in 60 seconds')
  await expect(web.logIn('constructor', PASSWORD)).rejects.toMatchObject({ code: 'login' })
  clock.advance(60_000)
  expect((await web.logIn('ann', PASSWORD)).visitor?.name).toBe('ann')
})

test('a link makes an administrator once, also across a restart, and no other token does', async () => {
  const web = await start()
  const [link, late] = [web.token('link'), web.token('link')]
  expect((await web.call(logIn, { link })).visitor).toEqual({ name: 'root@desk', role: 'administrator' })
  await web.restart()
  const refuses = (text: string) =>
    expect(web.visitor().call(logIn, { link: text })).rejects.toThrow('For a new link')
  for (const text of [link, `${link}.`, web.token('command'), (await start()).token('link'), 'x'])
    await refuses(text)
  clock.jump(300_001)
  await refuses(late)
  expect(await nameOn(web)).toBe('root@desk')
})

test('the consoles of all nodes learn of a used link and of a logout', async () => {
  const port = await freePorts(1)
  const nodes = [1, 2].map((id) => ({ id, address: `127.0.0.${id}`, brokers: [] }))
  const on = (id: number) => {
    const self = { id, neighbourPort: port, brokerMetricsUrls: [], plannedFile: '/nonexistent' }
    return start({ settings: { nodes, self }, secrets: { key: 'the key of both nodes' } })
  }
  const [one, two] = [await on(1), await on(2)]
  const link = one.token('link')
  await one.call(logIn, { link })
  two.headers['cookie'] = one.headers['cookie']!
  expect(await nameOn(two)).toBe('root@desk')
  await one.call(logOut, {})
  await waitUntil(async () => (clock.advance(250), (await nameOn(two)) === undefined), 'node 2 knows')
  await expect(two.call(logIn, { link })).rejects.toMatchObject({ code: 'login' })
})

test('a logout ends the open streams, and a copy of the cookie', async () => {
  const web = await start()
  await web.call(logIn, { link: web.token('link') })
  const copy = web.visitor()
  copy.headers['cookie'] = web.headers['cookie']!
  const items = web.stream(ticks, {})
  await items.next()
  expect((await web.call(logOut, {})).visitor).toBeNull()
  await expect(items.next()).rejects.toMatchObject({ code: 'login' })
  expect(await nameOn(copy)).toBeUndefined()
})

test('a session and its streams end after twelve hours', async () => {
  const web = await start()
  await web.call(logIn, { link: web.token('link') })
  const items = web.stream(ticks, {})
  await items.next()
  clock.jump(12 * 3_600_000)
  clock.advance(5000)
  await expect(items.next()).rejects.toMatchObject({ code: 'login' })
  expect(await nameOn(web)).toBeUndefined()
})

test('a command changes without allowing it, also on a read-only console, until its token ends', async () => {
  const command = asCommand(await start({ settings: { web: { allowChanges: false } } }))
  expect(await command.call(change, {})).toBe('root@desk')
  await command.allowChanges()
  expect(command.headers['cookie']).toBeUndefined()
  clock.jump(300_001)
  await expect(command.call(change, {})).rejects.toThrow('token of this command')
})

test('a console without export offers none', async () => {
  const web = await start({ role: 'reader', settings: { web: { allowExport: false } } })
  expect((await web.call(getSession, {})).rights).toEqual(['view', 'messages', 'schemas'])
})

test.each([
  ['a visitor who has not logged in', 'login', { role: null }],
  ['a viewer', 'forbidden', { role: 'viewer' }],
  ['a reader', 'forbidden', { role: 'reader' }],
  ['an administrator who has not allowed changes', 'locked', { role: 'administrator', locked: true }],
  [
    'an administrator of a read-only console',
    'forbidden',
    { role: 'administrator', settings: { web: { allowChanges: false } } },
  ],
] as const)('every changing call of every part is refused to %s, and logged', async (_, code, options) => {
  const connect = {
    statusTopic: 'workers-status',
    healthUrl: `http://127.0.0.1:${await freePorts(1)}/health`,
  }
  const web = await start({
    ...options,
    settings: { connect, ...('settings' in options && options.settings) },
  })
  const changing = web.running.handlers.map((one) => one.call).filter(({ right }) => RIGHTS[right].changes)
  const rights = Object.entries(RIGHTS).flatMap(([right, { changes }]) => (changes ? [right] : []))
  expect(new Set(changing.map(({ right }) => right))).toEqual(new Set(rights))
  for (const { name, right } of changing)
    await expect(web.call(call(name, right).answers(), {})).rejects.toMatchObject({ code })
  const lines = (await asCommand(web).call(listAudit, {})).toReversed()
  expect(lines.map(({ action, outcome }) => [action, outcome])).toEqual(
    changing.map(({ name }) => [name, 'refused']),
  )
  if (code !== 'locked') await expect(web.allowChanges()).rejects.toMatchObject({ code })
})

test('an anonymous viewer cannot fill the audit log with calls that change nothing', async () => {
  const web = await start({ role: 'viewer' })
  await web.call(logOut, {})
  await web.call(allowChanges, { allow: false })
  expect(await asCommand(web).call(listAudit, {})).toEqual([])
})
