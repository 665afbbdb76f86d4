import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { jest } from '@jest/globals'

import { replaceFile, whileWritten } from '../../../provision/apply/file-edit.ts'
import { readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { readYamlText } from '../../../provision/cluster-file/yaml-source.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()
const textOf = (name: string): string =>
  `name: ${name} # Jürgen's\r\nnodes: [{ id: 1, address: 10.0.0.1 }]\r\n`
const IN_UTF16 = Buffer.from(`\uFEFF${textOf('demo')}`, 'utf16le')
const IN_LATIN1 = Buffer.from(textOf('demo'), 'latin1')

afterEach(() => jest.restoreAllMocks())

function saved(bytes: Buffer): string {
  const file = newPath('cluster.yaml')
  writeFileSync(file, bytes)
  return file
}

test('an edit of a cluster.yaml in UTF-16 writes all of it as UTF-8', async () => {
  const file = saved(IN_UTF16)
  await replaceFile(file, readYamlText(file).replace('demo', 'other'))
  expect(readFileSync(file, 'utf8')).toBe(textOf('other'))
  expect(globSync(`${file}.*`)).toEqual([])
})

test('an edit that loses letters of a comment in Latin-1 says so, and keeps the former file', async () => {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true)
  const file = saved(IN_LATIN1)
  await replaceFile(file, readYamlText(file).replace('demo', 'other'))
  expect((await readClusterFile(file)).name).toBe('other')
  const [, copy] = /line 1 of .* kept as (.*)\n/.exec(String(write.mock.calls[0]![0]))!
  expect(readFileSync(copy!)).toEqual(IN_LATIN1)
})

test.each([IN_UTF16, IN_LATIN1])('a command that fails puts the same bytes back', async (bytes) => {
  jest.spyOn(process.stderr, 'write').mockReturnValue(true)
  const path = saved(bytes)
  const textBefore = readYamlText(path)
  const edit = { path, textBefore, textAfter: textBefore.replace('demo', 'other') }
  const failing = whileWritten(edit, { changes: [], deeds: [] }, 'set', () => Promise.reject(new Error('no')))
  await expect(failing).rejects.toThrow('is as it was')
  expect(readFileSync(path)).toEqual(bytes)
})

test('a value in Latin-1 is refused with its line', async () => {
  const file = saved(Buffer.from(`${textOf('demo')}ssh: { user: jürgen }\n`, 'latin1'))
  await expect(readClusterFile(file)).rejects.toThrow(`Line 3 of ${file} is not UTF-8.`)
})
