import { scrub, secretsIn } from '../../../provision/watch/scrub.ts'

const JAAS =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username="ann" password="pl4nted" user_ann="pl4nted";'

test('the secrets of settings include the values inside sasl.jaas.config', () => {
  const found = secretsIn(
    Object.entries({ 'sasl.jaas.config': JAAS, 'ssl.key.password': 'k3y!', 'num.io.threads': '8888' }),
  )
  expect(found).toEqual([JAAS, 'ann', 'pl4nted', 'pl4nted', 'k3y!'].filter((value) => value.length >= 4))
})

test('a secret from the settings is masked wherever it occurs', () => {
  const log = 'connecting as ann with pl4nted\n{"msg":"said \\"pl4nted\\""}\nbase of pl4nted2'
  expect(scrub(log, ['pl4nted'])).not.toContain('pl4nted')
  expect(scrub('{"x":"a\\"b\\\\c"}', ['a"b\\c'])).toBe('{"x":"********"}')
})

test.each([
  ['ssl.keystore.password=hunter22', 'ssl.keystore.password=********'],
  ['  "password": "hunter22",', '  "password": ********,'],
  ['{"level":"warn","clientPassword":"hunter22","n":1}', '{"level":"warn","clientPassword":********,"n":1}'],
  ["login with password='hunter22' failed", 'login with password=******** failed'],
  ['GET https://ann:hunter22@example.com/x', 'GET https://********@example.com/x'],
  ['authorization: Bearer abcdef.hunter22', 'authorization: Bearer ********'],
  ['--api-key=hunter22 --port 1', '--api-key=******** --port 1'],
])('%s is masked', (text, clean) => {
  expect(scrub(text, [])).toBe(clean)
})

test('a private key is removed completely, even if its end was cut off', () => {
  const key = '-----BEGIN EC PRIVATE KEY-----\nMHcCAQEE\n-----END EC PRIVATE KEY-----'
  expect(scrub(`before\n${key}\nafter`, [])).toBe('before\n(a private key: ********)\nafter')
  expect(scrub('x\n-----BEGIN PRIVATE KEY-----\nMHcCAQEE\n', [])).not.toContain('MHcC')
})

test.each([
  [
    'SCRAM keys',
    '{"SCRAM-SHA-512":"salt=pl4nted+/=,stored_key=pl4nted==,server_key=pl4nted,iterations=4096"}',
  ],
  ['a JAAS line in a log', JSON.stringify({ error: JAAS })],
  [
    'a JAAS line over several lines',
    'sasl.jaas.config=x.PlainLoginModule required \\\r\nuser_ann=pl4nted;\r\n',
  ],
  ['a key without its header in YAML', '    ssl.keystore.key: |\n      pl4nted\n      pl4nted\n'],
  ['a key in YAML on one line', "settings: { a: 1, ssl.keystore.key: 'pl4nted pl4nted' }"],
  ['a key whose beginning was cut off', 'pl4nted\npl4nted==\n-----END PRIVATE KEY-----\n'],
  ['the secret of tokens', '{"words":["set","delegation.token.secret.key=pl4nted"]}'],
  ["a token's HMAC", '{"tokenId":"a","hmac":"pl4nted"}'],
  ['a JWT', '{"user":"eyJhbGciOiJFUzI1NiJ9.pl4nted.pl4nted-_"}'],
])('%s: nothing is left, although the settings do not have the value', (_what, text) => {
  expect(scrub(text, [])).not.toContain('pl4nted')
})

test('the recovery key of a volume is masked', () => {
  expect(scrub(`typed ${'0123abcd-'.repeat(7)}0123abcd`, [])).toBe('typed ********')
})

test('text without secrets stays as it is', () => {
  const text =
    '{"level":"info","time":"2026-11-21T12:00:00.000Z","topic":"passengers","msg":"a broker is gone"}\nlog.dirs=/home'
  expect(scrub(text, [])).toBe(text)
})
