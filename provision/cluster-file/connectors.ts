/** Describes the worker of Connect. Reads `connectors` and `connect` of cluster.yaml with the connectors' files, and checks what needs no plugin. */
import path from 'node:path'

import { parseProperties, parsePropertyLines } from '../../common/properties/properties-file.ts'
import { EncodingError, readText } from '../../common/runtime/text-file.ts'
import { asTyped, isJsonAfterComment } from '../../connect/config/connector-file.ts'
import { hasLiteralSecret, REFERENCE } from '../../connect/config/literal-secrets.ts'
import { parseNumbersBy } from '../../connect/convert/json-text.ts'
import type { Properties, Setting } from '../../connect/plugin/settings.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Checked, ClusterFile } from './cluster-file.ts'
import { companion, type Report } from './companions/companion.ts'

export type WrittenKeys = Readonly<Record<string, string | number | boolean>>

export interface ConnectSettings {
  /** For the worker of a node, with all its connectors. */
  readonly memoryMiB: number
  /** The port of the REST API, on loopback. */
  readonly port: number
  readonly settings?: WrittenKeys
  /** A folder. */
  readonly plugins?: string
  /** Topics beside those that the connectors' keys name. A name that ends in `*` is a prefix. */
  readonly read?: readonly string[]
  readonly write?: readonly string[]
}

export const CONNECT = companion({
  name: 'connect',
  title: 'the worker',
  atStake: 'the connectors',
  program: 'cli/main.ts',
  settingsFile: 'worker.properties',
  keys: { connectors: {}, connect: {} },
  restart: 'at once',
  state: 'data',
  inBundle: [],
  secrets: { connectors: 'connector-secret' },
  hasOwnFindings: true,
  desired: (file): Pick<ConnectSettings, 'memoryMiB' | 'port'> | undefined => connectOf(file),
  memoryMiB: ({ memoryMiB }) => memoryMiB,
  ports: ({ port }) => [
    { name: 'connect', port, use: "Connect's REST API", key: ['connect', 'port'], openTo: 'nobody' },
  ],
  healthPort: ({ port }) => port,
  check: checkConnect,
})

/** The workers' Kafka user and their group. The names of their topics begin with it. */
export const CONNECT_USER = CONNECT.user
export const SECRET_REFERENCE = /\$\{secret:(\w[\w.-]*)\}/g

/** Not 8083, because a worker of the operator's own may have that port. */
const DEFAULTS = { memoryMiB: 1024, port: 9408 }
const OWN_SETTING =
  /^((producer|consumer|admin)\.)?(bootstrap\.servers$|(group|client)\.id$|security\.|sasl\.|ssl\.)|^(listeners|rest\.|config\.providers|plugin\.path$|\w+\.storage\.topic$)/

/** Undefined if the cluster has no workers. */
export function connectOf({
  connect,
  connectors,
}: Pick<ClusterFile, 'connect' | 'connectors'>): ConnectSettings | undefined {
  return (connect ?? connectors) && { ...DEFAULTS, ...connect }
}

/** The names of the secrets to which these values refer. */
export function secretsIn(...all: readonly Properties[]): string[] {
  const references = all
    .flatMap((keys) => Object.values(keys))
    .flatMap((value) => [...value.matchAll(SECRET_REFERENCE)])
  return [...new Set(references.map(([, name]) => name!))]
}

export function asProperties(keys: WrittenKeys = {}): Properties {
  return Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, String(value)]))
}

