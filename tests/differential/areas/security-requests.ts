/** Requests for ACLs, SCRAM credentials and delegation tokens. */
import {
  OPERATION_CODES,
  type Operation,
  RESOURCE_CODES,
  type ResourceType,
} from '../../../common/protocol/acl-codes.ts'
import { AlterUserScramCredentials } from '../../../common/protocol/apis/alter-user-scram-credentials.ts'
import { CreateAcls } from '../../../common/protocol/apis/create-acls.ts'
import { CreateDelegationToken } from '../../../common/protocol/apis/create-delegation-token.ts'
import { DeleteAcls } from '../../../common/protocol/apis/delete-acls.ts'
import { DescribeAcls } from '../../../common/protocol/apis/describe-acls.ts'
import { DescribeDelegationToken } from '../../../common/protocol/apis/describe-delegation-token.ts'
import { DescribeUserScramCredentials } from '../../../common/protocol/apis/describe-user-scram-credentials.ts'
import { ExpireDelegationToken } from '../../../common/protocol/apis/expire-delegation-token.ts'
import { RenewDelegationToken } from '../../../common/protocol/apis/renew-delegation-token.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { ask, type Step } from '../case.ts'

export type Rule = RequestToSend<typeof CreateAcls>['creations'][number]
export type Filter = RequestToSend<typeof DescribeAcls>
type Upsertion = RequestToSend<typeof AlterUserScramCredentials>['upsertions'][number]

export const ANY = 1
export const PATTERN = { match: 2, literal: 3, prefixed: 4 } as const
export const MECHANISM = { sha256: 1, sha512: 2 } as const
const PERMISSION = { deny: 2, allow: 3 } as const
const ALL_OPERATIONS = 2

/** A name such as `shop-*` is a prefix. */
export function allow(user: string, operation: Operation | 'all', type: ResourceType, name: string): Rule {
  const isPrefix = name !== '*' && name.endsWith('*')
  return {
    resourceType: RESOURCE_CODES[type],
    resourceName: isPrefix ? name.slice(0, -1) : name,
    resourcePatternType: isPrefix ? PATTERN.prefixed : PATTERN.literal,
    principal: `User:${user}`,
    host: '*',
    operation: operation === 'all' ? ALL_OPERATIONS : OPERATION_CODES[operation],
    permissionType: PERMISSION.allow,
  }
}

export function deny(...rule: Parameters<typeof allow>): Rule {
  return { ...allow(...rule), permissionType: PERMISSION.deny }
}

const ANY_ACL: Filter = {
  resourceTypeFilter: ANY,
  resourceNameFilter: null,
  patternTypeFilter: ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ANY,
  permissionType: ANY,
}

export function createAcls(creations: readonly Rule[], version = 3): Step {
  return ask(CreateAcls, version, { creations })
}

export function describeAcls(filter: Partial<Filter>, version = 3): Step {
  return ask(DescribeAcls, version, { ...ANY_ACL, ...filter })
}

export function deleteAcls(...filters: readonly Partial<Filter>[]): Step {
  return ask(DeleteAcls, 3, { filters: filters.map((filter) => ({ ...ANY_ACL, ...filter })) })
}

export function credential(name: string, rest: Partial<Upsertion> = {}): Upsertion {
  const saltedPassword = Buffer.alloc(rest.mechanism === MECHANISM.sha512 ? 64 : 32, 1)
  return {
    name,
    mechanism: MECHANISM.sha256,
    iterations: 4096,
    salt: Buffer.from('salt'),
    saltedPassword,
    ...rest,
  }
}

export function alterCredentials(
  upsertions: readonly Upsertion[],
  deletions: readonly Pick<Upsertion, 'name' | 'mechanism'>[] = [],
): Step {
  return ask(AlterUserScramCredentials, 0, { upsertions, deletions })
}

export function describeCredentials(names: readonly string[] | null): Step {
  return ask(DescribeUserScramCredentials, 0, { users: names?.map((name) => ({ name })) ?? null })
}

export const principal = (principalName: string) => ({ principalType: 'User', principalName })

/** Without an owner, the token belongs to the client. */
export function createToken(
  owner: string | null,
  rest: Partial<RequestToSend<typeof CreateDelegationToken>> = {},
  version = 3,
): Step {
  const owned = { ownerPrincipalType: owner === null ? null : 'User', ownerPrincipalName: owner }
  return ask(CreateDelegationToken, version, { ...owned, renewers: [], maxLifetimeMs: -1, ...rest })
}

export function describeTokens(owners: readonly string[] | null, version = 3): Step {
  return ask(DescribeDelegationToken, version, { owners: owners?.map(principal) ?? null })
}

export function renewToken(owner: string, renewPeriodMs = -1): Step {
  return ask(RenewDelegationToken, 2, (scene) => ({ hmac: scene.tokenOf(owner), renewPeriodMs }))
}

export function expireToken(owner: string, expiryTimePeriodMs = -1): Step {
  return ask(ExpireDelegationToken, 2, (scene) => ({ hmac: scene.tokenOf(owner), expiryTimePeriodMs }))
}
