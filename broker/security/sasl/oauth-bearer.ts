/**
 * OAUTHBEARER (RFC 7628): the client sends a JSON Web Token that its identity provider has signed. The provider's
 * public keys come only from the configured URL, whatever the token's header says.
 */
import { createReadStream } from 'node:fs'
import {
  createLocalJWKSet,
  decodeJwt,
  errors,
  type JSONWebKeySet,
  type JWTPayload,
  jwtVerify,
  type JWTVerifyGetKey,
} from 'jose'
import { readBody } from '../../../common/http/body.ts'
import { call } from '../../../common/http/call.ts'
import { agentFor, type ProxySettings } from '../../../common/http/proxy.ts'
import { shortened } from '../../../common/protocol/errors.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import { repeat } from '../../../common/runtime/repeat.ts'
import { decodeText } from '../../../common/runtime/text-file.ts'
import { claimsText, namesIn } from '../../../common/security/token-names.ts'
import { type Files, replaceFile } from '../../storage/files.ts'
import type { Identity } from '../access.ts'
import { isSafeUrl, ISSUERS_SETTING, type Issuer } from './issuers.ts'
import {
  checkAuthorizationId,
  LoginError,
  LoginUnavailableError,
  type Proof,
  type Step,
} from './mechanism.ts'
import type { WhyTaken } from './taken-names.ts'
import { unescapeName } from '../../../common/security/scram.ts'

/** Only asymmetric algorithms: with any other, the published key would be enough to sign. */
const ALGORITHMS = [
  ...['RS', 'PS', 'ES'].flatMap((kind) => [256, 384, 512].map((bits) => `${kind}${bits}`)),
  'EdDSA',
  'Ed25519',
]
/** The client that has asked for a token, in OpenID Connect, RFC 9068, Okta's access tokens, and those of Entra's version 1. */
const CLIENT_CLAIMS = ['azp', 'client_id', 'cid', 'appid']
const MAX_ATTRIBUTES = 100
/** Anybody can send a token with an unknown key, so such tokens cause at most one fetch in this time. */
const FETCH_PAUSE_MS = 10_000
const FETCH_TIMEOUT_MS = 5000
const MAX_JWKS_BYTES = 1024 * 1024

export interface TokenRules {
  readonly keyOf: JWTVerifyGetKey
  readonly issuer: string | null
  readonly audiences: readonly string[]
  /** The claim that contains the user's name. */
  readonly userClaim: string
  readonly clockSkewSeconds: number
  readonly clock: Clock
  readonly whyTaken?: WhyTaken
}

export interface IssuersRules extends Pick<TokenRules, 'clockSkewSeconds' | 'clock' | 'whyTaken'> {
  readonly issuers: readonly (Issuer & Pick<TokenRules, 'keyOf'>)[]
  /** The audiences that are clients with which people log in, each after its issuer's prefix. */
  readonly loginClients: readonly string[]
  /** Whether an ACL names the user or one of the teams. */
  readonly isKnown: (identity: Identity) => boolean
}

/** For one issuer, whose names have no prefix. */
export function oauthBearer(rules: TokenRules): Step {
  const { userClaim } = rules
  return stepOf(async (token) => {
    const claims = await verify(token, rules)
    const user = claims[userClaim]
    if (typeof user !== 'string' || user.trim() === '')
      throw new LoginError(`the token has no user name in the claim ${userClaim}`)
    if (claims.aud !== undefined && rules.audiences.length === 0)
      throw new LoginError(
        'the token has the claim aud, but sasl.oauthbearer.expected.audience is not set',
        user,
      )
    refuseTaken(user, rules.whyTaken)
    return proofOf({ user, provenBy: 'oauth', isBroker: false }, claims, rules)
  })
}

