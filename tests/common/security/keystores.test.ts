/** Reads keystores and truststores as openssl and keytool make them. */
import { execFileSync } from 'node:child_process'
import type { X509Certificate } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { loadConfig } from '../../../broker/config/config.ts'
import { ConfigError } from '../../../common/properties/config-error.ts'
import type { SettingsOfListener } from '../../../broker/config/listener-keys.ts'
import { readKeystore, readTruststore } from '../../../common/security/keystores.ts'
import { Der } from '../../../common/runtime/der.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { describeWith } from '../../support/requires.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak } from '../../support/soak.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const PASSWORD = 'planted-store'
const KEY_PASSWORD = 'planted-key'
const CHAIN = ['CN=leaf', 'CN=middle', 'CN=root']
const folder = tempFolder()('stores')
const at = (name: string): string => path.resolve(folder, name)
const text = (...names: string[]): string => names.map((name) => readFileSync(at(name), 'utf8')).join('')

function run(command: string): string {
  const [program, ...args] = command.trim().split(/ +/)
  return execFileSync(program!, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' })
}

function fileWith(content: string | Buffer): string {
  writeFileSync(at('store'), content)
  return 'store'
}

type Entries = Readonly<Record<string, string>>
const settings = (entries: Entries): SettingsOfListener =>
  loadConfig({ 'node.id': '1', 'quorum.connect': 'a:1', ...entries }).ofListener('SSL')
const subjects = (certificates: readonly X509Certificate[] = []): string[] =>
  certificates.map(({ subject }) => subject)

async function chainIn(file: string, more: Entries = {}): Promise<string[]> {
  const entries = { 'ssl.keystore.location': at(file), 'ssl.keystore.password': PASSWORD, ...more }
  return subjects((await readKeystore(settings(entries)))?.chain)
}

async function trustedIn(
  file: string,
  more: Entries = { 'ssl.truststore.password': PASSWORD },
): Promise<string[]> {
  return subjects(await readTruststore(settings({ 'ssl.truststore.location': at(file), ...more })))
}

function pkcs12(options = '', password = PASSWORD): string {
  run(
    `openssl pkcs12 -export -in leaf.crt -inkey leaf.key -certfile issuers.crt -out s.p12 -passout pass:${password} ${options}`,
  )
  return 's.p12'
}

/** Runs the command in the error for this file. */
async function convertedAsAdvised(file: string): Promise<string> {
  const error = String(await chainIn(file).catch(String))
  expect(error).toMatch(/openssl .* FILE$/)
  const command = error.slice(error.lastIndexOf('openssl')).replace('FILE', file)
  return run(`${command} -passin pass:${PASSWORD} -passout pass:${PASSWORD}`)
}

/** Damages the file at random, and returns the errors that do not name it, or that show its content. */
async function badErrorsOf(file: string): Promise<unknown[]> {
  const original = readFileSync(at(file))
  const refusals: unknown[] = []
  for (let seed = 1; seed <= (isSoak ? 3000 : 60); seed += 1) {
    const random = randomFrom(seed)
    const below = (limit: number): number => Math.floor(random() * limit)
    const bytes = Buffer.from(original.subarray(0, seed % 5 === 0 ? below(original.length) : undefined))
    for (let count = below(4); count >= 0; count -= 1)
      bytes[below(seed % 2 === 0 ? 120 : bytes.length)] = [0, 0x80, 0x84, 0xff][below(8)] ?? below(256)
    await chainIn(fileWith(bytes)).catch((error: unknown) => refusals.push(error))
    await trustedIn('store', {}).catch((error: unknown) => refusals.push(error))
  }
  expect(refusals.length).toBeGreaterThan(20)
  const good = /location=.*store cannot be used: (?!.*(planted|\w{30}))/
  return refusals.filter((error) => !(error instanceof ConfigError && good.test(error.message)))
}

beforeAll(() => {
  mkdirSync(folder)
  const curve = 'ec -pkeyopt ec_paramgen_curve:P-256'
  for (const [name, key, issuer] of [
    ['root', curve],
    ['other', curve],
    ['middle', curve, 'root'],
    ['leaf', 'rsa:2048', 'middle'],
  ]) {
    const by = issuer === undefined ? '' : `-CA ${issuer}.crt -CAkey ${issuer}.key`
    run(
      `openssl req -x509 -newkey ${key} -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.crt ${by}`,
    )
  }
  writeFileSync(at('issuers.crt'), text('root.crt', 'middle.crt'))
})

describe('PEM', () => {
  const all = (): string => `# a comment\n${text('other.crt', 'issuers.crt', 'leaf.key', 'leaf.crt')}`

  test('has key and certificates in any order, also with CRLF in UTF-16', async () => {
    expect(await chainIn(fileWith(all()))).toEqual(CHAIN)
    expect(
      await chainIn(fileWith(Buffer.from(`\uFEFF${all().replaceAll('\n', '\r\n')}`, 'utf16le'))),
    ).toEqual(CHAIN)
  })

  test.each(['pkcs8 -topk8', 'pkcs8 -topk8 -v1 PBE-SHA1-3DES', 'rsa -traditional -aes128'])(
    'has a key that "openssl %s" has encrypted',
    async (command) => {
      const file = fileWith(
        run(`openssl ${command} -in leaf.key -passout pass:${KEY_PASSWORD}`) + text('leaf.crt'),
      )
      expect(await chainIn(file, { 'ssl.key.password': KEY_PASSWORD })).toEqual(['CN=leaf'])
      await expect(chainIn(file)).rejects.toThrow('ssl.key.password is missing')
      await expect(chainIn(file, { 'ssl.key.password': 'x' })).rejects.toThrow('ssl.key.password is wrong')
    },
  )

  test.each(['pkcs8 -topk8 -v1 PBE-MD5-DES', 'pkcs8 -topk8 -v1 PBE-SHA1-RC4-128', 'rsa -traditional -des'])(
    'with a key of "openssl %s" is refused with a command that converts it',
    async (command) => {
      const old = run(
        `openssl ${command} -provider legacy -provider default -in leaf.key -passout pass:${PASSWORD}`,
      )
      expect(await chainIn(fileWith((await convertedAsAdvised(fileWith(old))) + text('leaf.crt')))).toEqual([
        'CN=leaf',
      ])
    },
  )

  test("is inline without line breaks, and a listener's own key comes before the common file", async () => {
    const inline = {
      'listener.name.ssl.ssl.keystore.key': text('leaf.key').replaceAll('\n', ''),
      'listener.name.ssl.ssl.keystore.certificate.chain': text('leaf.crt', 'issuers.crt').replaceAll(
        '\n',
        ' ',
      ),
    }
    expect(await chainIn('absent', inline)).toEqual(CHAIN)
  })

  test.each([
    ['it has no private key', () => 'leaf.crt'],
    ['it has no certificate that belongs to the private key', () => fileWith(text('leaf.key', 'other.crt'))],
    ['a PEM block is incomplete', () => fileWith(all().slice(0, -100))],
    ['its format is not one of PEM, PKCS12, JKS', () => fileWith('')],
    ['ENOENT', () => 'absent'],
    ['it must be a file', () => '.'],
  ])('is refused: %s', async (reason, make) => {
    const file = make()
    await expect(chainIn(file)).rejects.toThrow(`ssl.keystore.location=${at(file)} cannot be used: ${reason}`)
  })

  test('survives random damage', () => expect(badErrorsOf(fileWith(all()))).resolves.toEqual([]), 300_000)
})

describe('PKCS12 of openssl', () => {
  test.each([
    '',
    '-legacy',
    '-legacy -descert',
    '-macalg sha512 -keypbe aes-128-cbc -certpbe NONE',
    '-nomac -certpbe aes-256-cbc -keypbe NONE',
  ])('is read with the options "%s"', async (options) => {
    const file = pkcs12(options)
    expect(await chainIn(file)).toEqual(CHAIN)
    await expect(chainIn(file, { 'ssl.keystore.password': 'x' })).rejects.toThrow(
      /ssl.keystore.password is wrong|it is damaged/,
    )
  })

  test.each(['', 'pässwörd€'])('has the password "%s"', async (password) => {
    for (const options of ['', '-legacy'])
      expect(await chainIn(pkcs12(options, password), { 'ssl.keystore.password': password })).toEqual(CHAIN)
  })

  test('with RC4 is refused with a command that converts it', async () => {
    expect(
      await chainIn(fileWith(await convertedAsAdvised(pkcs12('-legacy -keypbe PBE-SHA1-RC4-128')))),
    ).toEqual(CHAIN)
  })

  test('may have values without a length', async () => {
    const { content } = new Der(readFileSync(at(pkcs12())))
    expect(await chainIn(fileWith(Buffer.concat([Buffer.of(0x30, 0x80), content, Buffer.of(0, 0)])))).toEqual(
      CHAIN,
    )
  })

  test("is a truststore, in which a key's issuers do not count", async () => {
    expect(await trustedIn(pkcs12('-nokeys'))).toHaveLength(3)
    expect(await trustedIn(pkcs12())).toEqual(['CN=leaf'])
  })

  test.each(['-certpbe NONE', '-legacy -certpbe PBE-SHA1-RC2-40'])(
    'survives random damage (%s)',
    (options) => expect(badErrorsOf(pkcs12(`-noiter -nomac ${options}`))).resolves.toEqual([]),
    300_000,
  )
})

await describeWith(kafkaTools, 'stores of keytool', () => {
  const keytool = (args: string): string => run(`keytool -J-XX:TieredStopAtLevel=1 -noprompt ${args}`)

  test.each([
    ['JKS', 'new.jks', KEY_PASSWORD, ''],
    ['PKCS12', 'new.p12', PASSWORD, ''],
    ...(isSoak ? [['PKCS12', 'old.p12', PASSWORD, '-J-Dkeystore.pkcs12.legacy']] : []),
  ])(
    '%s in %s is keystore and truststore, whatever the type says',
    async (type, file, keyPassword, options) => {
      keytool(
        `${options} -importkeystore -srckeystore ${pkcs12('-name a')} -srcstorepass ${PASSWORD} -srcalias a -destkeystore ${file} -deststoretype ${type} -deststorepass ${PASSWORD} -destkeypass ${keyPassword}`,
      )
      keytool(`${options} -importcert -file other.crt -keystore ${file} -storepass ${PASSWORD}`)
      expect(await chainIn(file, { 'ssl.key.password': keyPassword, 'ssl.keystore.type': 'PEM' })).toEqual(
        CHAIN,
      )
      expect((await trustedIn(file)).toSorted()).toEqual(['CN=leaf', 'CN=other'])
      await expect(chainIn(file, { 'ssl.key.password': 'x' })).rejects.toThrow('ssl.key.password is wrong')
      await expect(chainIn(file, { 'ssl.keystore.password': 'x' })).rejects.toThrow(
        `ssl.keystore.location=${at(file)} cannot be used: ssl.keystore.password is wrong`,
      )
      if (type !== 'JKS') return
      expect(await trustedIn(file, {})).toHaveLength(2)
      expect(await badErrorsOf(file)).toEqual([])
    },
    300_000,
  )
})
