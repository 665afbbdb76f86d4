/**
 * Remembers the brokers that left the cluster a moment ago, because clients still need to see them
 * (docs/design/failover.md).
 *
 * Some clients keep using their group's coordinator until a connection to it fails. Before each request they look up
 * its address in their newest metadata. If the address disappears before a connection has failed, they never look for
 * another coordinator.
 */
import type { ClusterMetadata } from './cluster-metadata.ts'
import type { BrokerRegistration, MetadataImage } from './image.ts'
import type { Clock } from '../../common/runtime/clock.ts'

/** Several heartbeats of a group member. Apache Kafka lists a broker for about this long after it died. */
const LISTED_FOR_MS = 10_000

interface Departed {
  readonly broker: BrokerRegistration
  readonly untilMs: number
}

export class DepartedBrokers {
  readonly #clock: Clock
  /** Keyed by broker id. A broker that comes back is removed. */
  readonly #departed = new Map<number, Departed>()

  constructor(metadata: Pick<ClusterMetadata, 'subscribe'>, clock: Clock) {
    this.#clock = clock
    metadata.subscribe((image, _delta, previous) => this.#update(image, previous))
  }

  /** The last registrations of these brokers. */
  recent(): BrokerRegistration[] {
    const nowMs = this.#clock.monotonicMs()
    return [...this.#departed.values()].filter(({ untilMs }) => nowMs < untilMs).map(({ broker }) => broker)
  }

  #update(image: MetadataImage, previous: MetadataImage): void {
    const untilMs = this.#clock.monotonicMs() + LISTED_FOR_MS
    for (const broker of previous.brokers.values()) this.#departed.set(broker.id, { broker, untilMs })
    for (const id of image.brokers.keys()) this.#departed.delete(id)
  }
}
