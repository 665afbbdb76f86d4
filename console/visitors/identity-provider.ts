/** The console's side of OpenID Connect: the code flow with PKCE, and the renewal of ID tokens. */
import type * as Library from 'openid-client'

import { call } from '../../common/http/call.ts'
import { agentFor, type ProxySettings } from '../../common/http/proxy.ts'
import { shortened } from '../../common/protocol/errors.ts'
import type { Grant } from '../../common/security/fresh-token.ts'
import { Refusal } from '../http/handler.ts'
import type { SignOnSettings } from '../settings.ts'

const TIMEOUT_MS = 5000
const MAX_ANSWER_BYTES = 1024 * 1024
/** Anybody can begin a login. That must not cause a request to the provider each time. */
const [METADATA_MS, FAILURE_MS] = [300_000, 2000]

/** What the browser keeps while the visitor is at the provider. */
export interface Challenge {
  readonly state: string
  readonly nonce: string
  readonly verifier: string
}

/** `token` is the ID token. */
export interface SignedOn extends Grant {
  readonly claims: Readonly<Record<string, unknown>>
  readonly refreshToken: string | undefined
}

export interface ProviderOptions extends SignOnSettings {
  /** Undefined for a public client. */
  readonly clientSecret: string | undefined
  readonly callbackUrl: string
  readonly proxy: ProxySettings | undefined
}

/** Its methods reject with a Refusal: `login` if the provider has refused, and `kafka` if it has failed. */
export class IdentityProvider {
  readonly #options: ProviderOptions
  #metadata: { readonly value: Promise<Library.ServerMetadata>; untilMs: number } | undefined

  constructor(options: ProviderOptions) {
    this.#options = options
  }

  /** Returns where the browser must go. */
  begin(): Promise<{ url: string; challenge: Challenge }> {
    return this.#ask(async (library, config) => {
      const { callbackUrl, scope } = this.#options
      const [state, nonce] = [library.randomState(), library.randomNonce()]
      const verifier = library.randomPKCECodeVerifier()
      const { href } = library.buildAuthorizationUrl(config, {
        redirect_uri: callbackUrl,
        scope: [...new Set(['openid', ...scope.split(' ')])].join(' ').trim(),
        code_challenge: await library.calculatePKCECodeChallenge(verifier),
        code_challenge_method: 'S256',
        state,
        nonce,
      })
      return { url: href, challenge: { state, nonce, verifier } }
    })
  }

  /** `query` is that of the callback. */
  finish(query: string, { state, nonce, verifier }: Challenge): Promise<SignedOn> {
    return this.#ask(async (library, config) => {
      const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier }
      const url = new URL(this.#options.callbackUrl + query)
      return signedOnBy(await library.authorizationCodeGrant(config, url, checks))!
    })
  }

  /** Resolves with undefined if the provider gives no new ID token. */
  renew(refreshToken: string): Promise<SignedOn | undefined> {
    return this.#ask(async (library, config) => {
      const renewed = signedOnBy(await library.refreshTokenGrant(config, refreshToken))
      return renewed && { ...renewed, refreshToken: renewed.refreshToken ?? refreshToken }
    })
  }

  /** Undefined if the provider has no such page, or does not answer. */
  logOutUrl(): Promise<string | undefined> {
    return this.#ask(async (library, config) => library.buildEndSessionUrl(config).href).catch(
      () => undefined,
    )
  }

  async #ask<T>(work: (library: typeof Library, config: Library.Configuration) => Promise<T>): Promise<T> {
    const library = await import('openid-client')
    const { clientId, clientSecret } = this.#options
    try {
      const metadata = await this.#discover(library)
      const takesForm = metadata.token_endpoint_auth_methods_supported?.includes('client_secret_post')
      const login = clientSecret && (takesForm ? library.ClientSecretPost : library.ClientSecretBasic)
      // A new configuration fetches the keys again, so a new key works at once.
      const config = new library.Configuration(
        metadata,
        clientId,
        {},
        login ? login(clientSecret) : library.None(),
      )
      config[library.customFetch] = this.#fetch
      // While no broker answers, only the console checks the signature.
      for (const enable of [library.enableNonRepudiationChecks, ...this.#plainHttp(library)]) enable(config)
      return await work(library, config)
    } catch (error) {
      throw this.#refusalOf(error)
    }
  }

  #discover(library: typeof Library): Promise<Library.ServerMetadata> {
    if (this.#metadata !== undefined && performance.now() < this.#metadata.untilMs)
      return this.#metadata.value
    const { issuer, clientId } = this.#options
    const how = { [library.customFetch]: this.#fetch, execute: this.#plainHttp(library) }
    const value = library
      .discovery(new URL(issuer), clientId, undefined, undefined, how)
      .then((config) => config.serverMetadata())
    const entry = { value, untilMs: performance.now() + METADATA_MS }
    value.catch(() => (entry.untilMs = performance.now() + FAILURE_MS))
    return (this.#metadata = entry).value
  }

  /** cluster.yaml allows that only on loopback. */
  #plainHttp(library: typeof Library): ((config: Library.Configuration) => void)[] {
    return this.#options.issuer.startsWith('http:') ? [library.allowInsecureRequests] : []
  }

  readonly #fetch: Library.CustomFetch = async (url, { method, headers, body }) => {
    const reply = await call(url, {
      method,
      headers,
      body: body instanceof URLSearchParams ? body.toString() : undefined,
      agent: agentFor(url, this.#options.proxy),
      timeoutMs: TIMEOUT_MS,
      maxBytes: MAX_ANSWER_BYTES,
    })
    if (reply.status >= 500 || reply.status === 429) throw new Error(`HTTP status ${reply.status}`)
    const type = { 'content-type': reply.headers['content-type'] ?? '' }
    return new Response(reply.body.toString(), { status: reply.status, headers: type })
  }

  /** The library's errors carry whole responses, with tokens. Only their messages are passed on. */
  #refusalOf(error: unknown): Refusal {
    const { issuer, clientId } = this.#options
    const { error: code, error_description: description, cause } = error as Record<string, unknown>
    if (typeof code !== 'string') {
      const reason = shortened((cause instanceof Error ? cause : (error as Error)).message)
      return new Refusal('kafka', `The login at ${issuer} has failed: ${reason}.`)
    }
    const reason = shortened([code, description].filter((text) => typeof text === 'string').join(': '))
    const advice = /^(invalid|unauthorized)_client$/.test(code)
      ? ` Check the client ${clientId} there, and set its secret: npm run provision -- sso-secret`
      : ''
    return new Refusal('login', `The identity provider has refused the login (${reason}).${advice}`)
  }
}

function signedOnBy(
  tokens: Library.TokenEndpointResponse & Library.TokenEndpointResponseHelpers,
): SignedOn | undefined {
  const [token, claims] = [tokens.id_token, tokens.claims()]
  if (token === undefined || claims === undefined) return undefined
  return { token, claims, refreshToken: tokens.refresh_token, lifetimeMs: claims.exp * 1000 - Date.now() }
}
