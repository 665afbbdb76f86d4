import { writeFileSync } from 'node:fs'
import { loadConfig } from '../../../../broker/config/config.ts'
import { jaasOptions, parseJaas } from '../../../../broker/security/sasl/jaas.ts'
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
