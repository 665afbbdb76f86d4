/** Values of the Authorization header: basic, and tokens by OAuth2's client credentials (RFC 6749, 4.4). */
import type { CommonSettings } from './common-settings.ts'
import type { HttpClient } from './http-client.ts'
import { type Headers, isHeaderValue } from './templates.ts'

export interface TokenServer {
  readonly url: string
  readonly mode: 'header' | 'url'
  readonly property: string
  readonly headers?: Headers
}

export interface Token {
  readonly authorization: string
  /** By `performance.now`. Set it to 0 if the destination refuses the token. */
  renewAtMs: number
}

export function basic(user: string, password = ''): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
}

/** The function returns a valid token. Callers at the same time share one request. */
export function tokensFrom(
  server: TokenServer,
  settings: CommonSettings,
  client: HttpClient,
): () => Promise<Token> {
  let token: Token | undefined
  let asking: Promise<Token> | undefined
  return async () => {
    if (token === undefined || performance.now() >= token.renewAtMs) {
      asking ??= newToken(server, settings, client).finally(() => (asking = undefined))
      token = await asking
    }
    return token
  }
}

async function newToken(
  { url, mode, property, headers }: TokenServer,
  settings: CommonSettings,
  client: HttpClient,
): Promise<Token> {
  const {
    'oauth2.client.id': id = '',
    'oauth2.client.secret': secret = '',
    'oauth2.client.scope': scope,
  } = settings
  const form = new URLSearchParams({
    grant_type: 'client_credentials',
    ...(scope && { scope }),
    ...(mode === 'url' && { client_id: id, client_secret: secret }),
  })
  const { status, text, summary } = await client.send({
    method: 'POST',
    url,
    headers: {
      accept: 'application/json',
      'content-type': 'application/x-www-form-urlencoded',
      ...(mode === 'header' && { authorization: basic(id, secret) }),
      ...headers,
    },
    body: Buffer.from(form.toString()),
  })
  if (status >= 300)
    throw new Error(
      `The login failed: ${summary} Check that server, oauth2.client.id, oauth2.client.secret and oauth2.client.scope.`,
    )
  const { [property]: token, expires_in: seconds } = fieldsOf(text)
  if (typeof token !== 'string' || !isHeaderValue(token))
    throw new Error(
      `The login failed: ${summary} Its answer is not JSON with the field ${property}. Check the address for tokens.`,
    )
  return {
    authorization: `Bearer ${token}`,
    renewAtMs: performance.now() + 0.9 * 1000 * (Number(seconds) || Infinity),
  }
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(text) as object) }
  } catch {
    return {}
  }
}
