/**
 * Tells clients where the leader is when a request fails, so that they need not ask for metadata first (KIP-951).
 * Produce (v10) and Fetch (v12, v16) have the tagged fields currentLeader and nodeEndpoints for this.
 */
import { endpointOf } from '../../metadata/endpoints.ts'
import type { KafkaError } from '../../../common/protocol/errors.ts'
import type { RequestContext } from '../context.ts'

export interface LeaderHint {
  readonly leaderId: number
  readonly leaderEpoch: number
}

/**
 * The partition's leader according to the metadata, if `error` says that the client has the wrong leader or leader
 * epoch.
 */
export function leaderHint(
  error: KafkaError,
  topic: string,
  index: number,
  context: RequestContext,
): LeaderHint | undefined {
  if (error.error !== 'NOT_LEADER_OR_FOLLOWER' && error.error !== 'FENCED_LEADER_EPOCH') return undefined
  const state = context.metadata.image.topics.get(topic)?.partitions[index]
  return state && { leaderId: state.leader, leaderEpoch: state.leaderEpoch }
}

/** The addresses of these brokers on the listener that the client is connected to. */
export function leaderEndpoints(
  leaderIds: readonly number[],
  context: RequestContext,
): { nodeId: number; host: string; port: number; rack: string | null }[] {
  if (leaderIds.length === 0) return []
  return [...new Set(leaderIds)].flatMap((nodeId) => {
    const broker = context.metadata.image.brokers.get(nodeId)
    const endpoint = broker && endpointOf(broker, context.listener, context.config)
    return broker === undefined || endpoint === undefined
      ? []
      : [{ nodeId, host: endpoint.host, port: endpoint.port, rack: broker.rack }]
  })
}
