/** Three broker processes move from plain text to TLS, and go on as a secure cluster. Each test builds on the last. */
import { once } from 'node:events'
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { connect as connectTcp, type Socket } from 'node:net'
import path from 'node:path'
import { duplexPair } from 'node:stream'
import { connect, createSecureContext } from 'node:tls'
import { kafkaTools } from '../../../setup/kafka-tools.ts'
import { type TestAuthority, testAuthority } from '../../../support/certificates.ts'
import { runKafkaTool } from '../../../support/kafka-tools-runner.ts'
import { describeWith } from '../../../support/requires.ts'
import { isSoak } from '../../../support/soak.ts'
import { startCluster, type TestCluster } from '../../../support/start-cluster.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { WireClient } from '../../../support/wire-client.ts'

const TOPIC = 'orders'
const PARTITIONS = [0, 1, 2]
const TIMEOUT_MS = 180_000
const folder = tempFolder()('certificates')
const authority = await testAuthority()
const successor = await testAuthority('successor')
const trust = { secureContext: createSecureContext({ ca: [authority.certificate, successor.certificate] }) }
let secure: WireClient
let cluster: TestCluster
let plain: WireClient

function replace(name: string, text: string): string {
  const file = path.join(folder, name)
  writeFileSync(`${file}.new`, text)
  renameSync(`${file}.new`, file)
  return file
}

async function issue(id: number, by: TestAuthority): Promise<string> {
  const { key, cert } = await by.issue(`shop broker ${id}`)
  return replace(`broker-${id}.pem`, key + cert)
}

/** The brokers' listener has an address that no certificate names, as after a move. */
async function startSecure(id: number, by = authority): Promise<void> {
  await cluster.start(id, {
    listeners: `CLIENTS://${cluster.address(id)},BROKERS://127.0.0.2:0`,
    'listener.security.protocol.map': 'CLIENTS:SSL,BROKERS:SSL',
    'inter.broker.listener.name': 'BROKERS',
    'inter.broker.certificate.name': 'shop broker *',
    'security.optional.listeners': 'CLIENTS',
    'listener.former.names': 'CLIENTS:PLAINTEXT,BROKERS:PLAINTEXT',
    'ssl.keystore.location': await issue(id, by),
    'ssl.truststore.location': path.join(folder, 'ca.pem'),
  })
}

const requireSecurity = (): Promise<void> =>
  secure.setBrokerConfig(cluster.address(1), '', 'security.optional.listeners', '')

async function waitUntilWhole(client: WireClient): Promise<void> {
  await client.waitForBrokers(cluster.bootstrap)
  await client.waitForIsr(TOPIC, 3)
}

let written = 0

/** Writes to all partitions during `work`, and checks that every acknowledged record is there. Returns the failures. */
async function whileWriting(client: WireClient, work: () => Promise<void>): Promise<unknown[]> {
  const done = new AbortController()
  const failures: unknown[] = []
  const writers = PARTITIONS.map(async (index) => {
    const acknowledged: string[] = []
    await waitUntil(
      async () => {
        const value = `${(written += 1)} ${'x'.repeat(20_000)}`
        const isLast = done.signal.aborted
        await client.write(TOPIC, index, [value]).then(
          () => acknowledged.push(value),
          (error: unknown) => failures.push(error),
        )
        return isLast
      },
      'the work is done',
      TIMEOUT_MS,
    )
    const stored = new Set((await client.readAll(TOPIC, index)).map((value) => Number.parseInt(value)))
    expect(acknowledged.length).toBeGreaterThan(0)
    expect(acknowledged.filter((value) => !stored.has(Number.parseInt(value)))).toHaveLength(0)
  })
  await Promise.all([work().finally(() => done.abort()), ...writers])
  return failures
}

beforeAll(async () => {
  mkdirSync(folder)
  replace('ca.pem', authority.certificate)
  cluster = await startCluster({ overrides: { 'min.insync.replicas': '2' } })
  plain = new WireClient(cluster.bootstrap)
  secure = WireClient.secure(cluster.bootstrap, { tls: trust })
  await plain.createTopic(TOPIC, { partitions: PARTITIONS.length })
  await waitUntilWhole(plain)
}, TIMEOUT_MS)

afterEach(() => {
  const crashes = cluster.ids.flatMap((id) => cluster.broker(id).logged('broker failed'))
  if (crashes.length > 0) throw new Error(JSON.stringify(crashes))
})

afterAll(async () => {
  await plain.close()
  await secure.close()
  await cluster.stop()
})

test(
  'one rolling restart secures the brokers while a plain client writes',
  async () => {
    let tooEarly: unknown
    await whileWriting(plain, async () => {
      for (const id of cluster.ids) {
        await cluster.shutdown(id)
        await startSecure(id)
        await waitUntilWhole(plain)
        if (id === 1) tooEarly = await requireSecurity().catch(String)
      }
    })
    expect(tooEarly).toContain('has no listener BROKERS yet')
    for (const id of cluster.ids) expect(cluster.broker(id).logged('TLS handshake failed')).toEqual([])
  },
  TIMEOUT_MS,
)

