/** Most of a start goes into loading the sources. A program calls `speedUpImports` first, and then imports the rest. */
import { enableCompileCache, registerHooks } from 'node:module'
import path from 'node:path'

const ROOT = new URL('../../', import.meta.url).href

export function speedUpImports(): void {
  keepCompiledCode()
  skipSearchForSources()
}

/**
 * Node caches compiled code in the folder that NODE_COMPILE_CACHE names, or next to the installed packages. If the
 * folder is not writable, the program starts without a cache.
 */
function keepCompiledCode(): void {
  if (process.env['NODE_COMPILE_CACHE'] === undefined) {
    enableCompileCache(path.join(import.meta.dirname, '../../node_modules/.cache/brokerkit'))
  }
}

/** Our sources name each other exactly. Node would still search for links and for a package.json at each import. */
function skipSearchForSources(): void {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const { parentURL } = context
      if (!specifier.startsWith('.') || !specifier.endsWith('.ts') || !parentURL?.startsWith(ROOT)) {
        return nextResolve(specifier, context)
      }
      return { url: new URL(specifier, parentURL).href, format: 'module-typescript', shortCircuit: true }
    },
  })
}
