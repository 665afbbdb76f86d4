/**
 * Node runs TypeScript as it is, but not below node_modules, where an installed package lies: there this file hands it the sources without
 * their types. `npm run package` has put them into dist/ (pack.ts). A package from a git URL has none, so the types are taken out at the
 * first use, and the result is kept beside Node's compile cache.
 */
'use strict'

const { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } = require('node:fs')
const { getCompileCacheDir, registerHooks, stripTypeScriptTypes } = require('node:module')
const path = require('node:path')
const { pathToFileURL } = require('node:url')

const ROOT = path.resolve(__dirname, '..')
const DIST = path.join(ROOT, 'dist')
const OURS = pathToFileURL(ROOT + path.sep).href
const isStripped = existsSync(DIST)

registerHooks({
  // Our sources name each other exactly. Node's search for links and for package.json would take a tenth of a tool's time.
  resolve(specifier, context, nextResolve) {
    if (!specifier.startsWith('.') || !specifier.endsWith('.ts') || !context.parentURL?.startsWith(OURS))
      return nextResolve(specifier, context)
    return { url: new URL(specifier, context.parentURL).href, format: 'module', shortCircuit: true }
  },

  load(url, context, nextLoad) {
    if (!url.startsWith(OURS) || !url.endsWith('.ts')) return nextLoad(url, context)
    const name = url.slice(OURS.length)
    const source = isStripped ? readFileSync(`${DIST}/${name}`, 'utf8') : strippedOnce(name)
    return { format: 'module', source, shortCircuit: true }
  },
})

/** A kept file has the source and then its stripped text, which is just as long. So it shows whether it is whole and up to date. */
function strippedOnce(name) {
  const source = readFileSync(path.join(ROOT, name), 'utf8')
  if (getCompileCacheDir() === undefined) return withoutTypes(source)
  const file = path.join(getCompileCacheDir(), 'stripped', name)
  const kept = unlessRefused(() => readFileSync(file, 'utf8'))
  if (kept?.length === 2 * source.length && kept.startsWith(source)) return kept.slice(source.length)
  const stripped = withoutTypes(source)
  unlessRefused(() => {
    mkdirSync(path.dirname(file), { recursive: true })
    writeFileSync(`${file}.${process.pid}`, source + stripped)
    renameSync(`${file}.${process.pid}`, file)
  })
  return stripped
}

/** Replaces types with blanks. Node warns that its function for this may change. A user can do nothing about that. */
function withoutTypes(source) {
  // oxlint-disable-next-line typescript/unbound-method -- The method is only put back.
  const { emitWarning } = process
  process.emitWarning = () => {}
  try {
    return stripTypeScriptTypes(source)
  } finally {
    process.emitWarning = emitWarning
  }
}

/** A cache that is empty, full or read-only only costs time. */
function unlessRefused(useCache) {
  try {
    return useCache()
  } catch {
    return undefined
  }
}
