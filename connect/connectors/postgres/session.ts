/** One connection to Postgres. Each wait ends when the task stops, and when the server is silent for too long. */
import { createPrivateKey } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { ConnectionOptions } from 'node:tls'

import { Client, type Connection, DatabaseError, type QueryResult } from 'pg'

import { isLoopback } from '../../../common/runtime/loopback.ts'
import type { TaskContext } from '../../plugin/plugins.ts'
import { WAL_END } from './progress.ts'
import type { Settings, SETTINGS } from './settings.ts'

type Context = TaskContext<typeof SETTINGS>

const CONNECT_TIMEOUT_MS = 30_000
const WAL_PAGE_BYTES = 8192
const DAY_MS = 86_400_000
export const TICK_MS = 500
/** Beyond this, the socket is not read, and Postgres waits. */
const MAX_WAITING_BYTES = 256 * 1024
/** The records of a larger batch would outlive V8's young generation. */
const MAX_BATCH = 100

/** Values arrive as text, so their form must not depend on the server's settings. A snapshot may take hours, and must see all rows, from the first on. */
const SET_UP = `SET DateStyle = ISO; SET TimeZone = UTC; SET IntervalStyle = iso_8601; SET bytea_output = hex; SET extra_float_digits = 3;
  SET standard_conforming_strings = on; SET row_security = off; SET jit = off; SET synchronize_seqscans = off;
  SELECT set_config(name, '0', false) FROM pg_settings
  WHERE name IN ('statement_timeout', 'transaction_timeout', 'idle_session_timeout', 'idle_in_transaction_session_timeout')`

export class Session implements Disposable {
  /** The session is in the transaction of a snapshot, and sees only its moment. */
  isInSnapshot = false
  /** The next batch of `copy` does not wait for data. */
  isHurried = false
  readonly #client: Client
  readonly #waitsFor: Context['waitsFor']
  readonly #signal: AbortSignal
  readonly #timeoutMs: number
  /** The driver reports a lost connection once. Later calls only say that the client is not usable. */
  #failure: Error | undefined
  readonly #close = (): void => void this.#client.connection.stream.destroy()

  static async open(
    context: Context,
    kind: 'sql' | 'replication',
    ssl = tlsOf(context.settings),
  ): Promise<Session> {
    const { settings, signal } = context
    signal.throwIfAborted()
    const session = new Session(context, kind, ssl)
    try {
      await session.#client.connect()
      const first = settings['database.initial.statements']
      if (first && kind === 'sql') await session.query(first.replaceAll(';;', ';'))
      await session.query(SET_UP)
      return session
    } catch (error) {
      session[Symbol.dispose]()
      const mayBePlain = ssl && ['allow', 'prefer'].includes(sslModeOf(settings))
      if (mayBePlain && /does not support SSL|pg_hba/.test(String(error)))
        return Session.open(context, kind, false)
      throw error
    }
  }

