/**
 * The part of the image with ACLs, SCRAM credentials and delegation tokens. Unlike the rest of the image, it never
 * keeps an earlier value in place of an unreadable one: the unreadable value may have taken a right away.
 */
import type { Acl, AclResource } from '../../common/protocol/acl-codes.ts'
import type { Steps } from '../../common/protocol/steps.ts'
import type { SecurityDelta, SecurityImage } from './image.ts'
import type { KeyMeaning } from './keys.ts'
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
  userOf,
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
  readonly acls = new Set<string>()
  readonly users = new Set<string>()
  readonly tokens = new Set<string>()
  readonly dataKeys = new Set<string>()

  /** Notes that the key has another value, or is gone. */
  add(key: string, meaning: KeyMeaning): void {
    if (meaning.kind === 'acls') this.acls.add(key)
    else if (meaning.kind === 'token') this.tokens.add(meaning.id)
    else if (meaning.kind === 'dataKey') this.dataKeys.add(key)
    const user = meaning.kind === 'quota' ? userOf(key) : undefined
    if (user !== undefined) this.users.add(user)
  }

  get delta(): SecurityDelta {
    const { acls, users, tokens, dataKeys } = this
    return {
      ...(acls.size > 0 && { acls }),
      ...(users.size > 0 && { users }),
      ...(tokens.size > 0 && { tokens }),
      ...(dataKeys.size > 0 && { dataKeys }),
    }
  }

  /** `entries` has the tree after the update. */
  *applyTo(
    before: SecurityImage,
    entries: ReadonlyMap<string, Entry>,
    values: ValueReader,
  ): Steps<SecurityImage> {
    const read = <T>(kind: ValueKind<T>, key: string): T | undefined => {
      const entry = entries.get(key)
      return entry && values.read(kind, entry, undefined).value
    }
    const acls = yield* before.acls.with(this.acls, (key) => read(aclsOf(aclResourceOf(key)!), key))
    let { aclBytes } = before
    for (const key of this.acls) {
      aclBytes += storedBytesOf(acls.get(key) ?? []) - storedBytesOf(before.acls.get(key) ?? [])
      yield
    }
    return {
      acls,
      aclBytes,
      credentials: yield* before.credentials.with(this.users, (user) => read(CREDENTIALS, userKey(user))),
      tokens: yield* before.tokens.with(this.tokens, (id) => read(tokenOf(id), tokenKey(id))),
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
