/** Finds the rows of a key: in this process, or in the process that runs the key's task. */
import { setTimeout as sleep } from 'node:timers/promises'

import { partitionOfKey } from '../../client/api.ts'
import { reasonOf, StoreUnavailableError } from '../errors.ts'
import { type Packed, unpack } from '../packed.ts'
import { queryOf } from '../state/store-view.ts'
import { changelogName, type QueriedRows, type Row, sourcesOf } from '../topology/plan.ts'
import type { StreamsContext } from './context.ts'
import type { Worker } from './worker.ts'

export interface Question {
  readonly store: string
  readonly key: Packed
  readonly fromMs: number
  readonly toMs: number
}

const GLOBAL = 'global'
const MAX_ROWS = 10_000
/** A query waits so long for the end of a rebalance. */
const TIMEOUT_MS = 5000

export class Queries {
  readonly #context: StreamsContext
  readonly #worker: Worker

  constructor(context: StreamsContext, worker: Worker) {
    this.#context = context
    this.#worker = worker
  }

  /** The parts of the store in this process that may have the key. Throws at the end if another part may have it. */
  *localParts(store: string, key?: Packed): Generator<QueriedRows> {
    const tasks = this.#tasksOf(store, key)
    for (const task of tasks) {
      const rows = this.#rowsOf(store, task)
      if (rows !== undefined) yield rows
    }
    const needed = key === undefined ? tasks.filter((task) => this.#isOwn(task)) : tasks.slice(0, 1)
    const lacking = needed.find((task) => this.#rowsOf(store, task) === undefined)
    if (lacking !== undefined) throw this.#unavailable(store, lacking)
  }

  localRows({ store, key, fromMs, toMs }: Question, task: string): Row[] {
    const query = queryOf(this.#context.topology, store)
    const rows = this.#rowsOf(store, task)
    if (rows === undefined) throw this.#unavailable(store, task)
    const found: Row[] = []
    for (const row of query.rowsOf(rows, key, fromMs, toMs))
      if (found.push(row) > MAX_ROWS)
        throw new RangeError(
          `The key has more than ${MAX_ROWS} windows in store ${store}. Ask for a shorter time.`,
        )
    return found
  }

  async rows(question: Question): Promise<Row[]> {
    const [likely, ...others] = this.#tasksOf(question.store, question.key)
    const rows = await this.#ask(question, likely!)
    return rows.length > 0
      ? rows
      : (await Promise.all(others.map((task) => this.#ask(question, task)))).flat()
  }

  /** The task of the key's hash comes first. Other producers may hash differently, so it is the only one just behind a repartition. */
  #tasksOf(name: string, key: Packed | undefined): string[] {
    const { topology, topics, settings } = this.#context
    for (const plan of topology.subtopologies) {
      const store = plan.stores.find((one) => one.name === name)
      if (store === undefined) continue
      const count = topics.countOf(changelogName(settings.applicationId, store))
      const first = key === undefined ? 0 : partitionOfKey(unpack(key), count)
      const isSure = key !== undefined && sourcesOf(plan).every(({ isRepartition }) => isRepartition)
      return Array.from({ length: isSure ? 1 : count }, (_, index) => `${plan.id}_${(first + index) % count}`)
    }
    return [GLOBAL]
  }

  async #ask(question: Question, task: string): Promise<Row[]> {
    for (const endMs = performance.now() + TIMEOUT_MS; ; await sleep(100))
      try {
        return this.#isOwn(task) || this.#rowsOf(question.store, task)
          ? this.localRows(question, task)
          : await this.#askOwner(question, task)
      } catch (error) {
        if (!(error instanceof StoreUnavailableError) || performance.now() > endMs) throw error
      }
  }

  async #askOwner({ store, key, fromMs, toMs }: Question, task: string): Promise<Row[]> {
    const { settings } = this.#context
    const { address, processId } = this.#ownerOf(task)!
    const subject = `Another process has task ${task} of store ${store}`
    if (address === undefined) throw new RangeError(`${subject}. Give each process a query.listener.`)
    const search = new URLSearchParams({
      processId,
      task,
      from: String(fromMs),
      to: String(toMs),
      key: unpack(key).toString('base64url'),
    })
    const { status, answer } = await fetch(`http://${address}/rows/${store}?${search.toString()}`, {
      headers: settings.query.token ? { authorization: `Bearer ${settings.query.token}` } : {},
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
      .then(async (response) => ({ status: response.status, answer: await response.json() }))
      .catch((error: Error) => ({ status: 503, answer: { message: reasonOf(error.cause ?? error) } }))
    if (status === 200) return answer as Row[]
    throw new (status === 503 ? StoreUnavailableError : RangeError)(
      `${subject}, and the query at ${address} has failed: ${reasonOf(answer)}`,
    )
  }

  #rowsOf(store: string, task: string): QueriedRows | undefined {
    const { tasks } = this.#worker
    if (task === GLOBAL) return tasks?.globals?.store(store)
    const rows = tasks?.stateOf(task)?.store(store)
    return this.#context.settings.isExactlyOnce && !tasks?.isInTransaction ? rows?.committed : rows
  }

  #ownerOf(task: string): Worker['peers'][number] | undefined {
    return this.#worker.peers.find(({ active }) => active.includes(task))
  }

  /** A task without a known owner may come to this process. */
  #isOwn(task: string): boolean {
    const { processId } = this.#context
    return (this.#ownerOf(task)?.processId ?? processId) === processId
  }

  #unavailable(store: string, task: string): StoreUnavailableError {
    return new StoreUnavailableError(
      this.#isOwn(task)
        ? `Store ${store} is restoring or moving (task ${task}). Try again soon.`
        : `Another process has task ${task} of store ${store}. streams.query('${store}') asks the right process.`,
    )
  }
}
