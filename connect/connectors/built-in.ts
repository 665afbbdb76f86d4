/** The connectors that every worker has. */
import type { Plugin } from '../plugin/plugins.ts'
import { fileSink } from './file/sink.ts'
import { fileSource } from './file/source.ts'

export const CONNECTORS: readonly Plugin[] = [fileSource, fileSink]
