/** The plugins that a worker has. A connector only picks a name from here, so no request can make the worker load code. */
import { ConfigError } from '../../common/properties/config-error.ts'
import { CONNECTORS } from '../connectors/built-in.ts'
import { CONVERTERS } from '../convert/converters.ts'
import type { Plugin } from '../plugin/plugins.ts'
import { TRANSFORMS } from '../transform/transforms.ts'

export type Kind = Plugin['kind']

/** These converters have another API of the registry, and other bytes before the data. */
const OTHER_REGISTRIES = [
  [
    /apicurio/i,
    "brokerkit has no converters of Apicurio. Use AvroConverter, ProtobufConverter or JsonSchemaConverter with a schema.registry.url that ends in /apis/ccompat/v7. They read only records that begin with a zero and four bytes of the content's id, and no ids in headers.",
  ],
  [
    /amazonaws\.services\.schemaregistry/i,
    "brokerkit has no converters of AWS Glue, whose records have a format of their own. For new topics, use AvroConverter, ProtobufConverter or JsonSchemaConverter. For Glue's records, run Kafka's own worker: docs/connectors/kafkas-worker.md.",
  ],
] as const

const BUILT_IN: readonly Plugin[] = [...CONNECTORS, ...CONVERTERS, ...TRANSFORMS]

export class Catalog {
  readonly plugins: readonly Plugin[]
  /** One line for each file that could not be loaded. */
  readonly failures: readonly string[]

  /** A plugin of the user goes before a built-in one of the same name. */
  constructor(own: readonly Plugin[] = [], failures: readonly string[] = []) {
    this.plugins = [...own, ...BUILT_IN]
    this.failures = failures
  }

  static async load(pluginPaths: readonly string[]): Promise<Catalog> {
    if (pluginPaths.length === 0) return new Catalog()
    const { plugins, failures } = await (await import('./plugin-files.ts')).loadPlugins(pluginPaths)
    return new Catalog(plugins, failures)
  }

  /** Without kinds, any plugin may fit. */
  find<K extends Kind>(name: string | undefined, ...kinds: K[]): Extract<Plugin, { kind: K }> | undefined {
    const wanted = name?.trim().toLowerCase()
    return this.#of(kinds).find((plugin) => namesOf(plugin).some((one) => one.toLowerCase() === wanted))
  }

  /** Throws a ConfigError that says what the worker has. */
  get<K extends Kind>(name: string, ...kinds: K[]): Extract<Plugin, { kind: K }> {
    const plugin = this.find(name, ...kinds)
    if (plugin !== undefined) return plugin
    const kind = kinds.length > 1 ? 'connector' : kinds[0]
    for (const [pattern, advice] of OTHER_REGISTRIES)
      if (kind === 'converter' && pattern.test(name)) throw new ConfigError(advice)
    const known = new Set(
      this.#of(kinds).map((one) => shortName(one.name!).replace(/\$(Key|Value)$/, '$Key|$Value')),
    )
    throw new ConfigError(
      [
        `This worker has no such ${kind}, and it runs no Java. It has: ${[...known].join(', ')}.`,
        ...(kind === 'connector'
          ? [
              "For a connector in Java, such as Debezium for MySQL, run Kafka's own worker: docs/connectors/kafkas-worker.md.",
            ]
          : []),
        ...this.failures,
      ].join(' '),
    )
  }

  isUserPlugin(name: string): boolean {
    const plugin = this.find(name)
    return plugin !== undefined && !BUILT_IN.includes(plugin)
  }

  #of<K extends Kind>(kinds: readonly K[]): Extract<Plugin, { kind: K }>[] {
    return this.plugins.filter(
      (plugin): plugin is Extract<Plugin, { kind: K }> =>
        kinds.length === 0 || kinds.includes(plugin.kind as K),
    )
  }
}

export function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1)
}

function namesOf({ name, aliases = [] }: Plugin): string[] {
  return [name!, ...aliases].flatMap((one) => [
    one,
    shortName(one),
    shortName(one).replace(/(?<=.)(Connector|Converter)$/, ''),
  ])
}
