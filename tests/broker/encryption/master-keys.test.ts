import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { loadConfig } from '../../../broker/config/config.ts'
import { signed } from '../../../common/security/aws.ts'
import { MasterKeyLostError } from '../../../broker/encryption/master-key.ts'
import { MasterKeys } from '../../../broker/encryption/master-keys.ts'
import type { WrappedKey } from '../../../broker/encryption/wrapped-key.ts'
import { type Clock, systemClock } from '../../../common/runtime/clock.ts'
import { nodeFiles } from '../../../broker/storage/files.ts'
import { scrub, secretsIn } from '../../../provision/watch/scrub.ts'
import { KeyServices, VAULT_TOKEN } from '../../support/key-services.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const services = new KeyServices()
beforeAll(() => services.start())
afterEach(() => (services.outage = undefined))
afterAll(() => services.stop())

const SECRET = randomBytes(32)
const AWS = {
  AWS_ACCESS_KEY_ID: 'AKID',
  AWS_SECRET_ACCESS_KEY: 'planted',
  AWS_SESSION_TOKEN: 'session',
  AWS_REGION: 'eu-west-1',
}
type Texts = Record<string, string>

/** Both key services are always the stand-in, unless the test names another address on loopback. */
function mastersWith(settings: Texts = {}, environment: Texts = {}, clock: Clock = systemClock): MasterKeys {
  const urls = { 'encryption.vault.url': services.url, 'encryption.aws.url': services.url }
  const config = loadConfig(
    { 'node.id': '1', 'quorum.connect': 'embedded:x', ...urls, ...settings },
    { environment },
  )
  return new MasterKeys({
    config,
    environment,
    files: nodeFiles,
    clock,
    randomBytes,
    signal: new AbortController().signal,
  })
}

async function wrapped(masters: MasterKeys, master: string): Promise<WrappedKey> {
  return { id: '', master, createdMs: 0, wrappedMs: 0, ...(await masters.wrap(master, SECRET, 'topic')) }
}

function fileWith(content: string | Buffer): string {
  const file = newPath('file')
  writeFileSync(file, content)
  return file
}

test('the first line of a file wraps and all lines unwrap, however the file was saved', async () => {
  const folder = newPath('keys')
  mkdirSync(folder)
  const masters = mastersWith({ 'encryption.keys.dir': folder })
  const [first, second] = [0, 1].map(() => randomBytes(32).toString('base64'))
  writeFileSync(`${folder}/main.key`, first!)
  const key = await wrapped(masters, 'main')
  writeFileSync(`${folder}/main.key`, `\uFEFF# rotated\r\n${second} \r\n\r\n${first}\r\n`, 'utf16le')
  expect(await masters.unwrap(key, 'topic')).toEqual(SECRET)
  expect(await masters.versionOf('main')).not.toBe(key.masterVersion)
  await expect(masters.unwrap(key, 'other topic')).rejects.toThrow(MasterKeyLostError)
  writeFileSync(`${folder}/main.key`, second!)
  await expect(masters.unwrap(key, 'topic')).rejects.toThrow(MasterKeyLostError)
  writeFileSync(`${folder}/main.key`, `${second}\nplanted`)
  await expect(masters.versionOf('main')).rejects.toThrow(
    /^line 2 of \S+ is not 32 bytes in base64(?!.*planted)/,
  )
  await expect(masters.versionOf('../main')).rejects.toThrow('its name must be NAME')
})

test('Vault wraps with its latest version, and a deleted key is lost while a refused token is not', async () => {
  services.vaultKeys.set('orders', 1)
  const tokenFile = fileWith(`${VAULT_TOKEN}\n`)
  const masters = mastersWith({ 'encryption.vault.token.file': tokenFile })
  const key = await wrapped(masters, 'vault:orders')
  services.vaultKeys.set('orders', 2)
  expect([key.masterVersion, await masters.versionOf('vault:orders')]).toEqual(['v1', 'v2'])
  expect(await mastersWith({}, { VAULT_TOKEN }).unwrap(key, 'topic')).toEqual(SECRET)
  writeFileSync(tokenFile, 'expired')
  await expect(masters.unwrap(key, 'topic')).rejects.toThrow('status 403 ["permission denied"]')
  expect(masters.isAway('vault:orders')).toBe(true)
  writeFileSync(tokenFile, VAULT_TOKEN)
  services.vaultKeys.delete('orders')
  await expect(masters.unwrap(key, 'topic')).rejects.toThrow(MasterKeyLostError)
  expect(masters.isAway('vault:orders')).toBe(false)
})