test(
  'security becomes required without a restart',
  async () => {
    const failures = await whileWriting(secure, async () => {
      await requireSecurity()
      await waitUntil(
        () =>
          plain.partitions(TOPIC).then(
            () => false,
            () => true,
          ),
        'all brokers refuse plain text',
      )
    })
    expect(failures).toEqual([])
  },
  TIMEOUT_MS,
)

test(
  'a new authority replaces the old one without a failed write',
  async () => {
    const loads = (id: number): number => cluster.broker(id).logged('certificate loaded').length
    const steps = [
      () => replace('ca.pem', authority.certificate + successor.certificate),
      () => Promise.all(cluster.ids.map((id) => issue(id, successor))),
      () => replace('ca.pem', successor.certificate),
    ]
    const failures = await whileWriting(secure, async () => {
      for (const step of steps) {
        const before = cluster.ids.map(loads)
        await step()
        await waitUntil(
          () => cluster.ids.every((id, index) => loads(id) >= before[index]! + 2),
          'all listeners have the new files',
        )
      }
    })
    expect(failures).toEqual([])
  },
  TIMEOUT_MS,
)

test(
  'another broker leads after a kill, and the killed one catches up',
  async () => {
    const { leader } = (await secure.partitions(TOPIC))[0]!
    await whileWriting(secure, async () => {
      await cluster.kill(leader)
      await waitUntil(
        () =>
          secure.write(TOPIC, 0, ['0']).then(
            () => true,
            () => false,
          ),
        'another broker takes records',
      )
      expect((await secure.partitions(TOPIC))[0]!.leader).not.toBe(leader)
      await startSecure(leader, successor)
      await waitUntilWhole(secure)
    })
  },
  TIMEOUT_MS,
)

test(
  '500 slow handshakes and a storm of new ones do not hold up a client',
  async () => {
    // All clients send the same first record. The broker signs a response for each, and the test has little work.
    const [near, far] = duplexPair()
    connect({ ...trust, socket: near })
    const [hello] = (await once(far, 'data')) as [Buffer]
    const sockets: Socket[] = []
    const target = { host: '127.0.0.1', port: cluster.broker(1).port }
    const ask = (): Promise<unknown> => secure.partitions(TOPIC, cluster.address(1))
    try {
      while (sockets.length < 500 + (isSoak ? 1000 : 200)) {
        sockets.push(connectTcp(target).on('error', () => {}))
        await once(sockets.at(-1)!, 'connect')
      }
      for (const byte of [0x16, 3, 1, 2, 0, 1]) {
        for (const socket of sockets.slice(0, 250)) socket.write(Buffer.of(byte))
        await ask()
      }
      // The frozen broker finds all first records at once, and the request behind them.
      await cluster.pause(1)
      let finished = 0
      const storm = sockets.slice(500).map(async (socket) => {
        socket.write(hello)
        const [response] = (await Promise.race([once(socket, 'data'), once(socket, 'end')])) as [Buffer?]
        finished += 1
        return response?.[0]
      })
      const finishedBefore = ask().then(() => finished)
      setImmediate(() => cluster.resume(1))
      expect(new Set(await Promise.all(storm))).toEqual(new Set([hello[0]]))
      expect(await finishedBefore).toBeLessThan(storm.length / 4)
    } finally {
      for (const socket of sockets) socket.destroy()
    }
  },
  TIMEOUT_MS,
)

await describeWith(kafkaTools, "Java's client", (tools) => {
  const alter = (properties: string, setting: string): Promise<string> =>
    runKafkaTool(tools, 'kafka-configs', [
      '--bootstrap-server',
      cluster.address(1),
      '--command-config',
      replace('client.properties', `security.protocol=SSL\n${properties}`),
      ...'--alter --entity-type brokers --entity-name 1 --add-config'.split(' '),
      setting,
    ])

  test(
    'and the broker both say that it lacks the authority',
    async () => {
      await expect(alter('', 'a=b')).rejects.toThrow('PKIX path building failed')
      await waitUntil(
        () => cluster.broker(1).logs.some((line) => line['problem'] === 'distrusted'),
        'the broker says why',
      )
    },
    TIMEOUT_MS,
  )

  test(
    'names a new keystore with kafka-configs',
    async () => {
      const properties = `ssl.truststore.type=PEM\nssl.truststore.location=${folder}/ca.pem`
      await alter(properties, `listener.name.clients.ssl.keystore.location=${await issue(9, successor)}`)
      await waitUntil(
        () => cluster.broker(1).logs.some((line) => line['subject'] === 'CN=shop broker 9'),
        'the broker has loaded it',
      )
      await expect(alter(properties, 'listener.name.clients.ssl.key.password=planted')).rejects.toThrow(
        'is a secret',
      )
      expect(JSON.stringify(cluster.broker(1).logs)).not.toContain('planted')
    },
    TIMEOUT_MS,
  )
})

test(
  'a secure broker does not follow a plain one, and says why',
  async () => {
    const late = new WireClient([(await cluster.start(4)).address])
    await late.createTopic('mixed', { assignment: [[4, 1]] })
    await late.close()
    const failures = (): string => JSON.stringify(cluster.broker(1).logged('cannot fetch from the leader'))
    await waitUntil(() => failures().includes('broker 4 has no listener BROKERS'), 'the follower says why')
    expect(await secure.partitions(TOPIC, cluster.address(1))).toHaveLength(PARTITIONS.length)
  },
  TIMEOUT_MS,
)
