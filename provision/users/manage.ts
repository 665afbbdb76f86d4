/**
 * Adds and removes users, and sets their passwords, in the same way on hosts and on this machine. A password never leaves this
 * process, except to the operator: brokers get its salted hash. If a run ends early, the same command completes it.
 */
import { randomBytes } from 'node:crypto'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import type { MetadataImage } from '../../broker/metadata/image.ts'
import {
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  saltPassword,
  type ScramMechanism,
} from '../../common/security/scram.ts'
import { userText, withUser, withoutUser, withoutUserInQueues } from '../cluster-file/edit.ts'
import type { UserSettings } from '../cluster-file/security.ts'
import { quote } from '../commands/shell.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { securityModeOf } from '../plan/security.ts'
import { checkClientOptions, connect, type ClientSettings, type ClientOptions } from './connect.ts'
import {
  reservationDifferences,
  rightsDifferences,
  topicDifferences,
  usesPassword,
  type Change,
} from './differences.ts'
import { newEntry, newTopicRemarks } from './new-user.ts'
import { aclsByUser, entryOf, rulesText } from './rights.ts'
import { demandSecurity, noSuchUser, superUsersOf, type UserCluster } from './user-cluster.ts'
import { companionOfUser } from '../cluster-file/companions/list.ts'
import { NONE_COPIED, type CopiedAcls } from './copied-acls.ts'
import { SOURCE_KEY } from '../../common/mirror.ts'

interface Changed {
  readonly changes: readonly string[]
  /** Why some brokers have not confirmed the changes. They get them when they work again. */
  readonly unconfirmed: readonly string[]
}

export interface Credentials extends ClientSettings, Changed {
  /** Only a password that was made here. */
  readonly password?: string
  /** What a new password does not end, or which settings the topics of a new user get. */
  readonly remarks?: readonly string[]
}

export interface PasswordOptions extends ClientOptions {
  /** By default, a random one. */
  readonly password?: string | undefined
  readonly keepTokens?: boolean | undefined
}

/** Also creates the missing topics that the user may write, if the file defines them. */
export async function addUser(
  cluster: UserCluster,
  name: string,
  given: UserSettings,
  options: PasswordOptions,
): Promise<Credentials> {
  demandSecurity(cluster)
  const { file } = cluster
  const image = await cluster.image()
  if (image.credentials.has(name)) refuseOwnUser(cluster, name)
  const copied = (await cluster.copiedAcls?.(image)) ?? NONE_COPIED
  const listed = entryOf(file, name)
  const wanted = isDeepStrictEqual(listed, given) ? given : newEntry(file, name, given, options.client)
  refuseExisting(cluster, image, name, wanted, copied)
  const user = listed ?? wanted
  if (options.password !== undefined) demandPasswordLogin(name, user)
  checkClientOptions(cluster, user, options)
  if (listed === undefined)
    await cluster.edit((text) => withUser(text, name, user, path.basename(file.path), file.environment))
  const exists = (topic: string): boolean => image.topics.has(topic)
  const topics = Object.entries(file.topics ?? {}).filter(
    ([topic]) => user.write?.includes(topic) && !exists(topic),
  )
  const credentials = await admit(cluster, name, user, options, [
    ...reservationDifferences(name, user, image),
    ...rightsDifferences(name, user, aclsByUser(image).get(name), copied),
    ...topics.flatMap(([topic, settings]) => topicDifferences(topic, settings)),
  ])
  return { ...credentials, remarks: newTopicRemarks(file, user, exists) }
}

/** A cluster without that companion may list a user of its name. */
function refuseOwnUser({ file }: UserCluster, name: string): void {
  const companion = companionOfUser(name)
  if (companion === undefined || entryOf(file, name) !== undefined) return
  throw new ProvisionError(
    `${companion.title} logs in as ${name}, so this would stop ${companion.atStake}. Nothing was changed. ` +
      'To repair its password and permissions: npm run provision -- apply\nTo replace its password: npm run provision -- rotate-certs --new-ca',
  )
}

function refuseExisting(
  { file }: UserCluster,
  image: MetadataImage,
  name: string,
  given: UserSettings,
  copied: CopiedAcls,
): void {
  const listed = entryOf(file, name)
  const hasRights =
    aclsByUser(image)
      .get(name)
      ?.some((acl) => acl.permission === 'allow' && !copied.has(acl)) === true
  const differs = Object.keys(given).length > 0 && !isDeepStrictEqual(listed, given)
  if (!image.credentials.has(name) && !(listed === undefined ? hasRights : differs)) return
  const fileName = path.basename(file.path)
  throw new ProvisionError(
    `the user ${name} exists already${listed === undefined ? `, but not in ${fileName}` : `: ${userText(listed)}`}. Nothing was changed.\n` +
      `For other permissions, write them under users in ${file.path}, and run: npm run provision\n` +
      `For a new password: npm run provision -- reset-password ${quote(name)}`,
  )
}

/** Gives the first user a password. Without users in the file, this one becomes an administrator. */
export function addFirstUser(cluster: UserCluster, name: string): Promise<Credentials> {
  return addUser(cluster, name, entryOf(cluster.file, name) ?? { admin: true }, { client: 'java' })
}

