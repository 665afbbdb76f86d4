/** Runs the calls of `minutes.ts` in a thread. The thread ends when it is idle, because it takes over 10 MB. This file is also its program. */
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'

import { NODE_ARGUMENTS } from '../../common/runtime/node-arguments.ts'
import type { Asked, Written } from './minutes.ts'

type Request = { readonly write: Written } | { readonly read: Asked }
type Reply = { readonly lines: Float32Array[] } | { readonly error: string }

interface Setup {
  readonly minutesFile: string
  readonly maxBytes: number
}

/** A chart asks again within this time. */
const IDLE_AFTER_READ_MS = 40_000
const ANSWER_WITHIN_MS = 30_000

export class MinutesThread {
  readonly #setup: Setup
  #worker: Worker | undefined
  #queue: Promise<unknown> = Promise.resolve()
  #idle: NodeJS.Timeout | undefined
  #neededUntilMs = 0

  constructor(file: string, maxBytes: number) {
    this.#setup = { minutesFile: file, maxBytes }
  }

  async write(write: Written): Promise<void> {
    await this.#enqueue({ write })
  }

  read(read: Asked): Promise<Float32Array[]> {
    this.#neededUntilMs = performance.now() + IDLE_AFTER_READ_MS
    return this.#enqueue({ read })
  }

  /** Does not wait for calls. SQLite's journal undoes half a write. */
  stop(): void {
    clearTimeout(this.#idle)
    void this.#worker?.terminate()
    this.#worker = undefined
  }

  #enqueue(request: Request): Promise<Float32Array[]> {
    const reply = this.#queue.then(() => this.#call(request))
    this.#queue = reply.catch(() => {})
    return reply
  }

  async #call(request: Request): Promise<Float32Array[]> {
    clearTimeout(this.#idle)
    // Other arguments of this process, such as a profiler, are not passed to the thread.
    const options = { workerData: this.#setup, execArgv: [...NODE_ARGUMENTS] }
    const worker = (this.#worker ??= new Worker(new URL(import.meta.url), options).on('error', () => {}))
    const { promise, resolve, reject } = Promise.withResolvers<Reply>()
    const onExit = (): void => reject(new Error('The thread of the history has ended.'))
    const late = setTimeout(
      () => reject(new Error(`The disk did not answer within ${ANSWER_WITHIN_MS} ms.`)),
      ANSWER_WITHIN_MS,
    )
    worker.once('message', resolve).once('error', reject).once('exit', onExit).postMessage(request, [])
    try {
      const reply = await promise
      if ('error' in reply) throw new Error(reply.error)
      this.#idle = setTimeout(() => this.stop(), Math.max(0, this.#neededUntilMs - performance.now())).unref()
      return reply.lines
    } catch (error) {
      this.stop()
      throw error
    } finally {
      clearTimeout(late)
      worker.off('message', resolve).off('error', reject).off('exit', onExit)
    }
  }
}

async function serve({ minutesFile, maxBytes }: Setup): Promise<void> {
  const { Minutes } = await import('./minutes.ts')
  const minutes = new Minutes(minutesFile, maxBytes)
  const answer = (request: Request): Reply => {
    try {
      if ('read' in request) return { lines: minutes.read(request.read) }
      minutes.write(request.write)
      return { lines: [] }
    } catch (error) {
      return { error: (error as Error).message }
    }
  }
  parentPort!.on('message', (request: Request) => parentPort!.postMessage(answer(request), []))
}

if (!isMainThread && (workerData as Partial<Setup> | null)?.minutesFile !== undefined)
  void serve(workerData as Setup)
