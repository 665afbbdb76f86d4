/**
 * Joins sources into one script for bundles.cjs. The script's value has a function for each source, which returns the source's exports.
 *
 * A function gets its imports as plain values. That equals an ES module only if exports never change and imports have no cycle. So this
 * file refuses `export let`, and all other forms that the tools do not need. The linter refuses cycles.
 */
import path from 'node:path'

import { type ImportSpecifier, ImportType, initSync, parse } from 'es-module-lexer'

/** Replaces the text between two positions. */
type Edit = readonly [from: number, to: number, text: string]

const DECLARATION = /^export +(?:const|class|function|async function)\b/
const IMPORT = /^import (?:\* as )?(\{[^}]*\}|(?<=as )\w+) from '/
/** Only for Node's own modules is the default export sure to be what `require` returns. */
const DEFAULT_IMPORT = /^import (\w+) from 'node:/
const RE_EXPORT = /^export \{\s*(?:\w+,\s*)*(?:\w+\s*)?\} from '/

/**
 * The script has `first` and all that it imports statically, except for the sources that `isLoaded` names. Sources are named by their
 * paths in the package. `read` returns a source without its types.
 */
export function bundle(
  first: string,
  read: (name: string) => string,
  isLoaded: (name: string) => boolean,
): string {
  const names = new Set([first])
  const fields: string[] = []
  for (const name of names) {
    const { text, needs } = asFunction(name, read(name))
    fields.push(`${JSON.stringify(name)}: ${text}`)
    for (const needed of needs) if (!isLoaded(needed)) names.add(needed)
  }
  return `'use strict'; ({\n${fields.join(',\n')}\n})`
}

function asFunction(name: string, source: string): { text: string; needs: string[] } {
  initSync()
  const [imports, exports] = parse(source, name)
  const needs: string[] = []

  function refuse(position: number): never {
    throw new SyntaxError(`${name}: a bundle cannot have this form: ${source.slice(position).split('\n')[0]}`)
  }

  function editOf({ t: type, n: module = '', ss: start, se: end, d: opening }: ImportSpecifier): Edit {
    if (type === ImportType.ImportMeta) return [start, end, '$importMeta()']
    if (type === ImportType.Dynamic) return [start, opening, '$importLater']
    const statement = source.slice(start, end)
    const names = RE_EXPORT.test(statement)
      ? `$from${start}`
      : ((IMPORT.exec(statement) ?? DEFAULT_IMPORT.exec(statement))?.[1] ?? refuse(start))
    const ours = module.startsWith('.') ? path.posix.join(name, '..', module) : undefined
    if (ours !== undefined) needs.push(ours)
    const value = ours === undefined ? `$require('${module}')` : `$load('${ours}')`
    return [start, end, `const ${names.replaceAll(' as ', ': ')} = ${value};`]
  }

  const edits = imports.map(editOf)
  const fields = exports.map(({ n: field, ss: start }) => {
    if (imports.some(({ ss }) => ss === start)) return `${field}: $from${start}.${field}`
    if (!DECLARATION.test(source.slice(start))) refuse(start)
    edits.push([start, start + 'export'.length, '      '])
    return field
  })
  const body = edits
    .toSorted(([a], [b]) => b - a)
    .reduce((edited, [from, to, text]) => edited.slice(0, from) + text + edited.slice(to), source)
  const text = `function ($load, $require, $importLater, $importMeta) {\n${body}\nreturn { ${fields.join(', ')} }\n}`
  return { text, needs }
}
