/** Guards a mirrored topic. One record from another writer would take an offset that belongs to the source. */
import {
  COPIED_PRODUCERS,
  MIRROR_CLIENT,
  MIRROR_TOPIC,
  SOURCE_KEY,
  STATE_KEY,
} from '../../../common/mirror.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { notLeader } from '../../replication/not-leader.ts'
import type { Partition } from '../../replication/partition.ts'

type Settings = ReadonlyMap<string, string>

export function mustTakeClients({ topic, topicConfig }: Partition): void {
  const state = topicConfig.get(STATE_KEY)
  if (state === '') return
  // Every client sends its batch again after this error.
  if (state === 'closing')
    throw new KafkaError('NOT_ENOUGH_REPLICAS', `the cut-over or fail-over of ${topic} has not ended yet`)
  throw refusal(topic, 'writes of clients')
}

/** A producer whose records were refused aborts its transaction. Its marker has nothing to end, and must take no offset. */
export function takesMarker(partition: Partition, producerId: number): boolean {
  if (partition.topicConfig.get(STATE_KEY) === '') return true
  if (producerId >= COPIED_PRODUCERS) throw refusal(partition.topic, 'to end a transaction of the source')
  if (partition.mayBeBehind) throw notLeader(partition, 'this broker may have missed a cut-over')
  return partition.log.producers.active().some((producer) => producer.producerId === producerId)
}

/** Frameworks add partitions at their start. This prevents that accident, so the client id is enough. */
export function mustTakePartitions(topic: string, settings: Settings, clientId: string | null): void {
  if (settings.get(STATE_KEY) && clientId !== MIRROR_CLIENT) throw refusal(topic, 'more partitions')
}

/** After a move, the notes look like a leftover. */
export function mustNotBeNotes(topic: string, settings: Settings): void {
  if (topic !== MIRROR_TOPIC || settings.get('cleanup.policy') !== 'compact') return
  throw new KafkaError(
    'POLICY_VIOLATION',
    `${topic} says which topics have moved and which ACLs the mirror has copied. Without it, the next apply revokes these ACLs. ` +
      `If you mean it, first type: kafka-configs --alter --topic ${topic} --add-config cleanup.policy=delete`,
  )
}

/** The mirror repeats `mirror.source` in each change of settings. So a change that comes after the cut-over fails. */
export function checkMirrorKeys(topic: string, settings: Settings, former?: Settings): void {
  const [source, state] = [settings.get(SOURCE_KEY)?.trim(), settings.get(STATE_KEY)?.trim()]
  const before = former?.get(STATE_KEY)?.trim()
  if (before && before !== 'closing' && !(source && state))
    throw refusal(topic, "to drop the mirror's settings")
  if (!source !== !state)
    throw new KafkaError(
      'INVALID_CONFIG',
      `${topic} must have both ${SOURCE_KEY} and ${STATE_KEY}, or neither`,
    )
}

function refusal(topic: string, what: string): KafkaError {
  return new KafkaError(
    'POLICY_VIOLATION',
    `${topic} is mirrored from another cluster, so the brokers refuse ${what}. ` +
      `To end the mirror, see: npm run provision -- mirror cut-over --help`,
  )
}
