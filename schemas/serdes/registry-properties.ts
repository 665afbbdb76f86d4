/** Reads the settings of Confluent's clients for a registry, by their names. */
import { parseAddress } from '../../client/address.ts'
import type { ClusterOptions } from '../../client/cluster-options.ts'
import { ClientProperties } from '../../client/properties.ts'
import { ConfigError } from '../../common/properties/config-error.ts'
import type { Environment } from '../../common/properties/config-providers.ts'
import { type RegistryOptions, urlsOf } from './registry-calls.ts'

const PREFIX = 'schema.registry.'
export const REGISTRY_URL = `${PREFIX}url`

export interface RegistryContext {
  readonly environment?: Environment | undefined
  /** The registry gets this client's login and TLS, unless the properties have others for it. */
  readonly cluster?: Pick<ClusterOptions, 'login' | 'tls'> | undefined
}

/** Resolves with undefined if `schema.registry.url` is not set. Rejects with a ConfigError. */
export async function registryOptionsOf(
  properties: ClientProperties,
  { environment = process.env, cluster }: RegistryContext = {},
): Promise<RegistryOptions | undefined> {
  await properties.resolve(environment)
  const urls = properties.list(REGISTRY_URL) ?? []
  if (urls.length === 0) return undefined
  let isSecure: boolean
  try {
    isSecure = urlsOf(urls).every(({ protocol }) => protocol === 'https:')
  } catch (error) {
    throw new ConfigError(`${REGISTRY_URL} is wrong. ${(error as Error).message}`)
  }
  // Each key may have the prefix. The keys of TLS must have it, because the brokers' keys have the same names.
  const keys = properties.keys()
  const own = new ClientProperties(
    [
      ...keys.filter((key) => /^(basic|bearer)\.auth\./.test(key)),
      ...keys.filter((key) => key.startsWith(PREFIX)),
    ].map((key) => [key.replace(PREFIX, ''), properties.text(key)!] as const),
  )
  const hasTls = own.keys().some((key) => key.startsWith('ssl.'))
  const tls =
    hasTls || (isSecure && !cluster?.tls)
      ? await (await import('../../client/tls-properties.ts')).tlsOf(own, environment)
      : cluster?.tls
  // A password that reaches the brokers only through TLS must not go out in plain text.
  const inherited = isSecure || !cluster?.tls ? cluster?.login : undefined
  return {
    urls,
    login: (await loginOf(own, properties, environment)) ?? inherited,
    tls: typeof tls === 'object' ? tls : undefined,
    headers: headersOf(own),
  }
}

/** Whether the registry is on a host of the brokers. A registry elsewhere must not get their password unasked. */
export function isBesideBrokers(
  properties: ClientProperties,
  { bootstrap }: Pick<ClusterOptions, 'bootstrap'>,
): boolean {
  const hosts = bootstrap.map((address) => parseAddress(address).host)
  const urls = properties.list(REGISTRY_URL) ?? []
  return urls.some(
    (url) => URL.canParse(url) && hosts.includes(new URL(url).hostname.replace(/^\[|\]$/g, '')),
  )
}

async function loginOf(
  own: ClientProperties,
  all: ClientProperties,
  environment: Environment,
): Promise<RegistryOptions['login']> {
  const basic = own.text('basic.auth.credentials.source')
    ? own.choice('basic.auth.credentials.source', ['URL', 'USER_INFO', 'SASL_INHERIT'])
    : undefined
  const bearer = own.text('bearer.auth.credentials.source')
    ? own.choice('bearer.auth.credentials.source', [
        'STATIC_TOKEN',
        'OAUTHBEARER',
        'SASL_OAUTHBEARER_INHERIT',
      ])
    : undefined
  const needed = (key: string): string => {
    const value = own.text(key)
    if (!value) throw new ConfigError(`Authentication at the schema registry needs ${key}.`)
    return value
  }
  if (basic === 'SASL_INHERIT' || bearer === 'SASL_OAUTHBEARER_INHERIT')
    return (await import('../../client/login-properties.ts')).loginOf(all, environment)
  if (bearer === 'OAUTHBEARER') {
    const url = needed('bearer.auth.issuer.endpoint.url')
    if (!URL.canParse(url)) throw new ConfigError('bearer.auth.issuer.endpoint.url must begin with https://')
    const tokens = (await import('../../client/oauth/token-endpoint.ts')).tokensFrom({
      url: new URL(url),
      clientId: needed('bearer.auth.client.id'),
      clientSecret: needed('bearer.auth.client.secret'),
      scope: own.text('bearer.auth.scope'),
    })
    return async () => ({ token: await tokens() })
  }
  if (bearer === 'STATIC_TOKEN' || own.text('bearer.auth.token'))
    return { token: needed('bearer.auth.token') }
  if (basic !== 'USER_INFO' && !own.text('basic.auth.user.info')) return undefined
  const [, user, password] = /^([^:]*):(.*)$/s.exec(needed('basic.auth.user.info')) ?? []
  if (user === undefined) throw new ConfigError('basic.auth.user.info must be USER:PASSWORD.')
  return { user, password: password! }
}

/** Confluent Cloud needs these with a token. */
function headersOf(own: ClientProperties): Record<string, string> {
  const keys = {
    'target-sr-cluster': 'bearer.auth.logical.cluster',
    'confluent-identity-pool-id': 'bearer.auth.identity.pool.id',
  }
  return Object.fromEntries(
    Object.entries(keys).flatMap(([header, key]) => (own.text(key) ? [[header, own.text(key)!]] : [])),
  )
}
