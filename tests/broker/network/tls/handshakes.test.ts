/** One TLS listener in this process, with real sockets and files, and a clock that the tests move. */
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect as connectTcp, type Socket } from 'node:net'
import { type Duplex, duplexPair } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { execa } from 'execa'
import { loadConfig } from '../../../../broker/config/config.ts'
import { connectionLimits } from '../../../../broker/network/connection-limits.ts'
import { Connections } from '../../../../broker/network/connections.ts'
import { Listener } from '../../../../broker/network/listener.ts'
import { tcp } from '../../../../broker/network/network.ts'
import { RequestMemory } from '../../../../broker/network/request-memory.ts'
import { BrokerTls } from '../../../../broker/network/tls/broker-tls.ts'
import { HANDSHAKE_MS, MAX_UNFINISHED } from '../../../../broker/network/tls/handshakes.ts'
import type { BrokerRegistration } from '../../../../broker/metadata/image.ts'
import { PeerWatch } from '../../../../broker/replication/failure-detector.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { BufferPool } from '../../../../common/runtime/buffer-pool.ts'
import { Cluster } from '../../../../client/cluster.ts'
import { kcat } from '../../../setup/kcat.ts'
import { endingIn, testAuthority, type TestLeaf, tlsSettings } from '../../../support/certificates.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'
import { describeWith } from '../../../support/requires.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const DAY_MS = 86_400_000
const REQUEST = Buffer.of(0, 0, 0, 1, 0)
const KEPT = 'the new keystore or truststore cannot be used; the listener keeps the old ones'
const MUTUAL = { 'ssl.client.auth': 'required' }
const FOR_BROKERS = { 'inter.broker.listener.name': 'SSL', 'inter.broker.certificate.name': 'a.b broker *' }
const newPath = tempFolder()
const [authority, foreign] = [await testAuthority(), await testAuthority('foreign')]
const ca = authority.certificate
const broker = await authority.issue('a.b broker 1')
const alice = await authority.issue('alice')
const expired = await authority.issue('a.b broker 2', endingIn(-1))
const stranger = { ...(await foreign.issue('a.b broker 3')), ca }

const cleanUps: (() => unknown)[] = []
afterEach(() => {
  for (const cleanUp of cleanUps.splice(0)) cleanUp()
})

function tracked<Stream extends Duplex>(socket: Stream): Stream {
  cleanUps.push(() => socket.destroy())
  return socket.on('error', () => {})
}

const pemOf = ({ key, cert }: TestLeaf): string => key + cert

/** The listener answers each request with what it knows of the client. */
async function listen(overrides: Readonly<Record<string, string>> = {}, leaf = broker) {
  const [keystore, truststore] = [newPath('keystore.pem'), newPath('truststore.pem')]
  writeFileSync(keystore, pemOf(leaf))
  writeFileSync(truststore, ca)
  const config = loadConfig({
    'node.id': '1',
    'quorum.connect': 'a:1',
    listeners: 'SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0',
    'ssl.keystore.location': keystore,
    'ssl.truststore.location': truststore,
    ...overrides,
  })
  const [clock, { logger, lines }] = [new ManualClock(Date.now()), recordingLogger()]
  const brokerTls = await BrokerTls.open({ config, clock, logger })
  const listener = new Listener({
    config: config.listeners[0]!,
    handshakes: brokerTls.handshakesOf('SSL'),
    isForBrokersOnly: config.isForBrokersOnly('SSL'),
    serve: (_, { tls }) => {
      const who = tls?.isBroker ? 'broker' : (tls?.certificate?.subject ?? 'nameless')
      return Promise.resolve([Buffer.from(tls === undefined ? 'plain' : who)])
    },
    connections: new Connections(
      { ...connectionLimits(config), rateOfAddress: () => Infinity, isMember: () => false },
      clock,
    ),
    memory: new RequestMemory(1_000_000, clock),
    buffers: new BufferPool(0),
    backlog: 511,
    maxFrameBytes: 1000,
    maxIdleMs: -1,
    clock,
    logger,
  })
  await listener.open()
  cleanUps.push(() => listener.close())
  const address = { host: '127.0.0.1', port: listener.port }
  const logged = (message: string) => lines.filter(({ msg }) => msg === message).map(({ fields }) => fields)
  const secure = (options: ConnectionOptions = {}): TLSSocket =>
    tracked(connect({ ...address, ca, ...options }))
  return {
    config,
    clock,
    brokerTls,
    listener,
    keystore,
    truststore,
    address,
    logged,
    secure,
    plain: (): Socket => tracked(connectTcp({ ...address, noDelay: true })),
    async line(message = 'TLS handshake failed') {
      await waitUntil(() => logged(message).length > 0, message, 10_000)
      return logged(message)[0]
    },
    /** The common name of the certificate that a new connection gets. */
    async shown(): Promise<unknown> {
      const socket = secure(broker)
      await once(socket, 'secureConnect')
      return socket.getPeerCertificate().subject.CN
    },
  }
}

