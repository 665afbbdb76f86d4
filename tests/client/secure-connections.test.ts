/** Clients with Java's settings for TLS and logins, against one broker with a listener of each kind. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'

import { formatProperties } from '../../common/properties/properties-file.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { type PasswordLogin, runMechanism } from '../../common/security/log-in.ts'
import { createToken } from '../../client/admin/tokens.ts'
import { alterPasswords, MECHANISMS, salted } from '../../client/admin/users.ts'
import { parseAddress } from '../../client/address.ts'
import { Cluster } from '../../client/cluster.ts'
import { ClientProperties, clusterOptionsOf } from '../../client/properties.ts'
import { type ClientLogin, snippetOf } from '../../provision/users/snippets.ts'
import { type Output, runOurs } from '../cli/harness/in-process.ts'
import { kafkaTools } from '../setup/kafka-tools.ts'
import { testAuthority, tlsSettings } from '../support/certificates.ts'
import { freePorts } from '../support/free-ports.ts'
import { AUDIENCE, identityProvider, ISSUER } from '../support/identity-provider.ts'
import { ADMIN, saslSettings } from '../support/logins.ts'
import { describeWith } from '../support/requires.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'

type Settings = Readonly<Record<string, string>>

const PASSWORD = 'planted-password'
const SESSION_MS = 400
const LISTENERS = {
  OPEN: 'PLAINTEXT',
  TLS: 'SSL',
  MUTUAL: 'SSL',
  PLAINTEXT: 'SASL_PLAINTEXT',
  SECURE: 'SASL_SSL',
}
type Listener = keyof typeof LISTENERS

const newPath = tempFolder()
const [authority, stranger] = [await testAuthority(), await testAuthority('stranger')]
const [server, client] = [
  await authority.issue('broker', { addresses: ['127.0.0.1'] }),
  await authority.issue('carol'),
]
const provider = identityProvider()
const firstPort = await freePorts(Object.keys(LISTENERS).length)
const addressOf = (listener: string): string =>
  `127.0.0.1:${firstPort + Object.keys(LISTENERS).indexOf(listener)}`

function fileWith(content: string): string {
  const file = newPath('file')
  writeFileSync(file, content)
  return file
}

const TRUST = { 'ssl.truststore.location': fileWith(server.ca), 'ssl.truststore.type': 'PEM' }
const SSL = { 'security.protocol': 'SSL', ...TRUST }
const jaas = (options: string): string =>
  `org.apache.kafka.common.security.scram.ScramLoginModule required ${options};`
const login = (mechanism: string, options: string): Settings => ({
  'security.protocol': 'SASL_SSL',
  ...TRUST,
  'sasl.mechanism': mechanism,
  'sasl.jaas.config': jaas(options),
})
const ALICE = `username="alice" password="${PASSWORD}"`

/** What the identity provider has been asked. */
const tokenRequests: string[] = []
let providerStatus = 200
const tokenServer = createServer(server, (request, response) => {
  void text(request).then((form) => {
    tokenRequests.push(form)
    const isKnown = request.headers.authorization === `Basic ${btoa(`app:${PASSWORD}`)}`
    response.writeHead(isKnown ? providerStatus : 401)
    response.end(
      JSON.stringify(
        isKnown ? { access_token: provider.token({ sub: 'app' }) } : { error: 'invalid_client' },
      ),
    )
  })
})
await once(tokenServer.listen(0, '127.0.0.1'), 'listening')
const TOKEN_URL = `https://127.0.0.1:${(tokenServer.address() as AddressInfo).port}/token`
const oauth = (
  secret: string,
  more = `ssl.truststore.location="${TRUST['ssl.truststore.location']}"`,
): Settings => ({
  ...login('OAUTHBEARER', `clientId="app" clientSecret="${secret}" scope="a b" ${more}`),
  'sasl.oauthbearer.token.endpoint.url': TOKEN_URL,
})

let broker: BrokerProcess
const clusters: Cluster[] = []

