import { maskedDiff, maskLine, maskText, maskValue } from '../../../provision/operator/secrets.ts'

test.each([
  ['ssl.keystore.password=hunter2', 'ssl.keystore.password=********'],
  ['-ssl.key.password = hunter2', '-ssl.key.password = ********'],
  ['+sasl.jaas.config=org.x required password="a b";', '+sasl.jaas.config=********'],
  ['  "client-secret": "x",', '  "client-secret": ********,'],
  ['ssl.keystore.key: -----BEGIN', 'ssl.keystore.key: ********'],
  ['ssl.key.password=hunter2\r', 'ssl.key.password=********'],
  ['ssl.key.password hunter2', 'ssl.key.password ********'],
  ['# ssl.key.password=hunter2', '# ssl.key.password=********'],
  ['log.retention.hours=72', 'log.retention.hours=72'],
  ['  "initial-cluster-token": "demo",', '  "initial-cluster-token": "demo",'],
  ['# the password=is elsewhere', '# the password=is elsewhere'],
])('%s is shown as %s', (line, shown) => {
  expect(maskLine(line)).toBe(shown)
})

test('secrets are masked in each line of a text, and in single values', () => {
  expect(maskText('a=1\nssl.key.password=x\n')).toBe('a=1\nssl.key.password=********\n')
  expect(maskValue('ssl.key.password', 'x')).toBe('********')
  expect(maskValue('log.retention.hours', '72')).toBe('72')
})

test.each([
  ['ssl.keystore.key=one \\\r\ntwo \\\nthree\na=1', 'ssl.keystore.key=********\na=1'],
  ['  sasl.jaas.config: >\n    one\n\n    two\n  a: 1', '  sasl.jaas.config: ********\n\n  a: 1'],
  ['ssl.key.password:\n one\na: 1', 'ssl.key.password: ********\na: 1'],
])('a secret over several lines is masked as a whole: %j', (text, shown) => {
  expect(maskText(text)).toBe(shown)
})

test('a diff shows that the last line of a long secret has changed, but not the line', () => {
  const text = (last: string): string => `ssl.keystore.key=${'line\\\n'.repeat(9)}${last}\n`
  expect(maskedDiff(text('old'), text('new'))).toEqual([
    '@@ -1 +1 @@',
    '-ssl.keystore.key=********',
    '+ssl.keystore.key=********',
  ])
})
