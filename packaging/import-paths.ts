/**
 * Releases up to 0.5.0 offered their modules by path. released-paths.txt lists those, and every other module is private. The list cannot
 * stand in `exports` itself, because Node parses that field again for each module that it loads (docs/design/package.md).
 */
import { globSync, readFileSync } from 'node:fs'

export interface Manifest {
  readonly files: readonly string[]
  readonly exports: Readonly<Record<string, string | object | null>>
}

export const RELEASED_PATHS = readFileSync(new URL('./released-paths.txt', import.meta.url), 'utf8')
  .trim()
  .split(/\s+/)

/** Returns `exports` with a `null` for each module in `root` that a pattern would offer and that no release has offered. */
export function closedExports({ files, exports }: Manifest, root: string): Manifest['exports'] {
  const open = Object.entries(exports).filter(([, target]) => target !== null)
  const patterns = files
    .filter((name) => name !== 'dist')
    .map((name) => `${name}/**/!(*.d).{ts,tsx,js,cjs,mjs,json}`)
  const modules = globSync(patterns, { cwd: root }).map((file) => file.replaceAll('\\', '/'))
  const offered = open.flatMap(([key, target]) => {
    if (typeof target !== 'string' || !key.endsWith('*')) return []
    const folder = target.slice(2, -1)
    return modules
      .filter((file) => file.startsWith(folder))
      .map((file) => file.replace(folder, key.slice(2, -1)))
  })
  const released = new Set(RELEASED_PATHS.flatMap(keysFor))
  const closed = offered.flatMap((name) => keysFor(name).find((key) => !released.has(key)) ?? [])
  return Object.fromEntries([...open, ...closed.toSorted().map((key) => [key, null] as const)])
}

/** For a/b/c.ts: ./a/*, ./a/b/* and ./a/b/c.ts. */
function keysFor(name: string): string[] {
  return [...[...name.matchAll(/\//g)].map(({ index }) => `./${name.slice(0, index)}/*`), `./${name}`]
}
