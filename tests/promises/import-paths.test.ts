/** The import paths of 0.5.0 and earlier must resolve for ever. Every newer module is private. Node itself is asked. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { closedExports, type Manifest, RELEASED_PATHS } from '../../packaging/import-paths.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { ROOT } from './offer/package.ts'

const newPath = tempFolder()
const RESOLVE = `for (const name of fs.readFileSync(0, 'utf8').split(' '))
  try { require.resolve('brokerkit/' + name) } catch ({ code }) { console.log(name, code) }`

async function refusedIn(cwd: string, names: readonly string[]): Promise<string[]> {
  return (await execa(process.execPath, ['-e', RESOLVE], { cwd, input: names.join(' '), lines: true })).stdout
}

test('each released path leads to a file', async () => {
  expect(RELEASED_PATHS).toContain('broker/server.ts')
  expect(await refusedIn(ROOT, RELEASED_PATHS)).toEqual([])
})

test('a new module is private, also in a new folder and by the former path of its folder', async () => {
  const root = newPath('package')
  const added = ['broker/new.ts', 'broker/new/folder.ts', 'provision/on-host/new.ts', 'packaging/new.cjs']
  for (const name of [...added, 'broker/server.ts']) {
    mkdirSync(path.join(root, name, '..'), { recursive: true })
    writeFileSync(path.join(root, name), '')
  }
  const manifest = JSON.parse(readFileSync(`${ROOT}/package.json`, 'utf8')) as Manifest
  writeFileSync(
    `${root}/package.json`,
    JSON.stringify({ ...manifest, exports: closedExports(manifest, root) }),
  )
  const names = [...added, 'tools/new.ts']
  expect(await refusedIn(root, [...names, 'broker/server.ts'])).toEqual(
    names.map((name) => `${name} ERR_PACKAGE_PATH_NOT_EXPORTED`),
  )
})
