/** What package.json offers: its commands, and the files behind the paths that programs import. */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

export const ROOT = path.resolve(import.meta.dirname, '../../..')

const PACKAGE = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')) as {
  readonly bin: Readonly<Record<string, string>>
  readonly files: readonly string[]
  readonly exports: Exports
}

export type Exports = Readonly<Record<string, string | { readonly default: string } | null>>

/** The shipped folders, without the generated ones and the docs. */
export const SOURCE_FOLDERS = PACKAGE.files.filter((entry) => !/^(dist|docs|lib)\b|\./.test(entry))

/** The import paths that `exports` maps one by one. Most of them no longer are files. */
export const MAPPED_PATHS = Object.keys(PACKAGE.exports).flatMap((key) =>
  key.endsWith('.ts') ? key.slice(2) : [],
)

/** The commands that npm installs. */
export function offeredCommands(): string[] {
  return Object.entries(PACKAGE.bin).flatMap(([name, file]) => (isPacked(file) ? [name] : []))
}

/** The file that an import of `brokerkit/NAME` gets, relative to the checkout. Undefined if the package has none. */
export function fileBehind(name: string, exports = PACKAGE.exports): string | undefined {
  const wanted = `./${name}`
  // As in Node, an exact key comes first, and then the longest pattern.
  const patterns = Object.keys(exports)
    .filter((key) => key.endsWith('*') && wanted.startsWith(key.slice(0, -1)))
    .toSorted((a, b) => b.length - a.length)
  const key = wanted in exports ? wanted : patterns[0]
  if (key === undefined) return undefined
  const entry = exports[key]
  const target = typeof entry === 'string' ? entry : entry?.default
  if (target === undefined) return undefined
  const file = path.normalize(target.replace('*', wanted.slice(key.length - 1)))
  return isPacked(file) ? file : undefined
}

function isPacked(file: string): boolean {
  return (
    PACKAGE.files.some((entry) => `${file}/`.startsWith(`${entry}/`)) && existsSync(path.join(ROOT, file))
  )
}
