/** A real OpenID provider (the package oidc-provider), with people whose groups a test can change. Its login asks only for a name. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import http, { type RequestListener } from 'node:http'
import https from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

import { Provider } from 'oidc-provider'

export const UI_CLIENT = { id: 'kafka-ui', secret: 'secret-of-the-web-ui' }
const LOGIN_PAGE =
  '<!doctype html><html lang="en"><title>Provider</title><form method="post"><input name="name" aria-label="Name"></form>'

export interface ProviderOptions {
  readonly callbackUrl: string
  /** The name in the issuer's URL. */
  readonly name: string
  readonly tls?: { readonly key: string; readonly cert: string }
}

export class TestProvider {
  /** The groups of each person. NAME has the verified address NAME@example.com. */
  readonly people = new Map<string, readonly string[]>()
  /** Each ID token and refresh token that it has issued. */
  readonly tokens: string[] = []
  lifetimeSeconds = 3600
  isDown = false
  readonly #options: ProviderOptions
  readonly #server: http.Server
  #answer: RequestListener = () => {}

  private constructor(options: ProviderOptions) {
    this.#options = options
    this.#server = options.tls ? https.createServer(options.tls) : http.createServer()
    this.#server.on('request', (request, response) =>
      this.isDown ? response.writeHead(503).end() : this.#answer(request, response),
    )
  }

  static async start(options: ProviderOptions): Promise<TestProvider> {
    const provider = new TestProvider(options)
    await once(provider.#server.listen(0, '127.0.0.1'), 'listening')
    provider.rotateKey()
    return provider
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  get issuer(): string {
    return `${this.#options.tls ? 'https' : 'http'}://${this.#options.name}:${this.port}`
  }

  /** Signs with a new key from now on, and withdraws the old one. */
  rotateKey(): void {
    const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })
    const provider = new Provider(this.issuer, {
      jwks: { keys: [key] },
      cookies: { keys: ['key of the cookies'] },
      clients: [
        {
          client_id: UI_CLIENT.id,
          client_secret: UI_CLIENT.secret,
          redirect_uris: [this.#options.callbackUrl],
          grant_types: ['authorization_code', 'refresh_token'],
        },
      ],
      claims: { email: ['email', 'email_verified'], groups: ['groups'] },
      conformIdTokenClaims: false,
      features: { devInteractions: { enabled: false } },
      issueRefreshToken: () => true,
      rotateRefreshToken: true,
      ttl: {
        IdToken: () => this.lifetimeSeconds,
        ...Object.fromEntries(
          ['AccessToken', 'RefreshToken', 'Session', 'Grant', 'Interaction'].map((kind) => [kind, 3600]),
        ),
      },
      findAccount: (_, sub) => {
        const groups = this.people.get(sub)
        const claims = { sub, email: `${sub}@example.com`, email_verified: true, groups }
        return groups && { accountId: sub, claims: () => claims }
      },
    })
    provider.on('grant.success', ({ body }) => {
      const { id_token, refresh_token } = body as Record<string, string>
      this.tokens.push(id_token!, refresh_token!)
    })
    const callback = provider.callback()
    this.#answer = (request, response) =>
      void (request.url!.startsWith('/interaction/')
        ? logIn(provider, request, response)
        : callback(request, response))
  }

  stop(): void {
    this.#server.close().closeAllConnections()
  }
}

async function logIn(provider: Provider, ...[request, response]: Parameters<RequestListener>): Promise<void> {
  if (request.method === 'GET') return void response.setHeader('content-type', 'text/html').end(LOGIN_PAGE)
  const accountId = new URLSearchParams(await text(request)).get('name')!
  const grant = new provider.Grant({ accountId, clientId: UI_CLIENT.id })
  grant.addOIDCScope('openid email groups')
  const result = { login: { accountId }, consent: { grantId: await grant.save() } }
  await provider.interactionFinished(request, response, result)
}
