/** The registry gives each caller the rights that the brokers give that user. It is started from its settings, with TLS. */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

import { createAcls } from '../../../client/admin/acls.ts'
import { Cluster } from '../../../client/cluster.ts'
import { call } from '../../../common/http/call.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { SCHEMAS } from '../../../provision/cluster-file/companions/schemas.ts'
import { schemasInstaller } from '../../../provision/steps/companions/schemas.ts'
import { aclsOf } from '../../../provision/users/rights.ts'
import { keysInVariables, optionsOf } from '../../../schemas/registry/settings.ts'
import { type RunningRegistry, startRegistry } from '../../../schemas/registry/start.ts'
import { testAuthority } from '../../support/certificates.ts'
import { AUDIENCE, identityProvider } from '../../support/identity-provider.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { askRegistry, fixed } from '../../support/registry.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()
const USERS = ['own', 'shop', 'reader', 'owner', 'stranger']
const provider = identityProvider()
const jwks = newPath('jwks.json')
writeFileSync(jwks, JSON.stringify(provider.jwks))
const brokers = new InProcessCluster(newPath('cluster'), {
  ...saslSettings(Object.fromEntries(USERS.map((user) => [user, `of:${user}`]))),
  'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
  'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(jwks).href,
  'sasl.oauthbearer.expected.audience': AUDIENCE,
  'sasl.oauthbearer.shared.users': '*',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
})
let registry: RunningRegistry

async function start(more: Record<string, string> = {}): Promise<RunningRegistry> {
  const keys = keysInVariables({
    SCHEMA_REGISTRY_LISTENERS: 'http://127.0.0.1:0',
    SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: `SASL_PLAINTEXT://${brokers.address(1)}`,
    SCHEMA_REGISTRY_KAFKASTORE_SECURITY_PROTOCOL: 'SASL_PLAINTEXT',
    SCHEMA_REGISTRY_KAFKASTORE_SASL_MECHANISM: 'PLAIN',
    SCHEMA_REGISTRY_KAFKASTORE_SASL_JAAS_CONFIG:
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="own" password="of:own";',
  })
  const started = await startRegistry(await optionsOf({ ...keys, ...more }, silentLogger))
  await started.ready
  return started
}

const as = (user: string, request: string, body?: object) =>
  askRegistry(registry.url, request, body, `${user}:${user === 'admin' ? ADMIN.password : `of:${user}`}`)
const statuses = async (request: string, body?: object): Promise<Record<string, number>> => {
  const found: Record<string, number> = {}
  for (const user of USERS.slice(1)) found[user] = (await as(user, request, body)).status
  return found
}

beforeAll(async () => {
  await brokers.start(1)
  const admin = new Cluster({ bootstrap: brokers.address(1), login: ADMIN })
  await createAcls(admin, [
    ...aclsOf('own', schemasInstaller.grants(SCHEMAS.desired({ schemas: true } as never)!)),
    ...aclsOf('shop', [['write', 'Topic', 'orders']]),
    ...aclsOf('reader', [['read', 'Topic', 'orders']]),
    ...aclsOf('owner', [['alter', 'Topic', 'orders']]),
    ...aclsOf('stranger', [['write', 'Topic', 'other']]),
  ])
  admin.close()
  registry = await start()
})
afterAll(async () => {
  await registry.stop()
  await brokers.stop()
})

test('a call needs the login of a user, but health and metrics do not', async () => {
  for (const login of [undefined, 'shop:wrong', 'nobody:x'])
    expect((await askRegistry(registry.url, 'GET /subjects', undefined, login)).status).toBe(401)
  expect((await fetch(`${registry.url}/subjects`, { headers: { authorization: 'Bearer x' } })).status).toBe(
    401,
  )
  expect(await (await fetch(`${registry.url}/metrics`)).text()).toContain('responses_total{status="401"} 4')
})

test('Write registers, Read reads, and Alter configures the subjects of a topic', async () => {
  const forbidden = { shop: 403, reader: 403, owner: 403, stranger: 403 }
  const ofTopic = { shop: 200, reader: 200, owner: 200, stranger: 403 }
  const registration = ['POST /subjects/orders-key/versions', { schema: fixed(1) }] as const
  for (const user of ['reader', 'owner']) expect((await as(user, ...registration)).status).toBe(403)
  // Once shop has registered the schema, the same call only reads.
  expect(await statuses(...registration)).toEqual(ofTopic)
  expect((await as('reader', registration[0], { schema: `["null",${fixed(1)}]` })).status).toBe(403)
  expect(await statuses('GET /schemas/ids/1')).toEqual(ofTopic)
  expect(await statuses('GET /subjects/orders-key/versions/1')).toEqual(ofTopic)
  expect(await statuses('PUT /mode/orders-key', { mode: 'IMPORT' })).toEqual({ ...forbidden, owner: 422 })
  expect(await statuses('PUT /config', { compatibility: 'NONE' })).toEqual(forbidden)
  expect(await statuses('POST /import', {})).toEqual(forbidden)
  expect((await as('stranger', 'GET /schemas')).body).toEqual([])
  expect((await as('reader', 'DELETE /subjects/orders-key')).body.message).toBe(
    'The user reader needs the permission Alter on the topic orders, for the subject orders-key.',
  )
})

