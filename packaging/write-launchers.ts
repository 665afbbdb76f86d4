/** `npm run launchers`: writes the files of launchers.ts, and the commands in package.json. Run it after a change of the tools or of client/api.ts. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { commands, launchers } from './launchers.ts'

const ROOT = path.resolve(import.meta.dirname, '..')

function setCommands(name: string, manifestIn: (content: Record<string, never>) => object): void {
  const file = path.join(ROOT, name)
  const content = JSON.parse(readFileSync(file, 'utf8')) as Record<string, never>
  Object.assign(manifestIn(content), { bin: commands() })
  writeFileSync(file, `${JSON.stringify(content, undefined, 2)}\n`)
}

rmSync(path.join(ROOT, 'bin'), { recursive: true, force: true })
for (const [name, text] of Object.entries(launchers())) {
  const file = path.join(ROOT, name)
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
}
setCommands('package.json', (manifest) => manifest)
setCommands('package-lock.json', (lock) => lock['packages']![''])
