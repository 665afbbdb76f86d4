import { writeFileSync } from 'node:fs'
import { loadConfig } from '../../../../broker/config/config.ts'
import { jaasOptions } from '../../../../broker/security/sasl/jaas.ts'
import { parseJaas } from '../../../../common/security/jaas.ts'
import { tempFolder } from '../../../support/temp-folder.ts'

const newPath = tempFolder()

test('values may have either quotes or none, escapes, and the signs of the syntax', () => {
  const [module] = parseJaas(
    String.raw`a.B Required a="x;\"//{}\\" b = 'y=' /* c="no" */ user_c-1=z "user_d e"="";`,
    'here',
  )
  expect(Object.fromEntries(module!.options)).toEqual({
    a: 'x;"//{}\\',
    b: 'y=',
    'user_c-1': 'z',
    'user_d e': '',
  })
})

test.each([
  ['a.B required password="secret"', 'an option or a semicolon in line 1, column 31'],
  ['a.B required password="secret;', 'a value in quotes in line 1, column 23'],
  ['a.B password="secret";', 'the word required in line 1, column 5'],
  ['a.B required a=se/cret\n;', 'an option or a semicolon in line 1, column 18'],
  ['S {\na.B required secret;', 'an equals sign in line 2, column 20'],
])('the error for %j names the place and not the text', (text, expected) => {
  expect(() => parseJaas(text, 'here')).toThrow(new RegExp(`^here: expected ${expected}$`))
})

test("a file from Windows works: the setting counts first, then the listener's section, then KafkaServer", () => {
  const file = newPath('jaas.conf')
  const text = `\uFEFF// Brokers
    KafkaServer { a.ScramLoginModule required from="scram"; a.PlainLoginModule required from="common"; };
    own.KafkaServer { a.PlainLoginModule required from="section"; };
    Client { a.PlainLoginModule required from="client"; };`
  writeFileSync(file, text.replaceAll('\n', '\r\n'), 'utf16le')
  const config = loadConfig({
    'node.id': '1',
    'quorum.connect': 'embedded:/unused',
    'listener.name.set.plain.sasl.jaas.config': 'a.PlainLoginModule required from="setting";',
  })
  const from = (listener: string): string | undefined =>
    jaasOptions(config, listener, 'PLAIN', `-Xmx1g -Djava.security.auth.login.config=${file} -Da=b`).get(
      'from',
    )
  expect(['SET', 'OWN', 'OTHER'].map(from)).toEqual(['setting', 'section', 'common'])
})

describe('as in Java', () => {
  const plain = 'a.PlainLoginModule required'

  function optionsIn(modules: string, settings = {}): Record<string, string> {
    const file = newPath('jaas.conf')
    writeFileSync(file, `KafkaServer { ${modules} } /* end */ ; Client { a.B required a="\${unused}"; };`)
    const config = loadConfig({ 'node.id': '1', 'quorum.connect': 'embedded:/unused', ...settings })
    const files = ['/overridden', file].map((one) => `-Djava.security.auth.login.config=${one}`).join(' ')
    const kafkaOpts = `-Dp=first -Dp=P= -Dempty -Ddollar=$\n${files}`
    return Object.fromEntries(jaasOptions(config, 'A', 'PLAIN', kafkaOpts))
  }

  test.each([
    ['x${p}y${p}', 'xP=yP='],
    ['x${empty}', 'x'],
    ['${user.dir}${/}x', `${process.cwd()}/x`],
    ['${dollar}{p}', '${p}'],
    ['${{p}}${p}${p', '${{p}}P=${p'],
    [String.raw`\123\477\8\0601\\123`, String.raw`S'7801\123`],
    ['x\\\ny', 'x\ny'],
  ])('%j in a file is %j', (text, a) => {
    expect(optionsIn(`${plain} a="${text}" / a comment\n;`)).toEqual({ a })
  })

  test.each(['x${hush}', '${empty}', '${env:hush}'])('%s never becomes a password', (text) => {
    expect(() => optionsIn(`${plain} user_a="${text}";`)).toThrow(
      /^KAFKA_OPTS: user_a in the section KafkaServer (?!.*hush).* Add -DNAME=VALUE/,
    )
  })

  test('sasl.jaas.config has no placeholders', () => {
    expect(optionsIn('', { 'listener.name.a.plain.sasl.jaas.config': `${plain} a="\${p}";` })).toEqual({
      a: '${p}',
    })
  })

  test('the users of all modules count, each with its first password', () => {
    const kerberos = 'a.Krb5LoginModule required keyTab="${java.home}";'
    expect(optionsIn(`${plain} user_a="1"; ${kerberos} ${plain} user_a="2" user_b="3";`)).toEqual({
      user_a: '1',
      user_b: '3',
    })
  })
})
