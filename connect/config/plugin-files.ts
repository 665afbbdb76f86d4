/** Loads the files and packages of `plugin.path`. A file that fails leaves the other plugins usable. */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { registerHooks } from 'node:module'
import path from 'node:path'
import { pathToFileURL } from 'node:url'

import type { Plugin, Transform } from '../plugin/plugins.ts'
import { withSchemaCheck } from '../transform/schema-check.ts'

const KINDS: readonly unknown[] = ['source', 'sink', 'converter', 'transformation', 'predicate']
const SOURCE_FILE = /^(?!\.).*(?<!\.d|\.test|\.spec|\.config)\.[cm]?[jt]s$/

export async function loadPlugins(
  pluginPaths: readonly string[],
): Promise<{ plugins: Plugin[]; failures: string[] }> {
  const plugins: Plugin[] = []
  const failures: string[] = []
  const attempt = (place: string, load: () => Promise<unknown>): Promise<unknown> =>
    load().catch((error: unknown) =>
      failures.push(`${place} in plugin.path cannot be loaded: ${String(error)}`),
    )
  // Kafka's quickstart names the jar of the file connectors, which are built in here.
  for (const place of pluginPaths.filter((one) => !one.endsWith('.jar')))
    await attempt(place, async () => {
      const real = realpathSync(place)
      const isFolder = statSync(real).isDirectory()
      serveImportsOf(isFolder ? real : path.dirname(real))
      const entries = isFolder
        ? readdirSync(real)
            .toSorted()
            .map((name) => path.join(real, name))
        : [real]
      for (const entry of entries)
        await attempt(entry, async () => plugins.push(...(await pluginsIn(entry)).map(withSchemaCheck)))
    })
  return { plugins, failures }
}

/** A plugin needs neither node_modules nor a package.json beside it. */
function serveImportsOf(folder: string): void {
  const inside = pathToFileURL(folder + path.sep).href
  registerHooks({
    resolve(specifier, context, nextResolve) {
      if (specifier === 'brokerkit/connect')
        return nextResolve(new URL('../api.ts', import.meta.url).href, context)
      const found = nextResolve(specifier, context)
      return found.url.startsWith(inside) && found.url.endsWith('.ts')
        ? { ...found, format: 'module-typescript' }
        : found
    },
  })
}

async function pluginsIn(entry: string): Promise<Plugin[]> {
  const file = SOURCE_FILE.test(path.basename(entry)) ? entry : mainFileOf(entry)
  if (file === undefined) return []
  const exported = (await import(pathToFileURL(file).href)) as Record<string, unknown>
  return Object.entries(exported).flatMap(([as, value]): Plugin[] => {
    const name = as === 'default' ? path.parse(entry).name : as
    if (as === 'default' && typeof value === 'function')
      return [{ name, kind: 'transformation', create: () => value as ReturnType<Transform['create']> }]
    return as !== 'module.exports' && KINDS.includes((value as Plugin | null)?.kind)
      ? [{ name, ...(value as Plugin) }]
      : []
  })
}

function mainFileOf(folder: string): string | undefined {
  const manifest = path.join(folder, 'package.json')
  const { main } = existsSync(manifest)
    ? (JSON.parse(readFileSync(manifest, 'utf8')) as { main?: string })
    : {}
  return [main ?? 'index.js', 'index.ts']
    .map((name) => path.join(folder, name))
    .find((file) => existsSync(file))
}
