/** Starts `npm run provision` (see command-line.ts). */
import { speedUpImports } from '../common/runtime/fast-imports.ts'

speedUpImports()
await import('./command-line.ts')
