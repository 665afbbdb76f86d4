/**
 * The part of the image with ACLs, SCRAM credentials and delegation tokens. Unlike the rest of the image, it never
 * keeps an earlier value in place of an unreadable one: the unreadable value may have taken a right away.
 */
import type { Acl, AclResource } from '../protocol/acl-codes.ts'
import type { SecurityDelta, SecurityImage } from './image.ts'
import type { ValueKind, ValueReader } from './readable-values.ts'
import {
  aclResourceOf,
  type Credentials,
  decodeAcls,
  decodeCredentials,
  decodeToken,
  type DelegationToken,
  storedBytesOf,
  tokenKey,
  userKey,
} from './security-keys.ts'
import { ShardedMap } from './sharded-map.ts'
import type { Entry } from './store.ts'

export const NO_SECURITY: SecurityImage = {
  acls: new ShardedMap(),
  aclBytes: 0,
  credentials: new ShardedMap(),
  tokens: new ShardedMap(),
}

/** Collects what one update of the tree changes. */
export class SecurityChanges {
  readonly acls: Set<string>
  readonly users: Set<string>
  readonly tokens: Set<string>

  /** Everything in `replaced` counts as changed. */
  constructor(replaced: SecurityImage = NO_SECURITY) {
    this.acls = new Set(replaced.acls.keys())
    this.users = new Set(replaced.credentials.keys())
    this.tokens = new Set(replaced.tokens.keys())
  }

  get delta(): SecurityDelta {
    const { acls, users, tokens } = this
    return {
      ...(acls.size > 0 && { acls }),
      ...(users.size > 0 && { users }),
      ...(tokens.size > 0 && { tokens }),
    }
  }

  /** `entries` has the tree after the update. */
  applyTo(before: SecurityImage, entries: ReadonlyMap<string, Entry>, values: ValueReader): SecurityImage {
    const read = <T>(kind: ValueKind<T>, key: string): T | undefined => {
      const entry = entries.get(key)
      return entry && values.read(kind, entry, undefined).value
    }
    const acls = before.acls.with(this.acls, (key) => read(aclsOf(aclResourceOf(key)!), key))
    let { aclBytes } = before
    for (const key of this.acls)
      aclBytes += storedBytesOf(acls.get(key) ?? []) - storedBytesOf(before.acls.get(key) ?? [])
    return {
      acls,
      aclBytes,
      credentials: before.credentials.with(this.users, (user) => read(CREDENTIALS, userKey(user))),
      tokens: before.tokens.with(this.tokens, (id) => read(tokenOf(id), tokenKey(id))),
    }
  }
}

function aclsOf(resource: AclResource): ValueKind<readonly Acl[]> {
  return {
    decode: (text) => decodeAcls(resource, text),
    unknown: () => [{ ...resource, principal: 'User:*', host: '*', operation: 'all', permission: 'deny' }],
    meanwhile: 'only brokers and super users may use the resource',
  }
}

const CREDENTIALS: ValueKind<Credentials | undefined> = {
  decode(text) {
    const credentials = decodeCredentials(text)
    return credentials.size > 0 ? credentials : undefined
  },
  unknown: () => new Map(),
  meanwhile: 'the user cannot log in with a password',
  isSecret: true,
}

function tokenOf(id: string): ValueKind<DelegationToken | undefined> {
  return {
    decode: (text) => decodeToken(id, text),
    unknown: () => undefined,
    meanwhile: 'no client can log in with the token',
  }
}
