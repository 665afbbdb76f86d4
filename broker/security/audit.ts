/**
 * The audit log: logins, refusals and administrative changes, as lines of the broker's log with `part: 'audit'`.
 *
 * A client that is refused retries all day, and it chooses most of the text. So equal lines are written once a minute
 * and then counted, each client gets a limited number of different lines, and long texts are cut. Changes are always
 * written, because only clients with the right to them can cause these lines.
 */
import { shortened } from '../../common/protocol/errors.ts'
import { inPortions, type Steps } from '../../common/protocol/steps.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { OnRefused } from '../../common/runtime/symptoms.ts'
import { firstLines } from '../../common/runtime/words.ts'

/** `maxLines` limits the different lines in a minute. Anybody can cause a failed login, so its limit is lower. */
const EVENTS = {
  'login succeeded': { level: 'info', maxLines: 5000 },
  'login failed': { level: 'warn', maxLines: 1000 },
  'session ended': { level: 'info', maxLines: 5000 },
  'access refused': { level: 'warn', maxLines: 5000 },
} as const

export type AuditEvent = keyof typeof EVENTS

const WINDOW_MS = 60_000
/** The canary logs in as this user every few seconds. Its equal lines are counted for an hour. */
const CONSOLE = { principal: 'User:brokerkit-console', windowMs: 3_600_000 }
const MAX_LINES_OF_CLIENT = 100
const MAX_LIST_ITEMS = 100
const CHANGES_IN_LINE = 50

export interface Author {
  /** The client's address. */
  readonly client: string
  /** `User:name`, if the client has proven it. */
  readonly principal?: string | undefined
}

type Line = Author & Readonly<Record<string, unknown>>

/** Stands for all further clients once an event has reached its limit. */
const OTHERS: Author = { client: '(others)' }

export class AuditLog {
  readonly #logger: Logger
  readonly #clock: Clock
  readonly #events = new Map<AuditEvent, EventLines>()
  readonly #onRefused: OnRefused | undefined

  constructor(logger: Logger, clock: Clock, onRefused?: OnRefused) {
    this.#onRefused = onRefused
    this.#logger = logger
    this.#clock = clock
  }

  record(event: AuditEvent, line: Line): void {
    let lines = this.#events.get(event)
    if (lines === undefined) {
      const { level, maxLines } = EVENTS[event]
      lines = new EventLines((fields) => this.#logger[level](fields, event), maxLines, this.#clock)
      this.#events.set(event, lines)
    }
    lines.add(line)
    if (event !== 'login failed') return
    const { user, clientId, reason } = line as Partial<Record<string, string>>
    this.#onRefused?.({ error: 'LOGIN_FAILED', address: line.client, user, clientId, reason })
  }

  /** Very many changes take several turns of the event loop. */
  recordChanges(author: Line, changes: Iterable<unknown>): void {
    inPortions(this.#writeChanges(author, changes)).catch((error: unknown) =>
      this.#logger.error({ ...author, error }, 'cannot describe the changes of a request'),
    )
  }

  *#writeChanges(author: Line, changes: Iterable<unknown>): Steps<void> {
    let some: unknown[] = []
    const write = (): void => {
      this.#logger.info(JSON.parse(shortJson({ ...author, changes: some })) as object, 'cluster changed')
      some = []
    }
    for (const change of changes) {
      if (some.length === CHANGES_IN_LINE) write()
      some.push(change)
      if (some.length > 1) yield
    }
    if (some.length > 0) write()
  }

  /** How often the event has happened, with or without a line. */
  count(event: AuditEvent): number {
    return this.#events.get(event)?.total ?? 0
  }

  /** Writes the counts of the present minute. */
  close(): void {
    for (const lines of this.#events.values()) lines.close()
  }
}

/** One minute of one client. It begins with the client's first line. */
interface Window {
  readonly author: Author
  /** The lines that were written, as JSON, and how often each has come again. */
  readonly repeats: Map<string, number>
  leftOut: number
  readonly cancel: () => void
}

class EventLines {
  readonly #write: (fields: object) => void
  readonly #maxLines: number
  readonly #clock: Clock
  readonly #windows = new Map<string, Window>()
  #lines = 0
  total = 0

  constructor(write: (fields: object) => void, maxLines: number, clock: Clock) {
    this.#write = write
    this.#maxLines = maxLines
    this.#clock = clock
  }

  add(line: Line): void {
    this.total += 1
    const isFull = this.#lines >= this.#maxLines
    const window = this.#windowOf(isFull && !this.#windows.has(keyOf(line)) ? OTHERS : line)
    const json = shortJson(line)
    const repeats = window.repeats.get(json)
    if (repeats !== undefined) {
      window.repeats.set(json, repeats + 1)
    } else if (isFull || window.repeats.size >= MAX_LINES_OF_CLIENT) {
      window.leftOut += 1
    } else {
      window.repeats.set(json, 0)
      this.#lines += 1
      this.#write(JSON.parse(json) as object)
    }
  }

  close(): void {
    for (const window of this.#windows.values()) this.#end(window)
  }

  #windowOf({ client, principal }: Author): Window {
    const author = { client, principal }
    const known = this.#windows.get(keyOf(author))
    if (known !== undefined) return known
    const windowMs = principal === CONSOLE.principal ? CONSOLE.windowMs : WINDOW_MS
    const cancel = this.#clock.after(windowMs, () => this.#end(window))
    const window: Window = { author, repeats: new Map(), leftOut: 0, cancel }
    this.#windows.set(keyOf(author), window)
    return window
  }

  #end({ author, repeats, leftOut, cancel }: Window): void {
    cancel()
    this.#windows.delete(keyOf(author))
    this.#lines -= repeats.size
    for (const [json, repeated] of repeats) {
      if (repeated > 0) this.#write({ ...(JSON.parse(json) as object), repeated })
    }
    if (leftOut > 0) this.#write({ ...author, leftOut })
  }
}

function keyOf({ client, principal = '' }: Author): string {
  return `${client} ${principal}`
}

function shortJson(line: object): string {
  return JSON.stringify(line, (_name, value: unknown) => {
    if (typeof value === 'bigint') return String(value)
    if (typeof value === 'string') return shortened(value)
    if (Array.isArray(value) && value.length > MAX_LIST_ITEMS) return firstLines(value, MAX_LIST_ITEMS)
    return value
  })
}
