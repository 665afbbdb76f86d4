/**
 * Starts one broker: `node broker/main.ts server.properties [--override key=value]…` (see run.ts).
 *
 * Half of the start-up time goes into removing the types from the sources and compiling them. So Node caches the
 * compiled code, in the folder that NODE_COMPILE_CACHE names, or next to the installed packages. If the folder is not
 * writable, the broker starts without a cache.
 */
import { enableCompileCache } from 'node:module'
import path from 'node:path'

if (process.env['NODE_COMPILE_CACHE'] === undefined) {
  enableCompileCache(path.join(import.meta.dirname, '../node_modules/.cache/brokerkit'))
}
const { runCommandLine } = await import('./run.ts')
await runCommandLine(process.argv.slice(2))
