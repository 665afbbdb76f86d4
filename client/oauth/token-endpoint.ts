/** Gets tokens from an identity provider with a client's id and secret (RFC 6749, section 4.4). */
import type { ConnectionOptions } from 'node:tls'

import { call, type Reply } from '../../common/http/call.ts'
import { KafkaError, shortened } from '../../common/protocol/errors.ts'
import { freshTokens, type Grant } from '../../common/security/fresh-token.ts'
import { claimsOf } from '../../common/security/token-names.ts'

export interface TokenEndpoint {
  readonly url: URL
  readonly clientId: string
  readonly clientSecret: string
  readonly scope?: string | undefined
  readonly tls?: ConnectionOptions | undefined
  /** The time for one request. */
  readonly timeoutMs?: number | undefined
}

/** Less than the time for connecting to a broker, so that a silent provider gets the blame. */
const TIMEOUT_MS = 8000
const MAX_RESPONSE_BYTES = 1024 * 1024

/**
 * Returns a function that gives a valid token. Without one, it rejects with a retriable
 * KafkaError while the provider cannot be reached, and with SASL_AUTHENTICATION_FAILED if the provider refuses.
 */
export function tokensFrom(endpoint: TokenEndpoint): () => Promise<string> {
  return freshTokens(() => askFor(endpoint))
}

async function askFor(endpoint: TokenEndpoint): Promise<Grant> {
  // The rest of the URL may have secrets.
  const provider = `The identity provider at ${endpoint.url.origin}${endpoint.url.pathname}`
  const { status, body } = await post(endpoint).catch((error: NodeJS.ErrnoException) => {
    if (/CERT|UNABLE_TO_/.test(error.code ?? ''))
      throw new KafkaError(
        'SASL_AUTHENTICATION_FAILED',
        `${provider} is not trusted (${error.code}). Write ssl.truststore.location="FILE" into sasl.jaas.config.`,
      )
    throw new KafkaError(
      'NETWORK_EXCEPTION',
      `${provider} cannot be reached: ${error.message || error.code}.`,
    )
  })
  const fields = objectIn(body)
  const token = fields['access_token'] ?? fields['id_token']
  if (status === 200 && typeof token === 'string') return { token, lifetimeMs: lifetimeOf(token, fields) }
  if (status >= 500 || status === 429)
    throw new KafkaError('NETWORK_EXCEPTION', `${provider} answered with HTTP status ${status}.`)
  const reason = [`HTTP status ${status}`, fields['error'], fields['error_description']].filter(
    (part) => typeof part === 'string',
  )
  throw new KafkaError(
    'SASL_AUTHENTICATION_FAILED',
    `${provider} gave no token: ${shortened(reason.join(', '))}. Check the URL, the client's id and secret, and the scope.`,
  )
}

function post({
  url,
  clientId,
  clientSecret,
  scope,
  tls,
  timeoutMs = TIMEOUT_MS,
}: TokenEndpoint): Promise<Reply> {
  return call(url, {
    ...tls,
    auth: `${clientId}:${clientSecret}`,
    headers: { accept: 'application/json', 'content-type': 'application/x-www-form-urlencoded' },
    body: new URLSearchParams({ grant_type: 'client_credentials', ...(scope && { scope }) }).toString(),
    timeoutMs,
    maxBytes: MAX_RESPONSE_BYTES,
  })
}

/** A token whose lifetime is not known is used only once. */
function lifetimeOf(token: string, fields: Readonly<Record<string, unknown>>): number {
  const { exp } = claimsOf(token)
  const lifetimeMs = typeof exp === 'number' ? exp * 1000 - Date.now() : Number(fields['expires_in']) * 1000
  return lifetimeMs > 0 ? lifetimeMs : 0
}

function objectIn(json: Buffer): Record<string, unknown> {
  try {
    return { ...(JSON.parse(json.toString()) as object) }
  } catch {
    return {}
  }
}
