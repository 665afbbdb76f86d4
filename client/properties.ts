/**
 * Reads the settings of Kafka's Java clients, by their names and with their formats. As in Java, a key that nobody asks
 * for is ignored.
 */
import { ConfigError } from '../broker/config/config-error.ts'
import type { ClusterOptions } from './cluster.ts'

export class ClientProperties {
  readonly #values: ReadonlyMap<string, string>

  /** Of two entries with the same key, the later one counts. */
  constructor(entries: Iterable<readonly [string, string]>) {
    this.#values = new Map(entries)
  }

  text(key: string): string | undefined {
    return this.#values.get(key)?.trim()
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

/** The settings that all kinds of clients have: addresses, timeouts, TLS and the login. */
export async function clusterOptionsOf(properties: ClientProperties): Promise<ClusterOptions> {
  const protocol = properties.choice('security.protocol', ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'])
  const security =
    (protocol ?? 'PLAINTEXT') === 'PLAINTEXT' ? undefined : await import('./security-properties.ts')
  return {
    bootstrap: properties.list('bootstrap.servers') ?? [],
    ...given({
      clientId: properties.text('client.id'),
      connectTimeoutMs: properties.integer('socket.connection.setup.timeout.ms', 1),
      requestTimeoutMs: properties.integer('request.timeout.ms', 1),
      callTimeoutMs: properties.integer('default.api.timeout.ms', 1),
      retryBackoffMs: properties.integer('retry.backoff.ms'),
      tls: protocol?.endsWith('SSL') ? await security!.tlsOf(properties) : undefined,
      login: protocol?.startsWith('SASL') ? security!.loginOf(properties) : undefined,
    }),
  }
}
