/**
 * `npm run generate`: writes bin/, lib/ and the commands in package.json. Run it after a change of client/, of common/ or of the list of
 * tools. With `--check` it only names the files that are out of date.
 */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { commands, launchers } from './launchers.ts'
import { libraries } from './libraries.ts'

process.chdir(path.resolve(import.meta.dirname, '..'))

function withCommands(file: string, manifestIn: (content: Record<string, never>) => object): string {
  const content = JSON.parse(readFileSync(file, 'utf8')) as Record<string, never>
  Object.assign(manifestIn(content), { bin: commands() })
  return `${JSON.stringify(content, undefined, 2)}\n`
}

const texts: Record<string, string> = {
  ...launchers(),
  ...(await libraries()),
  'package.json': withCommands('package.json', (manifest) => manifest),
  'package-lock.json': withCommands('package-lock.json', (lock) => lock['packages']!['']),
}
const stale = [...new Set([...Object.keys(texts), ...globSync('{bin,lib}/**/*.*')])].filter(
  (file) => !existsSync(file) || readFileSync(file, 'utf8') !== texts[file],
)

if (!process.argv.includes('--check')) {
  for (const file of stale) {
    const text = texts[file]
    mkdirSync(path.dirname(file), { recursive: true })
    if (text === undefined) rmSync(file)
    else writeFileSync(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
  }
} else if (stale.length > 0) {
  process.stderr.write(`These files are out of date: ${stale.join(', ')}. Type: npm run generate\n`)
  process.exitCode = 1
}
