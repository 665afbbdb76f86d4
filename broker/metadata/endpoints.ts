/**
 * Finds the address of a broker's listener. During a rolling restart that renames listeners, some brokers have
 * registered the new names and some the former ones (`listener.former.names`).
 */
import type { Config } from '../config/config.ts'
import { usesTls } from '../config/listeners.ts'
import type { BrokerRegistration, Endpoint } from './image.ts'

type Registered = Pick<BrokerRegistration, 'endpoints'>

/** The address of a broker for the clients of one of this broker's listeners. */
export function endpointOf(
  broker: Registered,
  listener: string,
  config: Pick<Config, 'formerListenerNames'>,
): Endpoint | undefined {
  return named(broker, listener) ?? named(broker, config.formerListenerNames.get(listener))
}

/**
 * The address at which this broker connects to another. Only while security is optional does a broker use a
 * former listener, or plain text instead of TLS.
 */
export function peerEndpointOf(broker: Registered, config: Config): Endpoint | undefined {
  const name = config.interBrokerListener
  if (config.get('security.optional.listeners').length > 0) return endpointOf(broker, name, config)
  const endpoint = named(broker, name)
  const needsTls = config.listeners.some((own) => own.name === name && usesTls(own.securityProtocol))
  return needsTls && !usesTls(endpoint?.securityProtocol ?? '') ? undefined : endpoint
}

/** Why security must stay optional for now: some broker can be reached only by a former listener. */
export function whyStillOptional(brokers: Iterable<BrokerRegistration>, config: Config): string | undefined {
  const name = config.interBrokerListener
  const behind = [...brokers].find((broker) => endpointOf(broker, name, config) !== named(broker, name))
  return (
    behind &&
    `broker ${behind.id} has no listener ${name} yet, and would be cut off: restart it with that listener first`
  )
}

/** Adds the endpoint by which brokers that have not restarted yet find this broker. */
export function withFormerEndpoint(endpoints: readonly Endpoint[], config: Config): readonly Endpoint[] {
  const [name, former] = config.formerListenerNames.entries().next().value ?? []
  const renamed = named({ endpoints }, name)
  if (renamed === undefined || former === undefined || named({ endpoints }, former)) return endpoints
  const securityProtocol = config.isSecurityOptional(renamed.listener)
    ? 'PLAINTEXT'
    : renamed.securityProtocol
  return [...endpoints, { ...renamed, listener: former, securityProtocol }]
}

function named({ endpoints }: Registered, name: string | undefined): Endpoint | undefined {
  return endpoints.find(({ listener }) => listener === name)
}
