/**
 * Loads the broker's settings from server.properties and from overrides, and checks them together. The rows in
 * broker-keys.ts give the types, so `config.get('log.segment.bytes')` is a number.
 */
import { hostname } from 'node:os'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { BROKER_KEYS, type BrokerKey, type BrokerValue } from './broker-keys.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import { resolveReferences } from '../../common/properties/config-providers.ts'
import { defaultLogDirectory } from './default-log-directory.ts'
import { type DynamicSettings, parseDynamic } from './dynamic-settings.ts'
import { whyIgnored } from './ignored-key.ts'
import { type ConfigValue, InvalidValueError, type KeyRow, parseNewValue, rounded } from './key-row.ts'
import { rowWithoutEffect } from './keys/kafka-without-effect.ts'
import { type MetricsAddress, parseMetricsAddress } from './metrics-address.ts'
import {
  isSecuritySetting,
  type ListenerKey,
  prefixedKey,
  rowOfSetting,
  type SettingsOfListener,
} from './listener-keys.ts'
import { type ListenerConfig, resolveListeners } from './listeners.ts'
import { takeOlderListener } from './older-listeners.ts'
import { parsePropertyLines } from '../../common/properties/properties-file.ts'
import { TopicConfig } from './topic-config.ts'

/** By the name of the setting in lower case, which may have the prefix of a listener. */
type Values = ReadonlyMap<string, ConfigValue>

/** The places where a value can be given, strongest first. */
const SOURCES = ['dynamicBroker', 'dynamicCluster', 'static'] as const
export type GivenSource = (typeof SOURCES)[number]

export interface GivenValue {
  readonly source: GivenSource
  readonly value: ConfigValue
}

/** A node, and the ids of all brokers that it runs. */
export interface NodeOfBroker {
  readonly id: number
  readonly brokers: readonly number[]
}

const NOTHING: Values = new Map()

export class Config {
  /** Only the keys that were given. */
  readonly #given: Record<GivenSource, Values>
  /** The values that count. */
  #values: Values
  readonly #listeners = new Set<(keys: ReadonlySet<string>) => void>()
  #revision = 0
  readonly listeners: readonly ListenerConfig[]
  /** The name of the listener that brokers use to reach each other. */
  readonly interBrokerListener: string
  /** The former name of each listener that has one. */
  readonly formerListenerNames: ReadonlyMap<string, string>
  /** Where the metrics are served; undefined if they are not. */
  readonly metricsAddress: MetricsAddress | undefined
  /** The log directories, at least one. */
  readonly logDirs: readonly string[]
  readonly hasDefaultLogDir: boolean
  /** Messages for operators about keys that have no effect. */
  readonly warnings: readonly string[]
  /** The entries of server.properties whose keys this broker does not have. */
  readonly others: ReadonlyMap<string, string>
  /** The node on which this broker runs. It has only this broker until node-config.ts divides it. */
  readonly node: NodeOfBroker
  /** The folder of server.properties. */
  readonly folder: string

  constructor(
    values: Values,
    others: ReadonlyMap<string, string>,
    warnings: readonly string[],
    folder: string,
    node?: NodeOfBroker,
  ) {
    this.folder = folder
    this.others = others
    this.#given = { dynamicBroker: NOTHING, dynamicCluster: NOTHING, static: values }
    this.#values = inUse(values)
    this.warnings = warnings
    this.node = node ?? { id: this.brokerId, brokers: [this.brokerId] }
    const resolved = resolveListeners({
      listeners: this.get('listeners'),
      advertised: this.get('advertised.listeners'),
      protocols: this.get('listener.security.protocol.map'),
      interBrokerName: this.get('inter.broker.listener.name'),
      interBrokerProtocol: this.get('security.inter.broker.protocol'),
      formerNames: this.get('listener.former.names'),
      controllers: this.get('controller.listener.names') ?? [],
      hostname: hostname(),
    })
    this.listeners = resolved.listeners
    this.interBrokerListener = resolved.interBrokerListener
    this.formerListenerNames = resolved.formerNames
    const metricsListener = this.get('metrics.listener')
    this.metricsAddress = metricsListener === null ? undefined : parseMetricsAddress(metricsListener)
    const named = [this.get('log.dirs'), this.get('log.dir')].find((list) => list?.length)
    this.logDirs = named ?? [defaultLogDirectory()]
    this.hasDefaultLogDir = !named
  }

  /** The present value. Settings of this broker or of the cluster override server.properties. */
  get<Key extends BrokerKey>(key: Key): BrokerValue<Key> {
    const value = this.#values.get(key)
    return (value === undefined ? BROKER_KEYS[key].default : value) as BrokerValue<Key>
  }

