/** The story of a run, for people who examine a failure: the faults, and the last lines of the brokers' logs. */
import { createHash } from 'node:crypto'
import type { Logger } from '../../common/runtime/logger.ts'
import type { World } from './world.ts'

const MAX_LINES = 5_000
/** Topic and cluster ids come from the machine's own random numbers, not from the seed. */
const FOREIGN_ID = /(?<![\w-])[\w-]{22}(?![\w-])/g
/** Stack traces, as text or in JSON, name the place of the checkout and its line numbers. */
const STACK = /\n.*|\\n {4}at [^"]*/gs

export class Story {
  readonly #world: World
  #lines: string[] = []
  readonly #digest = createHash('sha256')
  /** Broken promises, and errors that no fault excuses. */
  readonly violations: string[] = []
  onLog = (_message: string, _fields: object): void => {}

  constructor(world: World) {
    this.#world = world
  }

  get lines(): readonly string[] {
    return this.#lines
  }

  /** A digest of the whole story so far. It ignores stack traces, and ids that do not come from the seed. */
  get digest(): string {
    return this.#digest.copy().digest('hex').slice(0, 16)
  }

  tell(who: number | string, what: string): void {
    const line = `${(this.#world.nowMs / 1000).toFixed(3)} ${who}: ${what}`
    this.#lines.push(line)
    this.#digest.update(line.replaceAll(STACK, '').replaceAll(FOREIGN_ID, 'id'))
    if (this.#lines.length > 2 * MAX_LINES) this.#lines = this.#lines.slice(-MAX_LINES)
  }

  /** Ends the run, because events after a violation show nothing. */
  violation(what: string): void {
    this.violations.push(`at ${(this.#world.nowMs / 1000).toFixed(3)} s: ${what}`)
    this.tell('CHECK', what)
    this.#world.halt('stopped at the first violation')
  }

  /** A logger for a broker. `heard` gets every message. */
  logger(
    brokerId: number,
    fields: object = {},
    heard: (message: string, fields: Readonly<Record<string, unknown>>) => void = () => {},
  ): Logger {
    const log = (level: string) => (given: object, message: string) => {
      const all = { ...fields, ...given }
      heard(message, all)
      this.onLog(message, all)
      this.tell(brokerId, `${level} ${message} ${describe(all)}`)
    }
    return {
      error: log('error'),
      warn: log('warn'),
      info: log('info'),
      debug: () => {},
      child: (more) => this.logger(brokerId, { ...fields, ...more }, heard),
    }
  }
}

function describe(fields: object): string {
  return JSON.stringify(fields, (_key, value: unknown) =>
    value instanceof Error ? (value.stack ?? value.message) : value,
  )
}