beforeAll(async () => {
  const names = Object.keys(LISTENERS)
  const sasl = saslSettings({ alice: PASSWORD })
  broker = await startBroker({
    overrides: {
      ...sasl,
      ...tlsSettings(server),
      listeners: names.map((name) => `${name}://${addressOf(name)}`).join(),
      'listener.security.protocol.map': Object.entries(LISTENERS)
        .map((pair) => pair.join(':'))
        .join(),
      'inter.broker.listener.name': 'OPEN',
      'listener.name.mutual.ssl.client.auth': 'required',
      'listener.name.tls.ssl.enabled.protocols': 'TLSv1.2',
      'listener.name.secure.sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
      'listener.name.secure.plain.sasl.jaas.config': sasl['listener.name.plaintext.plain.sasl.jaas.config']!,
      'listener.name.plaintext.scram-sha-256.connections.max.reauth.ms': `${SESSION_MS}`,
      'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(fileWith(JSON.stringify(provider.jwks))).href,
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': AUDIENCE,
      'delegation.token.secret.key': 'secret-of-the-cluster',
      'connection.failed.authentication.delay.ms': '0',
    },
  })
  const passwords = await Promise.all(MECHANISMS.map((mechanism) => salted(mechanism, PASSWORD)))
  await alterPasswords(
    await clusterAt('OPEN', {}),
    'alice',
    passwords.map((set) => ({ set })),
  )
}, 60_000)

afterAll(async () => {
  for (const cluster of clusters) cluster.close()
  tokenServer.close()
  await broker.stop()
})

async function clusterAt(
  listener: Listener,
  settings: Settings,
  environment: Settings = {},
): Promise<Cluster> {
  const properties = new ClientProperties(
    Object.entries({ 'bootstrap.servers': addressOf(listener), ...settings }),
  )
  clusters.push(new Cluster(await clusterOptionsOf(properties, environment)))
  return clusters.at(-1)!
}

/** Only a client that has logged in gets a token, and the token names its user. */
async function userAt(listener: Listener, settings: Settings, environment?: Settings): Promise<string> {
  return (await createToken(await clusterAt(listener, settings, environment), {})).owner
}

function runWith(
  listener: Listener,
  settings: Settings | string,
  line = 'kafka-cluster cluster-id',
  env: Settings = {},
): Promise<Output> {
  const file = fileWith(typeof settings === 'string' ? settings : formatProperties(Object.entries(settings)))
  return runOurs(`${line} --bootstrap-server ${addressOf(listener)} --command-config ${file}`, { env })
}

