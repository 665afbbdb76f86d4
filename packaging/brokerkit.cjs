#!/usr/bin/env node
/**
 * What runs when somebody types `brokerkit` or the name of a tool. Any Node may be first on the path, so this file holds nothing that
 * Node 12 cannot read. Where that Node is too old for the rest, the one that came with the packages takes over.
 *
 * Each call of a tool pays for this file, so it loads Node's other modules only where it needs them.
 */
'use strict'

const path = require('path')

const OLDEST_NODE = 24
const ROOT = path.resolve(__dirname, '..')
/** The names of Kafka's scripts. No verb of provisioning looks like one. */
const TOOL = /^((kafka|zookeeper|connect)-|trogdor)/
const PROGRAMS = new Map([
  ['broker', 'broker/main.ts'],
  ['completion', 'packaging/complete.ts'],
])

/** Runs `brokerkit WORDS…`. */
function launch(words) {
  if (parseInt(process.versions.node, 10) < OLDEST_NODE) return handOver(packagedNode(), words)
  const cache = keepCompiled()
  const [program, ...args] = programFor(words)
  process.argv.splice(2, Infinity, ...args)
  const load = bundleLoader(words[0], cache) || importSource
  return load(program)
}

function importSource(program) {
  // Of a checkout that is linked to, Node takes the sources as they are.
  if (ROOT.split(path.sep).includes('node_modules')) require('./types.cjs')
  void import(require('url').pathToFileURL(path.join(ROOT, program)).href)
}

/** Returns the program that the first word names, and its arguments. */
function programFor(words) {
  if (TOOL.test(words[0])) return ['cli/main.ts', ...words]
  if (PROGRAMS.has(words[0])) return [PROGRAMS.get(words[0]), ...words.slice(1)]
  if (words.join() === '--help') return ['packaging/help.ts', ...words]
  return ['provision/main.ts', ...words]
}

/**
 * Node keeps what it has compiled, also for the brokers that this process starts. Packages may belong to root, so the cache lies with
 * the user. Returns its folder, unless somebody else has chosen the cache: hosts and the image fill theirs beforehand.
 */
function keepCompiled() {
  const { NODE_COMPILE_CACHE, XDG_CACHE_HOME, LOCALAPPDATA, HOME } = process.env
  if (NODE_COMPILE_CACHE) return undefined
  const caches = XDG_CACHE_HOME || LOCALAPPDATA || path.join(HOME || require('os').homedir(), '.cache')
  process.env.NODE_COMPILE_CACHE = path.join(caches, 'brokerkit')
  const { enableCompileCache, getCompileCacheDir } = require('module')
  enableCompileCache(process.env.NODE_COMPILE_CACHE)
  return getCompileCacheDir()
}

/**
 * Returns the faster loader of bundles.cjs, for tools. A broker runs for long, and gains nothing. A stack trace must have the lines of
 * the sources.
 */
function bundleLoader(name, cache) {
  const isForTool = TOOL.test(name) && !name.startsWith('kafka-server-start')
  if (!isForTool || cache === undefined || process.env.BROKERKIT_STACK !== undefined) return undefined
  return require('./bundles.cjs').loaderIn(cache)
}

/** Of the optional packages, npm has installed the one for this machine. */
function packagedNode() {
  for (const name of Object.keys(require('../package.json').optionalDependencies)) {
    try {
      return require.resolve(`${name}/bin/node${process.platform === 'win32' ? '.exe' : ''}`)
    } catch {
      // It is for another machine.
    }
  }
  process.stderr.write(
    `brokerkit needs Node ${OLDEST_NODE} or newer, and this is Node ${process.versions.node}. ` +
      'Install a newer one, or let npm bring it with the package: npm install --include=optional\n',
  )
  return process.exit(1)
}

function handOver(node, words) {
  // Messages name the command as the user typed it, so the path of `brokerkit` stays.
  const program = require.main === module ? process.argv[1] : __filename
  // From Node 22.15 on, the other Node can replace this process.
  if (process.execve && process.platform !== 'win32')
    process.execve(node, [node, program, ...words], process.env)
  const child = require('child_process').spawn(node, [program, ...words], { stdio: 'inherit' })
  // A terminal sends Ctrl+C to both processes, and a second one would cut the child's clean-up short.
  process.on('SIGINT', () => isAtTerminal() || child.kill('SIGINT'))
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal))
  child.on('exit', (code, signal) =>
    process.exit(signal ? 128 + require('os').constants.signals[signal] : code),
  )
}

function isAtTerminal() {
  return [0, 1, 2].some(require('tty').isatty)
}

module.exports = { launch }
if (require.main === module) launch(process.argv.slice(2))
