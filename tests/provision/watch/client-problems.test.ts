/** Clients make their mistakes at a real broker, and `doctor` explains them from its log. So both must use the same words. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'

import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import type { PasswordLogin } from '../../../common/security/log-in.ts'
import { BROKER_UNIT } from '../../../provision/commands/host-layout.ts'
import { askSecurityWords } from '../../../provision/commands/last-words.ts'
import { parseLastWords } from '../../../provision/commands/log-line.ts'
import { diagnose } from '../../../provision/watch/diagnosis.ts'
import type { Finding } from '../../../diagnosis/finding.ts'
import { endingIn, testAuthority } from '../../support/certificates.ts'
import { facts, host, unit } from '../../support/cluster-facts.ts'
import { freePorts } from '../../support/free-ports.ts'
import type { ClientSecurity } from '../../support/logins.ts'
import { startBroker, type BrokerProcess } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { TestClient } from '../../support/test-client.ts'
import { waitUntil } from '../../support/wait-until.ts'

const newPath = tempFolder()
const [authority, foreign] = [await testAuthority(), await testAuthority('foreign')]
const tls = { ca: authority.certificate }
const expired = await authority.issue('late', endingIn(-1))
const stranger = await foreign.issue('stranger')
const SHOP: PasswordLogin = { mechanism: 'PLAIN', user: 'shop', password: 'pl4nted' }
const LISTENERS = ['PLAINTEXT', 'CLIENTS', 'MUTUAL'] as const

let broker: BrokerProcess
let firstPort: number
let keystore: string

async function putKeystore(days: number): Promise<void> {
  const { key, cert } = await authority.issue('broker', endingIn(days))
  writeFileSync(keystore, `${key}\n${cert}`)
}

beforeAll(async () => {
  keystore = newPath('own.pem')
  await putKeystore(365)
  firstPort = await freePorts(LISTENERS.length)
  broker = await startBroker({
    overrides: {
      listeners: LISTENERS.map((name, index) => `${name}://127.0.0.1:${firstPort + index}`).join(','),
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CLIENTS:SASL_SSL,MUTUAL:SSL',
      'listener.name.mutual.ssl.client.auth': 'required',
      'listener.name.clients.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="${SHOP.password}";`,
      'sasl.enabled.mechanisms': 'PLAIN',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': keystore,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.certificates': tls.ca,
    },
  })
}, 120_000)
afterAll(() => broker.stop())

function findings(): Finding[] {
  const file = newPath('kafka.log')
  writeFileSync(file, broker.logs.map((line) => `${JSON.stringify(line)}\n`).join(''))
  const [program, ...values] = askSecurityWords(file).argv
  const words = parseLastWords(BROKER_UNIT, execFileSync(program!, values, { encoding: 'utf8' }))
  const nowMs = Date.now()
  const units = { [BROKER_UNIT]: unit({ startedMs: 0, seenMs: nowMs }) }
  return diagnose(facts(host({ security: { ...host().security, words } }, units), { nowMs }))
}

/** Waits for a finding whose problem, cause and command match, in this order. */
async function found(pattern: RegExp): Promise<Finding> {
  const find = (): Finding | undefined =>
    findings().find(({ problem, cause, command }) => pattern.test(`${problem} ${cause} ${command}`))
  await waitUntil(() => find() !== undefined, `doctor says ${pattern}`).catch((error: unknown) => {
    throw new Error(`${String(error)}; but ${JSON.stringify(findings())}`)
  })
  return find()!
}

test.each<[string, (typeof LISTENERS)[number], ClientSecurity, RegExp]>([
  ['another authority', 'CLIENTS', { tls: { ca: foreign.certificate } }, /does not trust .* connect USER$/],
  ['no TLS', 'CLIENTS', {}, /speaks PLAINTEXT.* security\.protocol=SASL_SSL/],
  ['TLS on a plain port', 'PLAINTEXT', { tls }, /speaks TLS.* security\.protocol=PLAINTEXT/],
  [
    'TLS 1.1',
    'CLIENTS',
    { tls: { ...tls, minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' } },
    /protocol version.* too old/,
  ],
  ['no certificate', 'MUTUAL', { tls }, /shown no certificate.* a new certificate/],
  ['an expired certificate', 'MUTUAL', { tls: expired }, /"CN=late".* has expired.* a new certificate/],
  ['a foreign certificate', 'MUTUAL', { tls: { ...stranger, ...tls } }, /another CA.* a new certificate/],
  ['no login', 'CLIENTS', { tls }, /sent Metadata before logging in.* does not log in/],
  [
    'a mechanism that is off',
    'CLIENTS',
    { tls, login: { ...SHOP, mechanism: 'SCRAM-SHA-256' } },
    /PLAIN.* sasl\.mechanism does not match/,
  ],
  [
    'a wrong password',
    'CLIENTS',
    { tls, login: { ...SHOP, password: 'x' } },
    /wrong password.* reset-password shop$/,
  ],
  ['an unknown user', 'CLIENTS', { tls, login: { ...SHOP, user: 'shpo' } }, /unknown user.* add-user shpo$/],
  [
    'a name that is no word',
    'CLIENTS',
    { tls, login: { ...SHOP, user: '\u001B[8m; a' } },
    /"\?\[8m; a".* add-user USER$/,
  ],
])('a client with %s is explained in a notice', async (_what, listener, security, pattern) => {
  await TestClient.secure(`127.0.0.1:${firstPort + LISTENERS.indexOf(listener)}`, security)
    .then((client) =>
      client.request(Metadata, 9, { topics: [{ name: 'orders' }] }).finally(() => client.close()),
    )
    .catch(() => {})
  expect(await found(pattern)).toMatchObject({
    severity: 'notice',
    problem: expect.stringContaining('127.0.0.1'),
  })
})

test("the operator's own keystore is reported while it expires soon or is damaged, and not after its repair", async () => {
  await putKeystore(29.5)
  expect(await found(/expires in 29 days.* replace \S+own\.pem on node 2/)).toMatchObject({
    severity: 'warning',
  })
  writeFileSync(keystore, 'damaged')
  expect(await found(/keeps its old certificates: ssl\.keystore\.location=/)).toMatchObject({
    severity: 'warning',
  })
  await putKeystore(365)
  await waitUntil(() => findings().every(({ severity }) => severity === 'notice'), 'the cluster is healthy')
}, 120_000)
