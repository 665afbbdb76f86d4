/**
 * The keys and values of ACLs, SCRAM credentials and delegation tokens. They are like Kafka's znodes. Names in keys are
 * percent-encoded. Each name has one spelling, and a key with another spelling means nothing.
 *
 *   /kafka-acl/Topic/orders                    the ACLs of one resource
 *   /kafka-acl-extended/prefixed/Topic/pay-    the ACLs of one prefix
 *   /config/users/alice                        a credential for each mechanism, beside the user's quotas
 *   /delegation_token/tokens/ID                a token without its HMAC. Znodes do not have `endsWithUsers`.
 */
import {
  type Acl,
  ACL_OPERATION_CODES,
  type AclResource,
  PERMISSION_CODES,
  RESOURCE_CODES,
  type ResourceType,
} from '../../common/protocol/acl-codes.ts'
import { quotaEntityOf, quotaKey } from './client-quotas.ts'
import { array, decodeConfigs, integer, object, parseObject, string } from './json-values.ts'
import {
  isScramMechanism,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramCredential,
  type ScramMechanism,
} from '../../common/security/scram.ts'

/** The longest name of a user, a principal, a host or a resource that may be stored. */
export const MAX_NAME_BYTES = 1_024

const ACL_KEY = /^\/kafka-acl(-extended\/prefixed)?\/(\w+)\/([^/]+)$/

export function aclKey({ patternType, resourceType, resourceName }: AclResource): string {
  const root = patternType === 'literal' ? '/kafka-acl' : '/kafka-acl-extended/prefixed'
  return `${root}/${resourceType}/${encodeURIComponent(resourceName)}`
}

/** Returns undefined if the key holds no ACLs. */
export function aclResourceOf(key: string): AclResource | undefined {
  const [, prefixed, type = '', name = ''] = ACL_KEY.exec(key) ?? []
  if (!Object.hasOwn(RESOURCE_CODES, type)) return undefined
  try {
    const resource: AclResource = {
      resourceType: type as ResourceType,
      resourceName: decodeURIComponent(name),
      patternType: prefixed === undefined ? 'literal' : 'prefixed',
    }
    return aclKey(resource) === key ? resource : undefined
  } catch {
    return undefined
  }
}

/** All ACLs must be of one resource. */
export function encodeAcls(acls: readonly Acl[]): string {
  return JSON.stringify({
    version: 1,
    acls: acls.map(({ principal, permission, operation, host }) => ({
      principal,
      permissionType: capitalized(permission),
      operation: capitalized(operation),
      host,
    })),
  })
}

/** An ACL takes about this much in the tree, without its names. */
const ACL_BYTES = 80

/** Estimates the size of ACLs in the tree. */
export function storedBytesOf(acls: readonly Acl[]): number {
  return acls.reduce(
    (sum, acl) => sum + ACL_BYTES + acl.resourceName.length + acl.principal.length + acl.host.length,
    0,
  )
}

export function decodeAcls({ resourceType, resourceName, patternType }: AclResource, text: string): Acl[] {
  return array(ofVersion(1, text)['acls'], 'acls').map((item) => {
    const acl = object(item, 'an ACL')
    return {
      resourceType,
      resourceName,
      patternType,
      principal: string(acl['principal'], 'principal'),
      host: string(acl['host'], 'host'),
      operation: oneOf(OPERATIONS, acl['operation'], 'operation'),
      permission: oneOf(PERMISSIONS, acl['permissionType'], 'permissionType'),
    }
  })
}

const OPERATIONS = byCapitalized(ACL_OPERATION_CODES)
const PERMISSIONS = byCapitalized(PERMISSION_CODES)

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1)
}

function byCapitalized<Word extends string>(codes: Record<Word, number>): ReadonlyMap<unknown, Word> {
  return new Map(Object.keys(codes).map((word) => [capitalized(word), word as Word]))
}

function oneOf<Word>(words: ReadonlyMap<unknown, Word>, value: unknown, what: string): Word {
  const word = words.get(value)
  if (word === undefined) throw new Error(`${what} is not one of ${[...words.keys()].join(', ')}`)
  return word
}

/** A later version may restrict a right by a field that this release does not know. */
function ofVersion(version: number, text: string): Readonly<Record<string, unknown>> {
  const value = parseObject(text)
  if (value['version'] !== version) throw new Error(`version is not ${version}`)
  return value
}

