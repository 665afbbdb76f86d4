/**
 * The token with which the members of a quorum start (`initial-cluster-token`). It is the cluster's name. While a quorum is
 * replaced, it also has the time.
 */
import type { Clock } from '../../common/runtime/clock.ts'

/** The end of a token that new members start with. */
const TIME = /-\d{4}-\d\d-\d\dT[\d-]+Z$/

/** Returns a token that no quorum of this cluster has used: the cluster's name and the time. */
export function newToken(cluster: string, clock: Clock): string {
  return `${cluster}-${new Date(clock.now()).toISOString().replaceAll(/[:.]/g, '-')}`
}

/** Returns the cluster's name from a token. Also works if a run was killed before it called `settle`. */
export function clusterOf(token: string): string {
  return token.replace(TIME, '')
}
