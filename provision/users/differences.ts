/**
 * Compares the users, topics and queues of cluster.yaml with a cluster, as pure functions. The file decides what its users are allowed.
 * Other users, all rules that deny or that a mirror has copied, and other topics are left as they are. No topic or group is ever deleted.
 */
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import type { MetadataImage, TopicImage } from '../../broker/metadata/image.ts'
import { SHARED_USERS_SETTING } from '../../broker/security/sasl/issuers.ts'
import type { Acl } from '../../common/protocol/acl-codes.ts'
import type { AdminRequest } from '../on-host/users.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { isList } from '../cluster-file/oauth.ts'
import type { TopicSettings, UserSettings, UsersFile } from '../cluster-file/security.ts'
import { groupSettingsOf, TAKES_DEAD_LETTERS, TOPIC_KEY, topicsOfQueue } from '../cluster-file/queues.ts'
import { takenText, type ShareGroups } from '../on-host/queues.ts'
import { quote } from '../commands/shell.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { Found } from '../plan/difference.ts'
import {
  aclsByTeam,
  aclsByUser,
  entryOf,
  reservationOf,
  rulesText,
  wantedAcls,
  wantedTeamAcls,
} from './rights.ts'
import { companionOfUser } from '../cluster-file/companions/list.ts'
import { SOURCE_KEY } from '../../common/mirror.ts'
import { NONE_COPIED, type CopiedAcls } from './copied-acls.ts'

export interface Change {
  readonly request: AdminRequest
  /** The report after the change. It has no secrets. */
  readonly done: string
}

export type UsersDifference = Found & Change

/** `image` is undefined for a new cluster. A cluster that is not secure gets only its topics and queues. */
export function differencesFrom(
  file: UsersFile,
  image: MetadataImage | undefined,
  isSecure: boolean,
  copied = NONE_COPIED,
  groups?: ShareGroups,
): UsersDifference[] {
  const present = image && aclsByUser(image)
  const ofQueues = Object.entries(file.queues ?? {}).flatMap(([name, queue]) => topicsOfQueue(name, queue))
  const users = isSecure ? Object.entries(file.users ?? {}) : []
  return [
    // Rights come first, so that a topic that brokers refuse does not hold up a revocation.
    ...users.flatMap(([name, user]) => [
      ...reservationDifferences(name, user, image),
      ...rightsDifferences(name, user, present?.get(name), copied),
    ]),
    ...(isSecure ? teamDifferences(file, image) : []),
    ...Object.entries(file.topics ?? {}).flatMap(([name, topic]) =>
      ofQueues.includes(name) ? [] : topicDifferences(name, topic, image?.topics.get(name)),
    ),
    ...queueDifferences(file, image, groups),
  ]
}

/** Without `groups`, only the metadata shows what a queue lacks. */
export function queueDifferences(
  { queues = {}, topics = {} }: Pick<UsersFile, 'queues' | 'topics'>,
  image: MetadataImage | undefined,
  groups: ShareGroups | undefined,
): UsersDifference[] {
  const keyOf = (topic: string): string | undefined => image?.topics.get(topic)?.configs.get(TOPIC_KEY)
  // Queues may share the topic of their dead letters.
  const compared = new Set<string>()
  return Object.entries(queues).flatMap(([queue, entry]) => {
    const ofTopics = topicsOfQueue(queue, entry).flatMap((topic) => {
      if (topic === undefined || compared.has(topic)) return []
      compared.add(topic)
      // The queue's topic may have a key that the file does not name. Its dead letters need one too.
      const key = keyOf(topic) ? undefined : keyOf(queue)
      const settings = { ...(key && { [TOPIC_KEY]: key }), ...topics[topic]?.settings }
      return topicDifferences(topic, { ...topics[topic], settings }, image?.topics.get(topic)).map((one) =>
        forQueue(one, queue),
      )
    })
    const wanted = groupSettingsOf(queue, entry)
    const present = image?.groupConfigs.get(queue)
    const differing = Object.entries(wanted).filter(([key, value]) => (present?.get(key) ?? '') !== value)
    const start = wanted['share.auto.offset.reset'] === 'earliest' ? 'earliest' : null
    const hasNewPartitions = ofTopics.some(
      ({ name, request }) => name === queue && request.to !== 'change topic',
    )
    const needsStart = start !== null && (hasNewPartitions || groups?.unstarted.includes(queue) === true)
    if (differing.length === 0 && !needsStart && !groups?.taken.includes(queue)) return ofTopics
    const after =
      differing.map((pair) => pair.join('=')).join(', ') ||
      (groups?.unstarted.includes(queue)
        ? 'partitions without a start offset begin at the earliest record, so workers get all their records, also finished ones'
        : 'new partitions begin at their first record')
    const before = differing.map(([key]) => `${key}=${present?.get(key) ?? '(default)'}`).join(', ')
    const ofGroup: UsersDifference = {
      kind: 'queue',
      name: queue,
      before: (present && before) || null,
      after,
      done: `${present === undefined ? 'created' : 'changed'} share group ${queue}: ${after}`,
      request: { to: 'set up queue', queue, settings: Object.fromEntries(differing), start },
    }
    return [...ofTopics, ofGroup]
  })
}