describe('logins', () => {
  test.each(['PLAIN', 'SCRAM-SHA-256', 'scram-sha-512'])('%s', async (mechanism) => {
    expect(await userAt('SECURE', login(mechanism, ALICE))).toBe('User:alice')
  })

  test('the section KafkaClient of the JAAS file in KAFKA_OPTS', async () => {
    const file = fileWith(
      `KafkaServer { ${jaas('username="admin" password="x"')} };\r\n// clients\r\nKafkaClient {\r\n${jaas(ALICE)}\r\n};`,
    )
    const settings = { ...login('SCRAM-SHA-256', ''), 'sasl.jaas.config': '' }
    const KAFKA_OPTS = `-Xmx1G -Djava.security.auth.login.config=${file}`
    expect(await userAt('SECURE', settings, { KAFKA_OPTS })).toBe('User:alice')
  })

  test('KAFKA_OPTS fills the placeholders of the JAAS file', async () => {
    const file = fileWith(`KafkaClient { ${jaas('username="alice" password="${pw}"')} };`)
    const userWith = (option: string): Promise<string> =>
      userAt(
        'SECURE',
        { ...login('PLAIN', ''), 'sasl.jaas.config': '' },
        { KAFKA_OPTS: `-Djava.security.auth.login.config=${file} ${option}` },
      )
    expect(await userWith(`-Dpw=${PASSWORD}`)).toBe('User:alice')
    await expect(userWith('')).rejects.toThrow('password in the section KafkaClient')
  })

  test('a delegation token, until it is expired', async () => {
    const tokens = async (args: string): Promise<string> =>
      (await runWith('SECURE', login('PLAIN', ALICE), `kafka-delegation-tokens ${args}`)).stdout
    const created = await tokens(
      '--create --max-life-time-period -1 --renewer-principal User:bob --output json',
    )
    const { tokenId, hmac } = JSON.parse(created) as { tokenId: string; hmac: string }
    const asToken = login('SCRAM-SHA-512', `username="${tokenId}" password="${hmac}" tokenauth="true"`)
    expect(await runWith('SECURE', asToken)).toMatchObject({ code: 0 })
    expect(await tokens('--describe')).toContain(
      `${tokenId} ${hmac} User:alice      User:alice      [User:bob]  `,
    )
    expect(await tokens(`--renew --renew-time-period -1 --hmac ${hmac}`)).toMatch(
      /New expiry date : \d{4}-\d\d-\d\dT\d\d:\d\d$/,
    )
    expect(await tokens(`--expire --expiry-time-period -1 --hmac ${hmac}`)).toContain(
      'Completed expire operation',
    )
    expect((await runWith('SECURE', asToken)).stderr).toContain(
      'Check that the token in sasl.jaas.config is still valid.',
    )
  })

  test.each([
    [
      'The login function has failed: TypeError: fetch failed',
      () => Promise.reject(new TypeError('fetch failed')),
    ],
    ['The login function did not answer', () => new Promise<never>(() => {})],
  ])('a call goes on after a renewed login with: %s', async (words, misbehave) => {
    const reasons: string[] = []
    let calls = 0
    const cluster = new Cluster({
      bootstrap: addressOf('PLAINTEXT'),
      connectTimeoutMs: 2000,
      login: async () =>
        ++calls === 2 ? misbehave() : { mechanism: 'SCRAM-SHA-256', user: 'alice', password: PASSWORD },
      onRetry: ({ text }) => reasons.push(text),
    })
    clusters.push(cluster)
    await waitUntil(
      async () => (await cluster.metadata([])).brokers.length > 0 && calls > 2,
      'the third login',
    )
    expect(reasons).toContainEqual(expect.stringContaining(words))
  })

  test('a connection logs in again while requests are under way, and loses none', async () => {
    const cluster = await clusterAt('PLAINTEXT', {
      ...login('SCRAM-SHA-256', ALICE),
      'security.protocol': 'SASL_PLAINTEXT',
    })
    const logins: PasswordLogin[] = []
    const countedLogin = async (): Promise<PasswordLogin> => {
      logins.push({ mechanism: 'SCRAM-SHA-256', user: 'alice', password: PASSWORD })
      return logins[0]!
    }
    clusters.push(new Cluster({ ...cluster.settings, login: countedLogin }))
    const connection = clusters.at(-1)!.connection(parseAddress(addressOf('PLAINTEXT')))
    const ask = async (name: string): Promise<void> => {
      while (logins.length < 4) {
        const { topics } = await connection.request(Metadata, {
          topics: [{ name }],
          allowAutoTopicCreation: false,
        })
        expect(topics[0]!.name).toBe(name)
      }
    }
    await Promise.all(['a', 'b', 'c', 'd'].map(ask))
    expect(connection.isClosed).toBe(false)
  })
})

