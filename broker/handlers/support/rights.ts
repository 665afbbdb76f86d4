/**
 * How handlers ask for a client's rights. A handler asks before it looks whether a resource exists, so that a refusal
 * reveals nothing. An allowed request allocates nothing here.
 */
import {
  OPERATIONS_OF,
  CLUSTER_NAME,
  type Operation,
  OPERATION_CODES,
  type ResourceType,
} from '../../../common/protocol/acl-codes.ts'
import { type ErrorName, KafkaError, shortened } from '../../../common/protocol/errors.ts'
import { FULL_ACCESS } from '../../security/access.ts'
import type { RequestContext } from '../context.ts'
import { visitEach } from './long-lists.ts'

export type Client = Pick<RequestContext, 'access' | 'identity'>

const ERROR_OF: Readonly<Record<ResourceType, ErrorName>> = {
  Topic: 'TOPIC_AUTHORIZATION_FAILED',
  Group: 'GROUP_AUTHORIZATION_FAILED',
  Cluster: 'CLUSTER_AUTHORIZATION_FAILED',
  TransactionalId: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  DelegationToken: 'DELEGATION_TOKEN_AUTHORIZATION_FAILED',
  User: 'DELEGATION_TOKEN_AUTHORIZATION_FAILED',
}

/** The error for a missing right. The client reads `name`, so it must be a name that the client may know. */
export function refusal(
  { identity }: Client,
  operation: Operation,
  type: ResourceType,
  name: string,
): KafkaError {
  return new KafkaError(
    ERROR_OF[type],
    `User:${identity.user} may not ${operation} ${type}:${shortened(name)}`,
  )
}

/** Throws the authorization error of the resource's type unless the client has the right. */
export function demand(client: Client, operation: Operation, type: ResourceType, name: string): void {
  if (!client.access.allows(operation, type, name)) throw refusal(client, operation, type, name)
}

export function demandOnCluster(client: Client, operation: Operation): void {
  demand(client, operation, 'Cluster', CLUSTER_NAME)
}

/** For a right on the cluster that can replace another right. Its absence does not go into the audit log. */
export function hasOnCluster({ access }: Client, operation: Operation): boolean {
  return access.has(operation, 'Cluster', CLUSTER_NAME)
}

/** The items of a long list that the client may describe. */
export async function describable<Item>(
  { access }: Client,
  type: ResourceType,
  items: readonly Item[],
  nameOf: (item: Item) => string,
): Promise<readonly Item[]> {
  if (access === FULL_ACCESS) return items
  const permitted: Item[] = []
  await visitEach(items, (item) => {
    if (access.has('describe', type, nameOf(item))) permitted.push(item)
  })
  return permitted
}

/** The authorized operations in a response whose request did not ask for them. */
export const NOT_ASKED = -(2 ** 31)

/** What the client may do with a resource. Each operation sets the bit of its code (KIP-430). */
export function authorizedOperations(
  { access }: Client,
  type: 'Topic' | 'Group' | 'Cluster',
  name: string,
): number {
  let bits = 0
  for (const operation of OPERATIONS_OF[type]) {
    if (access.has(operation, type, name)) bits |= 1 << OPERATION_CODES[operation]
  }
  return bits
}

/** A client that may not describe the cluster does not learn its other rights on the cluster. */
export function authorizedOnCluster(client: Client): number {
  return hasOnCluster(client, 'describe') ? authorizedOperations(client, 'Cluster', CLUSTER_NAME) : 0
}
