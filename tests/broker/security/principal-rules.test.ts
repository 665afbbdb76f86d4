import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import path from 'node:path'
import { ConfigError } from '../../../common/properties/config-error.ts'
import { loadPrincipalRules } from '../../../broker/security/principal-rules.ts'
import { kafkaTools } from '../../setup/kafka-tools.ts'
import { describeWith } from '../../support/requires.ts'
import { runProgram } from '../../support/run-program.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak } from '../../support/soak.ts'

function certificateOf(subject: string): X509Certificate {
  const args = 'req -x509 -newkey ed25519 -nodes -keyout - -utf8 -subj'.split(' ')
  return new X509Certificate(execFileSync('openssl', [...args, subject], { stdio: 'pipe' }))
}

const duke = certificateOf('/C=US/O=Sun/OU=Shop/CN=Duke')
const random = randomFrom(1)
const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)]!
const some = (most: number, make: () => string, between = ''): string =>
  Array.from({ length: 1 + Math.floor(random() * most) }, make).join(between)

test.each([
  ['/C=US/O=Sun, Inc./CN=Jürgen', 'CN=Jürgen,O=Sun\\, Inc.,C=US'],
  ['/DC=org/CN=a+UID=b', 'CN=a+UID=b,DC=org'],
  ['/CN=a/emailAddress=a@b', '1.2.840.113549.1.9.1=#1603614062,CN=a'],
  ['/CN= a,OU=admins ', 'CN=\\ a\\,OU\\=admins\\ '],
  ['/', undefined],
])('the subject %s is the user %s', async (subject, user) => {
  expect((await loadPrincipalRules('DEFAULT'))(certificateOf(subject))).toBe(user)
})

test.each([
  ['RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/L', 'duke@shop'],
  ['RULE:CN=Duke/part/,\n RULE:CN=(?<name>\\w{1,9}),.*/a\\/${name}/U, DEFAULT', 'A/DUKE'],
  ['RULE:^CN=Other,.*$/x/', undefined],
  ['', undefined],
])('the rules %j give %s', async (rules, user) => {
  expect((await loadPrincipalRules(rules))(duke)).toBe(user)
})

test.each(['default', 'DEFAULT/L', 'RULE:a/b', 'RULE:(/b/', 'RULE:(?!a).*/b/', 'RULE:a/${b}/'])(
  '%s is refused',
  (rules) => expect(loadPrincipalRules(rules)).rejects.toThrow(/^ssl.principal.mapping.rules: "/),
)

test('random text is refused at the start, or never fails for a client', async () => {
  const pieces = [
    'RULE:',
    'RULE:(.*)/',
    'DEFAULT',
    '${a}',
    '(?<a>.*)',
    ...'/ / / , \\ $ 1 9 0 ( ) [ * L \n'.split(' '),
  ]
  const errors: unknown[] = []
  for (let run = 0; run < (isSoak ? 100_000 : 1000); run += 1) {
    const principalOf = await loadPrincipalRules(some(8, () => pick(pieces))).catch(
      (error: unknown) => void errors.push(error),
    )
    principalOf?.(duke)
  }
  expect(errors.filter((error) => !(error instanceof ConfigError))).toEqual([])
}, 300_000)

await describeWith(kafkaTools, "beside Apache Kafka's own mapper", ({ java, classPath }) => {
  test('random subjects and rules give the same users', async () => {
    const keys = ['CN', 'CN', 'OU', 'O', 'L', 'ST', 'street', 'UID', 'title', 'SN']
    const value = (): string => some(6, () => `\\${pick('aB1  ,=+<>#;"\\/$ü東'.split(''))}`)
    const subject = (): string => some(4, () => `/${some(2, () => `${pick(keys)}=${value()}`, '+')}`)
    const certificates = Array.from({ length: isSoak ? 400 : 20 }, () => certificateOf(subject()))
    const patterns = [
      '^CN=(.*?),(.*)$',
      '(.*)',
      '(.*?)',
      '^.*[Cc][Nn]=([^,]*).*$',
      '(O)?.*\\/(.*)',
      '(\\w{1,2})=.+',
    ]
    // Kafka's mapper throws for some replacements that name two missing groups.
    const replacement = (): string =>
      pick(['', '$0', '$2', '$7']) + some(2, () => pick(['$1', '$12', '@x', '\\/', ',']))
    const rule = (): string =>
      random() < 0.2 ? 'DEFAULT' : `RULE:${pick(patterns)}/${replacement()}/${pick(['', 'L', 'U'])}`
    const cases = certificates.flatMap((certificate) =>
      Array.from({ length: 10 }, (_, index) => ({
        certificate,
        rules: index === 0 ? 'DEFAULT' : some(3, rule, ' , '),
      })),
    )
    const input = cases
      .map(({ certificate, rules }) => `${certificate.raw.toString('base64')} ${rules}`)
      .join('\n')
    const source = path.join(import.meta.dirname, 'KafkaPrincipals.java')
    const users = (
      await runProgram(java, ['-XX:TieredStopAtLevel=1', '-cp', classPath, source], { input })
    ).split('\n')
    for (const [index, { certificate, rules }] of cases.entries()) {
      const user = (await loadPrincipalRules(rules))(certificate) ?? ''
      expect({ rules, user }).toEqual({ rules, user: Buffer.from(users[index]!, 'base64').toString() })
    }
  }, 300_000)
})
