import { execSync } from 'node:child_process'
import { readFileSync, statSync, writeFileSync } from 'node:fs'

import { parsePropertyLines } from '../../../common/properties/properties-file.ts'
import {
  decodeText,
  pemBlocks,
  readText,
  type ValuesOf,
  withoutHashComments,
  withoutSlashComments,
} from '../../../common/runtime/text-file.ts'
import { yamlValues } from '../../../provision/cluster-file/yaml-source.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const TEXT = 'a=1\r\npassword=grün\r\n'
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1')
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

function saved(bytes: Buffer): string {
  const file = newPath("it's a $file")
  writeFileSync(file, bytes, { mode: 0o600 })
  return file
}

function refusalOf(file: string): string {
  try {
    return `accepted: ${readText(file)}`
  } catch (error) {
    return (error as Error).message
  }
}

test.each<[string, (text: string) => Buffer]>([
  ['UTF-8', (text) => Buffer.from(text)],
  ['UTF-8 with a mark', (text) => Buffer.from(`\uFEFF${text}`)],
  ['UTF-16, little end first', (text) => utf16(`\uFEFF${text}`)],
  ['UTF-16, big end first', (text) => utf16(`\uFEFF${text}`).swap16()],
])('%s is read, also if it really has U+FFFD', (_, encode) => {
  for (const text of ['', TEXT, '½ \uFFFD1\uFFFD 😽']) expect(decodeText(encode(text), 'f')).toBe(text)
})

test('a single carriage return ends a line', () => {
  expect(decodeText(Buffer.from('a=1\rb=2\r'), 'f')).toBe('a=1\nb=2\n')
})

test.each([
  ['Latin-1', latin1(TEXT), 2],
  ['UTF-16 without a mark', utf16(TEXT), 1],
  ['UTF-16 without a mark, big end first', utf16(TEXT).swap16(), 1],
])('%s is refused with its line, and the printed command converts it', (_, bytes, line) => {
  const file = saved(bytes)
  const message = refusalOf(file)
  expect(message).toContain(`Line ${line} of ${file} `)
  expect(message).not.toContain('password')
  execSync(message.split('\n').at(-1)!)
  expect(readText(file)).toBe(TEXT)
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

test('the printed command leaves a file alone that it cannot convert', () => {
  const file = saved(latin1('a=\x81\n'))
  expect(() => execSync(refusalOf(file).split('\n').at(-1)!, { stdio: 'pipe' })).toThrow(/iconv/)
  expect(readFileSync(file)).toEqual(latin1('a=\x81\n'))
})

test.each([
  ['UTF-8 with a line in Latin-1', Buffer.concat([Buffer.from('a=ü\n'), latin1('b=ü\n')])],
  ['a real U+FFFD with a line in Latin-1', Buffer.concat([Buffer.from('a=\uFFFD\n'), latin1('b=ü\n')])],
  ['UTF-8 to which PowerShell has appended', Buffer.concat([Buffer.from('a=1\n'), utf16('b=2\r\n')])],
  ['UTF-16 with half a character', utf16('\uFEFFa=1\nb=\uD83D\n')],
])('%s gets no command, which would garble the rest', (_, bytes) => {
  expect(refusalOf(saved(bytes))).toMatch(/^Line 2 of .* it as UTF-8\.$/)
})

test.each<[string, ValuesOf, string, string]>([
  ['properties', parsePropertyLines, '# ü\\\n! ü\na=1\\\n', '# ü'],
  ['YAML', yamlValues, '# ü\na: 1 # ü\nb: |\n', '  # ü'],
  ['YAML with quotes', yamlValues, '# ü\n\n\n', 'a: "x # ü"'],
  ['PEM', pemBlocks, 'subject=ü\n\n', '-----BEGIN X-----\nü\n-----END X-----'],
  ['known_hosts', withoutHashComments, '# ü\nh ssh-rsa AAAAB ü\nh ssh-rsa AAAAB\n', 'ü ssh-rsa AAAAB'],
  ['JavaScript', withoutSlashComments, "// ü'\n/* ü\n ü */\n", 'a = "http://ü"'],
])('in %s, Latin-1 does no harm in a comment, and is refused in a value', (_, valuesOf, comments, value) => {
  expect(decodeText(latin1(comments), 'f', valuesOf)).toBe(comments.replaceAll('ü', '\uFFFD'))
  expect(() => decodeText(latin1(comments + value), 'f', valuesOf)).toThrow('Line 4 of f is not UTF-8.')
})

test('a value may really have U+FFFD beside a comment in Latin-1', () => {
  const bytes = Buffer.concat([Buffer.from('a: \uFFFD'), latin1(' # ü\n')])
  expect(yamlValues(decodeText(bytes, 'f', yamlValues))).toEqual({ a: '\uFFFD' })
})
