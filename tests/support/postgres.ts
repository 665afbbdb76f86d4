/** A throwaway PostgreSQL server on the loopback, with a password login and wal_level=logical. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { execa } from 'execa'
import { Client } from 'pg'

import type { Postgres } from '../setup/postgres.ts'
import { freePorts } from './free-ports.ts'
import { freeze } from './freeze.ts'
import { waitUntil } from './wait-until.ts'

export interface PostgresOptions {
  /** Keys of postgresql.conf. */
  readonly settings?: Readonly<Record<string, string>>
  /** Turns TLS on. Connections without TLS still work. */
  readonly tls?: { readonly key: string; readonly cert: string }
}

/** The servers to end if the test run ends without stopping them. */
const running = new Set<ChildProcess>()
process.once('exit', () => {
  for (const child of running) child.kill('SIGQUIT')
})

/** Postgres refuses to run as root. */
function owner(): { uid: number; gid: number } {
  const user = process.getuid?.() === 0 ? ['postgres'] : []
  const id = (flag: string): number => Number(execFileSync('id', [flag, ...user]))
  return { uid: id('-u'), gid: id('-g') }
}

export class PostgresServer {
  readonly host = '127.0.0.1'
  readonly port: number
  readonly user = 'postgres'
  readonly password = 'postgres-secret'
  readonly database = 'postgres'
  #bin: string
  readonly #options: PostgresOptions
  readonly #owner = owner()
  readonly #folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-postgres-'))
  #child!: ChildProcess
  #client: Client | undefined
  #said = ''

  constructor({ bin }: Postgres, port: number, options: PostgresOptions) {
    this.#bin = bin
    this.port = port
    this.#options = options
  }

  get pid(): number {
    return this.#child.pid!
  }

  /** The end of the server's log. */
  output(): string {
    return this.#said
  }

  async create(): Promise<void> {
    chownSync(this.#folder, this.#owner.uid, this.#owner.gid)
    this.#write('password', this.password)
    const login = [`--username=${this.user}`, '--pwfile=password', '--auth=scram-sha-256']
    const args = [...login, '--no-sync', '--encoding=UTF8', '--locale=C', 'data']
    await execa(path.join(this.#bin, 'initdb'), args, { cwd: this.#folder, ...this.#owner })
    if (this.#options.tls === undefined) return
    this.#write('data/server.key', this.#options.tls.key)
    this.#write('data/server.crt', this.#options.tls.cert)
  }

  /** Also starts the server after `kill`, with the same port and data. */
  async start(): Promise<void> {
    const settings = {
      listen_addresses: this.host,
      port: this.port,
      unix_socket_directories: '',
      wal_level: 'logical',
      max_replication_slots: 200,
      timezone: 'UTC',
      ssl: this.#options.tls !== undefined,
      // A killed process loses nothing that it has written.
      fsync: false,
      ...this.#options.settings,
    }
    const args = ['-D', 'data', ...Object.entries(settings).map(([key, value]) => `--${key}=${value}`)]
    const child = spawn(path.join(this.#bin, 'postgres'), args, { cwd: this.#folder, ...this.#owner })
    this.#child = child
    this.#said = ''
    running.add(child)
    child.once('close', () => running.delete(child))
    child.stderr.on('data', (text: Buffer) => (this.#said = this.#said.slice(-100_000) + text.toString()))
    await waitUntil(() => !running.has(child) || this.#said.includes('ready to accept'), 'Postgres is ready')
    if (!running.has(child)) throw new Error(`Postgres did not start:\n${this.#said}`)
    this.#client = await this.connect()
  }

  /** Opens another session. It ends with the server. */
  async connect(database: string = this.database): Promise<Client> {
    const { host, port, user, password } = this
    const client = new Client({ host, port, user, password, database }).on('error', () => {})
    await client.connect()
    return client
  }

  /** Runs in one shared session. Without `values`, there may be several statements, and the last one gives the rows. */
  async query<Row = Record<string, unknown>>(sql: string, values?: unknown[]): Promise<Row[]> {
    return [await this.#client!.query(sql, values)].flat().at(-1)!.rows as Row[]
  }

  /** Sends SIGKILL to the server and to all of its children. */
  async kill(): Promise<void> {
    freeze(this.#child)
    const { stdout } = await execa('ps', ['-o', 'pid=', '--ppid', String(this.pid)], { lines: true })
    for (const pid of stdout) process.kill(Number(pid), 'SIGKILL')
    await this.#end('SIGKILL')
  }

  /** Shuts the server down cleanly, unless it was killed, and starts it again. */
  async restart(): Promise<void> {
    await this.#end('SIGINT')
    await this.start()
  }

  /** Starts the server again as a hot standby, whose primary is away. */
  async becomeStandby(): Promise<void> {
    this.#write('data/standby.signal', '')
    await this.restart()
  }

  /** Runs pg_upgrade, and starts the new server on the same port. */
  async upgrade({ bin }: Postgres): Promise<void> {
    const checksums = (await this.query<{ data_checksums: string }>('SHOW data_checksums'))[0]!.data_checksums
    await this.#end('SIGINT')
    renameSync(path.join(this.#folder, 'data'), path.join(this.#folder, 'former'))
    const args = [
      '-b',
      this.#bin,
      '-d',
      'former',
      '-D',
      'data',
      '-U',
      this.user,
      '--no-sync',
      '-O',
      '-c wal_level=logical',
    ]
    this.#bin = bin
    await this.create()
    const options = { cwd: this.#folder, env: { PGPASSWORD: this.password }, ...this.#owner }
    // Both must agree. This fails if they do already.
    await execa(path.join(bin, 'pg_checksums'), [checksums === 'on' ? '-e' : '-d', '-N', 'data'], {
      ...options,
      reject: false,
    })
    await execa(path.join(bin, 'pg_upgrade'), args, options)
    await this.start()
  }

  /** Ends the server and removes its data. */
  async stop(): Promise<void> {
    await this.#end('SIGQUIT')
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    if (!running.has(this.#child)) return
    this.#child.kill(signal)
    await once(this.#child, 'close')
  }

  #write(name: string, text: string): void {
    const file = path.join(this.#folder, name)
    writeFileSync(file, text, { mode: 0o600 })
    chownSync(file, this.#owner.uid, this.#owner.gid)
  }
}

/** The test must stop the server. */
export async function startPostgres(
  programs: Postgres,
  options: PostgresOptions = {},
): Promise<PostgresServer> {
  const server = new PostgresServer(programs, await freePorts(1), options)
  try {
    await server.create()
    await server.start()
  } catch (error) {
    await server.stop()
    throw error
  }
  return server
}
