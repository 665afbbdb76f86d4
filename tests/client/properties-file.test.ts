import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'

import { clusterOptionsOf, consumerOptionsOf, readClientProperties } from '../../client/api.ts'
import { tempFolder } from '../support/temp-folder.ts'

const newPath = tempFolder()
const PROVIDER = 'config.providers=env\nconfig.providers.env.class=EnvVarConfigProvider\n'

function fileWith(text: string, encoding: BufferEncoding = 'utf8'): string {
  const file = newPath('client.properties')
  writeFileSync(file, text, encoding)
  return file
}

test.each([
  ['utf8', '\n', '\uFEFF'],
  ['utf16le', '\r\n', '\uFEFF'],
  ['utf8', '\r', ''],
] as const)('reads %s with the line end %j', async (encoding, end, mark) => {
  const file = fileWith(`${mark}bootstrap.servers=a:1,\\${end} b:2${end}client.id=büro${end}`, encoding)
  expect(await clusterOptionsOf(readClientProperties(file))).toEqual({
    bootstrap: ['a:1', 'b:2'],
    clientId: 'büro',
  })
})

test('Latin-1 does no harm in a comment, and is refused in a value', () => {
  expect(() => readClientProperties(fileWith('# Büro\nclient.id=a', 'latin1'))).not.toThrow()
  expect(() => readClientProperties(fileWith('# Büro\nclient.id=büro', 'latin1'))).toThrow(
    /Line 2 of .* is not UTF-8/,
  )
})

test('references are replaced at once, and only once', async () => {
  const file = fileWith(`${PROVIDER}group.id=\${env:A}\nclient.id=\${env:B}`)
  const properties = readClientProperties(pathToFileURL(file), { A: 'billing', B: '${env:A}' })
  expect(consumerOptionsOf(properties).groupId).toBe('billing')
  expect((await clusterOptionsOf(properties)).clientId).toBe('${env:A}')
})

test('without providers, a value may look like a reference', () => {
  expect(readClientProperties(fileWith('a=${b:c}')).text('a')).toBe('${b:c}')
})

test('errors name the file', () => {
  const file = fileWith(`${PROVIDER}group.id=\${env:GROUP}`)
  expect(() => readClientProperties(file, {})).toThrow(
    `group.id in ${file} cannot be resolved: env has no GROUP`,
  )
  expect(() => readClientProperties('absent')).toThrow(`${path.resolve('absent')} does not exist`)
  expect(() => readClientProperties(path.dirname(file))).toThrow(
    `${path.dirname(file)} cannot be read: EISDIR`,
  )
})
