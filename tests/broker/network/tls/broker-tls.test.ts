/** Three broker processes move from plain text to TLS, and go on as a secure cluster. Each test builds on the last. */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { type TestAuthority, testAuthority } from '../../../support/certificates.ts'
import { startCluster, type TestCluster } from '../../../support/start-cluster.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { WireClient } from '../../../support/wire-client.ts'

const TOPIC = 'orders'
const PARTITIONS = [0, 1, 2]
const TIMEOUT_MS = 180_000
const folder = tempFolder()('certificates')
const authority = await testAuthority()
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

/** Waits until every broker knows that all replicas are in sync. */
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
  await plain.createTopic(TOPIC, { partitions: PARTITIONS.length })
  await waitUntilWhole(plain)
}, TIMEOUT_MS)

afterAll(async () => {
  await plain.close()
  await cluster.stop()
})

test(
  'one rolling restart secures the brokers while a plain client writes',
  async () => {
    await whileWriting(plain, async () => {
      for (const id of cluster.ids) {
        await cluster.shutdown(id)
        await startSecure(id)
        await waitUntilWhole(plain)
      }
    })
    for (const id of cluster.ids) expect(cluster.broker(id).logged('TLS handshake failed')).toEqual([])
  },
  TIMEOUT_MS,
)
