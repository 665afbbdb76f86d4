/** Finds all that is wrong with a connector's keys, without the network. */
import { ClientProperties } from '../../client/properties.ts'
import { consumerOptionsOf } from '../../client/consumer/options.ts'
import { producerOptionsOf } from '../../client/producer/options.ts'
import type { Plugin } from '../plugin/plugins.ts'
import { below, readSettings } from '../plugin/read-settings.ts'
import {
  type Configurable,
  type Problem,
  type Properties,
  type Setting,
  setting,
  type Settings,
  type ValuesOf,
} from '../plugin/settings.ts'
import type { Catalog, Kind } from './catalog.ts'
import { SINK_TABLE, SOURCE_TABLE } from './connector-keys.ts'
import { TOPIC_RULE } from './topic-rules.ts'

export const PARTS = ['key', 'value', 'header'] as const

/** The keys below `transforms.NAME.` that the worker reads. */
export const CONDITION = {
  settings: { predicate: setting.text({ optional: true }), negate: setting.boolean({ default: false }) },
  ignored: ['type', 'plugin.version'],
}

/** People leave these keys in their files when they change the converter. */
const OF_ANY_CONVERTER = {
  ignored: ['schemas.enable', 'replace.null.with.default', 'schema.registry.url', 'plugin.version'],
}

export class Validation {
  readonly errors: Problem[] = []
  readonly warnings: Problem[] = []
  /** Each key that the connector and its parts declare. */
  readonly declared = new Map<string, Setting>()
  /** The files that the plugins would use, by key. */
  readonly paths = new Map<string, string>()
  kind: 'source' | 'sink' | undefined
  readonly #catalog: Catalog
  readonly #properties: Properties
  readonly #unresolved: ReadonlySet<string>

  constructor(catalog: Catalog, properties: Properties, unresolved: ReadonlySet<string> = new Set()) {
    this.#catalog = catalog
    this.#properties = properties
    this.#unresolved = unresolved
  }

  checkConnector(): this {
    const plugin = this.#plugin('connector.class', 'source', 'sink')
    if (plugin === undefined) return this
    this.kind = plugin.kind
    const table = plugin.kind === 'source' ? SOURCE_TABLE : SINK_TABLE
    const common = this.#read('', table as typeof SOURCE_TABLE & typeof SINK_TABLE, plugin)
    const list = (key: string): readonly string[] => setting.list().parse(this.#properties[key] ?? '')
    this.checkConverters()
    for (const name of list('predicates'))
      this.#part(`predicates.${name}.`, 'predicate', { ignored: CONDITION.ignored })
    for (const name of list('transforms')) {
      const { predicate } = this.#part(`transforms.${name}.`, 'transformation', CONDITION)
      if (predicate !== undefined && !list('predicates').includes(predicate))
        this.#refuse(
          `transforms.${name}.predicate`,
          `The transform ${name} uses the predicate ${predicate}. Add that name to predicates.`,
        )
    }
    for (const key of Object.keys(this.#properties)) {
      const [, kind, name] = /^(transforms|predicates)\.([^.]+)\.type$/.exec(key) ?? []
      if (kind && !list(kind).includes(name!))
        this.#warn(key, `${key} has no effect, because ${kind} does not list ${name}.`)
    }
    if (plugin.kind === 'source')
      for (const name of new Set(['default', ...list('topic.creation.groups')]))
        this.#read(`topic.creation.${name}.`, TOPIC_RULE, {})
    if (common['errors.deadletterqueue.topic.name'] && common['errors.tolerance'] === 'none')
      this.#warn(
        'errors.tolerance',
        'Dead letters need errors.tolerance=all. Without it, a bad record stops the task.',
      )
    return this.checkClients('override.')
  }

  checkConverters(): this {
    for (const key of PARTS.map((part) => `${part}.converter`))
      if (this.#properties[key]?.trim())
        this.#read(`${key}.`, OF_ANY_CONVERTER, this.#plugin(key, 'converter'))
      else
        for (const name of Object.keys(below(`${key}.`, this.#properties)))
          this.#warn(
            `${key}.${name}`,
            `${key}.${name} has no effect, because the connector does not set ${key}.`,
          )
    return this
  }

  checkClients(infix = ''): this {
    for (const [prefix, read] of [
      [`producer.${infix}`, producerOptionsOf],
      [`consumer.${infix}`, consumerOptionsOf],
    ] as const)
      for (const pair of Object.entries(below(prefix, this.#properties)))
        try {
          read(new ClientProperties([pair]))
        } catch (error) {
          this.#refuse(prefix + pair[0], (error as Error).message.replace(pair[0], prefix + pair[0]))
        }
    return this
  }

  #part<S extends Settings>(prefix: string, kind: Kind, ours: Configurable<S>): Partial<ValuesOf<S>> {
    return this.#read(prefix, ours, this.#plugin(`${prefix}type`, kind))
  }

  #plugin<K extends Kind>(key: string, ...kinds: K[]): Extract<Plugin, { kind: K }> | undefined {
    const settings = {
      [key]: setting.custom((name) => this.#catalog.get(name, ...kinds), { doc: 'The name of the plugin.' }),
    }
    return this.#read('', { settings }, undefined)[key]
  }

  /** The worker and a plugin read the same keys. A key is unknown if neither has it. */
  #read<S extends Settings>(
    prefix: string,
    ours: Configurable<S>,
    plugin: Configurable | undefined,
  ): Partial<ValuesOf<S>> {
    const [first, second] = [ours, plugin ?? { ignored: ['*'] }].map((table: Configurable) => {
      const reading = readSettings(table, this.#properties, prefix)
      for (const { key, message } of reading.errors) this.#refuse(key, message)
      for (const [name, declared] of Object.entries(table.settings ?? {})) {
        if (!this.declared.has(prefix + name)) this.declared.set(prefix + name, declared)
        if (declared.isPath && reading.values[name])
          this.paths.set(prefix + name, reading.values[name] as string)
      }
      return reading
    })
    for (const one of first!.warnings) {
      const other = second!.warnings.find(({ key }) => key === one.key)
      // The longer message has a guess at the right key.
      if (other !== undefined) this.warnings.push(other.message.length > one.message.length ? other : one)
    }
    return first!.values as ValuesOf<S>
  }

  #refuse(key: string, message: string): void {
    if (!this.#unresolved.has(key)) this.errors.push({ key, message })
  }

  #warn(key: string, message: string): void {
    this.warnings.push({ key, message })
  }
}

/** The keys in `unresolved` still have their references, so their values are not judged. */
export function validate(
  catalog: Catalog,
  properties: Properties,
  { unresolved }: { unresolved?: ReadonlySet<string> } = {},
): Validation {
  return new Validation(catalog, properties, unresolved).checkConnector()
}