  private constructor(
    { settings, signal, connector, log, waitsFor }: Context,
    kind: string,
    ssl: ConnectionOptions | false,
  ) {
    this.#client = new Client({
      host: settings['database.hostname'],
      port: settings['database.port'],
      user: settings['database.user'],
      // With a function, the driver does not fall back on the worker's PGPASSWORD or .pgpass.
      password: () => settings['database.password'] ?? '',
      database: settings['database.dbname'],
      application_name: `brokerkit ${connector}`,
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
      keepAlive: true,
      keepAliveInitialDelayMillis: 60_000,
      ssl,
      ...(kind === 'replication' && { replication: 'database' }),
    }).on('error', (error) => (this.#failure ??= error))
    let warned: string | undefined
    this.#client.on('notice', ({ severity, message, routine }) => {
      // Postgres 18 skips changes that are older than the publication, and only warns. Earlier versions fail with this code.
      if (routine === 'LoadPublications')
        this.#fail(
          Object.assign(new Error(`publication is missing at this place of the WAL (${message})`), {
            code: '42704',
          }),
        )
      if (severity === 'WARNING' && message !== warned) log.warn(`Postgres warns: ${(warned = message)}`)
    })
    this.#waitsFor = waitsFor
    this.#timeoutMs = Math.min(settings['database.query.timeout.ms'] || DAY_MS, DAY_MS)
    this.#signal = signal
    signal.addEventListener('abort', this.#close)
  }

  async query<Row>(sql: string, values?: unknown[]): Promise<Row[]> {
    return (await this.#result(sql, values)).rows as Row[]
  }

  /** Runs the work in a transaction. Returns the error if the server refuses it, or if a lock takes longer than `lockMs` (0: no limit). */
  async attempt<T>(lockMs: number, work: () => Promise<T>): Promise<T | DatabaseError> {
    const undo = 'ROLLBACK TO attempt; RELEASE attempt'
    const [begin, commit, rollBack] = this.isInSnapshot
      ? ['SAVEPOINT attempt', undo, undo]
      : ['BEGIN ISOLATION LEVEL READ COMMITTED', 'COMMIT', 'ROLLBACK']
    await this.query(`${begin}; SET LOCAL lock_timeout = ${lockMs}`)
    try {
      const result = await work()
      await this.query(commit)
      return result
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error
      await this.query(rollBack)
      return error
    }
  }

  /** The place up to which the slot can send changes now. */
  async walEnd(): Promise<number> {
    const { lsn } = (await this.query<{ lsn: number }>(`SELECT ${WAL_END} AS lsn`))[0]!
    // A quiet server flushes only whole pages, and the slot cannot pass half a record. An empty commit flushes the rest.
    if (lsn % WAL_PAGE_BYTES === 0) await this.query('SELECT txid_current() WHERE NOT pg_is_in_recovery()')
    return lsn
  }

  async columnsOf(select: string): Promise<string[]> {
    return (await this.#result(`SELECT * FROM (${select}) AS t LIMIT 0`)).fields.map(({ name }) => name)
  }

  /**
   * Runs COPY TO or START_REPLICATION. While nothing arrives, it yields an empty batch at each tick. `parse` must not keep its bytes,
   * because the driver reuses them.
   */
  async *copy<T>(sql: string, parse: (bytes: Buffer) => T, maxSilenceMs = DAY_MS): AsyncGenerator<T[]> {
    const { connection } = this.#client
    const waiting: T[] = []
    let [bytes, silentMs, hasEnded] = [0, 0, false]
    let refusal: Error | null = null
    let wake = (): void => {}
    const take = ({ chunk }: { chunk: Buffer }): void => {
      if (this.#failure !== undefined) return
      try {
        waiting.push(parse(chunk))
      } catch (error) {
        this.#fail(error as Error)
      }
      silentMs = 0
      if ((bytes += chunk.length) > MAX_WAITING_BYTES) connection.stream.pause()
      wake()
    }
    connection.on('copyData', take)
    this.#client.query(sql, (error: Error | null) => {
      refusal = error
      hasEnded = true
      wake()
    })
    const ticks = setInterval(() => {
      if (waiting.length === 0 && !hasEnded && !this.isPaused) silentMs += TICK_MS
      if (silentMs > Math.min(maxSilenceMs, this.#timeoutMs)) this.#fail(silence(silentMs))
      wake()
    }, TICK_MS)
    try {
      for (;;) {
        if (waiting.length === 0) {
          bytes = 0
          connection.stream.resume()
          if (!hasEnded && !this.isHurried) await new Promise<void>((resolve) => (wake = resolve))
        }
        const failure = refusal ?? this.#failure
        if (failure) throw failure
        if (hasEnded && waiting.length === 0) return
        yield waiting.splice(0, MAX_BATCH)
      }
    } finally {
      clearInterval(ticks)
      connection.off('copyData', take)
      connection.stream.resume()
    }
  }

  get isPaused(): boolean {
    return this.#client.connection.stream.isPaused()
  }

  /** Sends a message within START_REPLICATION, unless the server has stopped reading. */
  send(bytes: Buffer): void {
    const connection = this.#client.connection as Connection & { sendCopyFromChunk(bytes: Buffer): void }
    if (!connection.stream.writableNeedDrain) connection.sendCopyFromChunk(bytes)
  }

  [Symbol.dispose](): void {
    this.#signal.removeEventListener('abort', this.#close)
    void this.#client.end()
    this.#close()
  }

  async #result(sql: string, values?: unknown[]): Promise<QueryResult> {
    if (this.#failure) throw this.#failure
    const timer = setTimeout(() => this.#fail(silence(this.#timeoutMs)), this.#timeoutMs)
    using _ = this.#waitsFor('Postgres. Look for locks and old transactions in pg_stat_activity')
    return await this.#client.query(sql, values).finally(() => clearTimeout(timer))
  }

  #fail(error: Error): void {
    this.#failure ??= error
    this.#client.connection.stream.destroy(error)
  }
}

const silence = (ms: number): Error => new Error(`The server was silent for ${ms} ms`)

function sslModeOf({ 'database.sslmode': mode, 'database.hostname': host }: Settings): string {
  if (host.startsWith('/')) return mode ?? 'disable'
  return mode ?? (isLoopback(host) ? 'prefer' : 'verify-full')
}

function tlsOf(settings: Settings): ConnectionOptions | false {
  const mode = sslModeOf(settings)
  if (mode === 'disable') return false
  const [ca, cert, key] = (['rootcert', 'cert', 'key'] as const)
    .map((part) => settings[`database.ssl${part}`])
    .map((file) => (file === undefined ? undefined : readFileSync(file)))
  const format = key?.includes('-----BEGIN') ? 'pem' : 'der'
  const passphrase = settings['database.sslpassword'] ?? ''
  return {
    // For an IP address, the driver would compare the certificate with the name localhost.
    host: settings['database.hostname'],
    ca,
    cert,
    key:
      key &&
      createPrivateKey({ key, format, type: 'pkcs8', passphrase }).export({ format: 'pem', type: 'pkcs8' }),
    rejectUnauthorized: mode.startsWith('verify') || (mode === 'require' && ca !== undefined),
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  }
}