export type Credentials = ReadonlyMap<ScramMechanism, ScramCredential>

export const userKey = (user: string): string => quotaKey(new Map([['user', user]]))

/** Returns undefined if the key cannot hold credentials. */
export function userOf(key: string): string | undefined {
  const user = quotaEntityOf(key)?.get('user')
  return typeof user === 'string' && userKey(user) === key ? user : undefined
}

/** Returns the value of a user's setting. The setting has the name of the mechanism. */
export function encodeCredential({ salt, storedKey, serverKey, iterations }: ScramCredential): string {
  const keys = `stored_key=${storedKey.toString('base64')},server_key=${serverKey.toString('base64')}`
  return `salt=${salt.toString('base64')},${keys},iterations=${iterations}`
}

/** `text` is the whole value of a user's key. */
export function decodeCredentials(text: string): Credentials {
  const credentials = new Map<ScramMechanism, ScramCredential>()
  for (const [name, value] of decodeConfigs(text)) {
    if (isScramMechanism(name)) credentials.set(name, decodeCredential(name, value))
  }
  return credentials
}

const CREDENTIAL = /^salt=([^,]+),stored_key=([^,]+),server_key=([^,]+),iterations=(\d+)$/

export function decodeCredential(mechanism: ScramMechanism, text: string): ScramCredential {
  const [, salt = '', stored = '', server = '', rounds] = CREDENTIAL.exec(text) ?? []
  const storedKey = Buffer.from(stored, 'base64')
  const serverKey = Buffer.from(server, 'base64')
  const iterations = Number(rounds)
  const { bytes } = SCRAM_MECHANISMS[mechanism]
  if (storedKey.length !== bytes || serverKey.length !== bytes)
    throw new Error(`${mechanism} does not have a salt, two keys of ${bytes} bytes, and iterations`)
  if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS)
    throw new Error(`${mechanism} does not have ${MIN_ITERATIONS} to ${MAX_ITERATIONS} iterations`)
  return { salt: Buffer.from(salt, 'base64'), storedKey, serverKey, iterations }
}

/** Users are named without `User:`. */
export interface DelegationToken {
  readonly id: string
  /** A client that logs in with the token has this user's rights. */
  readonly owner: string
  readonly requester: string
  readonly renewers: readonly string[]
  readonly issuedMs: number
  readonly expiresMs: number
  /** No renewal goes beyond this time. */
  readonly maxMs: number
  /** Owner and requester, if they had a password when the token was issued. The token ends when one is removed. */
  readonly endsWithUsers: readonly string[]
}

const TOKEN_KEY = /^\/delegation_token\/tokens\/([\w-]+)$/

export const tokenKey = (id: string): string => `/delegation_token/tokens/${id}`
export const tokenIdOf = (key: string): string | undefined => TOKEN_KEY.exec(key)?.[1]

export function encodeToken(token: DelegationToken): string {
  return JSON.stringify({
    version: 3,
    tokenId: token.id,
    owner: encodePrincipal(token.owner),
    tokenRequester: encodePrincipal(token.requester),
    renewers: token.renewers.map(encodePrincipal),
    issueTimestamp: token.issuedMs,
    expiryTimestamp: token.expiresMs,
    maxTimestamp: token.maxMs,
    endsWithUsers: token.endsWithUsers.map(encodePrincipal),
  })
}

export function decodeToken(id: string, text: string): DelegationToken {
  const value = ofVersion(3, text)
  return {
    id,
    owner: decodePrincipal(value['owner']),
    requester: decodePrincipal(value['tokenRequester']),
    renewers: array(value['renewers'], 'renewers').map(decodePrincipal),
    issuedMs: integer(value['issueTimestamp'], 'issueTimestamp'),
    expiresMs: integer(value['expiryTimestamp'], 'expiryTimestamp'),
    maxMs: integer(value['maxTimestamp'], 'maxTimestamp'),
    endsWithUsers: array(value['endsWithUsers'], 'endsWithUsers').map(decodePrincipal),
  }
}

function encodePrincipal(user: string): string {
  return `User:${user}`
}

function decodePrincipal(value: unknown): string {
  const principal = string(value, 'a principal')
  if (!principal.startsWith('User:')) throw new Error('a principal does not begin with User:')
  return principal.slice('User:'.length)
}