test('a token has the rights of its user', async () => {
  const status = async (sub: string): Promise<number> => {
    const headers = { authorization: `Bearer ${provider.token({ sub })}` }
    return (await fetch(`${registry.url}/schemas/ids/1`, { headers })).status
  }
  expect([await status('reader'), await status('stranger')]).toEqual([200, 403])
})

test('a refused token gets the reason of the broker', async () => {
  const token = provider.token({ aud: 'another' })
  const response = await fetch(`${registry.url}/subjects`, { headers: { authorization: `Bearer ${token}` } })
  const text = await response.text()
  expect([response.status, text]).toEqual([401, expect.stringContaining('claim aud')])
  expect(text).not.toContain(token)
})

test('a referenced schema is readable through the subject that refers to it', async () => {
  const user = { schema: '["null","F"]', references: [{ name: 'F', subject: 'shared/f', version: 1 }] }
  await as('admin', 'POST /subjects/shared%2Ff/versions', { schema: fixed(2) })
  expect((await as('stranger', 'POST /subjects/other-value/versions', user)).status).toBe(403)
  await as('admin', 'POST /subjects/orders-value/versions', user)
  expect(await statuses('GET /subjects/shared%2Ff/versions/1')).toMatchObject({ reader: 200, stranger: 403 })
})

test('a producer finds a referenced version that was registered for it, and no other version', async () => {
  const [hidden, fresh] = ['null', 'int'].map((type) => ({ schema: `["${type}",${fixed(2)}]` }))
  expect((await as('admin', 'POST /subjects/shared%2Ff/versions', hidden)).status).toBe(200)
  for (const request of ['POST /subjects/shared%2Ff', 'POST /subjects/shared%2Ff/versions']) {
    expect(await statuses(request, { schema: fixed(2) })).toMatchObject({ shop: 200, stranger: 403 })
    for (const body of [hidden, fresh, { schema: '{' }])
      expect((await as('shop', request, body)).status).toBe(403)
  }
})

test('the same schema in one piece gives no right to the references of another subject', async () => {
  const { status } = await as('stranger', 'POST /subjects/other-value/versions', {
    schema: `["null",${fixed(2)}]`,
  })
  expect([status, (await as('stranger', 'GET /subjects/shared%2Ff/versions/1')).status]).toEqual([200, 403])
})

test("a writer may name the level in force, as kafkajs' client does, and changes nothing", async () => {
  const put = (user: string, body: object) => as(user, 'PUT /config/orders-key', body)
  const level = { compatibility: 'BACKWARD' }
  expect(await put('shop', level)).toEqual({ status: 200, body: level })
  expect((await put('shop', { compatibility: 'NONE' })).body.message).toContain('which is BACKWARD')
  expect([(await put('shop', { ...level, alias: 'a' })).status, (await put('reader', level)).status]).toEqual(
    [403, 403],
  )
  expect((await as('shop', 'GET /config/orders-key')).status).toBe(404)
})

test('the reader of a copied record is told the least right that shows its schema', async () => {
  expect((await as('stranger', 'GET /schemas/ids/1')).body.message).toContain('DescribeConfigs on that topic')
  const admin = new Cluster({ bootstrap: brokers.address(1), login: ADMIN })
  await createAcls(
    admin,
    aclsOf('stranger', [
      ['describe', 'Topic', 'orders'],
      ['describeConfigs', 'Topic', 'orders'],
    ]),
  ).finally(() => admin.close())
  await waitUntil(async () => (await as('stranger', 'GET /schemas/ids/1')).status === 200, 'the right counts')
})

test('while a cluster is being secured, one port takes TLS and plain text, with and without a login', async () => {
  const { key, cert, ca } = await (await testAuthority()).issue('registry')
  const file = newPath('registry.pem')
  writeFileSync(file, key + cert)
  const optional = await start({
    listeners: 'https://127.0.0.1:0',
    'authentication.method': 'OPTIONAL',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': file,
  })
  const status = async (url: string, auth?: string) =>
    (await call(`${url}/schemas/ids/1`, { ca, auth, timeoutMs: 60_000, maxBytes: 1000 })).status
  const found = [
    await status(optional.url.replace('https', 'http')),
    await status(optional.url, 'shop:of:shop'),
    await status(optional.url, 'shop:wrong'),
  ]
  await optional.stop()
  expect(found).toEqual([200, 200, 401])
})

test.each([
  [{ 'kafkastore.bootstrap.servers': '' }, 'It needs the brokers'],
  [{ listeners: 'localhost:8081' }, 'listeners has localhost:8081'],
  [{ listeners: 'https://127.0.0.1:0' }, 'needs ssl.keystore.location'],
  [{ 'schema.compatibility.level': 'some' }, 'schema.compatibility.level'],
  [{ 'ssl.client.auth': 'true' }, 'does not accept client certificates'],
  [
    { 'kafkastore.security.protocol': 'PLAINTEXT', 'authentication.method': 'BASIC' },
    'only at a listener with SASL',
  ],
])('refuses the settings %j', async (keys, message) => {
  await expect(start(keys)).rejects.toThrow(message)
})

test('a known caller gets known ids while no broker answers', async () => {
  await brokers.stop()
  expect((await as('reader', 'GET /schemas/ids/1')).body).toEqual({ schema: fixed(1) })
})
