/** Starts one console: `npm run ui`, or `node console/main.ts --settings FILE` (see run.ts). */
import { speedUpImports } from '../common/runtime/fast-imports.ts'

speedUpImports()
const { runConsole } = await import('./run.ts')
await runConsole(process.argv.slice(2))
