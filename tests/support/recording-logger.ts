/** A logger that keeps its lines, for tests of what brokers log. */
import type { Logger } from '../../common/runtime/logger.ts'

export interface RecordedLine {
  readonly level: 'error' | 'warn' | 'info'
  readonly msg: string
  readonly fields: Readonly<Record<string, unknown>>
}

/** Debug lines are dropped. */
export function recordingLogger(): { logger: Logger; lines: RecordedLine[] } {
  const lines: RecordedLine[] = []
  const keep =
    (level: RecordedLine['level']) =>
    (fields: object, msg: string): void =>
      void lines.push({ level, msg, fields: { ...fields } })
  const logger: Logger = {
    error: keep('error'),
    warn: keep('warn'),
    info: keep('info'),
    debug: () => {},
    child: () => logger,
  }
  return { logger, lines }
}
