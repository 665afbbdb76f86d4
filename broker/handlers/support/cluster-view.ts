/** Lists the brokers for a client, with their addresses on the listener that the client is connected to. */
import { endpointOf } from '../../metadata/endpoints.ts'
import type { BrokerRegistration, MetadataImage } from '../../metadata/image.ts'
import type { RequestContext } from '../context.ts'

export interface BrokerView {
  readonly id: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
}

/** The brokers that have the client's listener, sorted by id. */
export function brokersOf(
  brokers: Iterable<BrokerRegistration>,
  { listener, config }: RequestContext,
): BrokerView[] {
  return [...brokers]
    .flatMap((broker) => {
      const { id, rack } = broker
      const endpoint = endpointOf(broker, listener, config)
      return endpoint === undefined ? [] : [{ id, host: endpoint.host, port: endpoint.port, rack }]
    })
    .toSorted((a, b) => a.id - b.id)
}

/**
 * The broker that clients send admin requests to. It is the controller, or any other broker while there is no
 * controller, because every broker serves these requests. -1 if no broker is known.
 */
export function controllerOf(image: MetadataImage, brokers: readonly BrokerView[]): number {
  const controllerId = image.controller?.brokerId
  const controller = brokers.find(({ id }) => id === controllerId)
  return (controller ?? brokers[0])?.id ?? -1
}