test('KMS unwraps with the key that has wrapped, also after its alias has moved', async () => {
  services.aliases.set('alias/orders', 'first')
  const key = await wrapped(mastersWith({}, AWS), 'aws-kms:alias/orders')
  expect(services.calls.at(-1)!.headers).toMatchObject({
    authorization: expect.stringMatching(/Credential=AKID\/\d{8}\/eu-west-1\/kms\/aws4_request/) as string,
    'x-amz-security-token': 'session',
  })
  services.aliases.set('alias/orders', 'second')
  const login = fileWith(
    '[other]\naws_access_key_id = NO\n[default]\r\naws_access_key_id = OF-FILE\r\naws_secret_access_key = s\r\n',
  )
  const masters = mastersWith({ 'encryption.aws.login.file': login }, AWS)
  expect(await masters.versionOf('aws-kms:alias/orders')).toMatch(/key\/second$/)
  expect(await masters.unwrap(key, 'topic')).toEqual(SECRET)
  expect(services.calls.at(-1)!.headers.authorization).toContain('Credential=OF-FILE/')
  expect(services.calls.at(-1)!.headers).not.toHaveProperty('x-amz-security-token')
  await expect(masters.unwrap(key, 'other topic')).rejects.toThrow(MasterKeyLostError)
  services.outage = [400, { __type: 'DisabledException' }]
  await expect(masters.unwrap(key, 'topic')).rejects.not.toThrow(MasterKeyLostError)
})

test('the signature is that of the example post-vanilla in the test suite of AWS', () => {
  const call = { url: new URL('https://example.amazonaws.com/'), headers: {}, body: '' }
  const login = { keyId: 'AKIDEXAMPLE', secret: 'wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY' }
  const scope = { region: 'us-east-1', service: 'service', nowMs: Date.UTC(2015, 7, 30, 12, 36) }
  expect(signed(call, login, scope).headers['authorization']).toBe(
    'AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, SignedHeaders=host;x-amz-date, ' +
      'Signature=5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b',
  )
})

test('without credentials nothing is called, and the error names the setting', async () => {
  const before = services.calls.length
  await expect(mastersWith().versionOf('vault:a')).rejects.toThrow('encryption.vault.token.file')
  await expect(mastersWith().versionOf('aws-kms:a')).rejects.toThrow('encryption.aws.region')
  await expect(mastersWith({}, { AWS_REGION: 'eu-west-1' }).versionOf('aws-kms:a')).rejects.toThrow(
    'encryption.aws.login.file',
  )
  expect(services.calls).toHaveLength(before)
  expect(() => mastersWith({ 'encryption.vault.url': 'http://vault.invalid' })).toThrow(
    'must be a URL with https://',
  )
})

test('a silent service ends the call, and no error or support bundle shows a credential', async () => {
  const impatient: Clock = { ...systemClock, after: (_delayMs, action) => systemClock.after(20, action) }
  services.outage = 'silence'
  await expect(mastersWith({}, { VAULT_TOKEN }, impatient).versionOf('vault:a')).rejects.toThrow(
    'no answer within',
  )
  services.outage = [
    403,
    { errors: [`bad ${VAULT_TOKEN}`], __type: 'x#InvalidSignatureException', message: 'session' },
  ]
  await expect(mastersWith({}, { VAULT_TOKEN }).versionOf('vault:a')).rejects.toThrow(
    /\["bad \(hidden\)"\]\. Check that the key a exists/,
  )
  await expect(mastersWith({}, AWS).versionOf('aws-kms:a')).rejects.toThrow(/with InvalidSignatureException$/)
  const secrets = secretsIn([['encryption.vault.auth.token', VAULT_TOKEN]])
  expect(scrub(`seen: ${VAULT_TOKEN}`, secrets)).not.toContain(VAULT_TOKEN)
})
