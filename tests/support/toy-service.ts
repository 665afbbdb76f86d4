/** Makes a copy of the kit with one more service. The fixture's files and these four edits are all that the service needs. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'

const ROOT = path.resolve(import.meta.dirname, '../..')
const SCHEMA = { type: 'object', properties: { port: { type: 'integer' } } }

const EDITS: Readonly<Record<string, (text: string) => string>> = {
  'provision/cluster-file/companions/list.ts': (text) =>
    `import { TOY } from './toy.ts'\n${text.replace('] as const', ', TOY$&')}`,
  'provision/steps/companions/list.ts': (text) =>
    `import { toyInstaller } from './toy.ts'\n${text.replace('  console: ', '  toy: toyInstaller,\n$&')}`,
  'provision/cluster-file/cluster-file.ts': (text) =>
    text.replace('  readonly kafkaUser', '  readonly toy?: { readonly port?: number }\n$&'),
  'provision/cluster-file.schema.json': (text) =>
    text.replace('\n  "properties": {', `$& "toy": ${JSON.stringify(SCHEMA)},`),
}

export function kitWithToy(folder: string): string {
  const { files } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')) as { files: string[] }
  const sources = files.filter((name) => /^[a-z]+$/.test(name) && name !== 'dist')
  for (const name of [...sources, 'stacks/', 'CHANGELOG.md', 'LICENSE', 'package.json', 'package-lock.json'])
    cpSync(path.join(ROOT, name), path.join(folder, name), { recursive: true })
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'))
  cpSync(path.join(ROOT, 'tests/fixtures/toy-service'), folder, { recursive: true })
  for (const [name, edit] of Object.entries(EDITS))
    writeFileSync(path.join(folder, name), edit(readFileSync(path.join(ROOT, name), 'utf8')))
  return folder
}
