/** The Kafka user with which the console watches a secure cluster. It can describe everything, and read no record. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { CLUSTER_NAME, type Acl } from '../../common/protocol/acl-codes.ts'
import { isPassword } from '../../common/security/scram.ts'
import { CONSOLE_USER } from '../cluster-file/console.ts'
import { aclDifferences, type UsersDifference } from './differences.ts'
import { passwordChange } from './manage.ts'
import { aclsByUser } from './rights.ts'

type Users = Pick<MetadataImage, 'acls' | 'credentials'>

const MECHANISM = 'SCRAM-SHA-512'
const RIGHTS = [
  ['Cluster', 'describe'],
  ['Cluster', 'describeConfigs'],
  ['Topic', 'describe'],
  ['Topic', 'describeConfigs'],
  ['Group', 'describe'],
] as const

const ACLS = RIGHTS.map(([resourceType, operation]): Acl => ({
  resourceType,
  resourceName: resourceType === 'Cluster' ? CLUSTER_NAME : '*',
  patternType: 'literal',
  principal: `User:${CONSOLE_USER}`,
  host: '*',
  operation,
  permission: 'allow',
}))

/** Empty if the user has these rights and this password. `image` is undefined for a new cluster. */
export async function consoleUserChanges(
  image: Users | undefined,
  password: string,
): Promise<UsersDifference[]> {
  const rights = aclDifferences(CONSOLE_USER, ACLS, image && aclsByUser(image).get(CONSOLE_USER))
  const credential = image?.credentials.get(CONSOLE_USER)?.get(MECHANISM)
  if (credential !== undefined && (await isPassword(MECHANISM, credential, password))) return rights
  const before = credential === undefined ? null : 'another password'
  const after = 'a password that only the hosts have'
  return [
    ...rights,
    { kind: 'user', name: CONSOLE_USER, before, after, ...(await passwordChange(CONSOLE_USER, password)) },
  ]
}

/** For a cluster that no longer has a console. */
export function consoleUserRemoval(image: Users): UsersDifference[] {
  const rights = aclDifferences(CONSOLE_USER, [], aclsByUser(image).get(CONSOLE_USER))
  if (!image.credentials.has(CONSOLE_USER)) return rights
  const request = { to: 'remove password', user: CONSOLE_USER } as const
  const done = `removed the password of ${CONSOLE_USER}`
  return [{ kind: 'user', name: CONSOLE_USER, before: 'a password', after: null, request, done }, ...rights]
}

/** Java's settings of a client that logs in as this user. The password must need no escaping. */
export function consoleLogin(password: string): Record<string, string> {
  const module = 'org.apache.kafka.common.security.scram.ScramLoginModule'
  return {
    'sasl.mechanism': MECHANISM,
    'sasl.jaas.config': `${module} required username="${CONSOLE_USER}" password="${password}";`,
  }
}
