/** The worker's log. Each connector has a logger of its name, and `root` gives the level for the rest. */
import type { Level } from '../tasks/order.ts'

export const LEVELS = ['ALL', 'TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL', 'OFF']
const MAX_LINE_CHARS = 8000

export class Loggers {
  readonly levels = new Map<string, { readonly level: string; readonly last_modified: number | null }>([
    ['root', { level: 'INFO', last_modified: null }],
  ])
  readonly #write: (line: string) => void

  constructor(write: (line: string) => void) {
    this.#write = write
  }

  set(logger: string, level: string): void {
    this.levels.set(logger, { level, last_modified: Date.now() })
  }

  say(level: Level, message: string, connector?: string, task?: number): void {
    const least = (this.levels.get(connector ?? 'root') ?? this.levels.get('root')!).level
    if (LEVELS.indexOf(level) < LEVELS.indexOf(least)) return
    const source =
      connector === undefined ? '' : `[${connector}${task === undefined ? '' : `|task-${task}`}] `
    // A message may quote data, which must neither look like a line of the log nor steer the terminal.
    const text = message
      .slice(0, MAX_LINE_CHARS)
      .replaceAll(/\p{Cc}/gu, (control) => (control === '\n' ? '\n  ' : ' '))
    this.#write(`${level} ${source}${text}`)
  }
}
