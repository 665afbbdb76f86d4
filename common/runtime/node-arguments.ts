/**
 * The arguments that Node needs to run a program or thread of this package. A checkout needs none. An installed
 * package needs packaging/types.cjs, because Node does not run TypeScript below node_modules.
 */
import path from 'node:path'

const isInstalled = import.meta.dirname.split(path.sep).includes('node_modules')

export const NODE_ARGUMENTS: readonly string[] = isInstalled
  ? ['--require', path.resolve(import.meta.dirname, '../../packaging/types.cjs')]
  : []
