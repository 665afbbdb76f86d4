/**
 * CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken (KIP-48, KIP-373).
 * They need a client that has proven its name, but not by a token: otherwise a token could prolong itself.
 */
import type { CreateDelegationToken } from '../../common/protocol/apis/create-delegation-token.ts'
import type { DescribeDelegationToken } from '../../common/protocol/apis/describe-delegation-token.ts'
import type { ExpireDelegationToken } from '../../common/protocol/apis/expire-delegation-token.ts'
import type { RenewDelegationToken } from '../../common/protocol/apis/renew-delegation-token.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import { inTurns } from '../../common/runtime/event-loop.ts'
import type { DelegationToken } from '../metadata/security-keys.ts'
import { usersOf, type Tokens } from '../security/tokens.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { type Audit, type Changes, changes } from './support/audit-summaries.ts'
import { quorumErrors } from './support/quorum-errors.ts'
import { demand } from './support/rights.ts'

const USER = 'User'
const NO_TIME = -1
const TOKENS_PER_TURN = 200
/** The most renewers or owners that one request may name. */
const MAX_NAMED = 1_000

export const createDelegationToken: Handler<typeof CreateDelegationToken> = async (request, context) => {
  const requester = provenUser(context)
  const owner = request.ownerPrincipalName || requester
  const ownerType = request.ownerPrincipalName ? request.ownerPrincipalType : USER
  if (owner !== requester || ownerType !== USER)
    demand(context, 'createTokens', 'User', `${ownerType}:${owner}`)
  const renewers = usersAmong(request.renewers)
  if (ownerType !== USER || renewers.length < request.renewers.length)
    throw new KafkaError('INVALID_PRINCIPAL_TYPE')
  const tokens = enabledTokens(context)
  const token = await quorumErrors(() => tokens.create({ owner, requester, renewers }, request.maxLifetimeMs))
  return {
    errorCode: 0,
    ...principalsOf(token),
    issueTimestampMs: token.issuedMs,
    expiryTimestampMs: token.expiresMs,
    maxTimestampMs: token.maxMs,
    tokenId: token.id,
    hmac: tokens.hmacOf(token.id),
    throttleTimeMs: 0,
  }
}

/** The response to a change of the expiry. Only the audit log gets `tokenId`; the protocol has no such field. */
type NewExpiry = ResponseOf<typeof RenewDelegationToken> & { readonly tokenId?: string }

export const renewDelegationToken: Handler<typeof RenewDelegationToken> = (
  { hmac, renewPeriodMs },
  context,
) => changeExpiry(context, (tokens, user) => tokens.renew(hmac, user, renewPeriodMs))

export const expireDelegationToken: Handler<typeof ExpireDelegationToken> = (
  { hmac, expiryTimePeriodMs },
  context,
) => changeExpiry(context, (tokens, user) => tokens.expire(hmac, user, expiryTimePeriodMs))

async function changeExpiry(
  context: RequestContext,
  change: (tokens: Tokens, user: string) => Promise<DelegationToken>,
): Promise<NewExpiry> {
  const user = provenUser(context)
  const { id, expiresMs } = await quorumErrors(() => change(enabledTokens(context), user))
  return { errorCode: 0, expiryTimestampMs: expiresMs, throttleTimeMs: 0, tokenId: id }
}

export const describeDelegationToken: Handler<typeof DescribeDelegationToken> = async (
  { owners },
  context,
) => {
  const { access, metadata } = context
  const user = provenUser(context)
  const tokens = enabledTokens(context)
  const named = owners && new Set(usersAmong(owners))
  const isShown = (token: DelegationToken): boolean =>
    (named === null || usersOf(token).some((name) => named.has(name))) &&
    (usersOf(token).includes(user) ||
      access.has('describeTokens', 'User', `${USER}:${token.owner}`) ||
      access.has('describe', 'DelegationToken', token.id))
  const described = await inTurns([...metadata.image.tokens.values()], TOKENS_PER_TURN, (token) => {
    if (!isShown(token)) return []
    return {
      ...principalsOf(token),
      issueTimestamp: token.issuedMs,
      expiryTimestamp: token.expiresMs,
      maxTimestamp: token.maxMs,
      tokenId: token.id,
      hmac: tokens.hmacOf(token.id),
      renewers: token.renewers.map((principalName) => ({ principalType: USER, principalName })),
    }
  })
  return { errorCode: 0, tokens: described.flat(), throttleTimeMs: 0 }
}

function provenUser({ identity: { user, provenBy, teams }, session }: RequestContext): string {
  // A removed user's connection stays open for a moment. A token from that moment would not end with the user.
  const isRevoked = session.login?.proof?.whyRevoked() !== undefined
  // A token of single sign-on would outlast the user's removal at the identity provider.
  if (provenBy === 'nothing' || provenBy === 'token' || teams !== undefined || isRevoked)
    throw new KafkaError('DELEGATION_TOKEN_REQUEST_NOT_ALLOWED')
  return user
}

function enabledTokens({ security: { tokens } }: RequestContext): Tokens {
  if (!tokens.isEnabled) throw new KafkaError('DELEGATION_TOKEN_AUTH_DISABLED')
  return tokens
}

interface Principal {
  readonly principalType: string
  readonly principalName: string
}

function usersAmong(principals: readonly Principal[]): string[] {
  if (principals.length > MAX_NAMED) throw new KafkaError('POLICY_VIOLATION')
  return principals.flatMap(({ principalType, principalName }) =>
    principalType === USER ? principalName : [],
  )
}

interface TokenPrincipals extends Principal {
  readonly tokenRequesterPrincipalType: string
  readonly tokenRequesterPrincipalName: string
}

function principalsOf({ owner, requester }: Pick<DelegationToken, 'owner' | 'requester'>): TokenPrincipals {
  return {
    principalType: USER,
    principalName: owner,
    tokenRequesterPrincipalType: USER,
    tokenRequesterPrincipalName: requester,
  }
}

export const createdToken: Audit<typeof CreateDelegationToken> = ({ renewers }, response) =>
  changes([response], ({ tokenId, principalName, expiryTimestampMs }) => ({
    tokenId,
    owner: principalName,
    renewers: usersAmong(renewers),
    expiryTimestampMs,
  }))

export function changedExpiry(_request: unknown, response: NewExpiry): Changes {
  return changes([response], ({ tokenId, expiryTimestampMs }) => ({ tokenId, expiryTimestampMs }))
}

export const createDelegationTokenFailed: ErrorResponse<typeof CreateDelegationToken> = (request, error) => ({
  errorCode: error.code,
  ...principalsOf({ owner: request.ownerPrincipalName ?? '', requester: '' }),
  issueTimestampMs: NO_TIME,
  expiryTimestampMs: NO_TIME,
  maxTimestampMs: NO_TIME,
  tokenId: '',
  hmac: Buffer.alloc(0),
  throttleTimeMs: 0,
})

export function changeExpiryFailed(_request: unknown, error: KafkaError): NewExpiry {
  return { errorCode: error.code, expiryTimestampMs: NO_TIME, throttleTimeMs: 0 }
}

export const describeDelegationTokenFailed: ErrorResponse<typeof DescribeDelegationToken> = (
  _request,
  error,
) => ({
  errorCode: error.code,
  tokens: [],
  throttleTimeMs: 0,
})
