/** Permissions belong to a name on all listeners. So a token without a prefix must not name a user who logs in another way. */
import type { Config } from '../../config/config.ts'
import { OAUTH_PRINCIPAL } from '../acl-rule.ts'
import { isShared, SHARED_USERS_SETTING } from './issuers.ts'

/** The start of a certificate's subject, as RFC 2253 prints it. */
const SUBJECT = /^([A-Z]+|\d+(\.\d+)+)=[^=]/

export interface OtherLogins {
  readonly hasPassword: (user: string) => boolean
  /** Whether an ACL denies the principal `OAuth:NAME`. */
  readonly isReserved: (user: string) => boolean
}

/** Returns why a token cannot have the name, or undefined if it can. */
export type WhyTaken = (user: string) => string | undefined

export function takenNames(config: Config, { hasPassword, isReserved }: OtherLogins): WhyTaken {
  const usesSubjects = config.listeners.some(
    (listener) =>
      listener.securityProtocol === 'SSL' &&
      config.clientAuthOf(listener) !== 'none' &&
      !config.isForBrokersOnly(listener.name) &&
      config.ofListener(listener.name).get('ssl.principal.mapping.rules').includes('DEFAULT'),
  )
  const ownerOf = (user: string): string | undefined => {
    if (user === 'ANONYMOUS') return 'is every client without a login'
    if (hasPassword(user)) return 'has a password'
    if (isReserved(user)) return `logs in by certificate (ACL of ${OAUTH_PRINCIPAL}${user})`
    return usesSubjects && SUBJECT.test(user) ? "is a certificate's subject" : undefined
  }
  return (user) => {
    const owner = isShared(user, config.get(SHARED_USERS_SETTING)) ? undefined : ownerOf(user)
    return (
      owner &&
      `the user ${user} ${owner}, so a token cannot have that name. If both are the same user, ` +
        `add the name to the brokers' setting ${SHARED_USERS_SETTING}${hasPassword(user) ? ', or delete the password' : ''}`
    )
  }
}
