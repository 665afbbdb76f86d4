/** The connectors that every worker has. */
import type { Plugin } from '../plugin/plugins.ts'

export const CONNECTORS: readonly Plugin[] = []
