/** A Java client's file becomes one text that works on another machine. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { rootCertificates } from 'node:tls'

import { ClientProperties, clusterOptionsOf } from '../../../client/properties.ts'
import { parseProperties } from '../../../common/properties/properties-file.ts'
import { kindOf } from '../../../provision/secrets/kinds.ts'
import { readSource, sourceSecretName } from '../../../provision/secrets/mirror-source.ts'
import { testAuthority } from '../../support/certificates.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const SECURE = 'bootstrap.servers=old:9093\nsecurity.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n'

function folderWith(files: Record<string, string | Buffer>): string {
  const folder = newPath('source')
  mkdirSync(folder)
  for (const [name, content] of Object.entries(files)) writeFileSync(path.join(folder, name), content)
  return folder
}

async function moved(folder: string, environment = {}) {
  const keys = parseProperties(await readSource(path.join(folder, 'old'), environment))
  rmSync(folder, { recursive: true })
  return { keys, ...(await clusterOptionsOf(new ClientProperties(keys), {})) }
}

test('stores and variables come along from a file in UTF-16, and other keys stay behind', async () => {
  const { key, cert, ca } = await (await testAuthority()).issue('mover')
  const text = `\uFEFF${SECURE}config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
sasl.jaas.config=Plain required \\\n username="jörg" password="\${env:WORD}";
ssl.keystore.location=own.p12
ssl.keystore.password=changeit
ssl.truststore.location=all.pem
basic.auth.user.info=a:b`
  const cwd = folderWith({
    old: Buffer.from(text.replaceAll('\n', '\r\n'), 'utf16le'),
    'own.pem': `${key}\n${cert}`,
    'all.pem': [ca, ...rootCertificates].join('\n'),
  })
  execFileSync('openssl', 'pkcs12 -export -in own.pem -out own.p12 -passout pass:changeit'.split(' '), {
    cwd,
  })
  const { keys, login } = await moved(cwd, { WORD: String.raw`a\"b\\c` })
  expect(login).toMatchObject({ user: 'jörg', password: String.raw`a"b\c` })
  expect(keys.get('ssl.keystore.key')).toBe(key.trim() + '\n')
  expect([...keys.keys()].join()).not.toMatch(/basic|location|password|providers/)
})

test('the files that KAFKA_OPTS names come along', async () => {
  const folder = folderWith({
    old: SECURE,
    jaas: 'KafkaClient { Plain required username=ann password="${word}"; };',
    ca: rootCertificates[0]!,
  })
  const { keys, login } = await moved(folder, {
    KAFKA_OPTS: `-Djava.security.auth.login.config=${folder}/jaas -Dword=sesame -Djavax.net.ssl.trustStore=${folder}/ca`,
  })
  expect(login).toMatchObject({ user: 'ann', password: 'sesame' })
  expect(keys.has('ssl.truststore.certificates')).toBe(true)
})

test("an identity provider's truststore comes along", async () => {
  const old = `${SECURE}sasl.mechanism=OAUTHBEARER
sasl.oauthbearer.token.endpoint.url=https://127.0.0.1/token
sasl.jaas.config=Bearer required clientId=a clientSecret=b ssl.truststore.location=ca;`
  expect((await moved(folderWith({ old, ca: rootCertificates[0]! }))).keys.get('sasl.jaas.config')).toContain(
    'BEGIN CERTIFICATE',
  )
})

test.each([
  ['', 'Add bootstrap.servers=HOST:PORT'],
  [`${SECURE}ssl.truststore.location=gone.jks`, 'gone.jks'],
  [`${SECURE}sasl.mechanism=GSSAPI`, 'Kerberos'],
  [`${SECURE}sasl.jaas.config=Plain required password="sesame`, /^(?!.*sesame).*expected a value/],
])('a wrong file is refused: %#', async (old, message) => {
  await expect(moved(folderWith({ old }))).rejects.toThrow(message)
})

test("any path gives a name that the team's secrets file takes", () => {
  expect(kindOf(sourceSecretName('../Größe 1/.old'))).toBe('mirror-source')
})
