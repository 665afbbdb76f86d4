/** Starts one broker: `node broker/main.ts server.properties [--override key=value]…` (see run.ts). */
import { speedUpImports } from '../common/runtime/fast-imports.ts'

speedUpImports()
const { runCommandLine } = await import('./run.ts')
await runCommandLine(process.argv.slice(2))
