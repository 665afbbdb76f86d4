/** What request handlers know of security: who the client is, and what the client may do. */
import type { Operation, ResourceType } from '../../common/protocol/acl-codes.ts'
import type { DeniedRight } from '../../common/runtime/symptoms.ts'

export interface Identity {
  /** The name without `User:`. For a delegation token, this is the token's owner. */
  readonly user: string
  /** The names without `Team:`, sorted. Only logins through `sasl.oauthbearer.issuers` have this list. */
  readonly teams?: readonly string[]
  readonly provenBy: 'nothing' | 'certificate' | 'password' | 'oauth' | 'token'
  /** The client has shown the certificate of a broker of this cluster. It may do everything. */
  readonly isBroker: boolean
}

export const ANONYMOUS: Identity = { user: 'ANONYMOUS', provenBy: 'nothing', isBroker: false }

export function hasSameTeams({ teams: a = [] }: Identity, { teams: b = [] }: Identity): boolean {
  return a === b || (a.length === b.length && a.every((team, index) => team === b[index]))
}

/** Undefined for a client that has not authenticated. */
export function namedUser({ user, provenBy }: Identity): string | undefined {
  return provenBy === 'nothing' ? undefined : user
}

/** The rights of one user at one address. Every answer follows the present ACLs, also after an `await`. */
export interface Access {
  /** What `allows` has refused last. */
  readonly lastDenied?: DeniedRight | undefined
  /** Asks for something that the client has requested. A refusal goes into the audit log. */
  allows(operation: Operation, type: ResourceType, name: string): boolean
  /** Asks without a line in the audit log: to filter a list, or when another right would also do. */
  has(operation: Operation, type: ResourceType, name: string): boolean
  /** Whether the operation is allowed on at least one resource of the type (KIP-679). */
  allowsAny(operation: Operation, type: ResourceType): boolean
  /** Changes whenever answers may have changed. */
  readonly revision: number
}

/** The rights of brokers and super users, and of all clients if there is no authorizer. */
export const FULL_ACCESS: Access = { allows: () => true, has: () => true, allowsAny: () => true, revision: 0 }
