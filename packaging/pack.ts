/**
 * `npm run package`: a tarball to install. It holds the sources, which provisioning sends to hosts, and in dist/ the same without their
 * types, for types.cjs: a command starts twice as fast with them. release-lock.json is renewed, and stays, as a git URL has to bring it.
 * dist/types/ has the declarations of `brokerkit/client`. Arguments go to `npm pack`, such as `--pack-destination FOLDER`.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import path from 'node:path'

import { releaseLock } from '../provision/release/release.ts'

const ROOT = path.resolve(import.meta.dirname, '..')
const DIST = path.join(ROOT, 'dist')
const TSC = path.join(ROOT, 'node_modules/.bin/tsc')

const { files } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')) as { files: string[] }
writeFileSync(
  path.join(ROOT, 'packaging/release-lock.json'),
  `${JSON.stringify(await releaseLock(ROOT), undefined, 2)}\n`,
)
rmSync(DIST, { recursive: true, force: true })
try {
  for (const source of globSync(
    files.map((name) => `${name}/**/*.ts`),
    { cwd: ROOT },
  )) {
    const stripped = path.join(DIST, source)
    mkdirSync(path.dirname(stripped), { recursive: true })
    writeFileSync(stripped, stripTypeScriptTypes(readFileSync(path.join(ROOT, source), 'utf8')))
  }
  if (existsSync(TSC))
    execFileSync(TSC, ['--project', 'packaging/tsconfig.types.json'], { cwd: ROOT, stdio: 'inherit' })
  else
    process.stderr.write(
      'The tarball gets no type declarations, because TypeScript is missing. To add them, first run: npm ci\n',
    )
  execFileSync('npm', ['pack', '--silent', ...process.argv.slice(2)], { cwd: ROOT, stdio: 'inherit' })
} finally {
  rmSync(DIST, { recursive: true })
}
