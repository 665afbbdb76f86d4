/** The connectors that every worker has. */
import type { Plugin } from '../plugin/plugins.ts'
import { fileSink } from './file/sink.ts'
import { fileSource } from './file/source.ts'
import { aivenHttpSink } from './http/aiven-sink.ts'
import { httpSink } from './http/http-sink.ts'
import { jdbcSink } from './jdbc/jdbc-sink.ts'
import { jdbcSource } from './jdbc/jdbc-source.ts'
import { s3Sink } from './s3/s3-sink.ts'
import { postgresConnector } from './postgres/connector.ts'

export const CONNECTORS: readonly Plugin[] = [
  postgresConnector,
  fileSource,
  fileSink,
  jdbcSource,
  jdbcSink,
  s3Sink,
  // These two have the same short name, which means the first.
  httpSink,
  aivenHttpSink,
]