/** The existing topics of a queue can still be changed while another type of group has its name. */
function forQueue(difference: UsersDifference, queue: string): UsersDifference {
  const { request } = difference
  const needsQueue =
    request.to === 'create topic' || (request.to === 'change topic' && TAKES_DEAD_LETTERS in request.settings)
  return needsQueue ? { ...difference, request: { ...request, queue } } : difference
}

/** What keeps the queues of the file from working. */
export function queueRemarks(groups: ShareGroups | undefined): string[] {
  return groups?.taken.map(takenText) ?? []
}

/** The file decides for all teams, so a team that it lacks loses its permissions. */
function teamDifferences(
  { oauth, teams = {} }: UsersFile,
  image: MetadataImage | undefined,
): UsersDifference[] {
  if (!isList(oauth)) return []
  const [wanted, present] = [new Map(Object.entries(teams)), image && aclsByTeam(image)]
  return [...new Set([...wanted.keys(), ...(present?.keys() ?? [])])].flatMap((name) => {
    const team = wanted.get(name) ?? {}
    const found = aclDifferences(
      inLine(`team ${name}`),
      wantedTeamAcls(name, team),
      present?.get(name),
      team.admin,
    )
    return found.map((difference) => ({ ...difference, name: `Team:${name}` }))
  })
}

export function reservationDifferences(
  name: string,
  { login }: UserSettings,
  image: MetadataImage | undefined,
): UsersDifference[] {
  const [acl, isWanted] = [reservationOf(name), login === 'certificate']
  const isPresent = image?.acls.values().some((acls) => missingIn(acls, [acl]).length === 0) === true
  if (isWanted === isPresent) return []
  const rule = 'deny OAuth tokens with this name'
  return [
    {
      kind: 'acl',
      name: acl.principal,
      before: isPresent ? rule : null,
      after: isWanted ? rule : null,
      done: `${isWanted ? 'reserved' : 'no longer reserved'} the name ${name} for certificates`,
      request: { to: 'change rights', grant: isWanted ? [acl] : [], revoke: isWanted ? [] : [acl] },
    },
  ]
}

export function rightsDifferences(
  name: string,
  user: UserSettings,
  acls: readonly Acl[] = [],
  copied = NONE_COPIED,
): UsersDifference[] {
  const wanted = wantedAcls(name, user)
  const spared = new Set(missingIn(wanted, acls).filter(copied.has))
  return aclDifferences(
    name,
    wanted,
    acls.filter((acl) => !spared.has(acl)),
    user.admin === true,
  )
}

export function aclDifferences(
  name: string,
  wanted: readonly Acl[],
  acls: readonly Acl[] = [],
  isAdmin = false,
): UsersDifference[] {
  const present = acls.filter(({ permission }) => permission === 'allow')
  const [grant, revoke] = [missingIn(present, wanted), missingIn(wanted, present)]
  if (grant.length + revoke.length === 0) return []
  const deeds = [
    ...(grant.length === 0 ? [] : [`granted ${name}: ${isAdmin ? 'everything' : rulesText(grant)}`]),
    ...(revoke.length === 0 ? [] : [`revoked from ${name}: ${rulesText(revoke)}`]),
  ]
  return [
    {
      kind: 'acl',
      name: `User:${name}`,
      before: rulesText(revoke) || null,
      after: rulesText(grant) || null,
      done: deeds.join('; '),
      request: { to: 'change rights', grant, revoke },
    },
  ]
}

