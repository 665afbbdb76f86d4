/**
 * The console's side of the process that decodes records. A hostile batch can fill the memory or block the event loop, and the
 * console must go on alerting then. A worker thread would not do, because its limits leave out Buffers.
 */
import { type ChildProcess, fork } from 'node:child_process'
import path from 'node:path'

import type { Logger } from '../../common/runtime/logger.ts'
import { NODE_ARGUMENTS } from '../../common/runtime/node-arguments.ts'
import { Refusal } from '../http/handler.ts'
import { type Answer, MiB, type Order, OUT_OF_MEMORY } from './jobs.ts'

const PROGRAM = path.join(import.meta.dirname, 'reader/main.ts')
const KEPT_STDERR_CHARS = 1000

export class ReaderProcess {
  /** Resolves when the process has ended. */
  readonly ended: Promise<void>
  readonly #child: ChildProcess
  readonly #asked = new Map<number, PromiseWithResolvers<IteratorResult<unknown>>>()
  #failure: Refusal | undefined

  constructor(memoryBytes: number, logger: Logger) {
    const megabytes = Math.round(memoryBytes / MiB)
    const child = (this.#child = fork(PROGRAM, [String(memoryBytes)], {
      execArgv: [
        ...NODE_ARGUMENTS,
        `--max-old-space-size=${megabytes}`,
        '--max-semi-space-size=4',
        '--expose-gc',
      ],
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    }))
    let stderr = ''
    child.stderr?.on('data', (text: Buffer) => (stderr = (stderr + String(text)).slice(0, KEPT_STDERR_CHARS)))
    child.on('message', (answer: Answer) => this.#receive(answer))
    child.on('error', (error) => (stderr ||= error.message))
    this.ended = new Promise((resolve) => {
      child.on('close', (code, signal) => {
        if (this.#failure === undefined)
          logger.warn({ code, signal, stderr }, 'the process that reads records has ended')
        const why =
          code === OUT_OF_MEMORY || stderr.includes('heap')
            ? `needed more than ${megabytes} MB and was stopped. Try again, or choose fewer partitions.`
            : "has ended. Try again. The console's log has the reason."
        this.#fail(new Refusal('fault', `The process that reads records ${why}`))
        resolve()
      })
    })
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  get isUsable(): boolean {
    return this.#failure === undefined
  }

  ask(order: Order): Promise<IteratorResult<unknown>> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const asked = Promise.withResolvers<IteratorResult<unknown>>()
    this.#asked.set(order.id, asked)
    this.#send(order)
    return asked.promise
  }

  /** An open question of the job fails with `reason`. */
  cancel(id: number, reason: unknown): void {
    this.#asked.get(id)?.reject(reason)
    this.#asked.delete(id)
    this.#send({ id, step: 'cancel' })
  }

  /** The process has nothing to save. */
  kill(reason: Refusal): void {
    this.#fail(reason)
    this.#child.kill('SIGKILL')
  }

  #send(order: Order): void {
    // If the channel is broken, the end of the process fails the job.
    if (this.#child.connected) this.#child.send(order, () => {})
  }

  #receive(answer: Answer): void {
    const asked = this.#asked.get(answer.id)
    this.#asked.delete(answer.id)
    if ('result' in answer) asked?.resolve(answer.result)
    else if ('failure' in answer) asked?.reject(new Refusal(answer.failure.code, answer.failure.message))
    else asked?.reject(new Error(answer.fault))
  }

  #fail(reason: Refusal): void {
    this.#failure ??= reason
    for (const { reject } of this.#asked.values()) reject(this.#failure)
    this.#asked.clear()
  }
}
