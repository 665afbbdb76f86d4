/** The page's files, the guards against other sites, metrics and health. No broker runs. */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'

import { logIn } from '../../../console/api/session.ts'
import { freePorts } from '../../support/free-ports.ts'
import { startTestConsole, type TestConsole } from '../../support/test-console.ts'

const JSON_TYPE = { 'content-type': 'application/json' }
let web: TestConsole
let metricsPort: number

/** fetch does not send another Host. */
async function ask(path: string, headers: Record<string, string> = {}, body?: string) {
  const method = body === undefined ? 'GET' : 'POST'
  const sent = request(new URL(path, web.url), { method, headers, agent: false }).end(body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return { status: response.statusCode, headers: response.headers, text: await text(response) }
}

beforeAll(async () => {
  const port = await freePorts(3)
  metricsPort = port + 1
  const metricsListener = { host: '127.0.0.1', port: metricsPort }
  web = await startTestConsole({
    bootstrap: `127.0.0.1:${port}`,
    path: '/kafka/',
    role: null,
    settings: {
      web: { names: ['Kafka.example'] },
      nodes: [{ id: 1, address: '127.0.0.1', brokers: [{ id: 1, port }] }],
      self: {
        id: 1,
        neighbourPort: port + 2,
        brokerMetricsUrls: [],
        plannedFile: '/nonexistent',
        metricsListener,
      },
    },
    more: () => ({ handlers: [], metrics: () => 'test_topic{name="orders"} 1', stop: async () => {} }),
  })
})
afterAll(() => web.stop())

test('the page names its files with relative URLs, has nothing inline, and forbids other origins', async () => {
  const page = await ask('')
  expect([...page.text.matchAll(/(?:href|src)="(.*?)"/g)].map(([, url]) => url)).toEqual([
    'favicon.svg',
    'page.css',
    'page.js',
  ])
  expect(page.text).not.toMatch(/<style|style=|<script[^>]*>[^<]/)
  for (const { headers } of [page, await ask('nothing'), await ask('api/session.get', JSON_TYPE, '{}')])
    expect(headers).toMatchObject({
      'content-security-policy': expect.stringMatching(/^default-src 'none'.*frame-ancestors 'none'/),
      'x-content-type-options': 'nosniff',
    })
})

test('a file is compressed, is not sent twice, and answers HEAD', async () => {
  const first = await web.fetch('favicon.svg')
  expect([first.headers.get('content-encoding'), await first.text()]).toEqual([
    'gzip',
    expect.stringContaining('<svg'),
  ])
  expect(await ask('favicon.svg', { 'if-none-match': first.headers.get('etag')! })).toMatchObject({
    status: 304,
    text: '',
  })
  expect((await web.fetch('', { method: 'HEAD' })).status).toBe(200)
})

test('the origin and the path without its slash lead to the page, and nothing else is served', async () => {
  for (const near of ['/', '/kafka'])
    expect(await ask(near)).toMatchObject({ status: 302, headers: { location: '/kafka/' } })
  for (const other of ['/page.js', 'package.json', '..%2f..%2fpackage.json', 'api/constructor'])
    expect((await ask(other)).status).toBe(404)
})

test.each(['localhost:41234', '127.0.0.1', '[::1]:8080', 'kafka.example', 'KAFKA.example.:443'])(
  'a browser may ask for the page as %s',
  async (host) => expect((await ask('', { host })).status).toBe(200),
)

test.each(['other.example', 'localhost.other.example', '127.0.0.1.other.example:8080'])(
  'the name %s is refused, except for health',
  async (host) => {
    expect(await ask('api/session.get', { ...JSON_TYPE, host }, '{}')).toMatchObject({
      status: 403,
      text: expect.stringContaining('BROKERKIT_UI_NAMES'),
    })
    expect(await ask('/health', { host })).toMatchObject({ status: 200, text: '{"status":"UP","failed":[]}' })
  },
)

test.each([
  [200, { 'sec-fetch-site': 'same-origin', origin: 'https://behind-a-proxy.example' }],
  [200, { host: 'localhost:41234', origin: 'http://localhost:41234' }],
  [200, { origin: 'http://kafka.example' }],
  [403, { 'sec-fetch-site': 'same-site', origin: 'http://localhost:3000' }],
  [403, { 'sec-fetch-site': 'cross-site' }],
  [403, { origin: 'http://127.0.0.1:3000' }],
  [403, { origin: 'null' }],
  [400, { 'content-type': 'text/plain' }],
])('a call answers %i to the headers %j', async (status, headers) => {
  expect((await ask('api/session.get', { ...JSON_TYPE, ...headers }, '{}')).status).toBe(status)
})

test('a call refuses GET, text that is not JSON, and a body that is too long', async () => {
  expect((await ask('api/session.log-out')).text).toContain('needs the method POST')
  expect((await ask('api/session.log-in', JSON_TYPE, '{"user":')).text).toContain('not JSON')
  expect((await ask('api/session.log-in', JSON_TYPE, 'null')).status).toBe(400)
  expect((await ask('api/session.log-in', JSON_TYPE, ' '.repeat(1e6))).text).toContain(
    'accepts 16384 bytes at most',
  )
  expect(web.log.filter(({ msg }) => msg === 'call failed')).toEqual([])
})

test.each([{ 'content-length': '20000000' }, {}])(
  'a long body with %j is refused before its end',
  async (length) => {
    const headers = { ...JSON_TYPE, ...length }
    const sent = request(new URL('api/session.log-in', web.url), { method: 'POST', headers, agent: false })
    sent.write(' '.repeat('content-length' in length ? 1 : 20_000))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    expect(await text(response)).toContain('accepts 16384 bytes at most')
    sent.destroy()
  },
)

test("metrics are open on their own port, which has no page, and need a visitor on the page's port", async () => {
  const own = `http://127.0.0.1:${metricsPort}`
  expect((await ask(`${own}/metrics`)).text).toMatch(/^test_topic\{name="orders"\} 1\n$/m)
  expect((await ask(`${own}/kafka/`)).status).toBe(404)
  expect((await ask('metrics')).status).toBe(403)
  expect((await ask('metrics', { authorization: `Bearer ${web.token('command')}` })).text).toContain(
    'test_topic',
  )
})

test('the refusal of the metrics names an address to which a browser sends its cookie', async () => {
  const browser = web.visitor()
  await browser.call(logIn, { link: web.token('link') })
  const cookie = browser.headers['cookie']!
  // The cookie goes only to the folder of the call that has set it.
  const address = /open (api\/\w+)/.exec((await ask('metrics')).text)?.[1] ?? 'none'
  expect((await ask(address, { cookie, 'sec-fetch-site': 'none' })).text).toContain('test_topic')
  expect((await ask(address)).status).toBe(403)
  expect((await ask(address, { cookie, 'sec-fetch-site': 'same-site' })).status).toBe(403)
})