/** Resolves with the answer, the client's error, or "closed". */
function ask(socket: Duplex): Promise<string> {
  socket.write(REQUEST)
  return new Promise((resolve) => {
    socket.once('data', (answer: Buffer) => resolve(answer.toString())).once('close', () => resolve('closed'))
    socket.once('error', ({ code = '', message }: NodeJS.ErrnoException) =>
      resolve(/ECONNRESET|EPIPE/.test(code) ? 'closed' : message),
    )
  })
}

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('with %s', (maxVersion) => {
  const refused = maxVersion === 'TLSv1.2' ? expect.stringContaining('alert unknown ca') : 'closed'

  test.each([
    ['none', ['nameless', 'nameless', 'nameless']],
    ['requested', ['CN=alice', 'nameless', refused]],
    ['required', ['CN=alice', expect.stringMatching(/certificate required|handshake failure/), refused]],
  ])(
    'ssl.client.auth=%s decides about a good, a missing and a foreign certificate',
    async (mode, answers) => {
      const { secure } = await listen({ 'ssl.client.auth': mode })
      expect(
        await Promise.all([alice, {}, stranger].map((leaf) => ask(secure({ ...leaf, maxVersion })))),
      ).toEqual(answers)
    },
  )

  test.each([
    ['*X25519:*P-256:P-384:P-521:X448', 'X25519'],
    ['P-384:P-521:P-256', 'prime256v1'],
  ])('a client that knows the groups %s gets the cheapest, %s', async (ecdhCurve, name) => {
    const socket = (await listen()).secure({ ecdhCurve, maxVersion })
    await once(socket, 'secureConnect')
    expect(socket.getEphemeralKeyInfo()).toMatchObject({ name })
  })

  test('a session with a certificate is never resumed', async () => {
    const { secure } = await listen(MUTUAL)
    const first = secure({ ...alice, maxVersion })
    await ask(first)
    const second = secure({ ...alice, maxVersion, session: first.getSession() })
    expect([await ask(second), second.isSessionReused()]).toEqual(['CN=alice', false])
  })
})

test.each([
  ['auto', 'X25519MLKEM768'],
  ['*X25519:X25519MLKEM768', 'X25519MLKEM768'],
  ['SecP384r1MLKEM1024', 'SecP384r1MLKEM1024'],
  ['P-384', 'secp384r1'],
  ['P-521', 'secp521r1'],
])('a client of TLS 1.3 that knows the groups %s gets %s', async (ecdhCurve, name) => {
  const socket = (await listen()).secure({ ecdhCurve })
  await once(socket, 'secureConnect')
  expect(socket.getEphemeralKeyInfo()).toMatchObject({ name })
})

describe('a certificate that only Java finds strong enough', () => {
  async function issued(...options: string[]): Promise<TestLeaf> {
    const [issuer, keyFile] = [newPath('authority.pem'), newPath('key.pem')]
    writeFileSync(issuer, authority.key + ca)
    const { stdout } =
      await execa`openssl req -x509 -nodes -subj /CN=old -CA ${issuer} -keyout ${keyFile} -newkey ${options}`
    return { key: readFileSync(keyFile, 'utf8'), cert: stdout, ca }
  }
  const SHA1 = ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-sha1']

  test.each([
    ['digest algorithm too weak', SHA1],
    ['key too weak', ['rsa:1024']],
  ])('is refused from a client: %s', async (reason, options) => {
    const server = await listen(MUTUAL)
    await ask(server.secure({ ...(await issued(...options)), ciphers: 'DEFAULT@SECLEVEL=0' }))
    expect(await server.line()).toMatchObject({ problem: 'too weak', code: expect.stringContaining(reason) })
  })

  test("is the broker's, and the start or our client says what it needs", async () => {
    await expect(listen({}, await issued('rsa:1024'))).rejects.toThrow('at least 2048 bits')
    const { address } = await listen({}, await issued(...SHA1))
    const cluster = new Cluster({ bootstrap: [`${address.host}:${address.port}`], tls: { ca } })
    cleanUps.push(() => cluster.close())
    await expect(cluster.refresh([])).rejects.toThrow(/too weak.*SHA-256/)
  })
})

