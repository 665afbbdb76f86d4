import { writeFileSync } from 'node:fs'

import { isPassword } from '../../console/http/passwords.ts'
import { type Flags, refuseBesideFile, setupOf, type Variables } from '../../console/variables.ts'
import { tempFolder } from '../support/temp-folder.ts'

const newPath = tempFolder()
const BASE = { KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS: 'a:9092,b:9092', BROKERKIT_UI_STATE_FOLDER: '/state' }
const ACCOUNT = {
  AUTH_TYPE: 'LOGIN_FORM',
  SPRING_SECURITY_USER_NAME: 'ann',
  SPRING_SECURITY_USER_PASSWORD: 'pw',
}
const setup = (variables: Variables, flags: Flags = {}) => setupOf(flags, { ...BASE, ...variables })

test('the default is a read-only page on loopback, and empty variables do not count', async () => {
  expect((await setup({ SERVER_PORT: '', KAFKA_CLUSTERS_0_SCHEMAREGISTRY: '' })).settings).toMatchObject({
    name: 'a:9092',
    place: 'other',
    web: {
      host: '127.0.0.1',
      port: 8080,
      orAnyPort: true,
      path: '/',
      allowChanges: false,
      anonymous: 'administrator',
    },
  })
})

test('variables give the settings, and options count before them', async () => {
  const file = newPath('client.properties')
  writeFileSync(file, Buffer.from('\ufeffsasl.mechanism=PLAIN\r\n', 'utf16le'))
  const variables = {
    KAFKA_CLUSTERS_0_NAME: 'shop',
    KAFKA_CLUSTERS_0_READONLY: 'False',
    KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL: 'SASL_SSL',
    KAFKA_CLUSTERS_0_PROPERTIES_SASL_MECHANISM: 'SCRAM-SHA-512',
    KAFKA_CLUSTERS_0_SSL_TRUSTSTORELOCATION: '/ca.jks',
    SERVER_PORT: '81',
    SERVER_ADDRESS: '0.0.0.0',
    SERVER_SERVLET_CONTEXT_PATH: '/kafka',
    BROKERKIT_UI_ANONYMOUS: 'reader',
    BROKERKIT_UI_NAMES: 'ui, kafka.example',
  }
  const { settings, secrets } = await setup(variables, {
    port: '82',
    'command-config': file,
    'bootstrap-server': 'c:1',
  })
  expect(settings).toMatchObject({
    name: 'shop',
    web: {
      host: '0.0.0.0',
      port: 82,
      orAnyPort: false,
      path: '/kafka/',
      allowChanges: true,
      anonymous: 'reader',
      names: ['ui', 'kafka.example'],
    },
  })
  expect(secrets.kafka).toEqual({
    'bootstrap.servers': 'c:1',
    'security.protocol': 'SASL_SSL',
    'sasl.mechanism': 'PLAIN',
    'ssl.truststore.location': '/ca.jks',
  })
})

test.each([
  [{ KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL: 'sasl_ssl' }, undefined],
  [{ KAFKA_CLUSTERS_0_PROPERTIES_SSL_KEYSTORE_LOCATION: '/ann.p12' }, undefined],
  [{ KAFKA_CLUSTERS_0_SCHEMAREGISTRYAUTH_USERNAME: 'ann' }, undefined],
  [{ KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL: 'SSL' }, 'administrator'],
  [{ KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL: 'SASL_SSL', AUTH_TYPE: 'DISABLED' }, 'administrator'],
])("with %j, the machine's other users get the role %s", async (variables, role) => {
  expect((await setup(variables)).settings.web.anonymous).toBe(role)
})

test('with a login form, there is an administrator and no anonymous visitor', async () => {
  const { settings, secrets } = await setup(ACCOUNT)
  expect([settings.web.accounts, settings.web.anonymous]).toEqual([
    [{ name: 'ann', role: 'administrator' }],
    undefined,
  ])
  expect(await isPassword('pw', secrets.passwordHashes!['ann'])).toBe(true)
})

test.each([
  [{ KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS: '' }, 'npm run ui -- --bootstrap-server HOST:PORT'],
  [{ KAFKA_CLUSTERS_0_BOOTSTRAP_SERVERS: 'a:1' }, 'Did you mean KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS?'],
  [{ KAFKA_CLUSTERS_1_NAME: 'two' }, 'KAFKA_CLUSTERS_1_NAME: A console shows one cluster.'],
  [{ KAFKA_CLUSTERS_0_MASKING_0_TYPE: 'MASK' }, 'KAFKA_CLUSTERS_0_MASKING_0_TYPE: Remove it.'],
  [{ KAFKA_CLUSTERS_0_READONLY: 'no' }, 'KAFKA_CLUSTERS_0_READONLY=no: It must be true or false.'],
  [{ SERVER_PORT: '65536' }, 'SERVER_PORT=65536: It must be a number'],
  [{ SERVER_SERVLET_CONTEXT_PATH: '/:a*' }, 'It must be a path such as /kafka.'],
  [{ SERVER_ADDRESS: '0.0.0.0' }, 'BROKERKIT_UI_ANONYMOUS=viewer'],
  [{ SERVER_ADDRESS: '127.example' }, 'BROKERKIT_UI_ANONYMOUS=viewer'],
  [{ SERVER_ADDRESS: '::', ...ACCOUNT }, 'Set SERVER_SSL_CERTIFICATE'],
  [{ BROKERKIT_UI_ANONYMOUS: 'admin' }, 'one of viewer, reader, operator, administrator'],
  [{ ...ACCOUNT, AUTH_TYPE: '' }, 'the web UI would ask for no login. Set AUTH_TYPE=LOGIN_FORM'],
  [{ SPRING_SECURITY_USERNAME: 'ann' }, 'Did you mean SPRING_SECURITY_USER_NAME?'],
  [{ BROKERKIT_UI_ANONYMUS: 'viewer' }, 'Did you mean BROKERKIT_UI_ANONYMOUS?'],
  [{ BROKERKIT_UI_NAMES: 'ui:8080' }, 'without a port'],
  [{ SERVER_SSL_ENABLED: 'true' }, 'TLS needs two PEM files.'],
  [{ SERVER_SSL_CLIENT_AUTH: 'need' }, 'SERVER_SSL_CLIENT_AUTH: Remove it.'],
  [{ AUTH_TYPE: 'OAUTH2' }, 'AUTH_TYPE=OAUTH2: It must be LOGIN_FORM or DISABLED.'],
  [{ AUTH_TYPE: 'LOGIN_FORM' }, 'It needs SPRING_SECURITY_USER_NAME'],
  [{ SERVER_SSL_CERTIFICATE: 'a.pem' }, 'TLS needs two PEM files.'],
])('%j is refused', async (variables, message) => {
  await expect(setup(variables)).rejects.toThrow(message)
})

test("a login that is switched off, and Kubernetes' own variables, are no mistakes", async () => {
  const links = { BROKERKIT_UI_PORT: 'tcp://192.0.2.1:80', BROKERKIT_UI_SERVICE_HOST: '192.0.2.1' }
  expect((await setup({ ...ACCOUNT, AUTH_TYPE: 'DISABLED', ...links })).settings.web.accounts).toEqual([])
})

test('beside a settings file, the variables of a login are refused', () => {
  expect(() => refuseBesideFile({ ...BASE, ...ACCOUNT })).toThrow(/no effect: AUTH_TYPE, SPRING_/)
})
