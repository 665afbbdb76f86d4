/** Derives the settings of each broker of a node from the node's settings (node-brokers.ts has the rules). */
import { Config, type NodeOfBroker } from './config.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import type { ConfigValue } from './key-row.ts'
import { automaticProcesses, directoryOfBroker } from './node-brokers.ts'
import { BROKER_STEP, portOfBroker } from '../../common/broker-ids.ts'

const MAX_PORT = 65_535

/** All that a broker's Config is made from. It can be sent to another process. */
export interface BrokerSettings {
  readonly values: ReadonlyMap<string, ConfigValue>
  readonly others: ReadonlyMap<string, string>
  readonly folder: string
  readonly node: NodeOfBroker
}

/** The number of brokers that `broker.processes` asks for. */
export function processesOf(config: Config, cores: number): number {
  const text = config.get('broker.processes').toLowerCase()
  return text === 'auto' ? automaticProcesses(cores) : Number(text)
}

/** Returns the settings of each of the brokers `ids`. Throws ConfigError if their ports do not fit. */
export function settingsOfBrokers(config: Config, ids: readonly number[]): BrokerSettings[] {
  const node = { id: config.brokerId, brokers: ids }
  if (ids.length > 1) checkPorts(config, ids)
  return ids.map((id) => ({
    values: new Map([...config.staticValues, ...(id === node.id ? [] : ownValues(config, id))]),
    others: config.others,
    folder: config.folder,
    node,
  }))
}

export function configOf({ values, others, folder, node }: BrokerSettings): Config {
  return new Config(values, others, [], folder, node)
}

function ownValues(config: Config, id: number): [string, ConfigValue][] {
  const node = config.brokerId
  const moved = (address: string): string =>
    address.replace(/\d+(?=\/?$)/, (port) => String(portOfBroker(Number(port), node, id)))
  const [advertised, metrics] = [config.get('advertised.listeners'), config.get('metrics.listener')]
  return Object.entries({
    'node.id': id,
    ...(config.isSet('broker.id') && { 'broker.id': id }),
    listeners: config.get('listeners').map(moved),
    ...(advertised !== null && { 'advertised.listeners': advertised.map(moved) }),
    ...(metrics !== null && { 'metrics.listener': moved(metrics) }),
    'log.dirs': config.logDirs.map((directory) => directoryOfBroker(directory, node, id)),
  })
}

function checkPorts({ brokerId: node, listeners, metricsAddress }: Config, ids: readonly number[]): void {
  const bound = [...listeners, ...(metricsAddress ? [{ name: 'metrics.listener', ...metricsAddress }] : [])]
  const advertised = listeners.map(({ name, advertisedPort = 0 }) => ({ name, port: advertisedPort }))
  const refuse = (problem: string): never => {
    throw new ConfigError(
      `broker.processes: ${problem}. Each further broker adds ${BROKER_STEP} to each port. Choose other ports, or fewer brokers`,
    )
  }
  for (const id of ids.slice(1)) {
    for (const { name, port } of [...bound, ...advertised]) {
      const own = portOfBroker(port, node, id)
      if (own > MAX_PORT) refuse(`broker ${id} would need port ${own} for ${name}`)
    }
    for (const { name, host, port } of bound) {
      const own = portOfBroker(port, node, id)
      const holder = bound.find((other) => port !== 0 && other.port === own && other.host === host)
      if (holder !== undefined)
        refuse(`broker ${id} would need port ${own} for ${name}, but ${holder.name} has it`)
    }
  }
}
