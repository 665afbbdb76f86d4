/** Applies a client's quotas to one request. */
import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { ShareFetch } from '../../../common/protocol/apis/share-fetch.ts'
import type { RequestContext } from '../context.ts'
import type { Route } from '../registry.ts'
import type { QuotaName } from './quotas.ts'
import { hasOnCluster } from './rights.ts'

/**
 * Counts the request, which has kept all other clients waiting for `busyMs`. If the client exceeds a quota, its
 * connection is muted, and the response has the longest pause that any quota requires. The handler may already have
 * put a pause into the response. Requests from followers do not count.
 */
export function throttled(
  route: Route,
  request: unknown,
  response: unknown,
  sizeBytes: number,
  busyMs: number,
  context: RequestContext,
): unknown {
  const { quotas, mute } = context
  if (!quotas.active || (namesReplica(request) && hasOnCluster(context, 'clusterAction'))) return response
  const asked = (response as { readonly throttleTimeMs?: number } | null)?.throttleTimeMs ?? 0
  const isProduce = route.api.key === Produce.key
  const produced = isProduce ? quotas.produced(context, sizeBytes) : 0
  const throttleTimeMs = Math.max(asked, produced, quotas.busy(context, busyMs))
  if (throttleTimeMs > 0) {
    mute(throttleTimeMs)
    context.throttledMs = throttleTimeMs
    context.client?.throttled(route.api.name)
    const { clientId, clientHost: address, identity } = context
    const quota = throttleTimeMs > Math.max(asked, produced) ? 'request_percentage' : quotaOf(route)
    quotas.notePause(quota, { api: route.api.name, clientId, address, user: identity.user }, throttleTimeMs)
  }
  return response === null ? null : { ...response, throttleTimeMs }
}

function quotaOf({ api }: Route): QuotaName {
  if (api.key === Produce.key) return 'producer_byte_rate'
  return api.key === Fetch.key || api.key === ShareFetch.key
    ? 'consumer_byte_rate'
    : 'controller_mutation_rate'
}

/** Followers put their broker id into their requests. Any other client can do that too. */
function namesReplica(request: unknown): boolean {
  const { replicaId = -1, replicaState } = request as {
    readonly replicaId?: number
    readonly replicaState?: { readonly replicaId: number }
  }
  return replicaId >= 0 || (replicaState !== undefined && replicaState.replicaId >= 0)
}
