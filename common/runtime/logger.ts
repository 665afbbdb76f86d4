/**
 * Logs for people: JSON lines on stdout, with one child logger per part. The message is a fixed text. Everything that
 * varies is a field.
 *
 * Levels: error: someone must look. warn: degraded, recovering by itself. info: state changed. debug: details and refused requests.
 * At the level trace, a broker also logs each request.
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
  /** Shared with the children, unless they have a level of their own. */
  readonly threshold?: LogThreshold
}

export interface LogThreshold {
  level: LogLevel
}

/** pino's children keep the level that their parent had when they were made. These follow each change. */
class ChangeableLogger implements Logger {
  readonly threshold: LogThreshold
  readonly #pino: Pino.Logger

  constructor(pino: Pino.Logger, threshold: LogThreshold) {
    this.#pino = pino
    this.threshold = threshold
  }

  readonly error: LogMethod = (fields, message) => this.#write('error', fields, message)
  readonly warn: LogMethod = (fields, message) => this.#write('warn', fields, message)
  readonly info: LogMethod = (fields, message) => this.#write('info', fields, message)
  readonly debug: LogMethod = (fields, message) => this.#write('debug', fields, message)

  child(fields: object, options?: { readonly level?: LogLevel }): Logger {
    return new ChangeableLogger(
      this.#pino.child(fields),
      options?.level ? { level: options.level } : this.threshold,
    )
  }

  #write(level: 'error' | 'warn' | 'info' | 'debug', fields: object, message: string): void {
    const least = this.threshold.level
    if (least !== 'silent' && LOG_LEVELS.indexOf(level) <= LOG_LEVELS.indexOf(least))
      this.#pino[level](fields, message)
  }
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
  const plain = pino(
    {
      level: 'debug',
      base: {},
      timestamp: pino.stdTimeFunctions.isoTime,
      // Both names are in use. Under any other name, an Error would be logged as {}.
      serializers: { err: pino.stdSerializers.err, error: pino.stdSerializers.err },
      formatters: { level: (label) => ({ level: label }), log: bounded },
    },
    output,
  )
  const logger = new ChangeableLogger(plain, { level })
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
