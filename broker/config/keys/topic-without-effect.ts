/**
 * Apache Kafka's settings of topics that have no effect here. They are checked and shown as in Apache Kafka, with the
 * reason.
 */
import type { TopicKeyRow } from '../topic-keys.ts'

export const TOPIC_KEYS_WITHOUT_EFFECT = {
  preallocate: {
    type: 'boolean',
    default: false,
    broker: [{ key: 'log.preallocate' }],
    withoutEffect: 'segment files grow as they are written',
    doc: 'Whether the broker reserves the full size of a segment file when it creates the file.',
  },
} as const satisfies Readonly<Record<string, TopicKeyRow>>
