/** The settings of one listener: which value counts, which may change, and that secrets stay hidden. */
import path from 'node:path'
import { type Config, loadConfig } from '../../../broker/config/config.ts'
import { whyRefused } from '../../../broker/config/dynamic-settings.ts'
import { brokerEntries, clusterEntries } from '../../../broker/handlers/support/config-entries.ts'

const OLD = path.join(import.meta.dirname, 'old.pem')
const TRUST = 'listener.name.sasl_ssl.ssl.truststore.location'

function load(entries: Readonly<Record<string, string>> = {}): Config {
  return loadConfig({
    'node.id': '1',
    'quorum.connect': 'a:1',
    listeners: 'SSL://a:1,SASL_SSL://a:2',
    'ssl.truststore.location': OLD,
    ...entries,
  })
}

test('the setting of a mechanism comes first, then that of the listener', () => {
  const key = 'connections.max.reauth.ms'
  const config = load({
    [key]: '1',
    [`listener.name.SASL_SSL.${key}`]: '2',
    [`listener.name.sasl_ssl.plain.${key}`]: '3',
  })
  const scopes = [
    config.ofListener('SSL'),
    config.ofListener('SASL_SSL', 'OAUTHBEARER'),
    config.ofListener('SASL_SSL', 'PLAIN'),
  ]
  expect(scopes.map((settings) => settings.get(key))).toEqual([1, 2, 3])
  expect(config.warnings).toEqual([])
})

test('an invalid security setting stops only a broker with security', () => {
  const invalid = { 'listener.name.ssl.ssl.client.auth': 'yes' }
  expect(() => load(invalid)).toThrow('must be required, requested or none')
  expect(load({ ...invalid, listeners: 'PLAINTEXT://a:1' }).warnings).toHaveLength(1)
})

test('secrets show neither in descriptions nor in errors', () => {
  const keys = [
    'ssl.key.password',
    'listener.name.ssl.ssl.keystore.key',
    'listener.name.a.plain.sasl.jaas.config',
    'delegation.token.secret.key',
  ]
  const secrets = new Map(keys.map((key) => [key, 'planted']))
  const config = load(Object.fromEntries(secrets))
  const shown = [
    brokerEntries(config, { cluster: secrets, broker: secrets }, 3),
    clusterEntries(secrets),
    config.warnings,
  ]
  expect(JSON.stringify(shown)).not.toContain('planted')
  for (const key of keys) {
    expect(whyRefused(config, key, 'planted')).toMatch(/^(?!.*planted).*is a secret/)
    expect(() => load({ [key]: 'planted${planted:planted}' })).toThrow(/^(?!.*planted).*config.providers/)
  }
})

test('the lines of a secret whose backslashes are missing stay out of warnings and descriptions', () => {
  const config = loadConfig(
    'node.id=1\nssl.keystore.key=-----BEGIN PRIVATE KEY-----\nMIGHplanted\nplanted==\n-----END PRIVATE KEY-----\nquorum.connect=a:1',
  )
  expect(config.warnings.join()).toContain('backslash')
  expect(JSON.stringify([config.warnings, [...config.others]])).not.toContain('planted')
})

test.each([
  [TRUST, '/var/lib/kafka/a-0/0.log', 'the file must be in'],
  [TRUST, `${import.meta.dirname}/../a.pem`, 'the file must be in'],
  ['listener.name.ssl.ssl.truststore.location', import.meta.filename, 'the inter-broker listener'],
  ['ssl.truststore.location', import.meta.filename, 'only for one listener'],
  ['security.optional.listeners', 'ssl', 'cannot open it'],
  ['inter.broker.certificate.name', '*', 'is read once'],
])('the dynamic setting %s=%s is refused, and has no effect if it is stored', (key, value, reason) => {
  const config = load()
  expect(whyRefused(config, key, value)).toContain(reason)
  config.applyDynamic({ cluster: new Map([[key, value]]), broker: new Map() }, () => {})
  for (const { name } of config.listeners) {
    expect(config.ofListener(name).get('ssl.truststore.location')).toBe(OLD)
    expect(config.isSecurityOptional(name) || config.isForBrokersOnly(name)).toBe(false)
  }
})

test('a dynamic setting may name a file beside the old one, if it exists', () => {
  expect(whyRefused(load(), TRUST, import.meta.filename)).toBeUndefined()
  expect(whyRefused(load(), TRUST, `${OLD}.absent`)).toContain('no such file')
})
