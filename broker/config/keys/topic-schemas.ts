/** The settings that the schema registry gives its topic. */
import type { TopicKeyRow } from '../topic-keys.ts'

export const TOPIC_SCHEMAS_KEYS = {
  'schemas.guard': {
    type: 'boolean',
    default: false,
    broker: [],
    doc: 'Whether the brokers refuse to delete this topic or its records, to add partitions, and to leave it out of the backup. The schema registry sets it for its topic.',
  },
  'schemas.reserved.id': {
    type: 'int',
    default: 0,
    min: 0,
    broker: [],
    doc: 'The schema registry has assigned no id above this one. It raises the value, and so does a restore. The value outlives a deletion of the topic.',
  },
} as const satisfies Readonly<Record<string, TopicKeyRow>>
