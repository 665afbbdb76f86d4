/** Starts `npm run provision` (see command-line.ts). */
import { speedUpImports } from '../broker/runtime/fast-imports.ts'

speedUpImports()
await import('./command-line.ts')
