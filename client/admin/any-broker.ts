/** Sends the admin requests that are about the whole cluster, and not about a partition or a group. */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'
import type { Address } from '../address.ts'
import type { Cluster, RetryOptions } from '../cluster.ts'
import type { RequestOptions } from '../connection.ts'

export interface Asked {
  readonly request: <A extends AnyApi>(
    api: A,
    body: RequestToSend<A>,
    options?: RequestOptions,
  ) => Promise<DecodedResponse<A>>
}

/** The part of a Cluster that chooses the broker for an admin call, and decides whether to try again. */
export interface Brokers {
  readonly settings: Pick<Cluster['settings'], 'requestTimeoutMs' | 'onWarning'>
  readonly retry: Cluster['retry']
  readonly requestAny: Asked['request']
  connection(address: Address): Asked
  broker(nodeId: number): Promise<Asked>
  controller(): Promise<Asked>
}

export interface AnyBrokerOptions extends RetryOptions {
  /** Asks only this broker. A caller can so make sure that each broker knows a change. */
  readonly at?: Address | undefined
}

/**
 * Returns what `read` makes of the response. If `read` throws a retriable error, the request is sent again. After
 * NOT_CONTROLLER it goes to the controller, because Kafka's brokers with ZooKeeper do not forward requests.
 */
export function askAnyBroker<A extends AnyApi, Result>(
  cluster: Brokers,
  api: A,
  body: RequestToSend<A>,
  options: AnyBrokerOptions & Pick<RequestOptions, 'minVersion'>,
  read: (response: DecodedResponse<A>) => Result,
): Promise<Result> {
  const versions = { minVersion: options.minVersion ?? 0 }
  let needsController = false
  const send = async (): Promise<DecodedResponse<A>> => {
    if (options.at !== undefined) return cluster.connection(options.at).request(api, body, versions)
    if (needsController) return (await cluster.controller()).request(api, body, versions)
    return cluster.requestAny(api, body, versions)
  }
  const attempt = async (): Promise<Result> => {
    try {
      return read(await send())
    } catch (error) {
      needsController ||= error instanceof KafkaError && error.error === 'NOT_CONTROLLER'
      throw error
    }
  }
  return cluster.retry(api.name, attempt, options)
}
