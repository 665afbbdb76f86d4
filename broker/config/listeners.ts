/**
 * Resolves what the broker listens on, and which addresses it tells others to connect to. It checks `listeners`,
 * `advertised.listeners`, `listener.security.protocol.map`, `inter.broker.listener.name` and
 * `controller.listener.names` together.
 *
 * As in Apache Kafka, upper and lower case do not matter in names and protocols. A listener's name is spelled as in
 * `listener.security.protocol.map`, because brokers find each other's listeners by that spelling.
 */
import { ConfigError } from '../../common/properties/config-error.ts'
import { SECURITY_PROTOCOLS } from './keys/broker-security.ts'

export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number]

export const usesTls = (protocol: string): boolean => protocol === 'SSL' || protocol === 'SASL_SSL'
export const usesSasl = (protocol: string): boolean => protocol.startsWith('SASL_')

export interface ListenerConfig {
  readonly name: string
  readonly securityProtocol: SecurityProtocol
  /** The address to bind; empty for every address of the machine. */
  readonly host: string
  /** The port to bind; 0 for any free port. */
  readonly port: number
  readonly advertisedHost: string
  /** undefined means the port that was bound. */
  readonly advertisedPort: number | undefined
}

export interface ListenerSettings {
  readonly listeners: readonly string[]
  readonly advertised: readonly string[] | null
  readonly protocols: readonly string[]
  readonly interBrokerName: string | null
  readonly interBrokerProtocol: SecurityProtocol
  /** Each is NAME:FORMER_NAME. */
  readonly formerNames: readonly string[]
  /** Listeners of Apache Kafka's controllers, which are ignored here. */
  readonly controllers: readonly string[]
  /** The host that is advertised for a listener without a host. */
  readonly hostname: string
}

interface Address {
  readonly name: string
  readonly host: string
  readonly port: number
}

/** Throws ConfigError. */
export function resolveListeners(settings: ListenerSettings): {
  listeners: ListenerConfig[]
  interBrokerListener: string
  formerNames: Map<string, string>
} {
  const protocols = parseProtocols(settings.protocols)
  const controllers = new Set(settings.controllers.map((name) => name.toUpperCase()))
  const addresses = (key: string, values: readonly string[]): Address[] =>
    parseAddresses(key, values, protocols).filter(({ name }) => !controllers.has(name.toUpperCase()))
  const bound = addresses('listeners', settings.listeners)
  if (bound.length === 0)
    throw new ConfigError('listeners: must name at least one for clients, such as PLAINTEXT://:9092')
  const advertised = addresses('advertised.listeners', settings.advertised ?? [])
  checkPorts(bound)
  checkAdvertised(bound, advertised)
  const interBrokerListener = interBrokerName(bound, settings)
  const listeners = bound.map((address): ListenerConfig => {
    const other = advertised.find(({ name }) => name === address.name)
    const advertisedPort = other?.port ?? address.port
    // If other listeners are advertised, this one needs no address that clients can reach.
    const needsAddress =
      advertised.length === 0 || other !== undefined || address.name === interBrokerListener
    return {
      ...address,
      securityProtocol: checkProtocol(address.name, protocols),
      advertisedHost: advertisedHost(address, other, settings.hostname, needsAddress),
      advertisedPort: advertisedPort === 0 ? undefined : advertisedPort,
    }
  })
  return { listeners, interBrokerListener, formerNames: formerNames(bound, settings.formerNames) }
}

function parseAddresses(key: string, values: readonly string[], protocols: Protocols): Address[] {
  const addresses = values.map((value) => {
    const match = /^([\w.-]+):\/\/(?:\[([^\]]*)\]|([^:[\]]*)):(\d{1,5})$/.exec(value)
    const port = Number(match?.[4])
    if (match === null || port > 65_535) {
      throw new ConfigError(`${key}: "${value}" must be NAME://host:port, such as PLAINTEXT://10.0.1.11:9092`)
    }
    const name = protocols.get(match[1]!.toUpperCase())?.listener ?? match[1]!
    return { name, host: match[2] ?? match[3]!, port }
  })
  for (const [index, { name }] of addresses.entries()) {
    if (addresses.findIndex((other) => other.name === name) !== index) {
      throw new ConfigError(`${key}: there are two listeners named ${name}; each needs a name of its own`)
    }
  }
  return addresses
}