describe('OAUTHBEARER', () => {
  test('connections share one token from the identity provider', async () => {
    tokenRequests.length = 0
    const cluster = await clusterAt('SECURE', oauth(PASSWORD))
    await Promise.all(
      ['a', 'b'].map((lane) => cluster.connection(parseAddress(addressOf('SECURE')), lane).versions()),
    )
    expect((await createToken(cluster, {})).owner).toBe('User:app')
    expect(tokenRequests).toEqual(['grant_type=client_credentials&scope=a+b'])
  })

  test('a call outlasts a failure of the identity provider', async () => {
    const { settings } = await clusterAt('SECURE', oauth(PASSWORD))
    const warnings: string[] = []
    providerStatus = 503
    const onRetry = (error: { text: string }): void => {
      warnings.push(error.text)
      providerStatus = 200
    }
    clusters.push(new Cluster({ ...settings, onRetry }))
    await clusters.at(-1)!.metadata([])
    expect(warnings).toEqual([`The identity provider at ${TOKEN_URL} answered with HTTP status 503.`])
  })

  test('a file with a token is read for each login', async () => {
    const file = fileWith('')
    const cluster = await clusterAt('SECURE', {
      ...login('OAUTHBEARER', ''),
      'sasl.oauthbearer.token.endpoint.url': `file:${file}`,
    })
    await expect(cluster.metadata([])).rejects.toThrow('has returned something that is not a token')
    writeFileSync(file, `${provider.token({ sub: 'dora' })}\r\n`)
    expect((await createToken(cluster, {})).owner).toBe('User:dora')
  })

  test('an unsecured token has the claims and extensions of the login module, and a refusal is confirmed', async () => {
    const options =
      'unsecuredLoginStringClaim_sub="eve" unsecuredLoginListClaim_scope="|a|b" unsecuredLoginExtension_zone="7"'
    const { login: logins } = (await clusterAt('SECURE', login('OAUTHBEARER', options))).settings
    const sent: string[] = []
    const refuse = async (message: string): Promise<string> => (
      sent.push(message),
      '{"status":"invalid_token"}'
    )
    await expect(
      runMechanism(typeof logins === 'function' ? await logins() : logins!, refuse),
    ).rejects.toThrow('invalid_token')
    const [, auth, extension] = sent[0]!.split('\x01')
    expect(JSON.parse(Buffer.from(auth!.split('.')[1]!, 'base64url').toString())).toMatchObject({
      sub: 'eve',
      scope: ['a', 'b'],
    })
    expect([extension, sent[1]]).toEqual(['zone=7', '\x01'])
  })
})

describe('TLS', () => {
  test('a certificate as PEM in the settings, and in a file', async () => {
    expect(await userAt('MUTUAL', { 'security.protocol': 'SSL', ...tlsSettings(client) })).toBe(
      'User:CN=carol',
    )
    expect(
      await userAt('MUTUAL', { ...SSL, 'ssl.keystore.location': fileWith(client.key + client.cert) }),
    ).toBe('User:CN=carol')
  })

  test.each<[string, Settings, Settings]>([
    ['a list with old versions', { ...SSL, 'ssl.enabled.protocols': 'TLSv1.2, TLSv1.1,TLSv1' }, {}],
    [
      "Java's names of suites",
      {
        ...SSL,
        'ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384',
      },
      {},
    ],
    [
      "the broker's own certificate as the truststore",
      { ...SSL, 'ssl.truststore.location': fileWith(server.cert) },
      {},
    ],
    [
      'the truststore of the JVM',
      { 'security.protocol': 'SSL' },
      { KAFKA_OPTS: `-Djavax.net.ssl.trustStore=${fileWith(server.ca)}` },
    ],
  ])('%s', async (_, settings, environment) => {
    expect((await (await clusterAt('TLS', settings, environment)).metadata([])).brokers).toHaveLength(1)
  })

  test('the name in the certificate is checked, unless that is turned off', async () => {
    const { settings } = await clusterAt('TLS', SSL)
    const unchecked = (await clusterAt('TLS', { ...SSL, 'ssl.endpoint.identification.algorithm': '' }))
      .settings
    const [strict, lax] = [settings, unchecked].map(
      (one) => new Cluster({ ...one, tls: { ...one.tls, servername: 'other.example' } }),
    )
    clusters.push(strict!, lax!)
    await expect(strict!.metadata([])).rejects.toThrow('Use a name that the certificate has.')
    expect((await lax!.metadata([])).brokers).toHaveLength(1)
  })
})

await describeWith(kafkaTools, "Java's stores", () => {
  test('PKCS12 as the keystore and JKS as the truststore', async () => {
    const [keystore, truststore] = [newPath('client.p12'), newPath('trust.jks')]
    execFileSync('openssl', [
      'pkcs12',
      '-export',
      '-in',
      fileWith(client.key + client.cert),
      '-out',
      keystore,
      '-passout',
      `pass:${PASSWORD}`,
    ])
    execFileSync(
      'keytool',
      [
        '-importcert',
        '-noprompt',
        '-storetype',
        'JKS',
        '-keystore',
        truststore,
        '-storepass',
        PASSWORD,
        '-file',
        fileWith(server.ca),
      ],
      { stdio: 'pipe' },
    )
    const stores = {
      'ssl.keystore.location': keystore,
      'ssl.keystore.password': PASSWORD,
      'ssl.truststore.location': truststore,
      'ssl.truststore.password': PASSWORD,
    }
    expect(await userAt('MUTUAL', { 'security.protocol': 'SSL', ...stores })).toBe('User:CN=carol')
  })
})