function missingIn(these: readonly Acl[], acls: readonly Acl[]): Acl[] {
  return acls.filter((acl) => !these.some((other) => isDeepStrictEqual(acl, other)))
}

export function topicDifferences(
  topic: string,
  wanted: TopicSettings,
  present?: TopicImage,
): UsersDifference[] {
  const { partitions = -1, replicas = -1 } = wanted
  const differing = Object.entries(wanted.settings ?? {})
    .map(([key, value]) => [key, String(value)] as const)
    .filter(([key, value]) => present?.configs.get(key) !== value)
  const settings = Object.fromEntries(differing)
  const lines = differing.map((pair) => pair.join('='))
  const difference = (before: string | null, after: string, request: AdminRequest): UsersDifference => {
    const done = `${before === null ? 'created' : 'changed'} topic ${topic}: ${after}`
    return { kind: 'topic', name: topic, before, after, done, request }
  }
  if (present === undefined) {
    const counts = Object.entries({ partitions, replicas }).flatMap(([what, count]) =>
      count < 0 ? [] : [`${count} ${what}`],
    )
    const after = [...counts, ...lines].join(', ') || "the brokers' defaults"
    return [difference(null, after, { to: 'create topic', topic, partitions, replicas, settings })]
  }
  const found: UsersDifference[] = []
  const count = present.partitions.length
  if (partitions > count && !present.configs.get(SOURCE_KEY))
    found.push(
      difference(`${count} partitions`, `${partitions} partitions`, { to: 'grow topic', topic, partitions }),
    )
  if (differing.length > 0) {
    const before = differing.map(([key]) => `${key}=${present.configs.get(key) ?? '(default)'}`)
    found.push(difference(before.join(', '), lines.join(', '), { to: 'change topic', topic, settings }))
  }
  return found
}

/** Describes what differs from the file and is left to the operator. */
export function remarksOn(
  file: UsersFile & Pick<ClusterFile, 'tls'>,
  image: MetadataImage | undefined,
  isSecure: boolean,
  copied = NONE_COPIED,
): string[] {
  const topics = Object.entries(file.topics ?? {}).flatMap(([name, wanted]) => {
    const present = image?.topics.get(name)
    return present === undefined ? [] : topicRemarks(wanted, present)
  })
  if (isSecure)
    return [
      ...userRemarks(file, image, copied),
      ...teamRemarks(image),
      ...copiedRemarks(file, image, copied),
      ...topics,
    ]
  const ignored = [
    ...(Object.keys(file.users ?? {}).length === 0 ? [] : ['users have no effect']),
    ...(file.tls === undefined ? [] : ['tls has no effect, and clients connect in plaintext']),
    ...(file.oauth === undefined ? [] : ['oauth has no effect, and clients do not log in']),
  ]
  return [
    ...ignored.map((what) => `${what}, because the cluster is not secure: npm run provision -- secure`),
    ...topics,
  ]
}

function teamRemarks(image: MetadataImage | undefined): string[] {
  return [...(image ? aclsByTeam(image) : [])].flatMap(([name, acls]) => {
    const deny = acls.filter(({ permission }) => permission === 'deny')
    return deny.length === 0 ? [] : inLine(`team ${name} has rules from kafka-acls: ${rulesText(deny)}`)
  })
}

function topicRemarks(wanted: TopicSettings, present: TopicImage): string[] {
  const { partitions = present.partitions.length, replicas } = wanted
  const remarks: string[] = []
  const has = `topic ${present.name} has`
  if (partitions < present.partitions.length)
    remarks.push(`${has} ${present.partitions.length} partitions, not ${partitions}. A topic cannot shrink`)
  if (partitions > present.partitions.length && present.configs.get(SOURCE_KEY))
    remarks.push(
      `${has} ${present.partitions.length} partitions, not ${partitions}. It is mirrored, so apply adds the others only after its cut-over`,
    )
  const other = present.partitions.find(
    (one) => one.replicas.length - one.removingReplicas.length !== replicas,
  )
  if (replicas !== undefined && other !== undefined)
    remarks.push(
      `${has} ${other.replicas.length} replicas, not ${replicas}. kafka-reassign-partitions changes that`,
    )
  return remarks
}

