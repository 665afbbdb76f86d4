/** Finds out from Java's settings where the tokens for OAUTHBEARER come from: an identity provider, a file, or the client itself. */
import { readFile } from 'node:fs/promises'

import { ConfigError } from '../../common/properties/config-error.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Environment } from '../../common/properties/config-providers.ts'
import { decodeText } from '../../common/runtime/text-file.ts'
import type { BearerLogin } from '../../common/security/log-in.ts'
import { ClientProperties } from '../properties.ts'
import { tokensFrom } from './token-endpoint.ts'

type JaasOptions = ReadonlyMap<string, string>
type Tokens = () => string | Promise<string>

const ENDPOINT = 'sasl.oauthbearer.token.endpoint.url'
const OF_KAFKA = 'org.apache.kafka.common.security.oauthbearer.'
/** RFC 6750, section 2.1 */
const BEARER_TOKEN = /^[\w.~+/-]+=*$/

/** The result is called for each login. Rejects with a ConfigError. */
export async function bearerLoginOf(
  properties: ClientProperties,
  options: JaasOptions,
  environment: Environment,
): Promise<() => Promise<BearerLogin>> {
  refuseJavaCode(properties)
  const url = urlOf(properties)
  let tokens: Tokens
  if (url === undefined) tokens = unsecuredTokens(options)
  else if (url.protocol === 'file:') tokens = () => tokenInFile(url)
  else tokens = await providerTokens(url, properties, options, environment)
  const extensions = Object.fromEntries(withPrefix(options, url ? 'extension_' : 'unsecuredLoginExtension_'))
  return async () => {
    const token = await tokens()
    if (!BEARER_TOKEN.test(token))
      throw new KafkaError(
        'SASL_AUTHENTICATION_FAILED',
        `${ENDPOINT} has returned something that is not a token.`,
      )
    return { mechanism: 'OAUTHBEARER', token, extensions }
  }
}

function refuseJavaCode(properties: ClientProperties): void {
  const advice = `Let a program write the token into a file, and set ${ENDPOINT}=file:/PATH.`
  for (const key of ['sasl.login.callback.handler.class', 'sasl.oauthbearer.jwt.retriever.class']) {
    const name = properties.text(key)
    if (name && (!name.startsWith(OF_KAFKA) || name.endsWith('JwtBearerJwtRetriever')))
      throw new ConfigError(`${key}=${name} is Java code, which this client cannot run. ${advice}`)
  }
  for (const key of ['sasl.oauthbearer.assertion.file', 'sasl.oauthbearer.assertion.private.key.file'])
    if (properties.text(key))
      throw new ConfigError(`This client cannot ask for tokens with ${key}. ${advice}`)
}

function urlOf(properties: ClientProperties): URL | undefined {
  const text = properties.text(ENDPOINT)
  if (!text) return undefined
  const url = URL.parse(text)
  if (url === null || !['https:', 'http:', 'file:'].includes(url.protocol))
    throw new ConfigError(`${ENDPOINT} must begin with https:, http: or file:`)
  return url
}

/** The file is read for each login, because another program renews it. */
async function tokenInFile(url: URL): Promise<string> {
  try {
    return decodeText(await readFile(url), url.href).trim()
  } catch (error) {
    throw new KafkaError(
      'SASL_AUTHENTICATION_FAILED',
      `The file of ${ENDPOINT} cannot be read: ${(error as Error).message}`,
    )
  }
}

async function providerTokens(
  url: URL,
  properties: ClientProperties,
  options: JaasOptions,
  environment: Environment,
): Promise<Tokens> {
  const credential = (option: string, key: string): string => {
    const value = properties.text(key) || options.get(option)
    if (!value) throw new ConfigError(`${ENDPOINT} needs ${key}, or ${option} in sasl.jaas.config.`)
    return properties.boolean('sasl.oauthbearer.header.urlencode') ? encodeURIComponent(value) : value
  }
  const clientId = credential('clientId', 'sasl.oauthbearer.client.credentials.client.id')
  const clientSecret = credential('clientSecret', 'sasl.oauthbearer.client.credentials.client.secret')
  return tokensFrom({
    url,
    clientId,
    clientSecret,
    scope: properties.text('sasl.oauthbearer.scope') || options.get('scope'),
    // As in Java, the identity provider has its own `ssl.*` settings among the options of the login module.
    tls:
      url.protocol === 'https:'
        ? await (await import('../tls-properties.ts')).tlsOf(new ClientProperties(options), environment)
        : undefined,
    timeoutMs: properties.integer('sasl.login.read.timeout.ms', 1),
  })
}

/** Tokens without a signature, which only test set-ups of Apache Kafka accept (KIP-255). */
function unsecuredTokens(options: JaasOptions): Tokens {
  const claimsOf = <Value>(kind: string, valueOf: (text: string) => Value): [string, Value][] =>
    withPrefix(options, `unsecuredLogin${kind}Claim_`).map(([name, text]) => [name, valueOf(text)])
  const claims = Object.fromEntries<unknown>([
    ...claimsOf('String', String),
    ...claimsOf('Number', Number),
    // The first character of a list is its separator.
    ...claimsOf('List', (text) => (text.length < 2 ? [] : text.slice(1).split(text[0]!))),
  ])
  if (!claims[options.get('unsecuredLoginPrincipalClaimName') ?? 'sub'])
    throw new ConfigError(
      `OAUTHBEARER needs ${ENDPOINT}. For an unsecured token, write unsecuredLoginStringClaim_sub="NAME" into sasl.jaas.config.`,
    )
  const lifetimeSeconds = new ClientProperties(options).integer('unsecuredLoginLifetimeSeconds', 1) ?? 3600
  return () => {
    const iat = Math.floor(Date.now() / 1000)
    const parts = [{ alg: 'none' }, { ...claims, iat, exp: iat + lifetimeSeconds }]
    return parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`).join('')
  }
}

function withPrefix(options: JaasOptions, prefix: string): [string, string][] {
  return [...options]
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, value]) => [name.slice(prefix.length), value])
}
