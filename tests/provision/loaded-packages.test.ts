/** Loading packages is most of a command's start. Load a new one in the function that uses it. */
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import { Ajv } from 'ajv'
import { execa } from 'execa'

import schema from '../../provision/cluster-file.schema.json' with { type: 'json' }
import { tempFolder } from '../support/temp-folder.ts'

const PROVISION = path.resolve(import.meta.dirname, '../../provision')
const newPath = tempFolder()

/** Prints each package that one of our sources loads. */
const WATCH = `
import { writeSync } from 'node:fs'
import { registerHooks } from 'node:module'
registerHooks({
  resolve(specifier, context, nextResolve) {
    if (context.parentURL?.endsWith('.ts') && !/^([.]|node:)/.test(specifier)) writeSync(2, specifier + '\\n')
    return nextResolve(specifier, context)
  },
})`

/** Every command but the help reads a file. */
const DECODER = '@exodus/bytes/encoding-lite.js'

test.each([
  ['--help', [DECODER, 'commander']],
  ['status', [DECODER, '@node-rs/crc32', 'commander', 'yaml']],
  ['init --nodes 127.0.0.1', [DECODER, 'ajv', 'commander', 'yaml']],
])('%s loads only %j', async (line, packages) => {
  const cwd = newPath('project')
  mkdirSync(cwd, { recursive: true })
  const watch = `--import=data:text/javascript,${encodeURIComponent(WATCH)}`
  const { stderr } = await execa(process.execPath, [watch, `${PROVISION}/main.ts`, ...line.split(' ')], {
    cwd,
    lines: true,
    reject: false,
  })
  expect([...new Set(stderr)].toSorted()).toEqual(packages)
})

test('the schema of cluster.yaml is valid, which commands do not check', () => {
  expect(new Ajv().validateSchema(schema)).toBe(true)
})
