/** The rights of a Streams application, beside its inputs and outputs. Provisioning grants them, and the console recognizes them. */

/** The page imports this file. So it cannot import the type `Acl`, whose file needs the types of Node. */
interface Right {
  readonly operation: (typeof ON_INTERNAL_TOPICS)[number]
  readonly resourceType: 'Topic' | 'Group' | 'TransactionalId'
  readonly resourceName: string
  readonly patternType: 'literal' | 'prefixed'
}

/** `delete` is for the processed records of repartition topics, and for a reset. */
const ON_INTERNAL_TOPICS = ['read', 'write', 'create', 'delete', 'describeConfigs'] as const

/** In Kafka, both `read` and `write` include `describe`. */
export function streamsRights(applicationId: string): Right[] {
  const own = { resourceName: `${applicationId}-`, patternType: 'prefixed' } as const
  return [
    { operation: 'read', resourceType: 'Group', resourceName: applicationId, patternType: 'literal' },
    { operation: 'write', resourceType: 'TransactionalId', ...own },
    ...ON_INTERNAL_TOPICS.map((operation): Right => ({ operation, resourceType: 'Topic', ...own })),
  ]
}
