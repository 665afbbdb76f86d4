/** Starts the mirror of one node: `node mirror/main.ts FILE` (see run.ts). */
import { speedUpImports } from '../common/runtime/fast-imports.ts'

speedUpImports()
const { runMirror } = await import('./run.ts')
await runMirror(process.argv[2])
