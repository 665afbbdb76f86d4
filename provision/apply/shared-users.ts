/** Release 0.6 lets a token name a user who has a password. Later ones refuse it, which must not come as a surprise. */
import { isShared, SHARED_USERS_SETTING } from '../../broker/security/sasl/issuers.ts'
import { listed } from '../../common/runtime/words.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { issuerOf } from '../cluster-file/oauth.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { ClusterLook } from './look.ts'

/** Throws ProvisionError if a new release would refuse the tokens of a user with `login: oauth`. */
export function refuseLockedOutTokens(
  { changes, view }: ClusterLook,
  { users = {}, oauth, broker }: ClusterFile,
): void {
  if (
    !changes.some(({ pending }) => pending.kind === 'release' && pending.name === 'current' && pending.before)
  )
    return
  const shared = broker.settings[SHARED_USERS_SETTING]?.match(/[^,\s]+/g) ?? []
  const names = Object.keys(users).filter(
    (name) =>
      users[name]!.login === 'oauth' &&
      view?.image?.credentials.has(name) &&
      !issuerOf(name, oauth)?.prefix &&
      !isShared(name, shared),
  )
  if (names.length === 0) return
  throw new ProvisionError(
    `the new release would refuse the tokens of ${listed(names)}, because an old password has the same name. Nothing was changed. ` +
      `To allow both, add this line to broker.settings in cluster.yaml, and run npm run provision -- apply:\n` +
      `${SHARED_USERS_SETTING}: ${[...shared, ...names].join()}`,
  )
}
