/**
 * Decides who may open a listener to clients without TLS or a login. The right AlterConfigs is not enough, because quotas
 * need it too.
 */
import type { Settings } from '../../metadata/readable-values.ts'
import { hasAuthorizer, superUsersOf } from '../../security/authorizer.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { RequestContext } from '../context.ts'
import { demandOnCluster } from './rights.ts'

const KEY = 'security.optional.listeners'

/** `current` and `next` are the dynamic settings of one broker, or of all. Throws CLUSTER_AUTHORIZATION_FAILED. */
export function demandRightToOpen(context: RequestContext, current: Settings, next: Settings): void {
  const { config, identity } = context
  if (identity.isBroker || !mayOpen(current.get(KEY), next.get(KEY), config.get(KEY))) return
  if (hasAuthorizer(config)) return demandOnCluster(context, 'alter')
  const isSecure = config.listeners.some(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT')
  if (!isSecure || superUsersOf(config).has(`User:${identity.user}`)) return
  throw new KafkaError(
    'CLUSTER_AUTHORIZATION_FAILED',
    `User:${identity.user} may not open a listener with ${KEY}. Without an authorizer, only brokers and the users in super.users may`,
  )
}

/** Removing the value may open a listener too, because server.properties then counts again. */
function mayOpen(current: string | undefined, next: string | undefined, inForce: readonly string[]): boolean {
  if (next === current) return false
  if (next === undefined) return true
  const open = current === undefined ? inForce : namesIn(current).filter((name) => inForce.includes(name))
  return namesIn(next).some((name) => !open.includes(name))
}

function namesIn(list: string): string[] {
  return list.split(',').flatMap((name) => name.trim() || [])
}