describe('the file of `connect --client java` works as --command-config', () => {
  const byPassword = { by: 'password', mechanism: 'SCRAM-SHA-512', user: 'alice' } as const
  const env = {
    KAFKA_PASSWORD: PASSWORD,
    KAFKA_TOKEN_URL: TOKEN_URL,
    KAFKA_CLIENT_ID: 'app',
    KAFKA_CLIENT_SECRET: PASSWORD,
    KAFKA_OPTS: `-Djavax.net.ssl.trustStore=${fileWith(server.ca)}`,
  }
  const fileFor = (one: ClientLogin): string =>
    snippetOf('java', {
      bootstrap: ['b:1'],
      login: one,
      trust: server.ca,
      topic: 't',
      group: 'g',
      isOnlyGroup: true,
    })

  test.each<[string, Listener, ClientLogin]>([
    ['without a login', 'OPEN', { by: 'nothing' }],
    ['with the password', 'SECURE', { ...byPassword, password: PASSWORD }],
    ['with the password in the environment', 'SECURE', { ...byPassword, password: undefined }],
    ['with a certificate', 'MUTUAL', { by: 'certificate', key: client.key, certificate: client.cert }],
    ['with an identity provider', 'SECURE', { by: 'oauth' }],
  ])('%s', async (_, listener, one) => {
    expect(await runWith(listener, fileFor(one), undefined, env)).toMatchObject({ stderr: '', code: 0 })
  })

  test('a missing variable is named', async () => {
    expect((await runWith('SECURE', fileFor({ ...byPassword, password: undefined }))).stderr).toContain(
      'env has no KAFKA_PASSWORD',
    )
  })
})

