/** Copies the ACLs of the mirrored topics, of groups and of transactional ids. */
import { createAcls, deleteAcls, describeAcls, filterOf } from '../../client/admin/acls.ts'
import type { Cluster } from '../../client/cluster.ts'
import { MIRROR_TOPIC } from '../../common/mirror.ts'
import { type Acl, ANY_ACL } from '../../common/protocol/acl-codes.ts'
import { counted } from '../../diagnosis/words.ts'
import type { Mirror } from '../mirror.ts'
import { isError, problem, sourceStop, Stop } from '../problems.ts'
import { hasEnded, isMirrored, type Scene } from '../topics.ts'

const AT_ONCE = 500
/** Provisioning gives these users their rights. */
export const OUR_PRINCIPALS = /^User:(brokerkit-(console|schemas|connect|mirror)|ANONYMOUS)$/

export function aclText({
  permission,
  principal,
  operation,
  resourceType,
  resourceName,
  patternType,
  host,
}: Acl): string {
  const resource = `${resourceType}:${resourceName}${patternType === 'prefixed' ? ' (prefix)' : ''}`
  return `${permission} ${principal} ${operation} on ${resource}${host === '*' ? '' : ` from ${host}`}`
}

export function covers({ resourceName, patternType }: Acl, name: string): boolean {
  return patternType === 'prefixed'
    ? name.startsWith(resourceName)
    : resourceName === '*' || resourceName === name
}

/** An ACL that would also open a topic of this cluster becomes one ACL for each mirrored topic. */
export function copiesOf(
  acl: Acl,
  mirrored: readonly string[],
  own: readonly string[],
  takesGroup: (name: string) => boolean,
): Acl[] {
  const { resourceType, resourceName, patternType } = acl
  if (OUR_PRINCIPALS.test(acl.principal)) return []
  if (resourceType === 'TransactionalId') return [acl]
  if (resourceType === 'Group')
    return patternType === 'prefixed' || resourceName === '*' || takesGroup(resourceName) ? [acl] : []
  const names = resourceType === 'Topic' ? mirrored.filter((name) => covers(acl, name)) : []
  if (names.length > 0 && !covers(acl, MIRROR_TOPIC) && !own.some((name) => covers(acl, name))) return [acl]
  return names.map((name) => ({ ...acl, resourceName: name, patternType: 'literal' }))
}

/** Undefined if the cluster has no authorizer. */
export function aclsOf(cluster: Cluster): Promise<Acl[] | undefined> {
  return describeAcls(cluster, ANY_ACL).catch((error: unknown) => {
    if (isError(error, 'SECURITY_DISABLED', 'UNSUPPORTED_VERSION')) return undefined
    throw error
  })
}

export async function sourceAcls({ source, settings }: Mirror): Promise<Acl[]> {
  try {
    return (settings.acls && (await aclsOf(source))) || []
  } catch (error) {
    if (!isError(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw sourceStop(error)
    const remedy =
      "Give the mirror's user Describe on the cluster at the source, or set acls: false for the mirror."
    throw new Stop(problem('forbidden', {}, 'The source refuses to show its ACLs.', remedy))
  }
}

export function withoutAuthorizer(count: number): string {
  return `This cluster checks no rights, so ${counted(count, 'ACL')} of the source cannot come along. To change that: npm run provision -- secure`
}

/** Returns remarks. An ACL goes only after the delay, because operators revoke rights at the source to stop its writers. */
export async function syncAcls(mirror: Mirror, { pairs, own }: Scene): Promise<string[]> {
  const { target, notes, clock, settings, logger } = mirror
  const namesOf = (some: typeof pairs): string[] => some.map(({ name }) => name)
  const mirrored = namesOf(pairs.filter(isMirrored))
  if (!settings.acls || mirrored.length === 0) return []
  const ended = namesOf(pairs.filter(hasEnded))
  const ours = [...own, ...ended, ...namesOf(pairs.filter((pair) => pair.ours && pair.state === 'waiting'))]
  const theirs = await sourceAcls(mirror)
  const wanted = new Map(
    theirs
      .flatMap((acl) => copiesOf(acl, mirrored, ours, mirror.takesGroup))
      .map((acl) => [aclText(acl), acl]),
  )
  const found = await aclsOf(target)
  if (found === undefined) return wanted.size > 0 ? [withoutAuthorizer(wanted.size)] : []
  const [present, atTheSource] = [new Set(found.map(aclText)), new Set(theirs.map(aclText))]
  const missing = [...wanted].filter(([text]) => !present.has(text)).map(([, acl]) => acl)
  // Clients that have moved here need their rights, whatever the source does.
  const isHandedOver = (acl: Acl): boolean =>
    ended.some((name) => acl.resourceType !== 'Topic' || covers(acl, name))
  const nowMs = clock.now()
  await notes.change(() => {
    const kept = (notes.get('acls') ?? []).filter(({ acl }) => present.has(aclText(acl)))
    const dated = kept.map(({ acl, goneSinceMs = nowMs }) =>
      isHandedOver(acl) || wanted.has(aclText(acl)) || atTheSource.has(aclText(acl))
        ? { acl }
        : { acl, goneSinceMs },
    )
    return [['acls', '', [...dated, ...missing.map((acl) => ({ acl }))]]]
  })
  const isCopying = pairs.some(({ state }) => state === 'copying')
  const due = notes
    .get('acls')!
    .flatMap(({ acl, goneSinceMs = Infinity }) =>
      isCopying && goneSinceMs + settings.delayMs <= nowMs ? acl : [],
    )
  // Denials come first, so that no right is too wide in between.
  missing.sort((one, other) => other.permission.localeCompare(one.permission))
  for (let from = 0; from < missing.length; from += AT_ONCE)
    await createAcls(target, missing.slice(from, from + AT_ONCE))
  for (let from = 0; from < due.length; from += AT_ONCE)
    await deleteAcls(target, due.slice(from, from + AT_ONCE).map(filterOf))
  if (missing.length + due.length > 0)
    logger.info({ created: missing.length, removed: due.length }, 'copied the ACLs')
  return []
}
