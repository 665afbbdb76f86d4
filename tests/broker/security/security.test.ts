/** Logins at a real broker over TLS. The broker logs at trace level, and the last test searches its output for secrets. */
import { createHash } from 'node:crypto'
import { openSync, readFileSync, writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { OPERATION_CODES } from '../../../common/protocol/acl-codes.ts'
import { AlterUserScramCredentials } from '../../../common/protocol/apis/alter-user-scram-credentials.ts'
import { CreateAcls } from '../../../common/protocol/apis/create-acls.ts'
import { CreateDelegationToken } from '../../../common/protocol/apis/create-delegation-token.ts'
import { ExpireDelegationToken } from '../../../common/protocol/apis/expire-delegation-token.ts'
import { ApiVersions } from '../../../common/protocol/apis/api-versions.ts'
import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { SaslHandshake } from '../../../common/protocol/apis/sasl-handshake.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { createLogger } from '../../../common/runtime/logger.ts'
import { type ClientLogin, type PasswordLogin, runMechanism } from '../../../common/security/log-in.ts'
import { SCRAM_MECHANISMS } from '../../../common/security/scram.ts'
import { Security } from '../../../broker/security/security.ts'
import { parseUnsecuredClients, UNSECURED_CLIENTS_FILE } from '../../../broker/security/unsecured-clients.ts'
import { testAuthority, tlsSettings } from '../../support/certificates.ts'
import { askedPartition, fetchRequest } from '../../support/fetch-request.ts'
import { AUDIENCE, identityProvider } from '../../support/identity-provider.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { openParts } from '../../support/one-broker-parts.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { TestClient } from '../../support/test-client.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const PLANTED = 'planted-secret'
const SHOP: PasswordLogin = { mechanism: 'SCRAM-SHA-512', user: 'shöp,=2C', password: `${PLANTED}-ä` }
const READER: PasswordLogin = { ...SHOP, user: 'reader' }
const authority = await testAuthority()
const leaf = await authority.issue('broker')
const tls = { ca: leaf.ca }
const provider = identityProvider()
const TOKENS = { valid: provider.token({ sub: 'robot' }), expired: provider.token({ exp: 1e9 }) }
const secrets = [
  PLANTED,
  ADMIN.password,
  ...Object.values(TOKENS).flatMap((token) => token.split('.').slice(1)),
]
const newPath = tempFolder()
const jwksFile = newPath('jwks.json')
let broker: BrokerProcess
let admin: WireClient
let probes = 0

beforeAll(async () => {
  writeFileSync(jwksFile, JSON.stringify(provider.jwks))
  broker = await startBroker({
    environment: { LOG_LEVEL: 'trace' },
    overrides: {
      ...saslSettings({}, 'SASL_SSL'),
      ...tlsSettings(leaf),
      listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0',
      'inter.broker.listener.name': 'SSL',
      'ssl.client.auth': 'requested',
      'ssl.principal.mapping.rules': 'RULE:.*CN=(broker|Billing).*/$1/L',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(jwksFile).href,
      'sasl.oauthbearer.expected.audience': AUDIENCE,
      'sasl.oauthbearer.shared.users': 'both',
      'delegation.token.secret.key': PLANTED,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin;User:broker;User:reader',
      'metrics.listener': 'http://127.0.0.1:0',
    },
  })
  admin = WireClient.secure([broker.address], { tls, login: ADMIN })
  await admin.setPassword(SHOP.user, SHOP.password)
  await admin.setPassword(SHOP.user, SHOP.password, 'SCRAM-SHA-256')
  await admin.createTopic('empty', { replicationFactor: 1 })
  await admin.waitUntilServed('empty')
}, 120_000)

afterAll(async () => {
  await admin.close()
  await broker.stop()
})

const connect = (login?: ClientLogin): Promise<TestClient> =>
  TestClient.secure(broker.address, { tls, login })

function addressOf(listener: string): string {
  const urls = broker.logged('broker started')[0]!['listeners'] as string[]
  return urls.find((url) => url.startsWith(`${listener}:`))!.split('//')[1]!
}

/** Waits for the first line with this message that contains the text. */
async function logged(message: string, text: string): Promise<Record<string, unknown>> {
  const find = (): Record<string, unknown> | undefined =>
    broker.logged(message).find((line) => JSON.stringify(line).includes(text))
  await waitUntil(() => find() !== undefined, `the log has "${message}" with "${text}"`)
  return find()!
}

/** Asks for a forbidden topic, and returns the principal that the refusal names. */
async function principalOf(client: TestClient): Promise<unknown> {
  const name = `forbidden-${(probes += 1)}-topic`
  await client.request(Metadata, 12, { topics: [{ name }] })
  return (await logged('access refused', name))['principal']
}

function framed(message: string, sizeBytes = Buffer.byteLength(message)): Buffer {
  const frame = Buffer.from(`size${message}`)
  frame.writeInt32BE(sizeBytes)
  return frame
}

async function metrics(): Promise<string> {
  return (await fetch(String(broker.logged('serving metrics')[0]!['url']))).text()
}

describe.each<ClientLogin>([
  SHOP,
  { ...SHOP, mechanism: 'SCRAM-SHA-256' },
  { ...SHOP, mechanism: 'PLAIN' },
  { mechanism: 'OAUTHBEARER', token: TOKENS.valid },
])('$mechanism', (login) => {
  const principal = `User:${'user' in login ? login.user : 'robot'}`

  test('gives the connection its user', async () => {
    expect(await principalOf(await connect(login))).toBe(principal)
    expect(await logged('login succeeded', login.mechanism)).toMatchObject({
      part: 'audit',
      client: '127.0.0.1',
    })
  })

  test('works with bare frames after a handshake of version 0', async () => {
    const client = await connect()
    await client.request(SaslHandshake, 0, { mechanism: login.mechanism })
    await runMechanism(login, async (message) => {
      client.sendBytes(framed(message))
      return String(await client.nextFrame())
    })
    expect(await principalOf(client)).toBe(principal)
  })
})

describe('a token with the name of a user who has a password', () => {
  const as = (sub: string) => connect({ mechanism: 'OAUTHBEARER', token: provider.token({ sub }) })
  const refusal = {
    code: 58,
    text: expect.stringMatching(/has a password.*shared.users, or delete the password/),
  }

  test('of the JAAS options is refused', () => expect(as(ADMIN.user)).rejects.toMatchObject(refusal))

  test('is refused until the password is deleted', async () => {
    await admin.setPassword('moved', SHOP.password)
    await expect(as('moved')).rejects.toMatchObject(refusal)
    const deletions = [{ name: 'moved', mechanism: SCRAM_MECHANISMS['SCRAM-SHA-512'].code }]
    await (await connect(ADMIN)).request(AlterUserScramCredentials, 0, { deletions, upsertions: [] })
    expect(await principalOf(await as('moved'))).toBe('User:moved')
  })

  test('or of clients without a login is refused', () =>
    expect(as('ANONYMOUS')).rejects.toMatchObject({ text: expect.stringContaining('without a login') }))

  test('counts if the name is shared', async () => {
    await admin.setPassword('both', SHOP.password)
    expect(await principalOf(await as('both'))).toBe('User:both')
  })
})

test('the salt of an unknown user does not follow from the id of the cluster', async () => {
  const { clusterId } = await (await connect(ADMIN)).request(Metadata, 12, { topics: [] })
  const client = await connect()
  await client.request(SaslHandshake, 0, { mechanism: SHOP.mechanism })
  client.sendBytes(framed('n,,n=nobody,r=abc'))
  const salt = Buffer.from(/,s=(.*),/.exec(String(await client.nextFrame()))![1]!, 'base64')
  client.close()
  const guess = createHash('shake256', { outputLength: salt.length }).update(
    `${clusterId} ${SHOP.mechanism} user nobody`,
  )
  expect(salt).not.toEqual(guess.digest())
})

test('a certificate names the user by the mapping rules, and is refused if no rule matches', async () => {
  const showing = async (name?: string): Promise<TestClient> =>
    TestClient.secure(addressOf('SSL'), { tls: name === undefined ? tls : await authority.issue(name) })
  expect(await principalOf(await showing('Billing'))).toBe('User:billing')
  expect((await logged('access refused', 'billing'))['explain']).toMatch(
    /access billing describe Topic:forbidden/,
  )
  expect(await principalOf(await showing())).toBe('User:ANONYMOUS')
  await expect(principalOf(await showing('stranger'))).rejects.toThrow('closed')
  await logged('login failed', 'no rule of ssl.principal.mapping.rules')
})

describe('mistakes', () => {
  test.each<[string, ClientLogin, string]>([
    ['wrong password', { ...SHOP, password: PLANTED }, 'Invalid username or password'],
    [
      'unknown user',
      { mechanism: 'PLAIN', user: 'nobody', password: PLANTED },
      'Invalid username or password',
    ],
    ['expired at 2001-09-09', { mechanism: 'OAUTHBEARER', token: TOKENS.expired }, 'claim exp'],
  ])('%s: the client gets 58 after a delay, and the connection closes', async (reason, login, text) => {
    const client = await connect()
    const startedMs = performance.now()
    await expect(client.logIn(login)).rejects.toMatchObject({ code: 58, text: expect.stringContaining(text) })
    expect(performance.now() - startedMs).toBeGreaterThan(95)
    await client.closed
    expect(await logged('login failed', reason)).toMatchObject({
      client: '127.0.0.1',
      user: expect.any(String),
    })
  })

  test('a mechanism that is off gets the list', async () => {
    const client = await connect()
    const response = await client.request(SaslHandshake, 1, { mechanism: 'GSSAPI' })
    expect(response).toEqual({
      errorCode: 33,
      mechanisms: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'],
    })
    await client.closed
    expect(await logged('login failed', 'one of PLAIN, SCRAM')).toMatchObject({ mechanism: 'GSSAPI' })
  })

  test('a client without a login is closed', async () => {
    await expect(principalOf(await connect())).rejects.toThrow('closed')
    await logged('login failed', 'sent Metadata before logging in; set security.protocol=SASL_SSL')
  })

  test('a TLS client on a listener without TLS is closed', async () => {
    await expect(TestClient.secure(addressOf('SASL_PLAINTEXT'), { tls })).rejects.toMatchObject({
      code: 'ECONNRESET',
    })
    await logged('connection closed: the request cannot be parsed', 'the client speaks TLS')
  })

  test('a second try that is sent at once is not served', async () => {
    const client = await connect()
    await client.request(SaslHandshake, 0, { mechanism: 'PLAIN' })
    client.sendBytes(Buffer.concat([framed(`\0admin\0${PLANTED}`), framed(`\0admin\0${ADMIN.password}`)]))
    await expect(client.nextFrame()).rejects.toThrow('closed')
  })

  test('frames above 512 KiB are taken only after the login', async () => {
    const client = await connect()
    client.sendBytes(framed(PLANTED, 512 * 1024 + 1))
    await client.closed
    await logged('connection closed: the request cannot be parsed', 'at most 524288')
    await admin.createTopic('large', { replicationFactor: 1 })
    await expect(admin.write('large', 0, ['x'.repeat(600_000)])).resolves.toBeUndefined()
  })
})

describe('a waiting fetch is cut off', () => {
  async function waiting(login: ClientLogin): Promise<TestClient> {
    const client = await connect(login)
    client.send(Fetch, 12, fetchRequest('empty', [askedPartition(0)], { maxWaitMs: 600_000 }))
    return client
  }

  beforeEach(() => admin.setPassword(READER.user, READER.password))

  test.each([
    ['changed', `new-${PLANTED}`],
    ['removed', null],
  ])('when the password is %s', async (what, password) => {
    const plain = { ...READER, mechanism: 'PLAIN' } as const
    const [other, ...readers] = [await connect(SHOP), await waiting(READER), await waiting(plain)]
    await admin.setPassword(READER.user, password)
    for (const reader of readers) await expect(reader.nextFrame()).rejects.toThrow('closed')
    const ended = await logged('session ended', `the password was ${what}`)
    const changed = broker.logged('cluster changed').at(-1)!
    expect(changed).toMatchObject({ principal: 'User:admin', api: 'AlterUserScramCredentials' })
    expect(Date.parse(String(ended['time'])) - Date.parse(String(changed['time']))).toBeLessThan(1000)
    await expect(connect(plain)).rejects.toMatchObject({ code: 58 })
    expect(await principalOf(other)).toBe(`User:${SHOP.user}`)
  })

  test('when its delegation token expires', async () => {
    const owner = await connect(READER)
    const { tokenId, hmac } = await owner.request(CreateDelegationToken, 3, {
      renewers: [],
      maxLifetimeMs: -1,
    })
    secrets.push(hmac.toString('base64'), hmac.toString('hex'))
    const reader = await waiting({
      ...READER,
      user: tokenId,
      password: hmac.toString('base64'),
      isToken: true,
    })
    await owner.request(ExpireDelegationToken, 2, { hmac, expiryTimePeriodMs: 200 })
    await expect(reader.nextFrame()).rejects.toThrow('closed')
    expect(await logged('session ended', 'delegation token')).toMatchObject({ principal: 'User:reader' })
  })
})

test('the right to change settings of the cluster is not enough to open a listener', async () => {
  const tuner = { ...SHOP, user: 'tuner' }
  await admin.setPassword(tuner.user, tuner.password)
  const allow = (operation: 'alter' | 'alterConfigs') =>
    admin.send(broker.address, CreateAcls, 3, {
      creations: [
        {
          resourceType: 4,
          resourceName: 'kafka-cluster',
          resourcePatternType: 3,
          principal: 'User:tuner',
          host: '*',
          operation: OPERATION_CODES[operation],
          permissionType: 3,
        },
      ],
    })
  const client = WireClient.secure([broker.address], { tls, login: tuner })
  const set = async (value: string | null): Promise<string> => {
    const configs = [{ name: 'security.optional.listeners', configOperation: value === null ? 1 : 0, value }]
    const request = { resources: [{ resourceType: 4, resourceName: '', configs }], validateOnly: false }
    const { responses } = await client.send(broker.address, IncrementalAlterConfigs, 1, request)
    return errorName(responses[0]!.errorCode)
  }
  await allow('alterConfigs')
  const refused = 'CLUSTER_AUTHORIZATION_FAILED'
  expect([await set('PLAINTEXT'), await set(''), await set(null)]).toEqual([refused, 'NONE', refused])
  await allow('alter')
  expect([await set('PLAINTEXT'), await set(null)]).toEqual(['NONE', 'NONE'])
  await client.close()
})

test('an optional listener lists unsecured clients, and closes them when security becomes required', async () => {
  await admin.setBrokerConfig(broker.address, '', 'security.optional.listeners', 'PLAINTEXT')
  const secured = await connect(SHOP)
  const unsecured = await Promise.all(
    [{}, { tls }, { login: SHOP }].map((how) => TestClient.secure(broker.address, how)),
  )
  await unsecured[0]!.request(ApiVersions, 3, { clientSoftwareName: 'old', clientSoftwareVersion: '1.0' })
  const principals = await Promise.all([...unsecured, secured].map(principalOf))
  expect(principals).toEqual(['ANONYMOUS', 'ANONYMOUS', SHOP.user, SHOP.user].map((user) => `User:${user}`))
  const listed = async (): Promise<string[]> =>
    parseUnsecuredClients(readFileSync(`${broker.logDir}/${UNSECURED_CLIENTS_FILE}`, 'utf8')).map(
      ({ lacks, library }) => `${lacks.join()}: ${library}`,
    )
  await waitUntil(async () => (await listed().catch(() => [])).length >= 3, 'the clients are listed')
  expect((await listed()).toSorted()).toEqual(['TLS,login: old 1.0', 'TLS: ', 'login: '])
  expect(await metrics()).toContain('kafka_security_unsecured_connections 3\n')

  await admin.setBrokerConfig(broker.address, '', 'security.optional.listeners', '')
  await Promise.all(unsecured.map(({ closed }) => closed))
  expect(await principalOf(secured)).toBe(`User:${SHOP.user}`)
})

test('the audit log is written at every log level', async () => {
  const file = newPath('broker.log')
  const parts = await openParts({ settings: saslSettings() })
  const logger = createLogger('error', openSync(file, 'w')).child({ brokerId: 1 })
  const security = new Security({ ...parts.context(0), logger })
  security.audit.record('login succeeded', { client: '10.0.0.1' })
  await security.close()
  await parts.close()
  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ part: 'audit', msg: 'login succeeded' })
})

test('no output has a secret or an error', async () => {
  const shown = await metrics()
  await broker.end('SIGTERM')
  const output = [shown, broker.stderr, JSON.stringify(broker.logs)].join()
  // A Buffer would be logged as a list of numbers.
  const forms = secrets.flatMap((secret) => [secret, Buffer.from(secret).join()])
  expect(forms.filter((form) => output.includes(form))).toEqual([])
  expect(broker.logs.filter(({ level }) => level === 'error')).toEqual([])
})
