/**
 * The console's audit log: logins, changes, reads of messages, and refusals. A line has the fields of /var/log/brokerkit/audit.log,
 * and some more. It is also in the console's log, which a full disk does not stop.
 *
 *   {"when":"2026-11-21T20:15:03.120Z","who":"ann","pid":812,"verb":"topic.delete","outcome":"done","changes":["orders"],"from":"10.0.0.7"}
 */
import { appendFile, readFile, rename, stat } from 'node:fs/promises'
import path from 'node:path'

import type { AuditEntry } from '../api/session.ts'
import type { Context } from '../parts.ts'
import { Quota } from './quota.ts'

export const AUDIT_FILE = 'audit.log'
/** A file of this size becomes audit.log.1, and replaces the one before. */
const MOST_FILE_BYTES = 4 * 2 ** 20
/** The most text that waits for a slow disk. Further lines are only in the log of the console. */
const MOST_WAITING_CHARS = 16 * 2 ** 20
const MOST_LISTED = 1000
const [MOST_TEXT_CHARS, MOST_VALUE_CHARS] = [500, 16_000]
/** The most refusals a minute from one address. Without a limit, a stranger could push the changes out of the file. */
const MOST_REFUSALS = 120
const SECRET_KEY = /password|secret|jaas/i

interface Line extends Pick<AuditEntry, 'who' | 'from' | 'outcome' | 'before' | 'after'> {
  readonly when: string
  readonly pid: number
  readonly verb: string
  readonly changes: readonly string[]
  readonly error?: string | undefined
}

export class AuditLog {
  readonly #context: Context
  readonly #file: string
  readonly #refusals: Quota
  #written = Promise.resolve()
  #waitingChars = 0
  /** After a failure or a crash, the file may end in half a line. */
  #endsWell = false
  #isFailing = false

  constructor(context: Context) {
    this.#context = context
    this.#file = path.join(context.settings.stateFolder, AUDIT_FILE)
    this.#refusals = new Quota(context.clock, MOST_REFUSALS)
  }

  /** `address` is the one of the connection. `entry.from` may add what a proxy claims. */
  record(address: string, entry: Omit<AuditEntry, 'atMs'>): void {
    if (entry.outcome === 'refused') {
      if (this.#refusals.waitMs(address) > 0) return
      this.#refusals.count(address)
    }
    const line: Line = {
      when: new Date(this.#context.clock.now()).toISOString(),
      who: cut(entry.who),
      pid: process.pid,
      verb: entry.action,
      outcome: entry.outcome,
      changes: entry.target === null ? [] : [cut(entry.target)],
      error: entry.message && cut(entry.message),
      from: cut(entry.from),
      before: shown(entry.before),
      after: shown(entry.after),
    }
    this.#context.logger.info({ part: 'audit', ...line }, 'audit')
    const text = `${JSON.stringify(line)}\n`
    if (this.#waitingChars > MOST_WAITING_CHARS) return this.#complain(new Error('The disk is too slow.'))
    this.#waitingChars += text.length
    this.#written = this.#written.then(async () => {
      await this.#append(text)
      this.#waitingChars -= text.length
    })
  }

  /** The newest first. */
  async list(): Promise<AuditEntry[]> {
    await this.#written
    let lines: string[] = []
    for (const file of [this.#file, `${this.#file}.1`])
      if (lines.length < MOST_LISTED) lines = [...(await linesOf(file)), ...lines]
    return lines.slice(-MOST_LISTED).flatMap(entryOf).toReversed()
  }

  stop(): Promise<void> {
    return this.#written
  }

  async #append(text: string): Promise<void> {
    try {
      const { size } = await stat(this.#file).catch(() => ({ size: 0 }))
      const isFull = size >= MOST_FILE_BYTES
      if (isFull) await rename(this.#file, `${this.#file}.1`)
      const isTorn = !this.#endsWell && !isFull && size > 0 && (await readFile(this.#file)).at(-1) !== 0x0a
      await appendFile(this.#file, isTorn ? `\n${text}` : text, { mode: 0o600 })
      this.#endsWell = true
      this.#isFailing = false
    } catch (error) {
      this.#endsWell = false
      this.#complain(error)
    }
  }

  #complain(error: unknown): void {
    if (!this.#isFailing)
      this.#context.logger.error({ error }, 'audit log cannot be written; its lines are only in this log')
    this.#isFailing = true
  }
}

async function linesOf(file: string): Promise<string[]> {
  return (await readFile(file, 'utf8').catch(() => '')).split('\n').filter(Boolean)
}

function entryOf(text: string): AuditEntry[] {
  try {
    const { when, pid: _pid, verb, changes, error, ...rest } = JSON.parse(text) as Line
    const entry = { ...rest, atMs: Date.parse(when), action: verb, target: changes[0] ?? null }
    return [error === undefined ? entry : { ...entry, message: error }]
  } catch {
    return []
  }
}

function cut(text: string, most = MOST_TEXT_CHARS): string {
  return text.length > most ? `${text.slice(0, most)}… (${text.length} characters)` : text
}

/** The parts leave secrets out. This hides one that they have missed, and cuts what is too long. */
function shown(value: unknown): unknown {
  if (value === undefined) return undefined
  const text = JSON.stringify(value, (key, one: unknown) =>
    typeof one === 'string' && SECRET_KEY.test(key) ? '(hidden)' : one,
  )
  return text.length > MOST_VALUE_CHARS ? cut(text, MOST_VALUE_CHARS) : JSON.parse(text)
}
