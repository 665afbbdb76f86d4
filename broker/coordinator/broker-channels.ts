/**
 * Sends requests of this broker's coordinators to other brokers. It opens one connection to a broker on the first
 * request, and closes it when that broker's registration ends.
 */
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { BrokerRegistration, MetadataImage } from '../metadata/image.ts'
import type { Peer } from '../network/peer.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'

export interface BrokerChannelsOptions {
  readonly metadata: Pick<ClusterMetadata, 'image' | 'subscribe'>
  /** Throws if the broker has no listener for connections between brokers. */
  readonly connect: (broker: BrokerRegistration) => Pick<Peer, 'request' | 'close'>
}

interface Channel {
  /** The epoch of the broker's registration. A restarted broker has a new epoch and gets a new connection. */
  readonly epoch: number
  readonly peer: Pick<Peer, 'request' | 'close'>
}

export class BrokerChannels {
  readonly #options: BrokerChannelsOptions
  readonly #channels = new Map<number, Channel>()
  readonly #unsubscribe: () => void
  #closed = false

  constructor(options: BrokerChannelsOptions) {
    this.#options = options
    this.#unsubscribe = options.metadata.subscribe((image) => this.#closeGone(image))
  }

  /**
   * Sends one request and resolves with the response. Rejects with BROKER_NOT_AVAILABLE if the broker is not
   * registered, and with PeerUnavailableError if it cannot be reached or does not answer within `timeoutMs`.
   */
  async request<A extends AnyApi>(
    brokerId: number,
    api: A,
    version: number,
    request: RequestToSend<A>,
    timeoutMs: number,
  ): Promise<DecodedResponse<A>> {
    return await this.#peer(brokerId).request(api, version, request, timeoutMs)
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#unsubscribe()
    await Promise.all([...this.#channels.values()].map(({ peer }) => peer.close()))
    this.#channels.clear()
  }

  #peer(brokerId: number): Channel['peer'] {
    const broker = this.#options.metadata.image.brokers.get(brokerId)
    if (broker === undefined || this.#closed) {
      throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${brokerId} is not registered`)
    }
    const present = this.#channels.get(brokerId)
    if (present?.epoch === broker.epoch) return present.peer
    void present?.peer.close()
    const channel = { epoch: broker.epoch, peer: this.#options.connect(broker) }
    this.#channels.set(brokerId, channel)
    return channel.peer
  }

  #closeGone(image: MetadataImage): void {
    for (const [brokerId, { epoch, peer }] of this.#channels) {
      if (image.brokers.get(brokerId)?.epoch === epoch) continue
      this.#channels.delete(brokerId)
      void peer.close()
    }
  }
}
