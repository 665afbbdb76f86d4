/**
 * `npm run generate`: writes bin/, lib/, Grafana's dashboard, and the commands in package.json. Run it after a change of client/, common/,
 * testing/, console/page/ or a dependency. With `--check` it only names the outdated files.
 */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { dashboard } from '../provision/monitoring/dashboard.ts'
import { commands, launchers } from './launchers.ts'
import { libraries } from './libraries.ts'
import { page } from './page.ts'

process.chdir(path.resolve(import.meta.dirname, '..'))

interface Lock {
  readonly packages: Record<string, { dev?: true; optional?: true; engines?: object; bin?: object }>
}

function editedJson(file: string, edit: (content: never) => unknown): string {
  const content = JSON.parse(readFileSync(file, 'utf8')) as never
  edit(content)
  return `${JSON.stringify(content, undefined, 2)}\n`
}

function editLock({ packages }: Lock): void {
  packages['']!.bin = commands()
  // On an older Node, npm silently leaves out the native parts of the linter and the formatter. But they run on the packaged Node.
  for (const entry of Object.values(packages)) if (entry.dev && entry.optional) delete entry.engines
}

const texts: Record<string, string> = {
  ...launchers(),
  ...(await libraries()),
  ...(await page()),
  'config/grafana-dashboard.json': `${JSON.stringify(dashboard(), undefined, 2)}\n`,
  'package.json': editedJson('package.json', (manifest) => Object.assign(manifest, { bin: commands() })),
  'package-lock.json': editedJson('package-lock.json', editLock),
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
