/**
 * Loads the sources of a tool from bundles with V8's bytecode, which it makes at their first use and keeps in the user's cache.
 * docs/design/tools.md has the reasons. The first source has a bundle (bundle.ts), and so has each source that `import()` names:
 *
 *   a line of JSON: { stamps, textBytes } | the script's text | its bytecode
 *
 * `stamps` has the state of each file that went into the bundle. A bundle counts only while all these files are unchanged.
 */
'use strict'

const fs = require('node:fs')
const path = require('node:path')
const { Script } = require('node:vm')

const ROOT = path.resolve(__dirname, '..')
/** These files decide how a bundle looks. */
const MAKERS = ['packaging/bundles.cjs', 'packaging/bundle.ts']

/**
 * Returns a function that loads a source, such as cli/main.ts, and returns its exports. Undefined if bundles cannot be kept safely.
 * `cache` is the folder of Node's compile cache. Its name has Node's version and V8's flags, on which bytecode depends.
 */
exports.loaderIn = (cache) => {
  const folder = `${cache}/bundles-${hashOf(ROOT)}`
  try {
    if (!fs.existsSync(folder)) fs.mkdirSync(folder, { mode: 0o700, recursive: true })
    fs.accessSync(folder, fs.constants.W_OK)
    if (!isOwn(fs.statSync(folder))) return undefined
  } catch {
    return undefined
  }
  const functions = {}
  const loaded = new Map()
  return function load(name) {
    if (loaded.has(name)) return loaded.get(name)
    if (!(name in functions)) {
      const file = `${folder}/${name.replaceAll('/', '+')}`
      const script = keptScript(file) ?? newScript(file, name, (other) => other in functions)
      Object.assign(functions, script.runInThisContext())
    }
    const importLater = async (module) =>
      module.startsWith('.') ? load(path.posix.join(name, '..', module)) : require(module)
    const exported = functions[name](load, require, importLater, () => importMetaOf(path.join(ROOT, name)))
    loaded.set(name, exported)
    return exported
  }
}

function importMetaOf(filename) {
  return {
    filename,
    dirname: path.dirname(filename),
    get url() {
      return require('node:url').pathToFileURL(filename).href
    },
  }
}

/** Undefined if the bundle is missing, stale, damaged, or open to other users. */
function keptScript(file) {
  let descriptor
  try {
    descriptor = fs.openSync(file, 'r')
    if (!isOwn(fs.fstatSync(descriptor))) return undefined
    const kept = fs.readFileSync(descriptor)
    const start = kept.indexOf(0x0a) + 1
    const { stamps, textBytes } = JSON.parse(kept.toString('utf8', 0, start))
    for (const name in stamps) if (stampOf(name) !== stamps[name]) return undefined
    const text = kept.toString('utf8', start, start + textBytes)
    const script = new Script(text, { filename: file, cachedData: kept.subarray(start + textBytes) })
    return script.cachedDataRejected === false ? script : undefined
  } catch {
    return undefined
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor)
  }
}

function newScript(file, first, isLoaded) {
  const { withoutTypes } = require('./without-types.cjs')
  const { bundle } = require('./library.cjs').load('packaging/bundle.ts')
  // An installed tarball has its sources without types in dist/, as types.cjs explains.
  const isStripped = ROOT.split(path.sep).includes('node_modules') && fs.existsSync(`${ROOT}/dist`)
  const stamps = Object.fromEntries(MAKERS.map((name) => [name, stampOf(name)]))
  const read = (source) => {
    const name = isStripped ? `dist/${source}` : source
    stamps[name] = stampOf(name)
    const text = fs.readFileSync(`${ROOT}/${name}`, 'utf8')
    return isStripped ? text : withoutTypes(text)
  }
  const text = bundle(first, read, isLoaded)
  const script = compiledWhole(text, file)
  const header = JSON.stringify({ stamps, textBytes: Buffer.byteLength(text) })
  keep(file, Buffer.concat([Buffer.from(`${header}\n${text}`), script.createCachedData()]))
  return script
}

/**
 * V8 otherwise compiles a function at its first call, and the kept bytecode would lack it. The name differs from that in `keptScript`,
 * or V8 would return the script whose bytecode it has just rejected.
 */
function compiledWhole(text, file) {
  const { setFlagsFromString } = require('node:v8')
  setFlagsFromString('--no-lazy')
  try {
    return new Script(text, { filename: `${file} (new)` })
  } finally {
    setFlagsFromString('--lazy')
  }
}

/** V8 does not notice holes in bytecode, so the file is on disk before it gets its name. A full disk only costs time. */
function keep(file, bytes) {
  const partial = `${file}.${process.pid}`
  try {
    fs.writeFileSync(partial, bytes, { mode: 0o600, flag: 'wx', flush: true })
    fs.renameSync(partial, file)
  } catch {
    fs.unlink(partial, () => {})
  }
}

/** Archives give all files one mtime. Nobody can set a ctime, so every edit and every new installation shows. */
function stampOf(name) {
  const { ino, size, ctimeMs } = fs.statSync(`${ROOT}/${name}`)
  return `${ino} ${size} ${ctimeMs}`
}

/** Windows has no such bits. There the cache is in the user's profile. */
function isOwn({ uid, mode }) {
  return process.platform === 'win32' || (uid === process.geteuid() && (mode & 0o022) === 0)
}

/** Gives each installation its own folder. Two that get the same one only replace each other's bundles. */
function hashOf(text) {
  return text.split('').reduce((hash, character) => (hash * 31 + character.charCodeAt(0)) >>> 0, 0)
}
