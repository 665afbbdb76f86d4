/** Tools load their sources from bundles. A bundle does what the sources do, and a bad one is never used. */
import {
  chmodSync,
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import process from 'node:process'

import { execa } from 'execa'

import { bundle } from '../../packaging/bundle.ts'
import { importedModules } from '../../provision/release/packages.ts'
import { tempFolder } from '../support/temp-folder.ts'

const ROOT = path.resolve(import.meta.dirname, '../..')
const newPath = tempFolder()

test('each source that a tool may load has the same exports in a bundle as in Node', async () => {
  const tools = globSync('cli/kafka/*.ts', { cwd: ROOT }).filter(
    (name) => !name.includes('kafka-server-start'),
  )
  const names = new Set(['cli/main.ts', ...tools])
  for (const name of names)
    for (const module of importedModules(readFileSync(path.join(ROOT, name), 'utf8')))
      if (module.startsWith('.')) names.add(path.join(name, '..', module))
  names.delete('cli/main.ts')
  expect(names.size).toBeGreaterThan(300)

  const script = `const load = require('./packaging/bundles.cjs').loaderIn(process.argv[1])
const typesOf = (name) => Object.entries(load(name)).map(([key, value]) => key + ' ' + typeof value).sort()
JSON.stringify(process.argv.slice(2).map((name) => [name, typesOf(name)]))`
  const { stdout } = await execa(process.execPath, ['--print', script, newPath('cache'), ...names], {
    cwd: ROOT,
  })
  const inNode: [string, string[]][] = []
  for (const name of names) {
    const exported = Object.entries((await import(path.join(ROOT, name))) as object)
    inNode.push([name, exported.map(([key, value]) => `${key} ${typeof value}`).sort()])
  }
  expect(JSON.parse(stdout)).toEqual(inNode)
})

test.each([
  'export let count = 0',
  'export default 1',
  "export * from './a.ts'",
  "export { a as b } from './a.ts'",
  "import './a.ts'",
  "import yaml from 'yaml'",
])('a bundle refuses: %s', (line) => {
  const make = (): string =>
    bundle(
      'cli/b.ts',
      () => `const a = 1\n${line}\n`,
      () => true,
    )
  expect(make).toThrow(`cli/b.ts: a bundle cannot have this form: ${line}`)
})

describe('a call of a tool', () => {
  const [root, XDG_CACHE_HOME] = [newPath('my package'), newPath('cache')]
  const word = path.join(root, 'cli/word.ts')
  const kept = (): string => globSync(`${XDG_CACHE_HOME}/brokerkit/*/bundles-*/cli+main.ts`)[0]!

  async function call(env: Record<string, string> = {}): Promise<string> {
    const { all } = await execa(process.execPath, [`${root}/packaging/brokerkit.cjs`, 'kafka-topics'], {
      env: { XDG_CACHE_HOME, ...env },
      extendEnv: false,
      all: true,
    })
    return all
  }

  function writeWord(text: string): void {
    writeFileSync(word, `export const word: string = '${text}'\n`)
    utimesSync(word, 0, 0)
  }

  beforeAll(async () => {
    mkdirSync(path.join(root, 'cli'), { recursive: true })
    for (const name of ['packaging', 'package.json'])
      cpSync(path.join(ROOT, name), path.join(root, name), { recursive: true })
    symlinkSync(path.join(ROOT, 'node_modules'), path.join(root, 'node_modules'))
    writeFileSync(
      path.join(root, 'cli/main.ts'),
      `import { word as said } from './word.ts'
console.log(said, 'from', new Error().stack!.includes('cli/main.ts:2') ? 'the source' : 'a bundle')`,
    )
    writeWord('één')
    await call()
  })

  test('uses the kept bundle until a source changes, even if its size and its mtime stay', async () => {
    const { ino } = statSync(kept())
    expect(await call()).toBe('één from a bundle')
    expect(statSync(kept()).ino).toBe(ino)
    writeWord('other')
    expect(await call()).toBe('other from a bundle')
  })

  test.each([
    ['is empty', (file: string) => truncateSync(file)],
    ['is cut short', (file: string) => truncateSync(file, statSync(file).size - 20)],
    ['other users can write', (file: string) => chmodSync(file, 0o666)],
  ])('replaces a bundle that %s', async (_what, spoil) => {
    const { ino, size } = statSync(kept())
    spoil(kept())
    expect(await call()).toMatch(/^\S+ from a bundle$/)
    expect(statSync(kept()).ino).not.toBe(ino)
    // A smaller bundle lacks the bytecode of functions.
    expect(statSync(kept()).size).toBeGreaterThan(size * 0.95)
  })

  test.each([
    ['for a stack trace', { BROKERKIT_STACK: '1' }],
    ['if there is no place for a cache', { XDG_CACHE_HOME: word }],
    ['with a cache that somebody else has chosen', { NODE_COMPILE_CACHE: newPath('chosen') }],
  ])('runs the sources %s', async (_when, env) => {
    expect(await call(env)).toMatch(/^\S+ from the source$/)
  })

  test('runs the sources if other users can write to the folder of the bundles', async () => {
    const folder = path.dirname(kept())
    chmodSync(folder, 0o777)
    const printed = await call()
    chmodSync(folder, 0o700)
    expect(printed).toMatch(/^\S+ from the source$/)
  })
})
