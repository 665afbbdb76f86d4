import { KafkaError } from '../../common/protocol/errors.ts'

/**
 * Creates the error that makes a client look for the partition's leader. `detail` says why this broker
 * refuses the request.
 */
export function notLeader(
  { topic, index }: { readonly topic: string; readonly index: number },
  detail: string,
): KafkaError {
  return new KafkaError('NOT_LEADER_OR_FOLLOWER', `${topic}-${index}: ${detail}`)
}
