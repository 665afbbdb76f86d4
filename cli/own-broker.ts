/**
 * Lets tools on a host of a cluster reach that cluster without settings. packaging/launch.sh names the broker's server.properties.
 *
 * - Without an address, or with `localhost`, a tool asks the broker of this host, which listens only on the node's address.
 * - On a secure cluster, a tool without `security.protocol` uses the listener for brokers, and shows this broker's certificate. It
 *   then has all rights. Only the user kafka and root can read that certificate's key.
 *
 * The settings for any other cluster stay as they are.
 */
import { type Address, addressText, parseAddress } from '../client/address.ts'
import { readProperties } from './files.ts'

const LOOPBACK: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1'])
const FOR_BROKERS = 'BROKERS'

/** Returns the settings that replace those in `client`. */
export async function settingsBeside(
  serverProperties: string,
  client: ReadonlyMap<string, string>,
): Promise<[string, string][]> {
  const broker = await readProperties(serverProperties)
  const listeners = new Map(listOf(broker.get('listeners')).map(named))
  const advertised = new Map(listOf(broker.get('advertised.listeners')).map(named))
  const nodes = [
    ...listeners.values(),
    ...advertised.values(),
    ...listOf(broker.get('quorum.connect')).map(parseAddress),
  ]

  const given = listOf(client.get('bootstrap.servers')).map(parseAddress)
  const asked = given.length > 0 ? given : [...listeners.values()].slice(0, 1)
  const listenerAt = ({ port }: Address): string | undefined =>
    [...listeners].find(([, own]) => own.port === port)?.[0]
  const isOurs = (address: Address): boolean =>
    listenerAt(address) !== undefined &&
    (LOOPBACK.has(address.host) || nodes.some(({ host }) => host === address.host))
  if (!asked.some(isOurs)) return []

  const forBrokers = client.has('security.protocol') ? undefined : advertised.get(FOR_BROKERS)
  const bootstrap = asked.map((address) => {
    const isThisHost = isOurs(address) && (given.length === 0 || LOOPBACK.has(address.host))
    if (isThisHost) return forBrokers ?? advertised.get(listenerAt(address)!) ?? address
    return { host: address.host, port: forBrokers?.port ?? address.port }
  })
  const stores = ['keystore', 'truststore'].flatMap((store) => [`ssl.${store}.type`, `ssl.${store}.location`])
  const tls: [string, string][] = [
    ['security.protocol', 'SSL'],
    ...stores.map((key): [string, string] => [key, broker.get(key) ?? '']),
  ]
  return [['bootstrap.servers', bootstrap.map(addressText).join()], ...(forBrokers === undefined ? [] : tls)]
}

function listOf(text = ''): string[] {
  return text.split(',').filter((entry) => entry.trim() !== '')
}

/** Splits `NAME://host:port`. */
function named(listener: string): [string, Address] {
  return [listener.split('://')[0]!.trim(), parseAddress(listener)]
}
