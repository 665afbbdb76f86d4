/** Where programs in the container reach its broker. */
import type { Config } from '../broker/config/config.ts'
import { addressText } from '../client/address.ts'

type Listener = Config['listeners'][number]

/** The Dockerfile gives this path to the tools. */
export const addressesFileOf = (root: string): string => `${root}/dev/shm/brokerkit-addresses.json`

export const isEveryAddress = (host: string): boolean => ['', '0.0.0.0', '::'].includes(host)

/**
 * The best listener of each protocol, for tools with `--zookeeper`. A tool goes on to the advertised addresses. In a
 * cluster, only those for brokers are sure to work. A broker alone may never have used that one, so port 9092 comes first.
 */
export function addressesForTools(config: Config): Record<string, string> {
  const isAlone = config.get('quorum.connect')?.startsWith('embedded:')
  const rank = ({ name, port, advertisedHost, advertisedPort }: Listener): number => {
    const isOnlyForHost = /^(localhost|127\.0\.0\.1)$/.test(advertisedHost) && advertisedPort !== port
    if (isOnlyForHost) return 3
    if (isAlone && port === 9092) return 0
    return name === config.interBrokerListener ? 1 : 2
  }
  const addresses: Record<string, string> = {}
  for (const { securityProtocol, host, port } of config.listeners.toSorted((a, b) => rank(a) - rank(b)))
    addresses[securityProtocol] ??= addressText({ host: isEveryAddress(host) ? 'localhost' : host, port })
  return addresses
}