/** The token's claim `iss` selects one issuer, and only that issuer's keys can verify it. */
export function oauthBearerOfIssuers({
  issuers,
  loginClients,
  isKnown,
  whyTaken,
  ...timing
}: IssuersRules): Step {
  return stepOf(async (token) => {
    const { iss, aud } = unverified(token)
    const entry = issuers.find(({ issuer }) => issuer === iss)
    if (entry === undefined) {
      const given = shortened(JSON.stringify(iss) ?? 'missing')
      throw new LoginError(`the token's claim iss is ${given}, which is not in ${ISSUERS_SETTING}`)
    }
    const { userClaim = 'sub', prefix } = entry
    const audiences = aud === undefined && entry.audiences.includes('') ? [] : entry.audiences
    const claims = await verify(token, { ...entry, ...timing, userClaim, audiences })
    const isLoginClient = (id: unknown): boolean => loginClients.includes(prefix + String(id))
    const matching = [aud].flat().filter((one) => one !== undefined && audiences.includes(one))
    const isOfLogin = matching.length > 0 && matching.every(isLoginClient)
    if (isOfLogin) checkClient(claims, isLoginClient)
    const names = namesIn(claims, entry, isOfLogin)
    if (typeof names === 'string') throw new LoginError(names)
    const isOwn = (name: string): boolean =>
      prefix !== '' || !issuers.some((other) => other !== entry && name.startsWith(other.prefix))
    const { user } = names
    if (!isOwn(user)) throw new LoginError("the user's name has the prefix of another issuer", user)
    if (prefix === '') refuseTaken(user, whyTaken)
    const identity: Identity = { user, teams: names.teams.filter(isOwn), provenBy: 'oauth', isBroker: false }
    // Some issuers give anybody a token for any audience. The ACLs of `User:*` are not meant for them.
    if (!isKnown(identity))
      throw new LoginError(`no ACL names User:${user} or a team. ${claimsText(claims, names, entry)}`, user)
    return proofOf(identity, claims, timing)
  })
}

function refuseTaken(user: string, whyTaken: WhyTaken | undefined): void {
  const why = whyTaken?.(user)
  if (why !== undefined) throw new LoginError(why, user)
}

/** A provider may put a client's id into `aud` of tokens for other applications. Keycloak does so by default. */
function checkClient(claims: JWTPayload, isLoginClient: (id: unknown) => boolean): void {
  const claim = CLIENT_CLAIMS.find((name) => claims[name] !== undefined)
  if (claim === undefined || isLoginClient(claims[claim])) return
  throw new LoginError(
    `the token was issued to the application ${shortened(JSON.stringify(claims[claim]))} (claim ${claim}), and is not meant for Kafka. ` +
      "A workload's token needs the audience of oauth in cluster.yaml in its claim aud",
  )
}

function stepOf(prove: (token: string) => Promise<Proof>): Step {
  return async (message) => {
    const [first = '', ...attributes] = message.toString().split('\x01', MAX_ATTRIBUTES)
    const header = /^[ny],(?:a=([^,]*))?,$/.exec(first)
    const auth = attributes.find((attribute) => attribute.startsWith('auth='))
    const token = /^auth=Bearer +(\S+)$/i.exec(auth ?? '')?.[1]
    if (header === null || token === undefined) throw new LoginError('this is not a message of OAUTHBEARER')
    const proof = await prove(token)
    const { user, teams } = proof.identity
    const id = unescapeName(header[1] ?? '')
    // Some clients repeat the token's `sub` here. They do not know the prefix.
    if (teams === undefined || id !== unverified(token).sub) checkAuthorizationId(id, user)
    return { reply: Buffer.alloc(0), proof }
  }
}

function proofOf(
  identity: Identity,
  { exp }: JWTPayload,
  { clockSkewSeconds, clock }: Pick<TokenRules, 'clockSkewSeconds' | 'clock'>,
): Proof {
  const expiresAtMs = (exp! + clockSkewSeconds) * 1000
  const expired = expiredAt(exp)
  return { identity, expiresAtMs, whyRevoked: () => (clock.now() < expiresAtMs ? undefined : expired) }
}

function unverified(token: string): JWTPayload {
  try {
    return decodeJwt(token)
  } catch (error) {
    throw new LoginError(whyNotSigned(error))
  }
}

