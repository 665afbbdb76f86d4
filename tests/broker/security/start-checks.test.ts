import { loadConfig } from '../../../broker/config/config.ts'
import { checkSecuritySettings } from '../../../broker/security/start-checks.ts'
import { testAuthority, tlsSettings } from '../../support/certificates.ts'
import { BrokerProcess, startBroker } from '../../support/start-broker.ts'

type Entries = Readonly<Record<string, string>>
const ACLS = { 'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer' }
const SSL = { listeners: 'SSL://127.0.0.1:0' }
const check = (entries: Entries): string[] =>
  checkSecuritySettings(loadConfig({ 'node.id': '1', 'quorum.connect': 'a:1', ...entries }))

test('good settings get no warning', () => {
  expect(
    check({
      ...ACLS,
      ...SSL,
      'super.users': 'User:a; User:CN=b,O=c\\, d;',
      'listener.name.ssl.ssl.client.auth': 'required',
    }),
  ).toEqual([])
})

test.each<[string, Entries]>([
  ['separate users with semicolons', { ...ACLS, 'super.users': 'User:a,User:b' }],
  ['write User:NAME', { ...ACLS, 'super.users': 'admin' }],
  ['remove the blanks', { ...ACLS, 'super.users': 'User:CN=a, O=b' }],
  ['every client without a login', { ...ACLS, 'super.users': 'User:ANONYMOUS' }],
  ['without authorizer.class.name', { 'super.users': 'User:a' }],
  ['no listener uses TLS', { 'ssl.keystore.location': '/absent' }],
  ['no listener of that name', { ...SSL, 'listener.name.sll.ssl.client.auth': 'required' }],
  [
    'set listener.name.sasl_ssl.ssl.client.auth',
    { listeners: 'SASL_SSL://a:1', 'ssl.client.auth': 'required' },
  ],
  ['uses PLAINTEXT', { 'security.inter.broker.protocol': 'SSL' }],
  ['OTHER is not a client listener', { 'security.optional.listeners': 'OTHER' }],
])('warns: %s', (warning, entries) => {
  expect(check(entries)).toEqual([expect.stringContaining(warning)])
})

test.each<[string, Entries]>([
  ['cannot load Java classes. To use ACLs', { 'authorizer.class.name': 'com.example.Own' }],
  ['use ssl.principal.mapping.rules', { ...SSL, 'principal.builder.class': 'com.example.Own' }],
  ['inter.broker.certificate.name needs SSL', { 'inter.broker.certificate.name': 'a *' }],
  ['security.inter.broker.protocol is SASL_SSL', { ...SSL, 'security.inter.broker.protocol': 'SASL_SSL' }],
])('refuses: %s', (message, entries) => {
  expect(() => check(entries)).toThrow(message)
})

test('a broker whose authorizer would refuse everybody does not start', async () => {
  const broker = new BrokerProcess({ overrides: ACLS })
  const result = await broker.started().catch(String)
  await broker.stop()
  expect(result).toMatch(/would refuse every client.*remove that line/)
})

test('a broker without the right to replicate names its principal', async () => {
  const leaf = await (await testAuthority()).issue('one')
  const broker = await startBroker({
    overrides: { ...ACLS, ...SSL, ...tlsSettings(leaf), 'ssl.client.auth': 'required' },
  })
  await broker.stop()
  expect(broker.logs.filter(({ level }) => level === 'error')).toMatchObject([{ principal: 'User:CN=one' }])
})
