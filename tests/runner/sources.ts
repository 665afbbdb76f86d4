/** Finds the sources that a file uses: its imports at run time, and the programs that it starts by their paths. */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

const TYPE_IMPORT = /^(?:import|export) type [^'"]*from '[^']*'/gm
const IMPORTED = /(?:from|import)\s*'(\.[^']+\.ts)'/g
/** Matches the path in `path.resolve(import.meta.dirname, '../../broker/main.ts')`. */
const NAMED = /'([\w./-]+\.ts)'/g

/** The modules that a file always imports. A suite loads an optional prerequisite with `import()`. */
export const importsOf = finder(IMPORTED)

/** The modules that a file imports, and the sources whose paths stand in it. */
export const sourcesOf = finder(NAMED)

function finder(pattern: RegExp): (file: string) => readonly string[] {
  const found = new Map<string, readonly string[]>()
  return (file) => {
    const known = found.get(file)
    if (known !== undefined) return known
    const text = textOf(file).replaceAll(TYPE_IMPORT, '')
    const targets = [...text.matchAll(pattern)].map(([, name]) => path.resolve(path.dirname(file), name!))
    const sources = [...new Set(targets)].filter((target) => existsSync(target))
    found.set(file, sources)
    return sources
  }
}

/** Empty if there is no such file. */
export function textOf(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : ''
}

/** Returns the files, and all files that `next` finds from them. */
export function reachable(
  files: readonly string[],
  next: (file: string) => readonly string[],
): ReadonlySet<string> {
  const seen = new Set(files)
  for (const file of seen) for (const source of next(file)) seen.add(source)
  return seen
}
