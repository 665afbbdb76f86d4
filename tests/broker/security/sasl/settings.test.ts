import { loadConfig } from '../../../../broker/config/config.ts'
import type { Credentials } from '../../../../broker/metadata/security-keys.ts'
import { ShardedMap } from '../../../../broker/metadata/sharded-map.ts'
import { atOnce } from '../../../../common/protocol/steps.ts'
import { systemClock as clock } from '../../../../common/runtime/clock.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import { AuditLog } from '../../../../broker/security/audit.ts'
import { credentialFrom, saltPassword } from '../../../../common/security/scram.ts'
import type { LoginRules } from '../../../../broker/security/sasl/login.ts'
import { SaslSettings } from '../../../../broker/security/sasl/settings.ts'
import { ADMIN, saslSettings } from '../../../support/logins.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'
import { TestCluster } from '../../../support/start-cluster.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { WireClient } from '../../../support/wire-client.ts'

const { signal } = new AbortController()

/** The cluster has the user alice with the password pw. */
async function rulesWith(settings: Record<string, string>, logger = silentLogger): Promise<LoginRules> {
  const config = loadConfig({
    'node.id': '1',
    'quorum.connect': 'embedded:/unused',
    ...saslSettings(),
    ...settings,
  })
  const [mechanism, salt] = ['SCRAM-SHA-256', Buffer.from('salt')] as const
  const credential = credentialFrom(mechanism, await saltPassword(mechanism, 'pw', salt, 1), salt, 1)
  const credentials = atOnce(
    new ShardedMap<Credentials>().with(new Set(['alice']), () => new Map([[mechanism, credential]])),
  )
  const metadata = { image: { credentials } }
  const tokens = { valid: () => undefined, credentialOf: async () => undefined }
  const audit = new AuditLog(logger, clock)
  return new SaslSettings({
    config,
    metadata,
    decoySecret: () => 'secret',
    tokens,
    audit,
    clock,
    logger,
    signal,
  }).rulesOf('PLAINTEXT')
}

test.each([
  ['set sasl.mechanism.inter.broker.protocol', { 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' }],
  [
    'set username and password in listener.name.plaintext.scram-sha-256.sasl.jaas.config',
    { 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256' },
  ],
  ['set sasl.oauthbearer.jwks.endpoint.url', { 'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER' }],
  [
    'set sasl.enabled.mechanisms',
    {
      'sasl.enabled.mechanisms': 'GSSAPI',
      listeners: 'PLAINTEXT://127.0.0.1:1,SSL://127.0.0.1:2',
      'inter.broker.listener.name': 'SSL',
    },
  ],
])('the start fails with "%s"', async (advice, settings) => {
  await expect(rulesWith(settings)).rejects.toThrow(advice)
})

test("a listener with only PLAIN and its own users does not take the cluster's users", async () => {
  const logIn = async (enabled: string): Promise<unknown> => {
    const { mechanisms } = await rulesWith({ 'sasl.enabled.mechanisms': enabled })
    return mechanisms.get('PLAIN')!.start(Buffer.from('\0alice\0pw'), { clientHost: '', signal })
  }
  await expect(logIn('PLAIN')).rejects.toThrow('unknown user')
  expect(await logIn('PLAIN,SCRAM-SHA-256')).toHaveProperty('proof')
})

test('PLAIN takes a listed login also as Java reads it from a file in UTF-8', async () => {
  const { mechanisms } = await rulesWith(saslSettings({ a: 'grün', jörg: 'pw' }))
  const logIn = async (user: string, password: string): Promise<unknown> =>
    mechanisms.get('PLAIN')!.start(Buffer.from(`\0${user}\0${password}`), { clientHost: '', signal })
  expect(await logIn('a', 'grün')).toHaveProperty('proof.identity.user', 'a')
  expect(await logIn('a', 'grÃ¼n')).toHaveProperty('proof.identity.user', 'a')
  expect(await logIn('jÃ¶rg', 'pw')).toHaveProperty('proof.identity.user', 'jörg')
  await expect(logIn('a', 'grÃ¶n')).rejects.toThrow('wrong password')
  await expect(logIn('jÃ¶rg', 'grÃ¼n')).rejects.toThrow('unknown user')
})

test('a placeholder in sasl.jaas.config gets a warning that names only the user', async () => {
  const { logger, lines } = recordingLogger()
  await rulesWith(saslSettings({ shop: '${hush}' }), logger)
  expect(lines).toMatchObject([{ fields: { users: ['shop'] } }])
  expect(JSON.stringify(lines)).not.toContain('hush')
})

test('brokers of a new cluster replicate over SCRAM, and log in again on their connections', async () => {
  const overrides = {
    ...saslSettings(),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin;User:brokers',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'listener.name.plaintext.scram-sha-256.sasl.jaas.config':
      'a.ScramLoginModule required username=brokers password=pw;',
    'listener.name.plaintext.scram-sha-256.connections.max.reauth.ms': '1000',
    'metrics.listener': 'http://127.0.0.1:0',
  }
  const cluster = new TestCluster({ brokers: 2, overrides })
  const [leader] = await Promise.all([cluster.start(1), cluster.start(2)])
  const client = WireClient.secure(cluster.bootstrap, { login: ADMIN })
  try {
    await client.waitForBrokers(cluster.bootstrap)
    await client.createTopic('orders', { assignment: [[1, 2]], configs: { 'min.insync.replicas': '2' } })
    await waitUntil(async () => {
      await client.write('orders', 0, ['record'])
      const metrics = await (await fetch(String(leader.logged('serving metrics')[0]!['url']))).text()
      return Number(/logins_total\{outcome="succeeded"\} (\d+)/.exec(metrics)![1]) >= 6
    }, 'the follower has logged in several times')
    expect([...leader.logged('login failed'), ...leader.logged('session ended')]).toEqual([])
  } finally {
    await client.close()
    await cluster.stop()
  }
})
