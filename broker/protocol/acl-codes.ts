/** The words of Kafka's ACLs, with their codes in the protocol. */

export const OPERATION_CODES = {
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  clusterAction: 9,
  describeConfigs: 10,
  alterConfigs: 11,
  idempotentWrite: 12,
  createTokens: 13,
  describeTokens: 14,
  twoPhaseCommit: 15,
} as const

export type Operation = keyof typeof OPERATION_CODES

export const RESOURCE_CODES = {
  Topic: 2,
  Group: 3,
  Cluster: 4,
  TransactionalId: 5,
  DelegationToken: 6,
  User: 7,
} as const

export type ResourceType = keyof typeof RESOURCE_CODES

/** The name of the only resource of type Cluster. */
export const CLUSTER_NAME = 'kafka-cluster'

/** One rule: a principal at a host may, or may not, do an operation on the resources with this name. */
export interface Acl {
  readonly resourceType: ResourceType
  /** The literal name `*` stands for all resources of the type. */
  readonly resourceName: string
  readonly patternType: 'literal' | 'prefixed'
  /** `User:alice`, or `User:*` for all users. */
  readonly principal: string
  /** An IP address, or `*` for all addresses. */
  readonly host: string
  readonly operation: Operation | 'all'
  readonly permission: 'allow' | 'deny'
}
