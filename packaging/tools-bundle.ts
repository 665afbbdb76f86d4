/** Joins the sources of a program into one file for the tarball. Node's loader spends half a millisecond on each module. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'

import { build, type BuildOptions, type Plugin } from 'esbuild'

import { bundledDecoder } from './bundled-decoder.ts'

const ROOT = path.resolve(import.meta.dirname, '..')

const BANNER = `"use strict";
function importMetaOf(source) {
  const { dirname, join } = require("node:path"), filename = join(__dirname, "..", source);
  return { filename, dirname: dirname(filename), get url() { return require("node:url").pathToFileURL(filename).href } };
}`

/** A source finds other files by its own place, so it keeps its `import.meta`. */
const placesOfSources: Plugin = {
  name: 'places of sources',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, async ({ path: file }) => {
      const meta = `importMetaOf(${JSON.stringify(path.relative(ROOT, file))})`
      const source = await readFile(file, 'utf8')
      return { loader: 'ts', contents: source.replaceAll(/import\.meta(?=\.(dirname|filename|url))/g, meta) }
    })
  },
}

/** Writes dist/tools.cjs. */
export function bundleTools(): Promise<void> {
  // Only kafka-server-start loads the broker, and that tool runs from the sources. So do Connect and the demo of Streams.
  return bundle('cli/main.ts', 'tools', {
    external: ['./broker/run.ts', './cli/servers/connect-worker.ts', './streams/examples/word-count.ts'],
    minify: true,
  })
}

/** Writes the programs of testing.cjs. They keep their names, for the stack traces in a broker's log. */
export async function bundleTesting(): Promise<void> {
  for (const name of ['keeper', 'broker']) await bundle(`testing/${name}/main.ts`, `testing-${name}`)
}

async function bundle(source: string, name: string, options: BuildOptions = {}): Promise<void> {
  await build({
    absWorkingDir: ROOT,
    entryPoints: [source],
    outfile: `dist/${name}.cjs`,
    bundle: true,
    platform: 'node',
    packages: 'external',
    // Each `import()` that is left would start Node's loader of ES modules.
    supported: { 'dynamic-import': false },
    plugins: [placesOfSources, bundledDecoder],
    banner: { js: BANNER },
    ...options,
  })
}
