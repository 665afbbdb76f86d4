/** Finds the source's users that this cluster lacks. Passwords cannot be copied, so the operator must add these users. */
import { describeUsers } from '../../client/admin/users.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { Acl } from '../../common/protocol/acl-codes.ts'
import { isService } from '../../common/services.ts'
import { listed } from '../../common/runtime/words.ts'
import type { Mirror } from '../mirror.ts'
import { SHORT_TIMEOUT } from '../topic-admin.ts'
import { namesOf } from '../topics.ts'
import { aclsOf } from './acls.ts'

/** The users with SCRAM credentials. Empty if the cluster does not show them. */
export function usersOf(cluster: Cluster): Promise<string[]> {
  return describeUsers(cluster, null, SHORT_TIMEOUT).then(namesOf, () => [])
}

export function usersIn(acls: readonly Acl[]): string[] {
  return [
    ...new Set(acls.flatMap(({ principal }) => /^User:(?!\*$|ANONYMOUS$)(.+)/s.exec(principal)?.[1] ?? [])),
  ]
}

/** Confluent Cloud's ACLs name a service account by a number. Its clients log in with API keys, which have other names. */
export function isAccountNumber(user: string): boolean {
  return /^\d+$/.test(user)
}

/** The mirror's own user at the source. */
export function mirrorUser({ source }: Mirror): string | undefined {
  const { login } = source.settings
  return typeof login === 'object' && 'user' in login ? login.user : undefined
}

/** The users of applications at the source: those with SCRAM credentials, and those that these ACLs name. */
export function applicationUsers(
  mirror: Mirror,
  scramUsers: readonly string[],
  acls: readonly Acl[],
): string[] {
  return [...new Set([...scramUsers, ...usersIn(acls).filter((name) => !isAccountNumber(name))])]
    .filter((name) => name !== mirrorUser(mirror) && !isService(name))
    .sort()
}

/** The last list stays if the source shows none, because a fail-over needs it when the source is gone. */
export async function recordSourceUsers({ source, store }: Mirror): Promise<void> {
  const users = await usersOf(source)
  if (users.length > 0) await store.write(['users', '', users.sort()])
}

export async function missingUsersRemarks(mirror: Mirror): Promise<string[]> {
  const { store, target } = mirror
  const wanted = applicationUsers(
    mirror,
    store.get('users') ?? [],
    store.get('acls')?.map(({ acl }) => acl) ?? [],
  )
  if (wanted.length === 0 || !(await aclsOf(target).catch(() => undefined))) return []
  const present = await usersOf(target)
  const missing = wanted.filter((name) => !present.includes(name))
  if (missing.length === 0) return []
  return [
    `These users of the source have no password here: ${listed(missing)}. Unless they log in with a certificate or OAuth, add each with: npm run provision -- add-user NAME`,
  ]
}
