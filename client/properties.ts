/**
 * Reads the settings of Kafka's Java clients, by their names and with their formats. As in Java, a key that nobody asks
 * for is ignored.
 */
import { ConfigError } from '../common/properties/config-error.ts'
import type { Environment, Resolvable } from '../common/properties/config-providers.ts'
import type { ClusterOptions } from './cluster-options.ts'

export class ClientProperties {
  readonly #values: Map<string, Resolvable>

  /** Takes an object, or pairs of key and value. Of two pairs with the same key, the later one counts. */
  constructor(
    settings:
      | Iterable<readonly [string, string]>
      | Readonly<Record<string, string | number | boolean | undefined>>,
  ) {
    const isObject = typeof settings === 'object' && settings !== null
    const pairs = isObject && (Symbol.iterator in settings ? [...settings] : Object.entries(settings))
    if (!pairs || !pairs.every((pair) => Array.isArray(pair)))
      throw new TypeError(
        "ClientProperties needs an object such as { 'client.id': 'shop' }, or pairs of key and value. For a file, call readClientProperties(path).",
      )
    this.#values = new Map(
      pairs.flatMap(([key, value]) =>
        value === undefined || value === null ? [] : [[key, { value: String(value) }]],
      ),
    )
  }

  /**
   * Replaces references such as `${env:PASSWORD}` and `${file:PATH:KEY}`, if `config.providers` is set (KIP-297). A
   * reference that cannot be resolved throws a ConfigError when its key is read.
   */
  async resolve(environment: Environment): Promise<this> {
    if (this.#values.has('config.providers'))
      (await import('../common/properties/config-providers.ts')).resolveReferences(this.#values, environment)
    return this
  }

  keys(): string[] {
    return [...this.#values.keys()]
  }

  text(key: string): string | undefined {
    const { value, problem } = this.#values.get(key) ?? {}
    if (problem !== undefined) throw new ConfigError(`The value of ${key} cannot be resolved: ${problem}`)
    return value?.trim()
  }

  /** The entries between commas. */
  list(key: string): string[] | undefined {
    return this.text(key)
      ?.split(/\s*,\s*/)
      .filter((entry) => entry !== '')
  }

  /** This method and the following ones throw a ConfigError for a wrong value. */
  integer(key: string, min = 0): number | undefined {
    const text = this.text(key)
    if (text === undefined) return undefined
    if (!/^[+-]?\d+$/.test(text)) throw invalid(key, text, 'It must be a whole number.')
    if (Number(text) < min) throw invalid(key, text, `It must be at least ${min}.`)
    return Number(text)
  }

  boolean(key: string): boolean | undefined {
    const choice = this.choice(key, ['true', 'false'])
    return choice && choice === 'true'
  }

  /** The letter case does not matter. */
  choice<const Choice extends string>(key: string, choices: readonly Choice[]): Choice | undefined {
    const text = this.text(key)
    if (text === undefined) return undefined
    const choice = choices.find((one) => one.toLowerCase() === text.toLowerCase())
    if (choice === undefined) throw invalid(key, text, `It must be one of ${choices.join(', ')}.`)
    return choice
  }
}

function invalid(key: string, text: string, rule: string): ConfigError {
  return new ConfigError(`Invalid value ${text} for configuration ${key}: ${rule}`)
}

/** Leaves out the fields that are undefined, so that they do not replace defaults. */
export function given<T extends object>(fields: T): { [Key in keyof T]?: Exclude<T[Key], undefined> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never
}

/** The settings that all kinds of clients have: addresses, timeouts, TLS and the login. KAFKA_OPTS may add to them. */
export async function clusterOptionsOf(
  properties: ClientProperties,
  environment: Environment = process.env,
): Promise<ClusterOptions> {
  await properties.resolve(environment)
  const protocol = properties.choice('security.protocol', ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'])
  return {
    bootstrap: properties.list('bootstrap.servers') ?? [],
    ...given({
      clientId: properties.text('client.id'),
      connectTimeoutMs: properties.integer('socket.connection.setup.timeout.ms', 1),
      requestTimeoutMs: properties.integer('request.timeout.ms', 1),
      callTimeoutMs: properties.integer('default.api.timeout.ms', 1),
      retryBackoffMs: properties.integer('retry.backoff.ms'),
      tls: protocol?.endsWith('SSL')
        ? await (await import('./tls-properties.ts')).tlsOf(properties, environment)
        : undefined,
      login: protocol?.startsWith('SASL')
        ? await (await import('./login-properties.ts')).loginOf(properties, environment)
        : undefined,
    }),
  }
}