describe('a mistake says what to change', () => {
  const strangerTrust = { 'ssl.truststore.location': fileWith(stranger.certificate) }

  test.each<[string, Listener, Settings, RegExp]>([
    [
      'a wrong password',
      'SECURE',
      login('SCRAM-SHA-256', `username="alice" password="${PASSWORD}!"`),
      /SaslAuthenticationException: .* Check the username and the password/,
    ],
    [
      'a password with an accent',
      'SECURE',
      login('PLAIN', `username="alice" password="${PASSWORD}é"`),
      /Write them like \\u00fc/,
    ],
    [
      'a wrong authority',
      'TLS',
      { ...SSL, ...strangerTrust },
      /SslAuthenticationException: .* Set ssl.truststore.location to the CA/,
    ],
    ['no truststore', 'TLS', { 'security.protocol': 'SSL' }, /Set ssl.truststore.location to the CA/],
    [
      'a version that the broker lacks',
      'TLS',
      { ...SSL, 'ssl.enabled.protocols': 'TLSv1.3' },
      /Set ssl.enabled.protocols/,
    ],
    [
      'only old versions',
      'TLS',
      { ...SSL, 'ssl.enabled.protocols': 'TLSv1' },
      /must name TLSv1.2 or TLSv1.3/,
    ],
    [
      'a mechanism that is off',
      'PLAINTEXT',
      { ...oauth(PASSWORD), 'security.protocol': 'SASL_PLAINTEXT' },
      /refuses OAUTHBEARER: the broker offers .*PLAIN.* Change sasl.mechanism/,
    ],
    [
      'a login where none is expected',
      'TLS',
      login('PLAIN', ALICE),
      /expects no login. Set security.protocol/,
    ],
    [
      'Kerberos',
      'SECURE',
      login('GSSAPI', ''),
      /Kerberos, which this client does not have. Set sasl.mechanism/,
    ],
    ['no mechanism', 'SECURE', login('', ALICE), /sasl.mechanism is missing/],
    [
      'no password',
      'SECURE',
      login('PLAIN', `username="${ADMIN.user}"`),
      /needs a username and a password for PLAIN. Write: /,
    ],
    [
      'no semicolon',
      'SECURE',
      { ...login('PLAIN', ''), 'sasl.jaas.config': jaas(ALICE).slice(0, -1) },
      /expected an option or a semicolon/,
    ],
    [
      'a wrong secret of the client',
      'SECURE',
      oauth(`${PASSWORD}!`),
      /HTTP status 401, invalid_client. Check /,
    ],
    [
      'an identity provider of an unknown authority',
      'SECURE',
      oauth(PASSWORD, ''),
      /is not trusted .* Write ssl.truststore.location/,
    ],
    [
      'an unsecured token',
      'SECURE',
      login('OAUTHBEARER', 'unsecuredLoginStringClaim_sub="eve"'),
      /SaslAuthenticationException: .*not signed/,
    ],
    [
      'a handler in Java',
      'SECURE',
      { ...oauth(PASSWORD), 'sasl.login.callback.handler.class': 'com.example.Tokens' },
      /is Java code.*file:/,
    ],
  ])('%s ends the tool at once', async (_, listener, settings, advice) => {
    const { stdout, stderr, code } = await runWith(listener, settings)
    expect({ stdout, code }).toEqual({ stdout: '', code: 1 })
    expect(stderr.split('\n')).toEqual([expect.stringMatching(advice), ''])
    expect(stderr).not.toContain(PASSWORD)
  })

  test.each<[string, Listener, Settings, string]>([
    ['plain text at a port for TLS', 'TLS', {}, 'set security.protocol=SSL or SASL_SSL.'],
    ['TLS at a port for plain text', 'OPEN', SSL, 'set security.protocol=PLAINTEXT or SASL_PLAINTEXT.'],
    [
      'no login',
      'PLAINTEXT',
      {},
      'set security.protocol=SASL_PLAINTEXT, sasl.mechanism and sasl.jaas.config.',
    ],
    [
      'no login over TLS',
      'SECURE',
      SSL,
      'set security.protocol=SASL_SSL, sasl.mechanism and sasl.jaas.config.',
    ],
    ["no client's certificate", 'MUTUAL', SSL, 'et ssl.keystore.location'],
  ])('%s is explained after the first try', async (_, listener, settings, advice) => {
    await expect((await clusterAt(listener, settings)).refresh([])).rejects.toThrow(advice)
  })

  test("a client's certificate of another authority is explained after the first try", async () => {
    const settings = {
      ...tlsSettings({ ...(await stranger.issue('mallory')), ca: server.ca }),
      'security.protocol': 'SSL',
    }
    await expect((await clusterAt('MUTUAL', settings)).refresh([])).rejects.toThrow(
      /et ssl.keystore.location.* first key of its keystore: "CN=mallory", issued by "CN=stranger"/,
    )
  })

  test('a certificate for servers ends a tool with TLS 1.2 at once', async () => {
    const leaf = await authority.issue('web', { uses: ['server'] })
    const settings = { ...tlsSettings(leaf), 'security.protocol': 'SSL', 'ssl.enabled.protocols': 'TLSv1.2' }
    expect((await runWith('MUTUAL', settings)).stderr).toMatch(
      /SslAuthenticationException.*clientAuth.*CN=web/,
    )
  })

  test('a server that has spoken TLS 1.2 and closes without an alert is not taken for plain text', async () => {
    const silent = createServer({
      ...server,
      ca: stranger.certificate,
      requestCert: true,
      maxVersion: 'TLSv1.2',
    })
    await once(silent.listen(0, '127.0.0.1'), 'listening')
    const bootstrap = [`127.0.0.1:${(silent.address() as AddressInfo).port}`]
    clusters.push(new Cluster({ bootstrap, tls: client }))
    await expect(
      clusters
        .at(-1)!
        .refresh([])
        .finally(() => silent.close()),
    ).rejects.toThrow(/closed the connection.*set ssl.keystore.location/)
  })
})