describe('a failed handshake', () => {
  test.each([
    ['certificate expired', MUTUAL, endingIn(-1)],
    ['unsupported certificate', MUTUAL, { uses: ['server'] }],
    ['bad certificate', FOR_BROKERS, {}],
  ] as const)('of TLS 1.2 ends with the alert "%s"', async (alert, settings, request) => {
    const { secure } = await listen(settings)
    const leaf = await authority.issue('web', request)
    expect(await ask(secure({ ...leaf, maxVersion: 'TLSv1.2' }))).toContain(`alert ${alert}`)
  })

  test.each<[string, ConnectionOptions, string]>([
    ['hung up', { ...alice, ca: foreign.certificate }, 'self-signed certificate'],
    ['no certificate', {}, 'certificate required'],
    ['expired', expired, 'closed'],
    ['foreign authority', stranger, 'closed'],
    [
      'old protocol',
      { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' },
      'protocol version',
    ],
    ['no shared cipher', { maxVersion: 'TLSv1.2', ciphers: 'AES128-SHA' }, 'handshake failure'],
  ])('is explained to both sides: %s', async (problem, options, seen) => {
    const server = await listen(MUTUAL)
    expect(await ask(server.secure(options))).toContain(seen)
    expect(await server.line()).toMatchObject({ client: '127.0.0.1', problem })
  })

  test('names the refused certificate', async () => {
    const server = await listen(MUTUAL)
    await ask(server.secure(await authority.issue('web', { uses: ['server'] })))
    expect(await server.line()).toMatchObject({
      problem: 'wrong purpose',
      subject: 'CN=web',
      issuer: 'CN=test authority',
    })
  })

  test('sends no byte to a plain client, and is logged once a minute', async () => {
    const { plain, clock, logged, brokerTls } = await listen()
    await once(plain().end().resume(), 'close')
    for (const passedMs of [0, 0, 0, 60_000]) {
      clock.advance(passedMs)
      expect(await ask(plain())).toBe('closed')
    }
    expect(logged('TLS handshake failed')).toMatchObject([
      { problem: 'plain text', protocol: 'SSL' },
      { leftOut: 2 },
    ])
    expect(brokerTls.failedHandshakes()).toEqual([['SSL', 4]])
  })
})

await describeWith(kcat, 'kcat', ({ path }) => {
  test.each([
    ['ssl', 'certificate verify failed', 'distrusted'],
    ['plaintext', 'connecting to a SSL listener?', 'plain text'],
  ])('with %s and without the authority says "%s"', async (protocol, seen, problem) => {
    const server = await listen()
    const client = execa(
      path,
      ['-L', '-m', '60', '-b', `127.0.0.1:${server.address.port}`, '-X', `security.protocol=${protocol}`],
      { reject: false },
    )
    cleanUps.push(() => client.kill('SIGKILL'))
    expect(String(await once(client.stderr, 'data'))).toContain(seen)
    expect(await server.line()).toMatchObject({ problem })
  })
})

describe('bounds', () => {
  /** A client whose bytes pass through `forward`. */
  function relayed(raw: Socket, forward: (bytes: Buffer) => void): TLSSocket {
    const [near, far] = duplexPair()
    raw.pipe(far).on('data', forward)
    return tracked(connect({ socket: near, ca }))
  }

  test('a handshake ends after 10 s, wherever it stalls', async () => {
    const server = await listen()
    const [silent, dripping, halfway] = [server.plain(), server.plain(), server.plain()]
    dripping.write(Buffer.of(0x16, 3))
    await once(
      relayed(halfway, (bytes) => halfway.bytesWritten === 0 && halfway.write(bytes)),
      'secureConnect',
    )
    server.clock.advance(HANDSHAKE_MS - 1)
    dripping.write(Buffer.of(1))
    const served = server.secure()
    await ask(served)
    server.clock.advance(1)
    await Promise.all([silent, dripping, halfway].map((socket) => once(socket.resume(), 'close')))
    expect(await server.line()).toMatchObject({ problem: 'timeout' })
    server.clock.advance(HANDSHAKE_MS)
    expect(await ask(served)).toBe('nameless')
  })

  test('a handshake may come byte by byte, and a damaged record closes the connection', async () => {
    const raw = (await listen()).plain()
    let sent = Promise.resolve()
    const client = relayed(raw, (bytes) => {
      for (const byte of bytes) sent = sent.then(() => nextTurn()).then(() => void raw.write(Buffer.of(byte)))
    })
    expect(await ask(client)).toBe('nameless')
    raw.write(Buffer.concat([Buffer.of(0x17, 3, 3, 0, 40), Buffer.alloc(40)]))
    await once(raw, 'end')
  })

  test('the oldest unfinished handshake makes room for a new one', async () => {
    const { brokerTls, secure } = await listen()
    const silent = Array.from({ length: MAX_UNFINISHED }, () =>
      Object.assign(duplexPair()[0], { bytesRead: 0, bytesWritten: 0 }),
    )
    for (const socket of silent) brokerTls.handshakesOf('SSL')!.accept(socket, 'silent', () => {})
    expect(await ask(secure())).toBe('nameless')
    expect(silent.findLastIndex(({ destroyed }) => destroyed)).toBe(0)
  })

  test('max.connections counts handshakes and TLS connections until they close', async () => {
    const { plain, secure } = await listen({ 'max.connections': '2' })
    await once(plain(), 'connect')
    const second = secure()
    expect([await ask(second), await ask(secure())]).toEqual(['nameless', 'closed'])
    second.destroy()
    await waitUntil(async () => (await ask(secure())) === 'nameless', 'there is room again')
  })
})

describe('settings', () => {
  test('one port serves plain text and TLS while security is optional', async () => {
    const { plain, secure, config, clock } = await listen({ 'security.optional.listeners': 'ssl' })
    const [late, lateTls] = [plain(), plain()]
    expect([await ask(plain()), await ask(secure())]).toEqual(['plain', 'nameless'])
    clock.advance(HANDSHAKE_MS)
    expect([await ask(late), await ask(secure({ socket: lateTls }))]).toEqual(['plain', 'nameless'])
    config.applyDynamic(
      { cluster: new Map([['security.optional.listeners', '']]), broker: new Map() },
      () => {},
    )
    expect(await ask(plain())).toBe('closed')
  })

  test("SASL_SSL asks for certificates only by the listener's own setting", async () => {
    const sasl = { 'listener.security.protocol.map': 'SSL:SASL_SSL', ...MUTUAL }
    expect(await ask((await listen(sasl)).secure(alice))).toBe('nameless')
    expect(
      await ask((await listen({ ...sasl, 'listener.name.ssl.ssl.client.auth': 'required' })).secure(alice)),
    ).toBe('CN=alice')
  })

  test('a truststore may have a single certificate without its authority', async () => {
    const { secure } = await listen({
      ...MUTUAL,
      'listener.name.ssl.ssl.truststore.certificates': alice.cert,
    })
    expect([await ask(secure(alice)), await ask(secure(broker))]).toEqual(['CN=alice', 'closed'])
  })

  test.each([
    'TLS_CHACHA20_POLY1305_SHA256',
    'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
    'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256',
    'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256',
  ])('%s is used', async (suite) => {
    const socket = (await listen({ 'ssl.cipher.suites': `SSL_RSA_WITH_RC4_128_MD5,${suite}` })).secure()
    await ask(socket)
    expect(socket.getCipher().standardName).toBe(suite)
  })

  test.each<[string, Record<string, string>]>([
    ['has no certificate; set ssl.keystore.location', { 'ssl.keystore.location': '' }],
    ['trusts no CA', { ...MUTUAL, 'ssl.truststore.location': '' }],
    ['must name TLSv1.2 or TLSv1.3', { 'ssl.enabled.protocols': 'TLSv1.1' }],
    ['names no suite', { 'ssl.enabled.protocols': 'TLSv1.2', 'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256' }],
    ['would refuse each other', { ...FOR_BROKERS, ...tlsSettings(alice), 'ssl.keystore.location': '' }],
  ])('the start fails: %s', (message, overrides) => expect(listen(overrides)).rejects.toThrow(message))
})

describe('between brokers', () => {
  test('the failure detector notices at once that a broker is gone', async () => {
    const { brokerTls, listener, address } = await listen(FOR_BROKERS)
    const sockets: Duplex[] = []
    const dial = (): Duplex => {
      sockets.push(brokerTls.secure(tcp.connect(address), address))
      return sockets.at(-1)!
    }
    const gone = Promise.withResolvers<BrokerRegistration>()
    const watch = new PeerWatch({
      brokerId: 1,
      endpointOf: () => ({ ...address, listener: 'SSL', securityProtocol: 'SSL' }),
      network: { ...tcp, connect: dial },
      gone: gone.resolve,
      silent: () => {},
      clock: systemClock,
    })
    cleanUps.push(() => watch.close())
    watch.update(new Map([[2, { id: 2, epoch: 1 } as BrokerRegistration]]))
    await once(sockets[0]!, 'data')
    listener.close()
    sockets[0]!.destroy()
    expect(await gone.promise).toMatchObject({ id: 2 })
  })

  test('the listener takes brokers and nobody else, whatever other settings say', async () => {
    const { secure, plain } = await listen({
      ...FOR_BROKERS,
      'security.optional.listeners': 'SSL',
      'max.connections': '0',
    })
    expect([await ask(secure(broker)), await ask(secure(broker))]).toEqual(['broker', 'broker'])
    const similar = await Promise.all(
      ['aXb broker 1', 'my a.b broker 1', 'x\nCN=a.b broker 1'].map((name) => authority.issue(name)),
    )
    for (const leaf of [alice, stranger, expired, ...similar]) expect(await ask(secure(leaf))).toBe('closed')
    expect(await ask(secure())).toContain('certificate required')
    expect(await ask(plain())).toBe('closed')
  })

  test.each([
    ['inter.broker.certificate.name', alice],
    ['unable to get local issuer', stranger],
    ['has expired', expired],
  ])('a broker refuses the other side: %s', async (reason, leaf) => {
    const [own, other] = [await listen(FOR_BROKERS), await listen({}, leaf)]
    expect(await ask(own.brokerTls.secure(other.plain(), other.address))).toContain(reason)
    expect(await own.line('TLS to another broker failed')).toMatchObject({
      reason: expect.stringContaining(reason),
    })
  })

  test.each([
    ['https', "is not in the cert's list"],
    ['', 'nameless'],
  ])(
    'without a name for brokers, ssl.endpoint.identification.algorithm=%s counts',
    async (algorithm, seen) => {
      const moved = await authority.issue('moved', { addresses: ['127.0.0.9'] })
      const { brokerTls, plain, address, logged } = await listen(
        { 'security.inter.broker.protocol': 'SSL', 'ssl.endpoint.identification.algorithm': algorithm },
        moved,
      )
      expect(await ask(brokerTls.secure(plain(), address))).toContain(seen)
      expect(
        logged(
          'the certificate does not name the advertised address; clients that check it will refuse to connect',
        ),
      ).toHaveLength(1)
    },
  )
})

describe('new files', () => {
  test('count for the next connection, and open connections go on', async () => {
    const server = await listen(MUTUAL)
    const open = server.secure(alice)
    await ask(open)
    writeFileSync(server.keystore, pemOf(alice))
    expect(await server.shown()).toBe('alice')
    writeFileSync(server.truststore, foreign.certificate)
    expect(await Promise.all([open, server.secure(alice), server.secure(stranger)].map(ask))).toEqual([
      'CN=alice',
      'closed',
      'CN=a.b broker 3',
    ])
  })

  test.each([
    ['ENOENT', undefined],
    ['incomplete', pemOf(broker).slice(0, -50)],
    ['valid only from', pemOf(expired)],
    ['would refuse each other', pemOf(stranger)],
  ])('leave the old certificate in use: %s', async (reason, content) => {
    const server = await listen(FOR_BROKERS)
    if (content === undefined) rmSync(server.keystore)
    else writeFileSync(server.keystore, content)
    expect([await server.shown(), await server.shown()]).toEqual(['a.b broker 1', 'a.b broker 1'])
    expect(server.logged(KEPT)).toEqual([{ reason: expect.stringContaining(reason) }])
    writeFileSync(server.keystore, pemOf(await authority.issue('a.b broker 9')))
    expect(await server.shown()).toBe('a.b broker 9')
  })

  test('are asked for 30 days before the certificate expires', async () => {
    const server = await listen({}, await authority.issue('short', endingIn(30.5)))
    const soon = 'a certificate expires soon; replace it'
    expect(server.logged(soon)).toEqual([])
    server.clock.advance(DAY_MS)
    await server.shown()
    expect(server.logged(soon)).toMatchObject([{ path: server.keystore, subject: 'CN=short', daysLeft: 29 }])
    const seconds = new Map(server.brokerTls.secondsToExpiry()).get('SSL')
    expect((Number(seconds) * 1000) / DAY_MS).toBeCloseTo(29.5)
  })

  test('mend a broker that has started with an expired certificate', async () => {
    const server = await listen(FOR_BROKERS, expired)
    expect(await ask(server.secure(broker))).toBe('certificate has expired')
    expect(server.logged('a certificate has expired; replace it')).toHaveLength(1)
    writeFileSync(server.keystore, pemOf(broker))
    expect(await ask(server.secure(broker))).toBe('broker')
  })
})
