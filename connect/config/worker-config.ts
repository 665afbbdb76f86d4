/** A worker's file, read and checked. */
import { ConfigError } from '../../common/properties/config-error.ts'
import { readSettings } from '../plugin/read-settings.ts'
import type { Problem, Properties } from '../plugin/settings.ts'
import { Catalog } from './catalog.ts'
import { resolve } from './references.ts'
import { PARTS, Validation } from './validation.ts'
import { type GroupSettings, type Mode, type WorkerSettings, workerTable } from './worker-keys.ts'

export interface Listener {
  readonly hasTls: boolean
  /** Empty for all addresses of the machine. */
  readonly host: string
  readonly port: number
}

export interface WorkerConfig {
  /** As the file has them, with the providers of references. */
  readonly given: Properties
  /** With references resolved. */
  readonly properties: Properties
  readonly settings: WorkerSettings
  /** Undefined for a standalone worker. */
  readonly group: GroupSettings | undefined
  readonly listeners: readonly Listener[]
  readonly catalog: Catalog
  readonly warnings: readonly string[]
}

/** Rejects with a ConfigError that has a line for each mistake. */
export async function workerConfigOf(mode: Mode, given: Properties): Promise<WorkerConfig> {
  const resolved = resolve(given, given)
  const { values, errors, warnings } = readSettings(workerTable(mode), resolved.properties)
  const refuse = (problems: readonly Problem[]): void => {
    if (problems.length > 0)
      throw new ConfigError(resolved.hide(problems.map(({ message }) => message).join('\n')))
  }
  refuse([...resolved.problems, ...errors])
  if (mode === 'standalone' && given['config.storage.topic'] && !given['offset.storage.file.filename'])
    throw new ConfigError(
      'The file has config.storage.topic, so it is for connect-distributed. For a standalone worker, remove that key, or set offset.storage.file.filename.',
    )
  const settings = values as WorkerSettings
  const group = mode === 'distributed' ? (values as GroupSettings) : undefined
  if (
    group &&
    new Set([group['config.storage.topic'], group['offset.storage.topic'], group['status.storage.topic']])
      .size < 3
  )
    throw new ConfigError(
      'config.storage.topic, offset.storage.topic and status.storage.topic must name three different topics.',
    )
  const properties = {
    ...resolved.properties,
    'bootstrap.servers': settings['bootstrap.servers'].join(),
    ...Object.fromEntries(PARTS.map((part) => [`${part}.converter`, settings[`${part}.converter`]])),
  }
  const catalog = await Catalog.load(settings['plugin.path'])
  const validation = new Validation(catalog, properties).checkConverters().checkClients()
  refuse(validation.errors)
  return {
    given,
    properties,
    settings,
    group,
    catalog,
    listeners: settings.listeners?.length
      ? settings.listeners.map(listenerOf)
      : [{ hasTls: false, host: settings['rest.host.name'] || '127.0.0.1', port: settings['rest.port'] }],
    warnings: [...[...warnings, ...validation.warnings].map(({ message }) => message), ...catalog.failures],
  }
}

export function writesExactlyOnce({ group }: WorkerConfig): boolean {
  return group?.['exactly.once.source.support'] === 'enabled'
}

function listenerOf(text: string): Listener {
  const [, tls, host = '', port] = /^http(s)?:\/\/\[?([^/]*?)\]?:(\d+)\/?$/i.exec(text) ?? []
  if (!(Number(port) <= 65_535))
    throw new ConfigError(
      `Invalid value ${text} for configuration listeners: It must be an address such as http://127.0.0.1:8083.`,
    )
  return { hasTls: tls !== undefined, host, port: Number(port) }
}
