/** Starts, kills and freezes the process of one broker (../broker/main.ts). The caller makes one change at a time. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import type { Writable } from 'node:stream'

import { type Properties, THAW_DESCRIPTOR, type ToBroker, WAIT_MS } from '../messages.ts'

const PROGRAM = path.resolve(import.meta.dirname, '../../packaging/testing.cjs')

interface BrokerProcessOptions {
  readonly id: number
  readonly address: string
  readonly settings: Properties
  readonly onLog: (text: string) => void
  /** No process starts after this signal. */
  readonly removal: AbortSignal
}

export class BrokerProcess {
  readonly id: number
  readonly address: string
  state: 'starting' | 'running' | 'frozen' | 'dead' = 'dead'
  readonly #options: BrokerProcessOptions
  #child: ChildProcess | undefined
  /** Says why the process has ended. */
  #ended = Promise.resolve('')

  constructor(options: BrokerProcessOptions) {
    this.id = options.id
    this.address = options.address
    this.#options = options
  }

  async start(): Promise<void> {
    const { settings, onLog, removal } = this.#options
    removal.throwIfAborted()
    // The broker holds the keeper's stderr open. So the test knows when all processes have ended, even if the keeper is killed.
    const child = spawn(process.execPath, [PROGRAM, 'broker'], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc', 'pipe', 2],
    })
    this.#child = child
    this.state = 'starting'
    let stderr = ''
    child.on('error', (error) => (stderr += error.message))
    this.#ended = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        this.state = 'dead'
        resolve(stderr.trim() || `its process has ended (${signal ?? code})`)
      })
    })
    for (const output of [child.stdout!, child.stderr!]) output.setEncoding('utf8').on('data', onLog)
    child.stderr!.on('data', (text: string) => (stderr += text))
    child.stdio[THAW_DESCRIPTOR]!.on('error', () => {})
    this.#send({ settings })
    await this.#become('running')
  }

  async kill(): Promise<void> {
    this.#child?.kill('SIGKILL')
    await this.#ended
  }

  async freeze(): Promise<void> {
    this.#checkAlive()
    if (this.state === 'frozen') return
    this.#send('freeze')
    await this.#become('frozen')
  }

  async thaw(): Promise<void> {
    this.#checkAlive()
    if (this.state !== 'frozen') return
    const pipe = this.#child!.stdio[THAW_DESCRIPTOR] as Writable
    pipe.write('.')
    await this.#become('running')
  }

  #checkAlive(): void {
    if (this.state === 'dead') throw new Error(`Broker ${this.id} is dead. Call restart() first.`)
  }

  #send(message: ToBroker): void {
    this.#child!.send(message, () => {})
  }

  /** The broker confirms each change with a message. */
  async #become(state: 'running' | 'frozen'): Promise<void> {
    const signal = AbortSignal.timeout(WAIT_MS)
    const confirmed = once(this.#child!, 'message', { signal }).then(
      () => undefined,
      () => (signal.aborted ? `it is not ${state} after ${WAIT_MS} ms` : this.#ended),
    )
    const failure = await Promise.race([confirmed, this.#ended])
    if (failure !== undefined) {
      await this.kill()
      throw new Error(`Broker ${this.id}: ${failure}`)
    }
    this.state = state
  }
}
