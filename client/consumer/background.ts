/** What the loops of one consumer share: their connections, their end, and the way by which their errors reach `poll`. */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

import { KafkaError } from '../../common/protocol/errors.ts'
import type { Address } from '../address.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { ClosedError } from '../errors.ts'
import { warnByDefault } from '../option-check.ts'
import type { ConsumerSettings } from './options.ts'

/** While records are at hand, the consumer lets the event loop turn this often, for heartbeats and the next fetch. */
export const TURN_MS = 5
const MAX_TIMER_MS = 2 ** 31 - 1
const MAX_BACKOFF_MS = 1000

/** Wakes one waiting loop. If the loop does not wait now, its next wait ends at once. */
export class Bell {
  #hasRung = false
  #wake: (() => void) | undefined

  readonly ring = (): void => {
    this.#hasRung = true
    this.#wake?.()
  }

  async wait(timeoutMs = Infinity): Promise<void> {
    if (!this.#hasRung) {
      const timer = timeoutMs > MAX_TIMER_MS ? undefined : setTimeout(this.ring, Math.max(0, timeoutMs))
      await new Promise<void>((resolve) => (this.#wake = resolve))
      clearTimeout(timer)
    }
    this.#wake = undefined
    this.#hasRung = false
  }
}

let consumers = 0

export class Background {
  readonly cluster: Cluster
  readonly settings: ConsumerSettings
  /** Rings when a poll may have something to do. */
  readonly pollBell = new Bell()
  #failure: unknown
  #lastingFailure: unknown
  #isStopped = false
  readonly #id = (consumers += 1)
  readonly #stop = new AbortController()
  readonly #connections = new Set<Connection>()

  constructor(cluster: Cluster, settings: ConsumerSettings) {
    this.cluster = cluster
    this.settings = settings
    setMaxListeners(0, this.signal)
  }

  /** Aborted when the consumer, or its cluster, is closed. */
  get signal(): AbortSignal {
    return this.#stop.signal
  }

  /** Each consumer has its own connections for requests that wait at the broker. */
  connection(address: Address, lane: 'fetch' | 'join' | 'group'): Connection {
    this.signal.throwIfAborted()
    const connection = this.cluster.connection(address, `${lane} ${this.#id}`)
    if (!this.#connections.has(connection)) {
      for (const other of this.#connections) if (other.isClosed) this.#connections.delete(other)
      this.#connections.add(connection)
    }
    return connection
  }

  /** Takes the error of a loop, which then tries again. The application gets it only if another try cannot help. */
  report(error: unknown): void {
    if (error instanceof ClosedError) this.stop()
    else if (isRetriable(error)) this.cluster.settings.onRetry?.(error)
    else this.fail(error)
  }

  /** The next poll throws the error. */
  fail(error: unknown): void {
    this.#failure ??= error
    this.pollBell.ring()
  }

  /** Every later poll throws the error. */
  end(error: unknown): void {
    this.#lastingFailure = error
    this.pollBell.ring()
  }

  get hasFailure(): boolean {
    return this.#failure !== undefined || this.#lastingFailure !== undefined || this.#isStopped
  }

  throwFailure(): void {
    const failure = this.#failure ?? this.#lastingFailure
    this.#failure = undefined
    if (failure !== undefined) throw failure
  }

  readonly warn = (message: string): void => {
    const warn = this.settings.onWarning ?? this.cluster.settings.onWarning ?? warnByDefault
    warn(message)
  }

  /** Pauses a loop after `failures` failures in a row. */
  async backOff(failures: number): Promise<void> {
    const pauseMs = Math.min(
      MAX_BACKOFF_MS,
      (this.cluster.settings.retryBackoffMs + 1) * 1.5 ** (failures - 1),
    )
    await sleep(pauseMs * (0.8 + 0.4 * Math.random()), undefined, { signal: this.signal }).catch(() => {})
  }

  stop(): void {
    this.#isStopped = true
    this.#stop.abort(new ClosedError())
    for (const connection of this.#connections) connection.close()
    this.pollBell.ring()
  }
}

export function isRetriable(error: unknown): error is KafkaError {
  return error instanceof KafkaError && error.retriable
}
