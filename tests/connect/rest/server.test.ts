import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import http from 'node:http'
import https, { type RequestOptions } from 'node:https'
import tls from 'node:tls'

import { jest } from '@jest/globals'
import { execa } from 'execa'

import { RestServer } from '../../../connect/rest/server.ts'
import { Loggers } from '../../../connect/worker/loggers.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { defineSink, setting } from '../../../connect/api.ts'
import { workerConfigOf } from '../../../connect/config/worker-config.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { testAuthority, tlsSettings } from '../../support/certificates.ts'
import { WorkerScene } from '../support/worker-scene.ts'

const scene = new WorkerScene()

function statusOf(url: string, options: RequestOptions = {}): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const { request } = url.startsWith('https') ? https : http
    request(url, { ...options, agent: false }, (response) => resolve(response.resume().statusCode))
      .on('error', reject)
      .end()
  })
}

test('a worker listens on loopback unless its file says otherwise', async () => {
  const { listeners } = await workerConfigOf('standalone', { 'offset.storage.file.filename': 'offsets' })
  expect(listeners).toEqual([{ hasTls: false, host: '127.0.0.1', port: 8083 }])
})

test('web pages of other sites cannot call it', async () => {
  const { url } = (await scene.worker('standalone', { 'access.control.allow.origin': 'http://ui.example' }))
    .rest
  expect(await statusOf(url, { headers: { origin: 'http://other.example' } })).toBe(403)
  expect(await statusOf(url, { headers: { host: 'other.example:8083' } })).toBe(403)
  expect(await statusOf(url, { headers: { origin: 'http://ui.example', host: 'localhost:1' } })).toBe(200)
})

test('a request in Latin-1 is refused with its line', async () => {
  const { url } = (await scene.worker('standalone')).rest
  const body = Buffer.from('{\n"name": "grün"}', 'latin1')
  const response = await fetch(`${url}connectors`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  })
  expect(await response.json()).toEqual({
    error_code: 400,
    message: 'Line 2 of the request is not UTF-8. Save it as UTF-8.',
  })
})

test('with a file of users, only /health needs no login, and a new password counts at once', async () => {
  const file = `${scene.folder}/users`
  writeFileSync(file, 'admin=pä:ss\r\nnobody=\r\n')
  const { url } = (await scene.worker('standalone', { 'rest.users.file': file })).rest
  const tries = [null, 'admin:wrong', 'nobody:', 'admin:pä:ss'].map((auth) =>
    statusOf(`${url}connectors`, { auth }),
  )
  expect(await Promise.all(tries)).toEqual([401, 401, 401, 200])
  expect(await statusOf(`${url}health`)).toBe(200)
  writeFileSync(file, 'admin=next')
  expect(await statusOf(url, { auth: 'admin:pä:ss' })).toBe(401)
})

test("an https listener can ask for a client's certificate", async () => {
  const leaf = await (await testAuthority()).issue('worker')
  const settings = { ...tlsSettings(leaf), listeners: 'https://127.0.0.1:0', 'ssl.client.auth': 'required' }
  const { url } = (await scene.worker('standalone', settings)).rest
  expect(await statusOf(url, { ...leaf })).toBe(200)
  await expect(statusOf(url, { ca: leaf.ca })).rejects.toThrow(
    /certificate required|socket hang up|ECONNRESET/,
  )
})

test('an https listener loads a renewed keystore, and keeps its certificate if the new one is unusable', async () => {
  const [first, second] = [
    await (await testAuthority()).issue('first'),
    await (await testAuthority()).issue('second'),
  ]
  const file = `${scene.folder}/keystore.pem`
  writeFileSync(file, first.key + first.cert)
  const config = await workerConfigOf('standalone', {
    'offset.storage.file.filename': 'offsets',
    listeners: 'https://127.0.0.1:0',
    'listeners.https.ssl.keystore.type': 'PEM',
    'listeners.https.ssl.keystore.location': file,
  })
  const [clock, lines] = [new ManualClock(), [] as string[]]
  const server = new RestServer(config, new Loggers((line) => lines.push(line)), clock)
  const { port } = (await server.open())[0]!
  const shownAfter = async (text: string, logged: string): Promise<unknown> => {
    writeFileSync(file, text)
    await waitUntil(() => (clock.advance(10_000), lines.join().includes(logged)), logged)
    const socket = tls.connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
    await once(socket, 'secureConnect')
    return socket.end().getPeerCertificate().subject.CN
  }
  try {
    expect(await shownAfter('half', 'keeps its previous')).toBe('first')
    expect(await shownAfter(second.key + second.cert, 'has loaded')).toBe('second')
  } finally {
    server.close()
  }
})

