import { loadConfig } from '../../../../broker/config/config.ts'
import { takenNames } from '../../../../broker/security/sasl/taken-names.ts'

const MUTUAL = {
  'node.id': '1',
  'quorum.connect': 'embedded:/unused',
  listeners: 'SSL://127.0.0.1:9093,SASL_SSL://127.0.0.1:9094',
  'inter.broker.listener.name': 'SSL',
  'ssl.client.auth': 'required',
}

test.each([
  ['CN=broker,O=shop', {}, true],
  ['1.2.840.113549.1.9.1=#1603614062,CN=ann', {}, true],
  ['CN=broker', { 'sasl.oauthbearer.shared.users': 'CN=broker' }, false],
  ['CN=broker', { 'ssl.client.auth': 'none' }, false],
  ['CN=broker', { 'inter.broker.certificate.name': 'shop broker *' }, false],
  ['CN=broker', { 'ssl.principal.mapping.rules': 'RULE:^CN=(.+)$/$1/' }, false],
  ['uid=ann,ou=people', {}, false],
  ['QUJD==', {}, false],
])('a token named %s, with %j, names a certificate: %s', (name, more, isTaken) => {
  const others = { hasPassword: () => false, isReserved: () => false }
  const why = takenNames(loadConfig({ ...MUTUAL, ...more }), others)(name)
  expect(why).toEqual(isTaken ? expect.stringContaining("is a certificate's subject") : undefined)
})
