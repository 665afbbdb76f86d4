/** A producer's way to one broker: the connection, the requests in flight on it, and the pause after a failed attempt. */
import type { KafkaError } from '../../common/protocol/errors.ts'
import type { Broker, Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { backoffMs } from './metadata-refresher.ts'

/** Produce requests wait for replicas, and other requests must not wait behind them. */
const LANE = 'produce'

export class Link {
  readonly broker: Broker
  /** Undefined until the connection is open, so that no batch uses up a retry on a broker that cannot be reached. */
  connection: Connection | undefined
  /** Why the connection could not be opened. */
  failure: KafkaError | undefined
  retryAtMs = Infinity
  inFlight = 0
  readonly #failures: number

  /** Connects at once, and calls `onChange` when that has succeeded or failed. */
  constructor(cluster: Cluster, broker: Broker, former: Link | undefined, onChange: () => void) {
    this.broker = broker
    this.#failures = former?.failure === undefined ? 0 : former.#failures + 1
    // The reason stays known while the next attempt is under way.
    this.failure = former?.failure?.retriable ? former.failure : undefined
    void this.#open(cluster).then(onChange)
  }

  /** Whether a new link must replace this one. */
  isSpent({ host, port }: Broker, nowMs: number): boolean {
    const hasMoved = host !== this.broker.host || port !== this.broker.port
    return hasMoved || nowMs >= this.retryAtMs || this.connection?.isClosed === true
  }

  async #open(cluster: Cluster): Promise<void> {
    try {
      const connection = cluster.connection(this.broker, LANE)
      await connection.versions()
      this.connection = connection
      this.failure = undefined
    } catch (error) {
      this.failure = error as KafkaError
      this.retryAtMs = performance.now() + backoffMs(cluster, this.#failures)
      if (this.failure.retriable) cluster.settings.onRetry?.(this.failure)
    }
  }
}
