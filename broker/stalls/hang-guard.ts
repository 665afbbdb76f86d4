/**
 * Sends clients away while the event loop hangs. The kernel keeps the connections of a hung broker open, so its clients
 * would wait for their timeouts although other brokers lead by then. A thread (guard-thread.ts) closes the broker's
 * ports instead, and the broker looks as if it were killed.
 *
 * The thread starts only when another broker could take over, because it takes 11 MiB.
 */
import { Worker } from 'node:worker_threads'
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'
import type { Config } from '../config/config.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { peerEndpointOf } from '../metadata/endpoints.ts'
import { successorsOf } from '../metadata/led-partitions.ts'
import { GUARD_PROGRAM, type GuardData } from './guard-thread.ts'

const BEAT_MS = 1_000

export interface HangGuardOptions {
  readonly data: Omit<GuardData, 'deadline' | 'source'>
  readonly stallMs: number
  /** Called when the event loop runs again after the thread has closed the ports. */
  readonly onClosed: () => void
  readonly config: Config
  readonly metadata: ClusterMetadata
  readonly clock: Clock
  readonly logger: Logger
}

export class HangGuard {
  readonly #options: HangGuardOptions
  readonly #deadline = new BigInt64Array(new SharedArrayBuffer(8))
  readonly #unsubscribe: () => void
  #thread: Worker | undefined
  #ended: Promise<unknown> | undefined
  #stopBeating = (): void => {}
  #cancelUpdate: (() => void) | undefined
  /** The registrations of the successors that the thread knows. */
  #told = ''

  constructor(options: HangGuardOptions) {
    this.#options = options
    this.#unsubscribe = options.metadata.subscribe((_image, delta) => {
      // An update visits all partitions, so most changes are gathered first.
      if (delta.brokers.size > 0) this.#update()
      else this.#cancelUpdate ??= options.clock.after(BEAT_MS, () => this.#update())
    })
  }

  async close(): Promise<void> {
    this.#unsubscribe()
    this.#cancelUpdate?.()
    this.#stopBeating()
    // `terminate` aborts the whole process if the thread is loading koffi.
    this.#thread?.removeAllListeners('message').postMessage('end', [])
    this.#thread?.ref()
    await this.#ended
  }

  #update(): void {
    const { metadata, config } = this.#options
    this.#cancelUpdate?.()
    this.#cancelUpdate = undefined
    const successors = successorsOf(metadata.image, config.brokerId, metadata.minInSyncReplicas)
    const epochs = successors.map(({ epoch }) => epoch).join()
    if (epochs === this.#told) return
    this.#told = epochs
    this.#thread ??= this.#start()
    const addresses = successors.flatMap((broker) => peerEndpointOf(broker, config) ?? [])
    this.#thread?.postMessage(addresses, [])
  }

  #start(): Worker | undefined {
    const { data, stallMs, onClosed, clock, logger } = this.#options
    const patienceNs = BigInt(Math.round(BEAT_MS + stallMs)) * 1_000_000n
    const beat = (): void => void Atomics.store(this.#deadline, 0, process.hrtime.bigint() + patienceNs)
    const fail = (error: unknown): void =>
      logger.warn(
        { error },
        'the guard thread has failed: if this broker hangs, its clients wait for their timeouts',
      )
    const workerData: GuardData = { ...data, deadline: this.#deadline, source: import.meta.filename }
    beat()
    try {
      const thread = new Worker(GUARD_PROGRAM, { eval: true, workerData, execArgv: [] })
      thread.on('message', onClosed).on('error', fail).unref()
      this.#ended = new Promise((resolve) => thread.once('exit', resolve))
      this.#stopBeating = repeat(clock, () => BEAT_MS, beat)
      return thread
    } catch (error) {
      fail(error)
      return undefined
    }
  }
}