export async function resetPassword(
  cluster: UserCluster,
  name: string,
  options: PasswordOptions,
): Promise<Credentials> {
  demandSecurity(cluster)
  refuseOwnUser(cluster, name)
  const image = await cluster.image()
  const user = entryOf(cluster.file, name) ?? (image.credentials.has(name) ? {} : undefined)
  if (user === undefined) throw noSuchUser(cluster, name)
  demandPasswordLogin(name, user)
  const credentials = await admit(cluster, name, user, options, [])
  return { ...credentials, remarks: await tokenRemarks(cluster, image, name) }
}

/** Tokens stay with `keepTokens`, and on brokers of the release before. */
async function tokenRemarks(cluster: UserCluster, before: MetadataImage, name: string): Promise<string[]> {
  const hasTokens = ({ tokens }: MetadataImage): boolean =>
    tokens.values().some(({ endsWithUsers }) => endsWithUsers.includes(name))
  if (!hasTokens(before)) return []
  return [
    hasTokens(await cluster.image())
      ? `The delegation tokens of ${name} stay valid. If the old password was stolen, end them with ` +
        `npm run provision -- remove-user ${quote(name)}, and add the user again.`
      : `The delegation tokens of ${name} are revoked. Restart the jobs that used them.`,
  ]
}

function demandPasswordLogin(name: string, user: UserSettings): void {
  if (usesPassword(user)) return
  throw new ProvisionError(
    `the user ${name} logs in by ${user.login}, and has no password. Nothing was changed.`,
  )
}

/** Sets the password last, so that a run that fails earlier can be repeated. */
async function admit(
  cluster: UserCluster,
  name: string,
  user: UserSettings,
  options: PasswordOptions,
  others: readonly Change[],
): Promise<Credentials> {
  // Hexadecimal digits need no escaping in any client's settings.
  const made =
    usesPassword(user) && options.password === undefined ? randomBytes(16).toString('hex') : undefined
  const password = made ?? options.password
  const settings = await connect(cluster, { name, user, password: made }, options)
  const changes =
    password === undefined ? others : [...others, await passwordChange(name, password, !options.keepTokens)]
  const unconfirmed = await cluster.change(changes)
  return {
    ...settings,
    changes: changes.map(({ done }) => done),
    unconfirmed,
    ...(made !== undefined && { password: made }),
  }
}

export async function passwordChange(user: string, password: string, revokesTokens = false): Promise<Change> {
  const passwords = (Object.keys(SCRAM_MECHANISMS) as ScramMechanism[]).map(async (name) => {
    const salt = randomBytes(24)
    const salted = await saltPassword(name, password, salt, MIN_ITERATIONS)
    const bytes = { salt: salt.toString('base64'), salted: salted.toString('base64') }
    return { mechanism: SCRAM_MECHANISMS[name].code, iterations: MIN_ITERATIONS, ...bytes }
  })
  return {
    request: { to: 'set password', user, passwords: await Promise.all(passwords), revokesTokens },
    done: `set the password of ${user}`,
  }
}

export interface Removal extends Changed {
  readonly user: string
  /** What the user can still do. */
  readonly remarks: readonly string[]
}

/** Changes the cluster before the file, so that a problem with the file does not keep the user in. */
export async function removeUser(cluster: UserCluster, name: string): Promise<Removal> {
  demandSecurity(cluster)
  refuseOwnUser(cluster, name)
  if (name === 'ANONYMOUS')
    throw new ProvisionError(
      'ANONYMOUS is every client without authentication. To shut them out: npm run provision -- secure --require',
    )
  const { file, properties } = cluster
  const image = await cluster.image()
  const acls = aclsByUser(image)
  const password: Change = {
    request: { to: 'remove password', user: name },
    done: `removed the password of ${name}`,
  }
  const changes = [
    ...(image.credentials.has(name) ? [password] : []),
    ...rightsDifferences(name, {}, acls.get(name)),
    ...reservationDifferences(name, {}, image),
  ]
  const listed = entryOf(file, name)
  if (name === '*' || (listed === undefined && changes.length === 0)) throw noSuchUser(cluster, name)
  const unconfirmed = await cluster.change(changes)
  const where = [path.basename(file.path), file.environment] as const
  if (listed !== undefined)
    await cluster.edit((text) => withoutUser(withoutUserInQueues(text, name, ...where), name, ...where))
  const remarks: string[] = []
  if (listed === undefined ? !image.credentials.has(name) : !usesPassword(listed)) {
    const common = acls.get('*')?.filter(({ permission }) => permission === 'allow') ?? []
    remarks.push(
      `Certificates and tokens of ${name} stay valid until they expire. Do not give this name to another user.`,
    )
    if (common.length > 0) remarks.push(`They keep the permissions of all users: ${rulesText(common)}`)
  }
  if (image.topics.values().some(({ configs }) => configs.get(SOURCE_KEY)))
    remarks.push(
      `If ${name} has ACLs at the mirror's source, remove them there too. The mirror may copy them again.`,
    )
  if (securityModeOf(properties) === 'optional')
    remarks.push(
      'Clients without authentication still get in. To end that: npm run provision -- secure --require',
    )
  if (superUsersOf(properties).has(`User:${name}`))
    remarks.push(`${name} is still in the setting super.users. Remove the name there.`)
  return { user: name, changes: changes.map(({ done }) => done), unconfirmed, remarks }
}
