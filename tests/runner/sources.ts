/** Finds what a file uses: its imports at run time, and the programs, data and folders whose paths stand in it. */
import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'

export const ROOT = path.resolve(import.meta.dirname, '../..')

const NOT_RUN = /^(?:import|export) type [^'"]*from '[^']*'|^\s*(?:\/\*\*|\*|# ).*/gm
const IMPORTED = /(?:from|import)\s*'(\.[^']+\.ts)'/g
/** Matches the paths in '../a.ts' and `${ROOT}/a/b`, and the folder in `./a/${name}.ts`. */
const NAMED =
  /(?<=['"`]|(?:[}"]|\$\w+)\/| (?=tests\/))(?:[\w.][\w./-]*(?=['"`]|(?<=\.ts) )|[\w.][\w./-]*\/(?=[\w-]*\$\{|[*{]))/g
const CODE = /\.(tsx?|[cm]js|sh)$/

/** The modules that a file always imports. A suite loads an optional prerequisite with `import()`. */
export const importsOf = cached((file) =>
  [...codeOf(file).matchAll(IMPORTED)].map(([, name]) => path.resolve(file, '..', name!)).filter(existsSync),
)

/** Includes missing files, which a change may have removed. A folder counts as using the programs in it. The folders above a file do not count: see concerned.ts. */
export const usedBy = cached((file) => {
  if (statSync(file, { throwIfNoEntry: false })?.isDirectory())
    return globSync('**/!(*.test).{ts,cjs,mjs,sh}', { cwd: file }).map((name) => path.join(file, name))
  const code = CODE.test(file) ? codeOf(file) : ''
  const names = (code.match(NAMED) ?? []).filter((name) => /[./]/.test(name) || code.includes('import.meta'))
  return names
    .flatMap((name) => [path.resolve(file, '..', name), name.includes('/') ? path.resolve(ROOT, name) : file])
    .filter(
      (used) =>
        !`${file}/`.startsWith(path.join(used, '/')) && !/^(\.|node_modules)|\.md$/.test(shortName(used)),
    )
})

function cached(find: (file: string) => string[]): (file: string) => readonly string[] {
  const found = new Map<string, readonly string[]>()
  return (file) => found.get(file) ?? found.set(file, [...new Set(find(file))]).get(file)!
}

function codeOf(file: string): string {
  return textOf(file).replaceAll(NOT_RUN, '')
}

/** Empty if there is no such file. */
export function textOf(file: string): string {
  return statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file, 'utf8') : ''
}

/** Returns the files, and all files that `next` finds from them. */
export function reachable(files: readonly string[], next: (file: string) => readonly string[]): Set<string> {
  const seen = new Set(files)
  for (const file of seen) for (const source of next(file)) seen.add(source)
  return seen
}

export function allSuites(): string[] {
  return globSync('tests/**/*.test.ts', { cwd: ROOT }).map((name) => path.join(ROOT, name))
}

/** Returns the path of a file within the project, such as tests/run.test.ts. */
export function shortName(file: string): string {
  return path.relative(ROOT, file)
}