async function verify(token: string, rules: TokenRules): Promise<JWTPayload> {
  const { keyOf, issuer, audiences, clockSkewSeconds, clock } = rules
  try {
    const { payload } = await jwtVerify(token, keyOf, {
      algorithms: ALGORITHMS,
      requiredClaims: ['exp'],
      clockTolerance: clockSkewSeconds,
      currentDate: new Date(clock.now()),
      ...(issuer !== null && { issuer }),
      ...(audiences.length > 0 && { audience: [...audiences] }),
    })
    return payload
  } catch (error) {
    if (error instanceof LoginUnavailableError) throw error
    if (!(error instanceof errors.JWTExpired || error instanceof errors.JWTClaimValidationFailed))
      throw new LoginError(whyNotSigned(error))
    const user = error.payload[rules.userClaim]
    throw new LoginError(
      whyWrong(error.claim, error.payload, rules),
      typeof user === 'string' ? user : undefined,
    )
  }
}

function whyNotSigned(error: unknown): string {
  if (error instanceof errors.JOSEAlgNotAllowed) return 'the token is not signed with an asymmetric key'
  if (error instanceof errors.JWKSNoMatchingKey) return "the token's key is not in the JWKS"
  if (error instanceof errors.JWKSMultipleMatchingKeys)
    return 'several keys of the JWKS match the kid of the token'
  if (error instanceof errors.JWSSignatureVerificationFailed) return "the token's signature is wrong"
  if (error instanceof errors.JOSEError) return 'the token is not a signed JSON Web Token'
  return "the token's key in the JWKS is damaged or too short"
}

/** The signature is right at this point, so the claims are the provider's words. */
function whyWrong(claim: string, claims: JWTPayload, { issuer, audiences }: TokenRules): string {
  const value = claims[claim]
  if (value === undefined) return `the token lacks the claim ${claim}`
  if (claim === 'exp' && typeof value === 'number') return expiredAt(value)
  if (claim === 'nbf' && typeof value === 'number')
    return `the token is not valid before ${timeOf(value)} (claim nbf)`
  const expected =
    { iss: issuer, aud: audiences.map((one) => one || 'absent').join(' or ') }[claim] ?? 'a number'
  return `the token's claim ${claim} is ${JSON.stringify(value)}, but must be ${expected}`
}

function expiredAt(seconds = 0): string {
  return `the token expired at ${timeOf(seconds)} (claim exp)`
}

function timeOf(seconds: number): string {
  return new Date(seconds * 1000).toJSON()
}

export interface KeySource {
  readonly url: URL
  /** `url` is that of an issuer, whose OpenID configuration names the keys. */
  readonly discovers?: boolean
  readonly proxy?: ProxySettings | undefined
  readonly clock: Clock
  /** Ends the fetching. */
  readonly signal: AbortSignal
}

export interface ProviderKeysOptions extends KeySource {
  /** The setting of `sasl.oauthbearer` that has `url`. */
  readonly setting?: 'issuers'
  /** Where the last keys are kept, for a start while the provider does not answer. */
  readonly copy?: { readonly files: Files; readonly path: string } | undefined
  readonly refreshMs: number
  readonly logger: Logger
}

/** The public keys of an identity provider (its JWKS). While the provider does not answer, the last keys stay valid. */
export class ProviderKeys {
  readonly #options: ProviderKeysOptions
  #keys: JWTVerifyGetKey = createLocalJWKSet({ keys: [] })
  /** Why the last fetch has failed. */
  #failure: string | undefined
  #copied: Buffer | undefined
  #fetching: Promise<void> | undefined
  #pausedUntilMs = -Infinity

  constructor(options: ProviderKeysOptions) {
    const { clock, refreshMs, signal } = options
    this.#options = options
    void this.#fetch()
    signal.addEventListener(
      'abort',
      repeat(
        clock,
        () => Math.max(refreshMs, FETCH_PAUSE_MS),
        () => this.#fetch(),
      ),
    )
  }

