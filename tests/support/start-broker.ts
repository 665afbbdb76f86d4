/**
 * Starts one broker as a separate process, as operators do: `node broker/main.ts server.properties`. It
 * listens on a free port of the loopback, and keeps the port when it starts again.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { formatProperties } from '../../common/properties/properties-file.ts'
import { freeze } from './freeze.ts'
import { LOOPBACK, type Place } from './place.ts'

const PROGRAM = path.resolve(import.meta.dirname, '../../broker/main.ts')
/** Node keeps the compiled sources there, main.ts included, as on hosts. */
const COMPILE_CACHE = path.resolve(import.meta.dirname, '../../node_modules/.cache/brokerkit')
/** The value that broker.service has. */
const MAX_YOUNG_OBJECTS = '--max-semi-space-size=8'
const START_TIMEOUT_MS = 90_000

export interface BrokerOptions {
  readonly id?: number
  /** The folder of server.properties and the logs. Default: a temporary folder, which `stop` removes. */
  readonly folder?: string
  /** The value of quorum.connect. Default: metadata in a file in the folder. */
  readonly quorum?: string
  /** Default: a free port. */
  readonly port?: number
  readonly overrides?: Readonly<Record<string, string>>
  /** The options of node itself. */
  readonly nodeOptions?: readonly string[]
  /** Variables that add to the environment of the tests, or replace parts of it. */
  readonly environment?: Readonly<Record<string, string>>
  /** Default: the loopback. */
  readonly place?: Place
  /** The folder of the release that runs. Default: this checkout. */
  readonly release?: string
}

/** One line of the broker's log. */
export type LogLine = Readonly<Record<string, unknown>> & { readonly level: string; readonly msg: string }

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** The processes to kill if the test run ends without stopping them. */
const running = new Set<ChildProcess>()
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export class BrokerProcess {
  readonly id: number
  readonly folder: string
  readonly #options: BrokerOptions
  readonly #child: ChildProcess
  readonly #stderr: string[] = []
  readonly logs: LogLine[] = []
  /** Resolves when the process is gone. */
  readonly exited: Promise<Exit>
  #port = 0

  constructor(options: BrokerOptions) {
    this.#options = options
    this.id = options.id ?? 1
    this.folder = options.folder ?? mkdtempSync(path.join(os.tmpdir(), 'brokerkit-broker-'))
    const file = path.join(this.folder, 'server.properties')
    writeFileSync(file, formatProperties(Object.entries(this.#properties())))
    const [program, args] = this.#place.command(process.execPath, [
      MAX_YOUNG_OBJECTS,
      ...(options.nodeOptions ?? []),
      options.release === undefined ? PROGRAM : path.join(options.release, 'broker/main.ts'),
      file,
    ])
    const env = { ...process.env, NODE_COMPILE_CACHE: COMPILE_CACHE, ...options.environment }
    this.#child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], env })
    running.add(this.#child)
    // 'close' comes after all output of the process.
    this.exited = once(this.#child, 'close').then(([code, signal]: (Exit['code'] | Exit['signal'])[]) => {
      running.delete(this.#child)
      return { code: code as Exit['code'], signal: signal as Exit['signal'] }
    })
    this.#child.stderr?.on('data', (chunk: Buffer) => this.#stderr.push(chunk.toString()))
  }

  #properties(): Record<string, string> {
    const { port = 0, quorum, overrides } = this.#options
    return {
      'node.id': String(this.id),
      listeners: `PLAINTEXT://${this.#place.host}:${port}`,
      'log.dirs': path.join(this.folder, 'logs'),
      'quorum.connect': quorum ?? `embedded:${path.join(this.folder, 'metadata.db')}`,
      'offsets.topic.num.partitions': '5',
      // Any free space is enough for the tests.
      'disk.reserve.percent': '0',
      'disk.reserve.min.bytes': '0',
      ...overrides,
    }
  }

  get #place(): Place {
    return this.#options.place ?? LOOPBACK
  }

  get port(): number {
    return this.#port
  }

  /** "host:port", as clients take it. */
  get address(): string {
    return `${this.#place.host}:${this.#port}`
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  get pid(): number {
    return this.#child.pid!
  }

  get stderr(): string {
    return this.#stderr.join('')
  }

  get logDir(): string {
    return path.join(this.folder, 'logs')
  }

  /** Resolves when all brokers of the node serve. Rejects with its output when it exits or takes too long. */
  async started(): Promise<this> {
    const lines = createInterface({ input: this.#child.stdout! })
    const isAlone = (this.#options.overrides?.['broker.processes'] ?? '1') === '1'
    const lastWord = isAlone ? 'broker started' : 'all brokers of the node started'
    const serving = new Promise<void>((resolve) => {
      lines.on('line', (line) => {
        const entry = parseLine(line)
        this.logs.push(entry)
        if (entry.msg === 'broker started' && this.#port === 0) this.#port = portOf(entry)
        if (entry.msg === lastWord) resolve()
      })
    })
    const timeout = AbortSignal.timeout(START_TIMEOUT_MS)
    await Promise.race([
      serving,
      this.exited.then(({ code, signal }) => {
        throw new Error(`broker ${this.id} exited with ${code ?? signal}: ${this.stderr}`)
      }),
      once(timeout, 'abort').then(() => {
        const output = this.logs.map((entry) => JSON.stringify(entry)).join('\n')
        throw new Error(`broker ${this.id} does not serve after ${START_TIMEOUT_MS} ms:\n${output}`)
      }),
    ])
    return this
  }

  /** The log lines with this message. */
  logged(message: string): LogLine[] {
    return this.logs.filter(({ msg }) => msg === message)
  }

  /**
   * Sends a signal, and waits until the process has ended. A frozen process gets the signal before it does
   * anything else.
   */
  async end(signal: NodeJS.Signals): Promise<Exit> {
    this.#child.kill(signal)
    this.#child.kill('SIGCONT')
    return this.exited
  }

  /** Stops the broker as an operator does, and removes the folder unless it was given. */
  async stop(): Promise<Exit> {
    const exit = await this.end('SIGTERM')
    if (this.#options.folder === undefined) rmSync(this.folder, { recursive: true, force: true })
    return exit
  }

  /** Freezes the process: its connections stay open, and it answers nothing. */
  pause(): void {
    freeze(this.#child)
  }

  resume(): void {
    this.#child.kill('SIGCONT')
  }

  /** Sends a signal without waiting for its effect. */
  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }
}

function parseLine(line: string): LogLine {
  try {
    return JSON.parse(line) as LogLine
  } catch {
    return { level: 'text', msg: line }
  }
}

function portOf(entry: LogLine): number {
  const [listener] = entry['listeners'] as string[]
  return Number(/:(\d+)$/.exec(listener ?? '')?.[1])
}

/** Starts a broker and waits until it serves. */
export function startBroker(options: BrokerOptions = {}): Promise<BrokerProcess> {
  return new BrokerProcess(options).started()
}