test.each([
  ['POST', '/connectors', JSON.stringify('x'.repeat(2 ** 20)), 413, 'more than 1048576 bytes'],
  ['POST', '/connectors', '[]', 400, 'must be a JSON object'],
  ['PUT', '/connectors/a/config', { name: 'a', config: {} }, 400, 'only what is inside "config"'],
  ['PATCH', '/connectors/a/offsets', { offsets: [{ partition: {} }] }, 400, 'An offset'],
  ['GET', '/connectors/100%', undefined, 400, 'Write % as %25'],
])('%s %s refuses bad input (%#)', async (method, path, body, status, words) => {
  const answer = await (await scene.worker('standalone')).rest.call<{ message: string }>(method, path, body)
  expect(answer.status).toBe(status)
  expect(answer.body.message).toContain(words)
})

test('a second worker gets neither the port nor the offsets file of the first', async () => {
  const { url } = (await scene.worker('standalone')).rest
  await expect(scene.worker('standalone', { listeners: url })).rejects.toThrow(
    'another program has this port',
  )
  await expect(scene.worker('standalone')).rejects.toThrow('another worker uses it')
})

test('no answer has a password, and a client that sends an answer back keeps the passwords', async () => {
  const seen: Properties[] = []
  const plugin = defineSink({
    name: 'Vault',
    settings: { word: setting.secret(), 'connection.url': setting.secret(), note: setting.text() },
    open: ({ properties }) => (seen.push(properties), { write: async () => {} }),
  })
  const providers = {
    'config.providers': 'env',
    'config.providers.env.class': 'org.apache.kafka.common.config.provider.EnvVarConfigProvider',
  }
  const { rest } = await scene.worker('standalone', providers, [plugin])
  const secrets = {
    word: 'hush-1',
    'connection.url': 'jdbc:mysql://db/shop?password=hush-2',
    headers: 'Accept:text/plain|Cookie:id=hush-4',
    'consumer.override.sasl.jaas.config': 'PlainLoginModule required username="u" password="hush-3";',
  }
  const config = {
    'connector.class': 'Vault',
    topics: 'vault',
    note: 'first',
    'api.token': '${env:PATH}',
    'http.headers.additional': 'Content-Type:text/plain,X-Key:${env:PATH}',
    ...secrets,
  }
  const answers = [
    await rest.call('POST', '/connectors', { name: 'vault', config }),
    await rest.call('PUT', '/connectors/vault/config', config),
    await rest.call('PATCH', '/connectors/vault/config', { note: 'first' }),
    await rest.call('PUT', '/connector-plugins/Vault/config/validate', config),
  ]
  for (const path of ['?expand=info', '/vault', '/vault/config', '/vault/tasks'])
    answers.push(await rest.call('GET', `/connectors${path}`))
  expect(answers.filter(({ status }) => status > 201)).toEqual([])
  expect(JSON.stringify(answers)).not.toContain('hush')

  const shown = (await rest.call<Properties>('GET', '/connectors/vault/config')).body
  expect(shown['http.headers.additional']).toBe(config['http.headers.additional'])
  expect(shown).toMatchObject({ word: '[hidden]', 'api.token': '${env:PATH}', note: 'first' })
  await rest.put('vault', { ...shown, note: 'second' })
  await waitUntil(() => seen.at(-1)?.['note'] === 'second', 'the task has the new keys')
  expect(seen.at(-1)).toMatchObject(secrets)
  await expect(rest.put('copy', { ...shown, name: 'copy' })).rejects.toThrow('word is [hidden]')

  await rest.put('vault', { ...config, 'managed.by': 'cluster.yaml', headers: 'X-Team:shop' })
  expect((await rest.call('GET', '/connectors/vault/config')).body).toMatchObject({ headers: 'X-Team:shop' })
})

// Only root can start a process as another user.
const asRoot = process.platform === 'linux' && process.getuid!() === 0 ? test : test.skip

asRoot('another user of the machine may look, and needs a login to change anything', async () => {
  const asNobody = async (url: string, method: string, ...more: string[]): Promise<string> => {
    const words = [
      '-s',
      '--noproxy',
      '*',
      '-X',
      method,
      ...more,
      `${url}admin/loggers${method === 'GET' ? '' : '/a'}`,
    ]
    return (await execa('curl', words, { uid: 65_534, cwd: '/' })).stdout
  }
  const level = ['-d', '{"level":"WARN"}']
  const open = await scene.worker('standalone')
  expect(await asNobody(open.rest.url, 'GET')).toContain('"root"')
  expect(await asNobody(open.rest.url, 'PUT', ...level)).toMatch(/403.*rest\.users\.file/)
  const own = jest.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(65_534)
  expect(await asNobody(open.rest.url, 'PUT', ...level).finally(() => own.mockRestore())).toBe('["a"]')
  await open.stop()
  writeFileSync(`${scene.folder}/users`, 'ann=word\n')
  const { rest } = await scene.worker('standalone', { 'rest.users.file': `${scene.folder}/users` })
  expect(await asNobody(rest.url, 'PUT', ...level, '--user', 'ann:word')).toBe('["a"]')
})
