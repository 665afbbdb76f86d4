/**
 * Reads a container's settings: first a mounted server.properties, then the variables. The images of Apache, Confluent,
 * Bitnami and wurstmeister name variables after settings, so one rule gives each variable a key. Keys that only an image
 * knows, such as `client.users`, are taken out later by the part that understands them.
 */
import { ConfigError } from '../common/properties/config-error.ts'
import { rowOfSetting } from '../broker/config/listener-keys.ts'
import { parseProperties, parsePropertyLines } from '../common/properties/properties-file.ts'
import type { ValuesOf } from '../common/runtime/text-file.ts'
import { readBackslashes } from './backslashes.ts'
import type { Machine } from './machine.ts'

export type Variables = Readonly<Record<string, string | undefined>>

/** The entry program writes the settings in use there, for people to read. */
export const SETTINGS_COPY = '/opt/kafka/config/server.properties'
export const COPY_HEADER =
  '# The settings of this container, without passwords. Changes here have no effect: set variables instead.'
const MOUNTED_FILES = [
  '/mnt/shared/config/server.properties',
  '/bitnami/kafka/config/server.properties',
  SETTINGS_COPY,
]

/** Kubernetes sets these for a service called kafka, or kafka-something. */
const SERVICE_LINK = /_(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_(TCP|UDP)(_\w+)?)$/
/** For these keys, an empty value differs from none. */
const MAY_BE_EMPTY = /identification\.algorithm$/
/** These keys and all passwords may come from a file: KAFKA_CLIENT_PASSWORDS_FILE. */
const MAY_BE_IN_FILE =
  /^(client\.(users|passwords)|(inter\.broker|controller)\.(user|password)|certificate\.password|kraft\.cluster\.id|tls\.(type|client\.auth)|sasl\.enabled\.mechanisms)$/

const OTHER_NAMES: Readonly<Record<string, string>> = {
  'logs.dirs': 'log.dirs',
  'segment.bytes': 'log.segment.bytes',
  'max.message.bytes': 'message.max.bytes',
  'broker.user': 'client.users',
  'broker.password': 'client.passwords',
  'kraft.cluster.id': 'cluster.id',
}

/** Variables whose value is a shell command, each with the key that gets its output. */
const COMMANDS = {
  BROKER_ID_COMMAND: 'broker.id',
  KAFKA_BROKER_ID_COMMAND: 'broker.id',
  KAFKA_NODE_ID_COMMAND: 'node.id',
  KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND: 'controller.quorum.voters',
  RACK_COMMAND: 'broker.rack',
  HOSTNAME_COMMAND: 'advertised.host.name',
  PORT_COMMAND: undefined,
}

export class Settings extends Map<string, string> {
  /** Sentences for the log, about what the user may have meant differently. */
  readonly warnings: string[] = []

  /** Returns the value and removes the key, so that the broker does not get it. */
  take(key: string): string | undefined {
    const value = this.get(key)
    this.delete(key)
    return value
  }

  setDefault(key: string, value: string | undefined): void {
    if (value !== undefined && !this.has(key)) this.set(key, value)
  }
}

export function variableOf(key: string): string {
  return `KAFKA_${key.toUpperCase().replaceAll('_', '__').replaceAll('-', '___').replaceAll('.', '_')}`
}

function keyOf(variable: string): string {
  const name = variable.replace(/^KAFKA_(CFG_)?/, '').toLowerCase()
  return name.replaceAll(/_{1,3}/g, (run) => ['.', '_', '-'][run.length - 1]!)
}

/** Throws a ConfigError. */
export function readSettings(variables: Variables, machine: Machine): Settings {
  const settings = new Settings(mountedSettings(machine))
  const outputs = commandOutputs(variables, machine)
  const names = Object.keys(variables).filter((name) => isSetting(name, variables[name]!))
  const isStronger = (name: string): number => Number(name.startsWith('KAFKA_CFG_'))
  if (variables['CLUSTER_ID']) settings.set('cluster.id', variables['CLUSTER_ID'])
  for (const name of names.toSorted((a, b) => isStronger(a) - isStronger(b))) {
    const reading = readBackslashes(name, keyOf(name), variables[name]!)
    if (reading.warning !== undefined) settings.warnings.push(reading.warning)
    const text = reading.value.replaceAll(
      /_\{(\w+_COMMAND)\}/g,
      (all, command: string) => outputs.get(command) ?? all,
    )
    const [key, value] = entryOf(name, text, machine)
    if (value !== '' || MAY_BE_EMPTY.test(key)) settings.set(OTHER_NAMES[key] ?? key, value)
  }
  for (const [name, key] of Object.entries(COMMANDS))
    if (key !== undefined) settings.setDefault(key, outputs.get(name))
  return settings
}

function isSetting(name: string, value: string): boolean {
  return (
    name.startsWith('KAFKA_') &&
    !(name in COMMANDS) &&
    !SERVICE_LINK.test(name) &&
    !value.startsWith('tcp://')
  )
}

function entryOf(variable: string, value: string, machine: Machine): [string, string] {
  const key = keyOf(variable)
  const bare = key.replace(/\.file$/, '')
  const isInFile =
    bare !== key && value !== '' && (MAY_BE_IN_FILE.test(bare) || rowOfSetting(bare)?.type === 'password')
  return isInFile ? [bare, readValue(value, variable, machine)] : [key, value]
}

/** Returns the text of a file without its last line end. `variable` has named the file. */
export function readValue(file: string, variable: string, machine: Machine, valuesOf?: ValuesOf): string {
  try {
    return machine.read(file, valuesOf).replace(/[\r\n]+$/, '')
  } catch (error) {
    throw new ConfigError(`${variable}: ${file} cannot be read: ${(error as Error).message}`)
  }
}

function mountedSettings(machine: Machine): [string, string][] {
  const texts = MOUNTED_FILES.map((file) => machine.root + file)
    .filter((file) => machine.exists(file))
    .map((file) => readValue(file, 'the mounted settings', machine, parsePropertyLines))
  const text = texts.find((one) => !one.startsWith(COPY_HEADER)) ?? ''
  return [...parseProperties(text)].filter(([key, value]) => value !== '' || MAY_BE_EMPTY.test(key))
}

function commandOutputs(variables: Variables, machine: Machine): Map<string, string> {
  const outputs = new Map<string, string>()
  for (const name of Object.keys(COMMANDS)) {
    const command = variables[name]
    if (!command) continue
    try {
      outputs.set(name, machine.run(command).trim())
    } catch (error) {
      throw new ConfigError(`${name}: ${(error as Error).message.trim()}`)
    }
    if (outputs.get(name) === '') throw new ConfigError(`${name} has printed nothing: ${command}`)
  }
  return outputs
}
