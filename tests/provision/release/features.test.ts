import { existsSync } from 'node:fs'
import path from 'node:path'

import { FEATURES, featuresText, lackedBy, SIGNS, versionOf } from '../../../provision/release/features.ts'
import { sourcesOf } from '../../../provision/release/release.ts'
import { unpackFormerRelease } from '../../support/former-release.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const newPath = tempFolder()

function lacked(files: Record<string, string>, wanted = ['console', 'connect', 'toy']): Promise<string[]> {
  return lackedBy({ has: async (file) => file in files, read: async (file) => files[file]! }, wanted)
}

test('a release has the features that it lists, wherever its sources lie', async () => {
  const files = { 'features.json': '{"features":["connect","toy"]}', 'console/main.ts': '' }
  expect(await lacked(files)).toEqual(['console'])
  expect(await lacked({ 'features.json': featuresText() }, [...FEATURES])).toEqual([])
})

test('without a readable list, the sources of a release show its features', async () => {
  expect(await lacked({ 'console/main.ts': '' })).toEqual(['connect', 'toy'])
  expect(await lacked({ 'console/main.ts': '', 'features.json': '{' })).toEqual(['connect', 'toy'])
})

test('this release has the files by which earlier kits learn its features', async () => {
  const sources = await sourcesOf(path.join(import.meta.dirname, '../../..'))
  expect(Object.values(SIGNS).filter((sign) => !sources.includes(sign))).toEqual([])
})

test.each([
  ['5d4c42a', '0.1.0'],
  ['1ca2807', '0.2.0'],
  ['632c876d', '0.3.0'],
  ['f7c6d63b', '0.4.0'],
])('the files of release %s show that it is version %s', async (release, version) => {
  const folder = newPath(release)
  unpackFormerRelease(folder, release)
  const has = async (file: string): Promise<boolean> =>
    existsSync(path.join(folder, file === 'features.json' ? 'provision/release/features.ts' : file))
  expect(await versionOf({ has, read: async () => '{ "name": "brokerkit" }' })).toBe(version)
})

test.each([
  ['{ "version": "0.7.1" }', '0.7.1'],
  ['{ "vers', undefined],
])('a later release with the package.json %s has the version %s', async (text, version) => {
  expect(await versionOf({ has: async () => true, read: async () => text })).toBe(version)
})
