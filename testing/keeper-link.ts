/** Starts the keeper (keeper/main.ts), and calls it. A test may have faked the timers, so all time limits are in the keeper. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { Socket } from 'node:net'
import os from 'node:os'
import path from 'node:path'

import type { Answer, Calls, FromKeeper, ToKeeper } from './messages.ts'

/** Node needs these variables to start, and to find its compile cache. The brokers get no others. */
const PASSED_ON = ['PATH', 'LD_LIBRARY_PATH', 'HOME', 'XDG_CACHE_HOME', 'LOCALAPPDATA']

const NO_BROKER =
  'brokerkit/testing needs the broker, which is only in the whole package. It is not in the tarball of the libraries, or in a bundle. ' +
  'In a checkout of brokerkit, type `npm run package`. Then, in your project: npm install --save-dev brokerkit-full@file:path/to/brokerkit-VERSION.tgz, and import from brokerkit-full/testing.'

export class KeeperLink {
  readonly #folder = path.resolve(os.tmpdir(), `brokerkit-testing-${randomUUID()}`)
  readonly #keeper = spawnKeeper(this.#folder)
  readonly #waiting = new Map<number, (answer: Answer) => void>()
  readonly #logs = new Map<number, string>()
  readonly #ended: Promise<void>
  #calls = 0
  /** Why calls fail from now on. */
  #refusal: string | undefined

  constructor() {
    let stderr = ''
    this.#keeper.on('error', (error) => (stderr += error.message))
    this.#keeper.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
    this.#keeper.on('message', (message: FromKeeper) => {
      if ('log' in message) this.#logs.set(message.broker, this.logsOf(message.broker) + message.log)
      else this.#waiting.get(message.call)?.(message)
    })
    this.#ended = new Promise((resolve) => {
      this.#keeper.once('close', (code, signal) => {
        this.#refusal ??= `The process that keeps the brokers has ended (${signal ?? code}). ${stderr}`.trim()
        if (signal !== null) rmSync(this.#folder, { recursive: true, force: true })
        for (const answer of this.#waiting.values()) answer({ error: this.#refusal })
        resolve()
      })
    })
  }

  async call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    if (this.#refusal !== undefined) throw new Error(this.#refusal)
    const call = (this.#calls += 1)
    const { value, error } = await new Promise<Answer>((resolve) => {
      this.#waiting.set(call, resolve)
      this.#send({ call, name, args })
    })
    this.#waiting.delete(call)
    if (this.#waiting.size === 0 && this.#refusal === undefined) this.#setHandles('unref')
    if (error !== undefined) throw new Error(this.#refusal ?? error)
    return value as Awaited<ReturnType<Calls[Name]>>
  }

  logsOf(broker: number): string {
    return this.#logs.get(broker) ?? ''
  }

  stop(): Promise<void> {
    if (this.#refusal === undefined) this.#send('stop')
    this.#refusal ??= 'stop() has removed the brokers. To end a broker and keep its data, use kill().'
    return this.#ended
  }

  /** If the keeper has ended, 'close' reports it. */
  #send(message: ToKeeper): void {
    this.#setHandles('ref')
    if (this.#keeper.connected) this.#keeper.send(message, () => {})
  }

  /** The keeper holds the test's process only during a call, so a forgotten `stop` does not make it hang. */
  #setHandles(state: 'ref' | 'unref'): void {
    for (const handle of [this.#keeper, this.#keeper.channel, this.#keeper.stderr as Socket | null])
      handle?.[state]()
  }
}

function spawnKeeper(folder: string): ChildProcess {
  const program = path.resolve(import.meta.filename, '../../packaging/testing.cjs')
  if (!existsSync(program)) throw new Error(NO_BROKER)
  // Node would add NODE_V8_COVERAGE by itself.
  const env = {
    ...Object.fromEntries(PASSED_ON.map((name) => [name, process.env[name]])),
    NODE_V8_COVERAGE: undefined,
  }
  const { chosenNode } = createRequire(program)('./node.cjs') as { chosenNode: (env: object) => string }
  // A signal to the test's process group, as from Ctrl+C, must not end the keeper before it has cleaned up.
  return spawn(chosenNode(env), [program, 'keeper', folder], {
    env,
    detached: true,
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  })
}
