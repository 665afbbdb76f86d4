/**
 * Logs for people: JSON lines on stdout, with one child logger per part. The message is a fixed text. Everything that
 * varies is a field.
 *
 * Levels: error: someone must look. warn: degraded, recovering by itself. info: state changed. debug: per request.
 */
import { createRequire } from 'node:module'
import type * as Pino from 'pino'
import { LogOutput } from './log-output.ts'

export const LOG_LEVELS = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]

type LogMethod = (fields: object, message: string) => void

/** The part of pino that the broker uses, so that a test can provide an array instead. */
export interface Logger {
  error: LogMethod
  warn: LogMethod
  info: LogMethod
  debug: LogMethod
  child(fields: object, options?: { readonly level?: LogLevel }): Logger
}

/** Limit on the length of a text field. Some texts come from clients, and appear in every line about them. */
const MAX_FIELD_CHARS = 1_000

function bounded(fields: Record<string, unknown>): Record<string, unknown> {
  const isLong = (value: unknown): value is string =>
    typeof value === 'string' && value.length > MAX_FIELD_CHARS
  if (!Object.values(fields).some(isLong)) return fields
  const begin = (text: string): string => `${text.slice(0, MAX_FIELD_CHARS)}… (${text.length} characters)`
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, isLong(value) ? begin(value) : value]),
  )
}

/** Creates a logger that writes JSON lines to `descriptor`, by default stdout. Logging never waits and never fails. */
export function createLogger(level: LogLevel, descriptor = 1): Logger {
  // Many short programs need only `silentLogger`.
  const { pino } = createRequire(import.meta.filename)('pino') as typeof Pino
  const output = new LogOutput(descriptor, (lost) =>
    logger.warn(lost, 'lines of this log are missing before this one: it could not be written'),
  )
  process.once('exit', () => output.finish())
  const logger = pino(
    {
      level,
      base: {},
      timestamp: pino.stdTimeFunctions.isoTime,
      // Both names are in use. Under any other name, an Error would be logged as {}.
      serializers: { err: pino.stdSerializers.err, error: pino.stdSerializers.err },
      formatters: { level: (label) => ({ level: label }), log: bounded },
    },
    output,
  )
  return logger
}

/** Drops all lines. For tests that check behaviour, not logs. */
export const silentLogger: Logger = {
  error: () => {},
  warn: () => {},
  info: () => {},
  debug: () => {},
  child: () => silentLogger,
}