  readonly keyOf: JWTVerifyGetKey = async (header, token) => {
    try {
      return await this.#keys(header, token)
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey)) throw error
    }
    const nowMs = this.#options.clock.monotonicMs()
    if (this.#fetching === undefined && nowMs >= this.#pausedUntilMs) {
      this.#pausedUntilMs = nowMs + FETCH_PAUSE_MS
      void this.#fetch()
    }
    await this.#fetching
    try {
      return await this.#keys(header, token)
    } catch (error) {
      if (this.#failure === undefined) throw error
      throw new LoginUnavailableError(`cannot fetch the JWKS: ${this.#failure}`)
    }
  }

  #fetch(): Promise<void> {
    this.#fetching ??= this.#load().finally(() => (this.#fetching = undefined))
    return this.#fetching
  }

  async #load(): Promise<void> {
    const { url, logger, signal, setting = 'jwks.endpoint.url' } = this.#options
    try {
      const { keys, bytes } = await fetchKeys(this.#options)
      this.#keys = keys
      this.#failure = undefined
      await this.#writeCopy(bytes)
    } catch (error) {
      if (this.#copied === undefined) this.#readCopy()
      const { message, code } = error as NodeJS.ErrnoException
      this.#failure = message || String(code)
      // The rest of a URL may contain secrets.
      const fields = { url: `${url.protocol}//${url.host}${url.pathname}`, reason: this.#failure }
      if (!signal.aborted) logger.warn(fields, `cannot fetch the keys at sasl.oauthbearer.${setting}`)
    }
  }

  async #writeCopy(bytes: Buffer): Promise<void> {
    const { copy, logger, signal } = this.#options
    if (copy === undefined || signal.aborted || this.#copied?.equals(bytes)) return
    this.#copied = bytes
    await replaceFile(copy.files, copy.path, decodeText(bytes, copy.path)).catch((error: unknown) =>
      logger.warn({ path: copy.path, error }, "cannot keep a copy of the identity provider's keys"),
    )
  }

  #readCopy(): void {
    const { copy } = this.#options
    try {
      this.#copied = copy?.files.readFile(copy.path)
      if (this.#copied !== undefined) this.#keys = parseKeys(this.#copied)
    } catch {
      // The failure of the fetch is in the log.
    }
  }
}

export async function fetchKeys(source: KeySource): Promise<{ keys: JWTVerifyGetKey; bytes: Buffer }> {
  const bytes = await download(source.discovers ? await discover(source) : source.url, source)
  return { keys: parseKeys(bytes), bytes }
}

function parseKeys(bytes: Buffer): JWTVerifyGetKey {
  const text = decodeText(bytes, 'the content')
  try {
    return createLocalJWKSet(JSON.parse(text) as JSONWebKeySet)
  } catch {
    throw new Error('the content is not a JSON Web Key Set')
  }
}

async function discover(options: KeySource): Promise<URL> {
  const address = new URL(`${options.url.href.replace(/\/$/, '')}/.well-known/openid-configuration`)
  const text = decodeText(await download(address, options), 'the OpenID configuration')
  try {
    const { jwks_uri: found } = JSON.parse(text) as { jwks_uri: string }
    if (isSafeUrl(found)) return new URL(found)
  } catch {
    // The parser's message would quote the text.
  }
  throw new Error('the OpenID configuration has no https:// URL in jwks_uri; set jwksUrl')
}

async function download(url: URL, { clock, signal, proxy }: KeySource): Promise<Buffer> {
  if (url.protocol === 'file:')
    return readBody(
      createReadStream(url, { signal: AbortSignal.any([signal, AbortSignal.timeout(FETCH_TIMEOUT_MS)]) }),
      MAX_JWKS_BYTES,
    )
  const headers = { accept: 'application/json, application/jwk-set+json', 'user-agent': 'brokerkit' }
  const bounds = { timeoutMs: FETCH_TIMEOUT_MS, maxBytes: MAX_JWKS_BYTES, clock, signal }
  const { status, body } = await call(url, { headers, agent: agentFor(url, proxy), ...bounds })
  if (status !== 200) throw new Error(`HTTP status ${status}`)
  return body
}
