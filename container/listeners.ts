/** Completes the listeners of a container. */
import { ConfigError } from '../common/properties/config-error.ts'
import { listOf } from '../broker/config/kafka-node.ts'
import { prefixedKey, splitKey } from '../broker/config/listener-keys.ts'
import { type Address, addressText } from '../client/address.ts'
import { type Settings, variableOf } from './variables.ts'

/** Port 9092 is for the host, and 29092 for other containers. */
const TO_PORT_FOR_CONTAINERS = 20_000
const MAX_PORT = 65_535

export interface ControllerListener {
  readonly name: string
  readonly protocol: string
  /** Undefined if this node has no such listener. The host is empty for every address. */
  readonly address: Address | undefined
}

const nameOf = (listener: string): string => listener.split('://')[0]!.toUpperCase()

/** Removes the listeners of Kafka's controllers from the settings, and returns the first. */
export function takeControllerListener(settings: Settings): ControllerListener | undefined {
  const names = listOf(settings.take('controller.listener.names')?.toUpperCase())
  const [name] = names
  if (name === undefined) return undefined
  const own = listOf(settings.get('listeners')).find((listener) => nameOf(listener) === name)
  for (const key of ['listeners', 'advertised.listeners']) {
    const others = listOf(settings.take(key)).filter((listener) => !names.includes(nameOf(listener)))
    if (others.length > 0) settings.set(key, others.join())
  }
  const protocols = listOf(settings.get('listener.security.protocol.map')?.toUpperCase().replaceAll(' ', ''))
  const mapped = protocols.find((pair) => pair.startsWith(`${name}:`))?.slice(name.length + 1)
  const protocol = mapped ?? (/^(SSL|SASL_\w+)$/.test(name) ? name : 'PLAINTEXT')
  return { name, protocol, address: own === undefined ? undefined : addressOf(own) }
}

function addressOf(listener: string): Address {
  const [, host, port] = /:\/\/\[?(.*?)\]?:(\d+)$/.exec(listener) ?? []
  if (host === undefined) throw new ConfigError(`KAFKA_LISTENERS: "${listener}" must be NAME://host:port`)
  return { host, port: Number(port) }
}

/** Returns messages about listeners that the user has not chosen. */
export function completeListeners(settings: Settings, hostname: string): string[] {
  const port = takePort(settings, 'port') ?? 9092
  const host = settings.take('host.name')
  const advertisedHost = settings.take('advertised.host.name')
  const forHost = addressText({
    host: advertisedHost ?? host ?? 'localhost',
    port: takePort(settings, 'advertised.port') ?? port,
  })
  if (settings.has('listeners')) {
    const isPlain = listOf(settings.get('listeners')).map(nameOf).join() === 'PLAINTEXT'
    if (isPlain && advertisedHost !== undefined)
      settings.setDefault('advertised.listeners', `PLAINTEXT://${forHost}`)
    return []
  }
  if (settings.has('advertised.listeners')) {
    settings.set('listeners', settings.get('advertised.listeners')!.replaceAll(/:\/\/[^,]*:/g, '://0.0.0.0:'))
    return []
  }
  checkPlainTextIsMeant(settings)
  const second =
    port + TO_PORT_FOR_CONTAINERS > MAX_PORT ? port - TO_PORT_FOR_CONTAINERS : port + TO_PORT_FOR_CONTAINERS
  const forContainers = addressText({ host: host ?? hostname, port: second })
  const bound = (at: number): string => addressText({ host: host ?? '', port: at })
  settings.set('listeners', `PLAINTEXT://${bound(port)},CONTAINERS://${bound(second)}`)
  settings.set('advertised.listeners', `PLAINTEXT://${forHost},CONTAINERS://${forContainers}`)
  settings.set('listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTAINERS:PLAINTEXT')
  settings.set('inter.broker.listener.name', 'CONTAINERS')
  return [
    `Clients on the host connect to ${forHost}.`,
    `Clients in other containers connect to ${forContainers}.`,
  ]
}

/** The default listeners have no TLS and no logins. */
function checkPlainTextIsMeant(settings: Settings): void {
  const found = [...settings].find(
    ([key, value]) =>
      /^(sasl\.enabled|ssl\.client|listener\.name)\./.test(key) ||
      (/^(inter\.broker\.listener|security\.inter)\./.test(key) && value !== 'PLAINTEXT') ||
      (key === 'listener.security.protocol.map' &&
        listOf(value).some((pair) => /^(?!(\w+):\1$).*:\s*S/i.test(pair))),
  )
  if (found !== undefined)
    throw new ConfigError(
      `${variableOf(found[0])} is set, but KAFKA_LISTENERS is missing. Name the listeners there, such as SASL_SSL://:9092.`,
    )
}

function takePort(settings: Settings, key: string): number | undefined {
  const text = settings.take(key)?.trim()
  if (text === undefined) return undefined
  if (/^\d+$/.test(text) && Number(text) <= MAX_PORT) return Number(text)
  throw new ConfigError(`${variableOf(key)}=${text}: must be a number up to ${MAX_PORT}`)
}

/** The form that a listener's name has in the key of a variable with single underscores. */
export const dotted = (name: string): string => name.toLowerCase().replaceAll(/[_-]/g, '.')

/** KAFKA_LISTENER_NAME_SSL_HOST_SSL_CLIENT_AUTH means the listener SSL_HOST. The broker would ignore `ssl.host`. */
export function restoreListenerNames(settings: Settings): void {
  const names = listOf(settings.get('listeners'))
    .map(nameOf)
    .toSorted((a, b) => b.length - a.length)
  for (const given of Array.from(settings.keys())) {
    const split = splitKey(given)
    if (split === undefined) continue
    const name = names.find((one) => `${dotted(split.scope)}.`.startsWith(`${dotted(one)}.`))
    if (name === undefined) continue
    const mechanism = split.scope.slice(name.length).replace(/scram\.sha\./, 'scram-sha-')
    const value = settings.take(given)!
    settings.set(prefixedKey(name + mechanism, split.key), value)
  }
}
