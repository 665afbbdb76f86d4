/** Rules for the names of topics. */
import { areTwins, twinText } from '../../common/runtime/letter-case.ts'
import type { MetadataImage } from './image.ts'
import { INTERNAL_TOPICS } from '../../common/protocol/internal-topics.ts'
import { KafkaError, shortened } from '../../common/protocol/errors.ts'

/** Throws INVALID_TOPIC_EXCEPTION if no topic can have this name. */
export function checkTopicName(name: string): void {
  if (/^[a-zA-Z0-9._-]{1,249}$/.test(name) && name !== '.' && name !== '..') return
  throw new KafkaError(
    'INVALID_TOPIC_EXCEPTION',
    `"${shortened(name)}" cannot be a topic: 1 to 249 letters, digits, dots, underscores and dashes, and neither "." nor ".."`,
  )
}

/** Checks the name of a new topic. Also throws INVALID_REQUEST for the name of Apache Kafka's metadata log. */
export function checkNewTopicName(name: string): void {
  checkTopicName(name)
  if (name === '__cluster_metadata') {
    throw new KafkaError(
      'INVALID_REQUEST',
      `"${name}" is the name of Apache Kafka's metadata log, and cannot be a topic`,
    )
  }
}

/** The name in metrics, which do not distinguish "." and "_". */
export function plainName(name: string): string {
  return name.replaceAll('.', '_')
}

/**
 * Throws INVALID_TOPIC_EXCEPTION if another topic's name differs only in "." and "_". The two would share their
 * metrics.
 */
export function checkCollision(name: string, image: MetadataImage): void {
  if (!/[._]/.test(name)) return
  const plain = plainName(name)
  for (const other of image.topics.keys()) {
    if (other !== name && plainName(other) === plain) {
      throw new KafkaError(
        'INVALID_TOPIC_EXCEPTION',
        `"${name}" collides with "${other}": "." and "_" count as the same`,
      )
    }
  }
}

/** For a broker whose disk ignores letter case. Throws INVALID_TOPIC_EXCEPTION if the topic would share the folders of another one. */
export function checkLetterCase(name: string, image: MetadataImage): void {
  const twin = [...INTERNAL_TOPICS, ...image.topics.keys()].find((other) => areTwins(name, other))
  if (twin !== undefined) throw new KafkaError('INVALID_TOPIC_EXCEPTION', twinText(name, twin))
}