  /** The settings of one listener, or of one SASL mechanism on it. */
  ofListener(listener: string, mechanism?: string): SettingsOfListener {
    const scopes = mechanism === undefined ? [listener] : [`${listener}.${mechanism}`, listener]
    const nameOf = (key: ListenerKey): string =>
      scopes.map((scope) => prefixedKey(scope, key)).find((name) => this.#values.has(name)) ?? key
    const get = <Key extends ListenerKey>(key: Key): BrokerValue<Key> =>
      (this.#values.get(nameOf(key)) ?? BROKER_KEYS[key].default) as BrokerValue<Key>
    return { get, nameOf }
  }

  /** Whether the listener accepts only the certificates of brokers. */
  isForBrokersOnly(listener: string): boolean {
    return listener === this.interBrokerListener && this.isSet('inter.broker.certificate.name')
  }

  /** Whether a TLS listener asks for certificates. With SASL, only the listener's own setting counts (KIP-684). */
  clientAuthOf({ name, securityProtocol }: ListenerConfig): BrokerValue<'ssl.client.auth'> {
    if (this.isForBrokersOnly(name)) return 'required'
    const counts = securityProtocol === 'SSL' || this.#values.has(prefixedKey(name, 'ssl.client.auth'))
    return counts ? this.ofListener(name).get('ssl.client.auth') : 'none'
  }

  /** Whether the listener now also accepts plain text and clients without a login. */
  isSecurityOptional(listener: string): boolean {
    return isOptionalIn(this.#values, listener) && this.mayBeOptional(listener)
  }

  /** A dynamic setting alone cannot open the inter-broker listener. */
  mayBeOptional(listener: string): boolean {
    if (listener !== this.interBrokerListener) return true
    return !this.isForBrokersOnly(listener) && isOptionalIn(this.#given.static, listener)
  }

  /** Whether a listener uses TLS or SASL. */
  get hasSecureListener(): boolean {
    return this.listeners.some(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT')
  }

  /** The names of all settings that were given. */
  get givenNames(): string[] {
    return [...this.#values.keys()]
  }

  /** The values of server.properties and of the overrides. */
  get staticValues(): Values {
    return this.#given.static
  }

  /** Whether the key was given. Otherwise it has its default. */
  isSet(key: BrokerKey): boolean {
    return this.#values.has(key)
  }

  /** All values that were given for the key, strongest first. */
  given(key: string): GivenValue[] {
    return SOURCES.flatMap((source) => {
      const value = this.#given[source].get(key)
      return value === undefined ? [] : [{ source, value }]
    })
  }

  /** The present value with all digits, to show it. `get` rounds long numbers. */
  exact(key: BrokerKey): ConfigValue {
    return this.given(key)[0]?.value ?? BROKER_KEYS[key].default
  }

  /** Replaces the settings that the cluster has made. Invalid settings go to `problem` and do not count. */
  applyDynamic(
    settings: DynamicSettings,
    problem: (key: string, text: string, reason: string) => void,
  ): void {
    const before = this.#values
    this.#revision += 1
    this.#given.dynamicCluster = parseDynamic(this, settings.cluster, problem)
    this.#given.dynamicBroker = parseDynamic(this, settings.broker, problem)
    this.#values = inUse(SOURCES.toReversed().flatMap((source) => [...this.#given[source]]))
    const keys = new Set([...before.keys(), ...this.#values.keys()])
    const changed = [...keys].filter((key) => !isDeepStrictEqual(before.get(key), this.#values.get(key)))
    if (changed.length > 0) for (const listener of this.#listeners) listener(new Set(changed))
  }

  /** Changes whenever values may have changed. What was derived from values is valid until then. */
  get revision(): number {
    return this.#revision
  }

  /** Calls `listener` after each change with the keys whose values have changed. The result removes the listener. */
  onChange(listener: (keys: ReadonlySet<string>) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  get brokerId(): number {
    return this.get('node.id')
  }

  /** The settings of a topic with these overrides. */
  topic(overrides: ReadonlyMap<string, string>): TopicConfig {
    return new TopicConfig(this, overrides)
  }
}

function isOptionalIn(values: Values, listener: string): boolean {
  const names = (values.get('security.optional.listeners') ?? []) as readonly string[]
  return names.some((name) => name.toUpperCase() === listener.toUpperCase())
}

/** If a key is repeated, the last value counts. */
function inUse(given: Iterable<readonly [string, ConfigValue]>): Values {
  return new Map(Array.from(given, ([key, value]) => [key, rounded(value)]))
}

/** A line of server.properties, or an override. */
export interface Given {
  readonly key: string
  readonly value: string
  /** Where it was given, for error messages. */
  readonly place: string
  /** Why a reference in the value cannot be resolved. */
  readonly problem?: string
}

export interface LoadOptions {
  /** From `--override key=value`. They override the file. */
  readonly overrides?: Readonly<Record<string, string>>
  /** The file's name, for error messages. */
  readonly file?: string
  /** For values that refer to environment variables. The default is the environment of the process. */
  readonly environment?: Readonly<Record<string, string | undefined>>
}

/** Reads the text or the entries of a server.properties. Throws a ConfigError that names all invalid values. */
export function loadConfig(
  source: string | Readonly<Record<string, string>>,
  options: LoadOptions = {},
): Config {
  const file = options.file ?? 'server.properties'
  const given = [
    ...(typeof source === 'string'
      ? parsePropertyLines(source).map(({ key, value, line }) => ({ key, value, place: `${file}:${line}` }))
      : givenBy(source, file)),
    ...givenBy(options.overrides ?? {}, '--override'),
  ]
  const lastByKey = new Map(given.map((entry) => [entry.key, entry]))
  resolveReferences(lastByKey, options.environment ?? process.env)
  const older = takeOlderListener(lastByKey)
  const { values, others, warnings, securityProblems } = parseAll([...lastByKey.values()])
  takeOlderName(values, file)
  checkRequired(values, file)
  const config = inFile(
    file,
    () =>
      new Config(
        values,
        others,
        [...older, ...warnings, ...securityProblems],
        path.resolve(path.dirname(file)),
      ),
  )
  // A broker without security does not need these settings, so it starts with a warning.
  const needsSecurity =
    config.hasSecureListener || Boolean(lastByKey.get('authorizer.class.name')?.value.trim())
  if (needsSecurity && securityProblems.length > 0) throw new ConfigError(securityProblems.join('; '))
  return config
}

function inFile<Result>(file: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    if (error instanceof ConfigError) throw new ConfigError(`${file}: ${error.message}`)
    throw error
  }
}

function givenBy(entries: Readonly<Record<string, string>>, place: string): Given[] {
  return Object.entries(entries).map(([key, value]) => ({ key, value, place }))
}

function parseAll(given: readonly Given[]): {
  values: Map<string, ConfigValue>
  others: Map<string, string>
  warnings: string[]
  securityProblems: string[]
} {
  const others = new Map<string, string>()
  const values = new Map<string, ConfigValue>()
  const warnings: string[] = []
  const problems: string[] = []
  const securityProblems: string[] = []
  let isAfterSecret = false
  for (const { key, value, place, problem } of given) {
    const own = rowOfSetting(key)
    // Each line of a pasted private key would become the name of an unknown setting.
    if (isAfterSecret && own === undefined && !key.includes('.')) {
      warnings.push(`${place}: this line seems to continue a secret; end the line before it with a backslash`)
      continue
    }
    isAfterSecret = own?.type === 'password'
    const row = own ?? rowWithoutEffect(key)
    if (own === undefined) {
      others.set(key, value)
      warnings.push(`${place}: ${key} ${whyIgnored(key)}`)
    } else if (row?.withoutEffect !== undefined)
      warnings.push(`${place}: ${key} has no effect: ${row.withoutEffect}`)
    if (row === undefined) continue
    try {
      // Keys without an effect here may use providers that only Java can load.
      if (own !== undefined && problem !== undefined) throw new InvalidValueError(problem)
      const parsed = parseNewValue(row, value)
      if (own !== undefined) values.set(key.toLowerCase(), parsed)
    } catch (error) {
      if (!(error instanceof InvalidValueError)) throw error
      const list = isSecuritySetting(key) ? securityProblems : problems
      list.push(`${place}: ${row.type === 'password' ? key : `${key}=${value}`}: ${error.message}`)
    }
  }
  if (problems.length > 0) throw new ConfigError(problems.join('; '))
  return { values, others, warnings, securityProblems }
}

function takeOlderName(values: Map<string, ConfigValue>, file: string): void {
  const older = values.get('broker.id')
  if (older === undefined || older === -1) return
  const id = values.get('node.id') ?? older
  if (id !== older)
    throw new ConfigError(`${file}: node.id=${String(id)} and broker.id=${String(older)} differ; give one`)
  if (typeof id === 'number' && id < 0) throw new ConfigError(`${file}: broker.id=${id}: must be at least 0`)
  values.set('node.id', id)
}

function checkRequired(values: Values, file: string): void {
  const rows: readonly (readonly [string, KeyRow])[] = Object.entries(BROKER_KEYS)
  const missing = rows.filter(([key, row]) => row.required === true && !values.has(key))
  if (missing.length === 0) return
  throw new ConfigError(missing.map(([key, row]) => `${file}: ${key} is missing. ${row.doc}`).join(' '))
}
