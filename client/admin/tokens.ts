/** Creates, lists, renews and expires delegation tokens. A principal has the form `User:alice`. */
import { CreateDelegationToken } from '../../common/protocol/apis/create-delegation-token.ts'
import { DescribeDelegationToken } from '../../common/protocol/apis/describe-delegation-token.ts'
import { ExpireDelegationToken } from '../../common/protocol/apis/expire-delegation-token.ts'
import { RenewDelegationToken } from '../../common/protocol/apis/renew-delegation-token.ts'
import type { DecodedResponse } from '../../common/protocol/schema.ts'
import type { Cluster } from '../cluster.ts'
import { checked } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker } from './any-broker.ts'

export interface DelegationToken {
  /** A client logs in with the id as its user name, and with the HMAC in base64 as its password. */
  readonly tokenId: string
  readonly hmac: Buffer
  readonly owner: string
  readonly requester: string
  readonly renewers: readonly string[]
  readonly issueTimeMs: number
  readonly expiryTimeMs: number
  /** No renewal moves the expiry past this time. */
  readonly maxTimeMs: number
}

export interface NewToken {
  /** Default: the user who asks. */
  readonly owner?: string | undefined
  readonly renewers?: readonly string[]
  /** Default, and for -1: the brokers' `delegation.token.max.lifetime.ms`. */
  readonly maxLifetimeMs?: number
}

type WireToken = DecodedResponse<typeof DescribeDelegationToken>['tokens'][number]
type WirePrincipal = WireToken['renewers'][number]

/** Older versions cannot name an owner (KIP-373). */
const FIRST_VERSION_WITH_OWNER = 3

export function createToken(
  cluster: Cluster,
  { owner, renewers = [], maxLifetimeMs = -1 }: NewToken,
  options: AnyBrokerOptions = {},
): Promise<DelegationToken> {
  const named = owner === undefined ? undefined : toWire(owner)
  const request = {
    ownerPrincipalType: named?.principalType ?? null,
    ownerPrincipalName: named?.principalName ?? null,
    renewers: renewers.map(toWire),
    maxLifetimeMs,
  }
  const minVersion = named ? FIRST_VERSION_WITH_OWNER : 0
  return askAnyBroker(cluster, CreateDelegationToken, request, { ...options, minVersion }, (response) =>
    tokenOf({
      ...checked(response),
      renewers: request.renewers,
      issueTimestamp: response.issueTimestampMs,
      expiryTimestamp: response.expiryTimestampMs,
      maxTimestamp: response.maxTimestampMs,
    }),
  )
}

/** Returns the tokens that the user may see. `owners` is null for the tokens of all owners. */
export function describeTokens(
  cluster: Cluster,
  owners: readonly string[] | null,
  options: AnyBrokerOptions = {},
): Promise<DelegationToken[]> {
  const request = { owners: owners?.map(toWire) ?? null }
  return askAnyBroker(cluster, DescribeDelegationToken, request, options, (response) =>
    checked(response).tokens.map(tokenOf),
  )
}

/** Returns the new time of expiry. The period -1 stands for the brokers' `delegation.token.expiry.time.ms`. */
export function renewToken(
  cluster: Cluster,
  hmac: Buffer,
  renewPeriodMs: number,
  options: AnyBrokerOptions = {},
): Promise<number> {
  return askAnyBroker(cluster, RenewDelegationToken, { hmac, renewPeriodMs }, options, expiryOf)
}

/** Returns the new time of expiry. The period -1 ends the token now. */
export function expireToken(
  cluster: Cluster,
  hmac: Buffer,
  expiryTimePeriodMs: number,
  options: AnyBrokerOptions = {},
): Promise<number> {
  return askAnyBroker(cluster, ExpireDelegationToken, { hmac, expiryTimePeriodMs }, options, expiryOf)
}

function expiryOf(response: DecodedResponse<typeof RenewDelegationToken>): number {
  return checked(response).expiryTimestampMs
}

function tokenOf(token: WireToken): DelegationToken {
  const { tokenRequesterPrincipalType: principalType, tokenRequesterPrincipalName: principalName } = token
  return {
    tokenId: token.tokenId,
    hmac: token.hmac,
    owner: fromWire(token),
    requester: fromWire(principalType === '' ? token : { principalType, principalName }),
    renewers: token.renewers.map(fromWire),
    issueTimeMs: token.issueTimestamp,
    expiryTimeMs: token.expiryTimestamp,
    maxTimeMs: token.maxTimestamp,
  }
}

function toWire(principal: string): WirePrincipal {
  const colon = principal.indexOf(':')
  if (colon < 0) throw new RangeError(`"${principal}" is not a valid principal. Write User:${principal}.`)
  return { principalType: principal.slice(0, colon), principalName: principal.slice(colon + 1) }
}

function fromWire({ principalType, principalName }: WirePrincipal): string {
  return `${principalType}:${principalName}`
}
