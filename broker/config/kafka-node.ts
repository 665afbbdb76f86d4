/**
 * What a server.properties that was written for Apache Kafka says about its node and its cluster. The broker itself
 * ignores these keys. kafka-server-start and the container choose `quorum.connect` by them.
 */
import { ConfigError } from '../../common/properties/config-error.ts'

export type Settings = ReadonlyMap<string, string>

export interface Controller {
  /** Undefined in `controller.quorum.bootstrap.servers`, which has no ids. */
  readonly id: number | undefined
  readonly host: string
  readonly port: number
  /** Only in a list of initial controllers. */
  readonly directoryId: string | undefined
}

const CONTROLLER = /^(?:(\d+)@)?(?:[\w-]+:\/\/)?(?:\[([^\]]+)\]|([^\s:@[\]]+)):(\d{1,5})(?::([\w-]{22}))?$/

export function listOf(text = ''): string[] {
  return text
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean)
}

/** Undefined if the settings have no valid id. */
export function nodeIdOf(settings: Settings): number | undefined {
  const ids = ['node.id', 'broker.id'].map((key) => settings.get(key)?.trim() ?? '')
  const id = ids.find((text) => /^\d+$/.test(text))
  return id === undefined ? undefined : Number(id)
}

/** Empty for a broker of a cluster with ZooKeeper. */
export function rolesOf(settings: Settings): string[] {
  return listOf(settings.get('process.roles')?.toLowerCase())
}

export function isOnlyController(settings: Settings): boolean {
  return rolesOf(settings).join() === 'controller'
}

/** Throws a ConfigError. */
export function controllersOf(settings: Settings): Controller[] {
  const keys = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers']
  const key = keys.find((one) => settings.get(one)?.trim())
  return key === undefined ? [] : parseControllers(key, settings.get(key)!)
}

/** Reads `[ID@]HOST:PORT[:DIRECTORY_ID],…`. `name` is for the ConfigError. */
export function parseControllers(name: string, text: string): Controller[] {
  return listOf(text).map((item) => {
    const [, id, bracketed, plain, port, directoryId] = CONTROLLER.exec(item) ?? []
    if (port === undefined || Number(port) > 65_535)
      throw new ConfigError(`${name}: "${item}" must be ID@HOST:PORT, such as 1@kafka-1:9093`)
    const host = bracketed ?? plain!
    return { id: id === undefined ? undefined : Number(id), host, port: Number(port), directoryId }
  })
}
