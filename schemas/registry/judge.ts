/** Parses and compares schemas in a thread, so that no schema can hold up the registry or use up its memory. */
import { Worker } from 'node:worker_threads'

import { NODE_ARGUMENTS } from '../../common/runtime/node-arguments.ts'
import type { Question, Questions, Reply } from './judge-thread.ts'
import { Refusal } from './refusal.ts'

export type Judge = <Name extends keyof Questions>(
  name: Name,
  ...given: Parameters<Questions[Name]>
) => Promise<ReturnType<Questions[Name]>>

const LIMIT_MS = 2000
/** The limit counts processor time. On a busy machine, a question may take this long. */
const LONGEST_MS = 20_000
const CHECK_MS = 200
const IDLE_MS = 30_000
const HEAP_MIB = 160
const MAX_WAITING = 1000

export class JudgeThread {
  #worker: Worker | undefined
  #questions: Promise<unknown> = Promise.resolve()
  #waiting = 0
  #idle: NodeJS.Timeout | undefined
  #isClosed = false
  limitMs: number

  constructor(limitMs = LIMIT_MS) {
    this.limitMs = limitMs
  }

  /** Rejects with a Refusal. */
  readonly ask: Judge = async (name, ...given) => {
    if (this.#waiting >= MAX_WAITING)
      throw new Refusal(
        'unavailable',
        `${MAX_WAITING} schemas are already waiting for a check. Try again later.`,
      )
    const answer = this.#questions.then(() => this.#ask({ name, given }))
    this.#questions = answer.catch(() => {})
    this.#waiting += 1
    return (await answer.finally(() => (this.#waiting -= 1))) as never
  }

  close(): void {
    this.#isClosed = true
    this.#end()
  }

  #end(): void {
    clearTimeout(this.#idle)
    void this.#worker?.terminate()
    this.#worker = undefined
  }

  async #ask(question: Question): Promise<unknown> {
    if (this.#isClosed) throw new Refusal('unavailable', 'The registry is stopping.')
    clearTimeout(this.#idle)
    const worker = (this.#worker ??= startThread())
    const { promise, resolve, reject } = Promise.withResolvers<unknown>()
    const giveUp = (error: Error): void => {
      if (this.#worker === worker) this.#end()
      reject(error)
    }
    const onError = (error: NodeJS.ErrnoException): void =>
      giveUp(error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? tooComplex(`${HEAP_MIB} MiB`) : error)
    const onExit = (): void => giveUp(new Refusal('unavailable', 'The check of the schema was stopped.'))
    const onMessage = (reply: Reply): void =>
      'answer' in reply ? resolve(reply.answer) : reject(new Refusal('invalidSchema', reply.problem))
    const startMs = performance.now()
    // The first check takes this, so a quick question costs no look at the thread.
    let usedBeforeMs = NaN
    let isOpen = true
    const check = async (): Promise<void> => {
      const usedMs = await processorMs(worker)
      if (Number.isNaN(usedBeforeMs)) usedBeforeMs = usedMs
      const isOver =
        usedMs - usedBeforeMs > this.limitMs - CHECK_MS || performance.now() - startMs > LONGEST_MS
      if (isOpen && isOver) giveUp(tooComplex(`${this.limitMs} ms`))
    }
    const timer = setInterval(() => void check(), CHECK_MS)
    worker.on('message', onMessage).on('error', onError).on('exit', onExit).postMessage(question, [])
    try {
      return await promise
    } finally {
      isOpen = false
      clearInterval(timer)
      worker.off('message', onMessage).off('error', onError).off('exit', onExit)
      this.#idle = setTimeout(() => this.#end(), IDLE_MS).unref()
    }
  }
}

function startThread(): Worker {
  const resourceLimits = { maxOldGenerationSizeMb: HEAP_MIB, maxYoungGenerationSizeMb: 8 }
  const worker = new Worker(new URL('./judge-thread.ts', import.meta.url), {
    resourceLimits,
    execArgv: [...NODE_ARGUMENTS],
  })
  worker.on('error', () => {}).unref()
  return worker
}

/** NaN while the thread does not run. */
function processorMs(worker: Worker): Promise<number> {
  return worker.cpuUsage().then(
    ({ user, system }) => (user + system) / 1000,
    () => NaN,
  )
}

function tooComplex(limit: string): Refusal {
  return new Refusal(
    'invalidSchema',
    `The check of this schema takes more than ${limit}, which is the limit. Split the schema, or nest it less deeply.`,
  )
}
