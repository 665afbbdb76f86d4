/**
 * Runs the tasks of one connector in a child process (child.ts). A connector that crashes, leaks or blocks its event loop then ends
 * alone. The child gets its secrets through the pipe, and it ends when the pipe closes.
 */
import { type ChildProcess, fork } from 'node:child_process'
import path from 'node:path'

import { NODE_ARGUMENTS } from '../../common/runtime/node-arguments.ts'
import type { WorkerSettings } from '../config/worker-keys.ts'
import { messageOf, type TaskOrder, type WorkerLink } from './order.ts'

export type ToChild =
  | { readonly kind: 'run'; readonly task: number; readonly order: TaskOrder }
  | { readonly kind: 'stop'; readonly task: number }
  | { readonly kind: 'answer'; readonly call: number; readonly value?: unknown; readonly failure?: string }
  | { readonly kind: 'ping' }

export type ToWorker =
  | {
      readonly kind: 'call'
      readonly task: number
      readonly call: number
      readonly method: keyof WorkerLink
      readonly args: unknown[]
    }
  | { readonly kind: 'ended'; readonly task: number; readonly failure?: string }
  | { readonly kind: 'crashed'; readonly failure: string }
  | { readonly kind: 'pong' }

const PINGS = 10
/** A task gives up by itself when its time to stop is over. Only a blocked process needs the kill. */
const KILL_AFTER_MS = 2000

export class ConnectorProcess {
  /** The process takes no more tasks. It ends with its last task, so that a restart loads the plugin again. */
  hasEnded = false
  readonly #settings: WorkerSettings
  readonly #child: ChildProcess
  readonly #tasks = new Map<number, { readonly link: WorkerLink; end(failure?: string): void }>()
  readonly #pings: NodeJS.Timeout
  #unanswered = 0
  #started = 0

  constructor(settings: WorkerSettings) {
    this.#settings = settings
    const heapMb = settings['connector.heap.mb']
    const blockedMs = settings['connector.blocked.timeout.ms']
    this.#child = fork(path.join(import.meta.dirname, 'child.ts'), {
      execArgv: [...NODE_ARGUMENTS, `--max-old-space-size=${heapMb}`, '--max-semi-space-size=8'],
    })
      .on('message', (message: ToWorker) => this.#onMessage(message))
      .on('error', (error) => this.#end(`The connector's process cannot start: ${error.message}`))
      .on('close', (code, signal) => {
        const guess =
          signal === 'SIGABRT'
            ? ` It has probably used up its ${heapMb} MB (the worker's connector.heap.mb).`
            : ''
        this.#end(
          `The connector's process has ended ${signal ? `by ${signal}` : `with exit code ${code}`}.${guess}`,
        )
      })
    this.#pings = setInterval(() => {
      if ((this.#unanswered += 1) <= PINGS) this.#send({ kind: 'ping' })
      else
        this.#end(
          `The connector's process has not responded for ${blockedMs} ms, so the worker has ended it.`,
        )
    }, blockedMs / PINGS)
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  async run(order: TaskOrder, link: WorkerLink, signal: AbortSignal): Promise<void> {
    const task = (this.#started += 1)
    let kill: NodeJS.Timeout | undefined
    const stop = (): void => {
      this.#send({ kind: 'stop', task })
      const waitMs = this.#settings['task.shutdown.graceful.timeout.ms'] + KILL_AFTER_MS
      kill = setTimeout(
        () => this.#end("A task did not stop in time, so the worker has ended the connector's process."),
        waitMs,
      )
    }
    this.#send({ kind: 'run', task, order })
    signal.addEventListener('abort', stop)
    const failure = await new Promise<string | undefined>((end) => this.#tasks.set(task, { link, end }))
    signal.removeEventListener('abort', stop)
    clearTimeout(kill)
    this.#tasks.delete(task)
    if (this.#tasks.size === 0) this.#end()
    if (failure !== undefined) throw new Error(failure)
  }

  #onMessage(message: ToWorker): void {
    this.#unanswered = 0
    if (message.kind === 'crashed') this.#end(message.failure)
    else if (message.kind === 'ended') this.#tasks.get(message.task)?.end(message.failure)
    else if (message.kind === 'call') {
      const { task, call, method, args } = message
      const link = this.#tasks.get(task)?.link as
        | Record<keyof WorkerLink, (...args: unknown[]) => Promise<unknown>>
        | undefined
      link?.[method](...args).then(
        (value) => this.#send({ kind: 'answer', call, value }),
        (error: unknown) => this.#send({ kind: 'answer', call, failure: messageOf(error) }),
      )
    }
  }

  /** If the child has gone, its `close` event says why. */
  #send(message: ToChild): void {
    if (this.#child.connected) this.#child.send(message, () => {})
  }

  #end(failure?: string): void {
    this.hasEnded = true
    clearInterval(this.#pings)
    this.#child.kill('SIGKILL')
    for (const task of this.#tasks.values()) task.end(failure)
  }
}