function copiedRemarks(
  file: UsersFile,
  image: MetadataImage | undefined,
  { has, failure }: CopiedAcls,
): string[] {
  const names = [...(image ? aclsByUser(image) : [])].flatMap(([name, acls]) =>
    isOperators(name) && missingIn(wantedAcls(name, entryOf(file, name) ?? {}), acls).some(has)
      ? inLine(name)
      : [],
  )
  if (names.length === 0) return []
  const kept = `these users keep ACLs that are not in ${path.basename(file.path)}: ${names.toSorted().join(', ')}`
  const why =
    failure === undefined
      ? 'The mirror has copied them'
      : `The mirror may have copied them, but its notes cannot be read (${inLine(failure)})`
  return [`${kept}. ${why}. kafka-acls lists and removes them`]
}

function userRemarks(file: UsersFile, image: MetadataImage | undefined, copied: CopiedAcls): string[] {
  const fileName = path.basename(file.path)
  const present = image && aclsByUser(image)
  const names = new Set([
    ...Object.keys(file.users ?? {}),
    ...(present?.keys() ?? []),
    ...(image?.credentials.keys() ?? []),
  ])
  return [...names].filter(isOperators).flatMap((name) => {
    const own = present?.get(name)?.filter((acl) => !copied.has(acl)) ?? []
    const { allow = [], deny = [] } = Object.groupBy(own, ({ permission }) => permission)
    if (name === '*')
      return own.length === 0
        ? []
        : [`all users have rules that are not in ${fileName}: ${rulesText([...allow, ...deny])}`]
    const remarks = deny.length === 0 ? [] : [`user ${name} has rules from kafka-acls: ${rulesText(deny)}`]
    const hasPassword = image?.credentials.has(name) === true
    const user = entryOf(file, name)
    if (user === undefined) {
      const has = [
        ...(hasPassword ? ['a password'] : []),
        ...(allow.length === 0 ? [] : [`permissions (${rulesText(allow)})`]),
      ]
      const remove = `To remove the user: npm run provision -- remove-user ${quote(name)}`
      if (has.length > 0)
        remarks.push(`user ${name} is not in ${fileName}, but has ${has.join(' and ')}. ${remove}`)
    } else if (!usesPassword(user)) {
      const remove = 'To end that, run remove-user and then add-user'
      const tokens =
        user.login === 'oauth' ? `, and its tokens work only if ${SHARED_USERS_SETTING} lists it` : ''
      if (hasPassword)
        remarks.push(
          `user ${name} has login: ${user.login}, but an old password still works${tokens}. ${remove}`,
        )
    } else if (!hasPassword) {
      remarks.push(lacksPassword(name))
    }
    // While security is optional, any client can make a user with any name.
    return remarks.map((remark) => inLine(remark))
  })
}

/** The kit itself decides the rights of the companions, and of clients without a login. */
function isOperators(user: string): boolean {
  return user !== 'ANONYMOUS' && companionOfUser(user) === undefined
}

export function lacksPassword(name: string): string {
  return `user ${name} has no password yet: npm run provision -- reset-password ${name}`
}

export function usesPassword({ login = 'password' }: UserSettings): boolean {
  return login === 'password'
}

/**
 * The user who gets the first password of a new secure cluster. It is the first one in the file. If the
 * file has no key `users` and the cluster has no users, it is a new administrator.
 */
export function firstUserOf({ users }: UsersFile, image: MetadataImage | undefined): string | undefined {
  if (image !== undefined && image.credentials.keys().some(isOperators)) return undefined
  if (users !== undefined) return Object.keys(users).find((name) => usesPassword(users[name]!))
  const hasOthers = image !== undefined && [...aclsByUser(image).keys()].some(isOperators)
  return hasOthers ? undefined : 'admin'
}
