import { writeFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'

import { aivenHttpSink } from '../../../../connect/connectors/http/aiven-sink.ts'
import { httpSink } from '../../../../connect/connectors/http/http-sink.ts'
import { LOGICAL, type Schema, type Value } from '../../../../connect/plugin/data.ts'
import type { Sink } from '../../../../connect/plugin/plugins.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { testAuthority } from '../../../support/certificates.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { sinkContext } from '../../support/contexts.ts'
import { type Receiver, startReceiver } from './receiver.ts'

const file = tempFolder()
const JSON_BODY = { 'request.body.format': 'json' }
let server: Receiver
let done: number[]
let context: ReturnType<typeof sinkContext>

beforeEach(async () => void (server = await startReceiver()))
afterEach(() => server.stop())

async function write(
  { path = '/in', ...more }: Properties,
  values: Value[],
  keys: Value[] = [],
  sink: Sink = httpSink,
  valueSchema?: Schema,
): Promise<void> {
  context = sinkContext(sink, {
    [sink === httpSink ? 'http.api.url' : 'http.url']: server.url + path,
    'retry.backoff.ms': '1',
    'max.retries': '2',
    'errors.tolerance': 'all',
    ...more,
  })
  done = []
  const writer = await sink.open({ ...context, done: ({ origin }) => void done.push(origin.offset) })
  await writer
    .write(
      values.map((value, offset) => ({
        topic: 'orders',
        key: keys[offset],
        value,
        valueSchema,
        origin: { topic: 'orders', partition: 0, offset },
      })),
    )
    .finally(() => void writer.close!())
}
const bodies = (): string[] => server.requests.map(({ body }) => body)
const calls = (): string[] =>
  server.requests.map(({ method, path, body }) => `${method} ${path} ${body}`.trim())
const rejected = (): number[] => context.rejected.map(({ record }) => record.origin.offset)

test.each<[Properties, Value[], string[]]>([
  [{}, ['ä', null, Buffer.from('b')], ['ä', 'b']],
  [
    { 'batch.max.size': '2', 'batch.prefix': '<', 'batch.separator': '\n', 'batch.suffix': '>' },
    [1, 2, 3],
    ['<1\n2>', '<3>'],
  ],
  [
    { ...JSON_BODY, 'batch.max.size': '2' },
    [{ a: 1 }, 2n ** 63n, 'c'],
    ['[{"a":1},9223372036854775808]', '["c"]'],
  ],
  [{ ...JSON_BODY, 'batch.json.as.array': 'false' }, [{ a: 1 }], ['{"a":1}']],
  [{ 'batch.max.size': '9', 'batch.key.pattern': '${key}' }, [1, 2, 3], ['1,3', '2']],
  [{ 'regex.patterns': '^~(b)$', 'regex.replacements': '${key}:~$1$1' }, ['ab'], ['$1\\:abb']],
])('shapes the body by %j', async (more, values, expected) => {
  await write(more, values, ['$1\\', 'b', '$1\\'])
  expect(bodies()).toEqual(expected)
})

test("follows Aiven's keys", async () => {
  await write(
    {
      'http.authorization.type': 'static',
      'http.headers.authorization': 'Key k',
      'http.headers.additional': 'a:1,b:2',
    },
    ['a'],
    [],
    aivenHttpSink,
  )
  await write({ 'batching.enabled': 'true' }, ['a', null, { b: 1 }], [], aivenHttpSink)
  expect([bodies(), rejected()]).toEqual([['a', 'a\n{"b":1}\n'], [1]])
  expect(server.requests[0]!.headers).toMatchObject({ authorization: 'Key k', a: '1', b: '2' })
})

test('values stay data in the address and in headers', async () => {
  const value = { a: { b: '1&c=${key}' } }
  await write(
    { path: '/${topic}/${key}?b=${a.b}', headers: 'X-Key: ${key}' },
    [value, value, value, value, {}],
    ['../x?#', '..', null, 'a\r\nb: c', 'k'],
  )
  expect(server.requests).toMatchObject([
    { path: '/orders/..%2Fx%3F%23?b=1%26c%3D%24%7Bkey%7D', headers: { 'x-key': '../x?#' } },
  ])
  expect(rejected()).toEqual([1, 2, 3, 4])
})

test('a tombstone stops the task, and either advice lets it go on', async () => {
  const strict = { 'errors.tolerance': 'none' }
  const message = await write(strict, [null], ['a']).then(String, (error: Error) => error.message)
  for (const [, key, value] of message.matchAll(/set (\S+)=(\w+)/g))
    await write({ ...strict, [key!]: value! }, [null, 1], ['a', 'a'])
  expect(calls()).toEqual(['DELETE /in/a', 'POST /in 1', 'POST /in 1'])
})

test('no batch carries a record past the deletion of its key, and a repeated deletion is no error', async () => {
  server.answer = ({ method }) => (method === 'DELETE' ? 404 : 200)
  await write(
    { path: '/in?v=1', 'behavior.on.null.values': 'delete', 'batch.max.size': '9' },
    [1, null, 2, 3],
    ['a', 'a', 'b', 'a'],
  )
  expect(calls()).toEqual(['POST /in?v=1 1,2', 'DELETE /in/a?v=1', 'POST /in?v=1 3'])
})

test.each<[string, Value, string | undefined]>([
  ['/o', { id: 101 }, '/o/101'],
  ['/o/${key}', { id: 101 }, '/o/101'],
  ['/${shop}/o/${id}', { shop: 'a', id: 101 }, '/a/o/101'],
  ['/o/${key}', { shop: 'a', id: 101 }, undefined],
  ['/${shop}/o', { shop: 'a', id: 101 }, undefined],
  ['/${shop}/o', 101, undefined],
  ['/o', {}, undefined],
])('a tombstone for %s with the key %j deletes %s', async (path, key, expected) => {
  await write({ path, 'behavior.on.null.values': 'delete' }, [null], [key])
  expect([calls(), rejected()]).toEqual(expected ? [[`DELETE ${expected}`], []] : [[], [0]])
})

test('with concurrency, a slow record delays its own key and not another', async () => {
  let slow: ServerResponse | undefined
  server.answer = ({ body }, response) => (body === 'a1' ? (slow = response) : 200)
  const writing = write({ 'concurrency.limit': '4' }, ['a1', 'a2', 'b1', 'b2'], ['a', 'a', 'b', 'b'])
  await waitUntil(() => slow !== undefined && bodies().includes('b2'), 'the other key is through')
  expect(bodies()).not.toContain('a2')
  slow!.end()
  await writing
  expect(bodies().at(-1)).toBe('a2')
})

test('a failed write keeps its progress only up to the first record that has not arrived', async () => {
  server.answer = ({ body }) => (body === '1' ? 503 : 200)
  await expect(write({ 'concurrency.limit': '2' }, [0, 1, 2], ['a', 'b', 'a'])).rejects.toThrow('503')
  expect([bodies().includes('2'), done]).toEqual([true, [0]])
})

describe('a refusal', () => {
  test.each([207, 400, 422])('of half a batch with %i rejects only the bad records', async (status) => {
    server.answer = ({ body }) => (body.includes('bad') ? status : 200)
    await write({ 'batch.max.size': '4' }, ['a', 'bad', 'c', 'bad'])
    expect([bodies().slice(1), rejected()]).toEqual([
      ['a', 'bad', 'c', 'bad'],
      [1, 3],
    ])
  })

  test('ends the task by default, with the reason and without secrets', async () => {
    server.answer = ({ path, headers }, response) =>
      response.writeHead(400).end(`no price\n${path} ${headers.authorization}`)
    await expect(
      write(
        { path: '/hook-secret', headers: 'Authorization:Key header-secret', 'errors.tolerance': 'none' },
        [1, 2],
      ),
    ).rejects.toMatchObject({
      message: `${server.url} answered 400 Bad Request. The level DEBUG logs more, with data of the record.`,
      confidential: 'The response: no price /[hidden] Key [hidden]',
    })
    expect(bodies()).toEqual(['1'])
  })

  test('is all that behavior.on.error skips', async () => {
    server.answer = ({ body }) => Number(body)
    await expect(
      write({ 'behavior.on.error': 'log', 'errors.tolerance': 'none' }, [400, 503]),
    ).rejects.toThrow('503')
    expect(context.lines[0]).toContain('Skipped offset 0 of orders-0.')
  })
})

describe('trouble of the destination', () => {
  test.each<[string, number, Receiver['answer']]>([
    ['credentials', 1, () => 401],
    ['permissions', 1, () => 403],
    ['Check the address', 1, () => 404],
    ['no redirect', 1, (_, response) => response.writeHead(307, { location: '/other' }).end()],
    ['answered 429', 3, () => 429],
    ['answered 500', 3, () => 500],
    [
      'answered 503',
      1,
      (_, response) =>
        response.writeHead(503, { 'retry-after': new Date(Date.now() + 3_600_000).toUTCString() }).end(),
    ],
    ['socket hang up', 3, (_, response) => response.destroy()],
    ['aborted', 3, (_, response) => response.write('half', () => response.destroy())],
  ])('is no dead letter: %s', async (message, tries, answer) => {
    server.answer = answer
    await expect(write({}, [1, 2])).rejects.toThrow(message)
    expect([bodies().join(''), rejected()]).toEqual(['1'.repeat(tries), []])
  })

  test.each<Receiver['answer']>([() => {}, (_, response) => response.write('half')])(
    'ends in a timeout if it is silence (%#)',
    async (answer) => {
      server.answer = answer
      await expect(write({ 'http.request.timeout.ms': '30' }, [1])).rejects.toThrow('no answer within 30 ms')
    },
  )

  test('is waited for as long as Retry-After says', async () => {
    const timesMs: number[] = []
    server.answer = (_, response) =>
      timesMs.push(performance.now()) > 1 ? 200 : response.writeHead(429, { 'retry-after': '1' }).end()
    await write({}, [1, 2])
    expect(bodies()).toEqual(['1', '1', '2'])
    expect(timesMs[1]! - timesMs[0]!).toBeGreaterThan(900)
  })

  test.each([503, undefined])('does not delay a stop (%s)', async (status) => {
    server.answer = () => status
    const writing = write({ 'retry.backoff.ms': '200000', 'http.request.timeout.ms': '200000' }, [1])
    await waitUntil(() => (status ? context.lines : server.requests).length > 0, 'the task waits')
    context.stop()
    await expect(writing).rejects.toThrow('aborted')
  })
})

const oauth = (): Properties => ({
  'auth.type': 'oauth2',
  'oauth2.token.url': `${server.url}/token`,
  'oauth2.client.id': 'id',
  'oauth2.client.secret': 's&',
})

describe('the login', () => {
  test('is basic', async () => {
    await write({ 'auth.type': 'BASIC', 'connection.user': 'u', 'connection.password': 'p' }, [1])
    expect(server.requests[0]!.headers.authorization).toBe('Basic dTpw')
  })

  test('shares a token, and renews a refused one once', async () => {
    let tokens = 0
    server.answer = ({ path, headers }, response) => {
      if (path === '/token') return response.end(`{"access_token":"t${(tokens += 1)}"}`)
      return headers.authorization === 'Bearer t2' ? 200 : 401
    }
    await write({ ...oauth(), 'concurrency.limit': '3' }, [1, 2, 3, 4], [1, 2, 3, 4])
    expect([tokens, server.requests[0]!.headers.authorization]).toEqual([2, `Basic ${btoa('id:s&')}`])
    await expect(write(oauth(), [1])).rejects.toThrow('401')
    expect(tokens).toBe(4)
  })

  test('renews a token that has run out', async () => {
    server.answer = (_, response) => response.end('{"access_token":"t","expires_in":1e-9}')
    await write({ ...oauth(), 'oauth2.client.auth.mode': 'url', 'oauth2.client.scope': 'in' }, [1, 2])
    const form = 'grant_type=client_credentials&scope=in&client_id=id&client_secret=s%26'
    expect(bodies()).toEqual([form, '1', form, '2'])
  })

  test.each([200, 400])('fails the task if %i brings no token', async (status) => {
    server.answer = () => status
    await expect(write(oauth(), [1])).rejects.toThrow('The login failed')
    expect(rejected()).toEqual([])
  })

  test('is a certificate, for a server that the truststore knows', async () => {
    const { key, cert, ca } = await (await testAuthority()).issue('both')
    const [trusted, own] = [file('ca.pem'), file('own.pem')]
    writeFileSync(trusted, ca)
    writeFileSync(own, `${key}\n${cert}`)
    server.stop()
    server = await startReceiver({ key, cert, ca, requestCert: true })
    await expect(write({ 'https.ssl.keystore.location': own }, [1])).rejects.toThrow('Check the certificates')
    await write({ 'https.ssl.keystore.location': own, 'https.ssl.truststore.location': trusted }, [2])
    expect(bodies()).toEqual(['2'])
  })
})

test.each<[string, Properties]>([
  ['only in its path', { 'http.api.url': 'http://${key}/in' }],
  ['headers: Header 2 must', { headers: 'a:b|secret' }],
  ['auth.type=OAUTH2 needs oauth2.token.url', { 'auth.type': 'OAUTH2' }],
  ['Leave out 401, 403', { 'reject.on.status.codes': '400-404' }],
  ['statuses or ranges', { 'retry.on.status.codes': '5xx' }],
  ['as many entries', { 'regex.patterns': 'a~b' }],
  ['batch.max.size=1', { ...JSON_BODY, 'batch.json.as.array': 'false', 'batch.max.size': '2' }],
  ['errors.deadletterqueue.topic.name', { 'reporter.error.topic.name': 'errors' }],
])('wrong keys are refused: %s', (message, more) => {
  expect(() => sinkContext(httpSink, { 'http.api.url': server.url, ...more })).toThrow(message)
})

test.each([
  ['{"took":3,"errors":true}', 'a', 1],
  ['{"errors": [{"message":"no"}]}', 'a', 1],
  ['{"ok":false}', 'a', 1],
  ['{"ok":true,"errors":[]}', 'a', 0],
  ['{"success":false}', '{"success":false}', 0],
])('the body %s of a 200 response to %s refuses %i records', async (body, value, count) => {
  server.answer = (_, response) => response.end(body)
  await write({ 'errors.tolerance': 'all' }, [value])
  expect(context.rejected).toHaveLength(count)
})

test('a failure in the body ends the task by default, and its advice lets it go on', async () => {
  server.answer = (_, response) => response.end('{"ok":false}')
  const strict = { 'errors.tolerance': 'none' }
  await expect(write(strict, ['a'])).rejects.toThrow('reject.on.failure.in.body=false')
  await write({ ...strict, 'reject.on.failure.in.body': 'false' }, ['a'])
  expect(done).toEqual([0])
})

test.each([
  ["Confluent's", httpSink, JSON_BODY],
  ["Aiven's", aivenHttpSink, {}],
] as const)(
  'with %s keys, a decimal needs a format, because Base64 lacks its scale',
  async (_name, sink, more) => {
    const price: Schema = { type: 'bytes', name: LOGICAL.decimal, parameters: { scale: '2' } }
    const schema: Schema = { type: 'struct', fields: [{ name: 'price', schema: price }] }
    await write(more, [{ price: '1.50' }], [], sink, schema)
    expect(context.rejected.map(({ message }) => message)).toEqual([
      expect.stringContaining('Set decimal.format=NUMERIC'),
    ])
    await write({ ...more, 'decimal.format': 'NUMERIC' }, [{ price: '1.50' }], [], sink, schema)
    expect(bodies()).toEqual([expect.stringContaining('{"price":1.50}')])
  },
)