/** Checks the rules that a schema cannot express. */
function checkConnect(file: Checked, report: Report): void {
  const connect = connectOf(file)
  if (connect === undefined) return
  const { settings } = connect
  for (const [name, user] of Object.entries(file.users ?? {})) {
    for (const list of ['connect', 'streams'] as const) {
      const id = user[list]?.find((one) => `${CONNECT_USER}-`.startsWith(`${one}-`))
      if (id !== undefined)
        report(
          ['users', name, list],
          `the permissions of ${id} would cover the workers on the nodes; choose another name`,
        )
    }
  }
  for (const [name, entry] of Object.entries(file.connectors ?? {})) {
    if (typeof entry !== 'string')
      checkKeys(name, asProperties(entry), (key, message) => report(['connectors', name, key], message))
  }
  for (const [key, value] of Object.entries(asProperties(settings))) {
    const where = ['connect', 'settings', key]
    if (OWN_SETTING.test(key)) report(where, 'provisioning sets this key; leave it out')
    else if (secretsIn({ value }).length > 0 || secretProblem(key, value) !== undefined)
      report(where, 'only the keys of a connector can have a secret or a reference; move this key there')
  }
}

/** Returns the keys of each connector. Throws ProvisionError with all mistakes in the connectors' own files. */
export function readConnectors({ path: file, connectors = {} }: ClusterFile): Record<string, Properties> {
  const mistakes: string[] = []
  const read = Object.entries(connectors).map(([name, entry]): [string, Properties] => {
    if (typeof entry !== 'string') return [name, asProperties(entry)]
    try {
      const keys = asProperties(keysIn(path.resolve(path.dirname(file), entry)))
      checkKeys(name, keys, (key, message) => mistakes.push(`${entry}: ${key}: ${message}`))
      return [name, keys]
    } catch (error) {
      mistakes.push(`${path.basename(file)}: connectors.${name}: ${(error as Error).message}`)
      return [name, {}]
    }
  })
  if (mistakes.length > 0) throw new ProvisionError(mistakes.join('\n'))
  return Object.fromEntries(read)
}

function checkKeys(name: string, keys: Properties, report: (key: string, message: string) => void): void {
  if ((keys['name'] ?? name) !== name)
    report(
      'name',
      `is ${keys['name']}, but the connector is listed as ${name}. Offsets belong to the name, so use the same in both places`,
    )
  for (const [key, value] of Object.entries(keys)) {
    const problem = secretProblem(key, value)
    if (problem !== undefined) report(key, problem)
  }
}

/** Takes a properties file, or JSON in either form of the REST API. */
function keysIn(file: string): WrittenKeys {
  let keys: Readonly<Record<string, unknown>>
  try {
    const text = readText(file, parsePropertyLines)
    if (!/^\s*[{[]/.test(text) && !isJsonAfterComment(text)) return Object.fromEntries(parseProperties(text))
    const whole = parseNumbersBy(asTyped, text) as Record<string, unknown>
    const { name, config } = whole
    keys = typeof config === 'object' ? { ...config, ...(name !== undefined && { name }) } : whole
  } catch (cause) {
    if (cause instanceof EncodingError) throw cause
    // The parser's message quotes the text, which may have a secret.
    const { code, message } = cause as NodeJS.ErrnoException
    const why =
      cause instanceof SyntaxError
        ? `is not JSON${/ \(line \d+ column \d+\)$/.exec(message)?.[0] ?? ''}`
        : `cannot be read (${code})`
    throw new Error(`${file} ${why}. Name a .properties or .json file with the connector's keys`, { cause })
  }
  const nested = Object.keys(keys).find((key) => typeof keys[key] === 'object')
  if (nested !== undefined) throw new Error(`in ${file}, ${nested} must be a string, a number, true or false`)
  return keys as WrittenKeys
}

/** The message never shows the value. */
export function secretProblem(key: string, value: string, declared?: Setting): string | undefined {
  const rest = value.replaceAll(SECRET_REFERENCE, '')
  const advice = 'Write ${secret:NAME}, and run: npm run provision -- connector-secret NAME'
  if (rest.search(REFERENCE) >= 0) return `the workers on hosts cannot resolve this reference. ${advice}`
  return hasLiteralSecret(key, value, declared)
    ? `has a secret, which does not belong in this file. ${advice}`
    : undefined
}