function checkPorts(bound: readonly Address[]): void {
  for (const [index, { name, host, port }] of bound.entries()) {
    const other = bound.slice(0, index).find((earlier) => earlier.port === port && earlier.host === host)
    if (port !== 0 && other !== undefined) {
      throw new ConfigError(`listeners: ${other.name} and ${name} both use port ${port}`)
    }
  }
}

function checkAdvertised(bound: readonly Address[], advertised: readonly Address[]): void {
  const stranger = advertised.find((one) => bound.every(({ name }) => name !== one.name))
  if (stranger !== undefined)
    throw new ConfigError(`advertised.listeners: ${stranger.name} is not a defined listener; ${known(bound)}`)
}

/** The listener for connections between brokers. The default is named like their protocol, or else is the first. */
function interBrokerName(bound: readonly Address[], settings: ListenerSettings): string {
  const given = settings.interBrokerName
  const found = nameAmong(bound, given ?? settings.interBrokerProtocol)
  if (found !== undefined) return found
  if (given === null) return bound[0]!.name
  throw new ConfigError(`inter.broker.listener.name: ${given} is not a defined listener; ${known(bound)}`)
}

function formerNames(bound: readonly Address[], pairs: readonly string[]): Map<string, string> {
  return new Map(
    pairs.map((pair) => {
      const [given, former] = pair.split(':') as [string, string]
      const name = nameAmong(bound, given)
      if (name === undefined)
        throw new ConfigError(`listener.former.names: ${given} is not a defined listener; ${known(bound)}`)
      return [name, former]
    }),
  )
}

/** The name as the listener spells it. */
export function nameAmong(
  listeners: readonly { readonly name: string }[],
  wanted: string,
): string | undefined {
  return listeners.find(({ name }) => name.toUpperCase() === wanted.toUpperCase())?.name
}

function known(bound: readonly Address[]): string {
  return `listeners has ${bound.map(({ name }) => name).join(', ')}`
}

/** Keyed by the listener's name in capitals. `listener` is the name as written. `protocol` is in capitals. */
type Protocols = ReadonlyMap<string, { readonly listener: string; readonly protocol: string }>

function parseProtocols(values: readonly string[]): Protocols {
  const protocols = new Map(
    SECURITY_PROTOCOLS.map((name: string) => [name, { listener: name, protocol: name }]),
  )
  for (const value of values) {
    const [listener, protocol, ...rest] = value.split(':').map((part) => part.trim())
    if (!listener || !protocol || rest.length > 0) {
      throw new ConfigError(`listener.security.protocol.map: "${value}" must be NAME:PROTOCOL`)
    }
    protocols.set(listener.toUpperCase(), { listener, protocol: protocol.toUpperCase() })
  }
  return protocols
}

function checkProtocol(name: string, protocols: Protocols): SecurityProtocol {
  const protocol = protocols.get(name.toUpperCase())?.protocol
  const found = SECURITY_PROTOCOLS.find((one) => one === protocol)
  if (found !== undefined) return found
  throw new ConfigError(
    protocol === undefined
      ? `listeners: ${name} has no security protocol; add ${name}:PLAINTEXT to listener.security.protocol.map`
      : `listener.security.protocol.map: ${name}:${protocol} is unknown; the protocols are ${SECURITY_PROTOCOLS.join(', ')}`,
  )
}

const EVERY_ADDRESS = new Set(['0.0.0.0', '::', '::0'])

function advertisedHost(
  bound: Address,
  advertised: Address | undefined,
  hostname: string,
  needsAddress: boolean,
): string {
  const host = advertised?.host ?? bound.host
  if (host === '') return hostname
  if (!EVERY_ADDRESS.has(host)) return host
  if (!needsAddress) return hostname
  throw new ConfigError(
    `advertised.listeners: nobody can connect to ${host}; give the address that clients reach this machine by, such as ${bound.name}://10.0.1.11:${bound.port || 9092}`,
  )
}
