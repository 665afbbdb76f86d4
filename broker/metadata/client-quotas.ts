/**
 * Client quotas (KIP-13, KIP-546): whom they apply to, and their keys in the tree. The keys are Kafka's znodes:
 * `/config/users/<user>`, `/config/clients/<client-id>`, `/config/users/<user>/clients/<client-id>` and
 * `/config/ips/<address>`. The name `<default>` applies to all without an entry of their own. Real names are
 * percent-encoded, so no real name looks like `<default>`.
 */

export const QUOTA_ENTITY_TYPES = ['user', 'client-id', 'ip'] as const
export type QuotaEntityType = (typeof QUOTA_ENTITY_TYPES)[number]

/** The name for each type; null is the default. An entity is either an address, or a user, a client id, or both. */
export type QuotaEntity = ReadonlyMap<QuotaEntityType, string | null>

export interface ClientQuota {
  readonly entity: QuotaEntity
  /** The limit for each quota key (`producer_byte_rate`). */
  readonly limits: ReadonlyMap<string, number>
}

const DEFAULT_NAME = '<default>'

/** Returns the key of the tree that holds the quotas of this entity. */
export function quotaKey(entity: QuotaEntity): string {
  const parts: string[] = []
  for (const [type, folder] of [
    ['ip', 'ips'],
    ['user', 'users'],
    ['client-id', 'clients'],
  ] as const) {
    const name = entity.get(type)
    if (name !== undefined) parts.push(folder, name === null ? DEFAULT_NAME : encodeName(name))
  }
  return `/config/${parts.join('/')}`
}

/** Returns the entity whose quotas are under this key, or undefined if the key holds no quotas. */
export function quotaEntityOf(key: string): QuotaEntity | undefined {
  const [, root, ...parts] = key.split('/')
  if (root !== 'config') return undefined
  const folders = parts.filter((_, index) => index % 2 === 0).join('/')
  const types = typesByFolders[folders]
  if (types === undefined) return undefined
  try {
    const names = parts.filter((_, index) => index % 2 === 1)
    if (names.length !== types.length || names.includes('')) return undefined
    return new Map(
      types.map((type, index) => [
        type,
        names[index] === DEFAULT_NAME ? null : decodeURIComponent(names[index]!),
      ]),
    )
  } catch {
    return undefined
  }
}

const typesByFolders: Readonly<Record<string, readonly QuotaEntityType[]>> = {
  ips: ['ip'],
  users: ['user'],
  clients: ['client-id'],
  'users/clients': ['user', 'client-id'],
}

/** Encodes a name like Kafka does in znodes: everything except letters, digits, `-`, `_`, `.` and `~` becomes `%XX`. */
function encodeName(name: string): string {
  return encodeURIComponent(name).replaceAll(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  )
}

/** Returns the limits among the settings of a key. Credentials and other values that are not numbers are ignored. */
export function limitsOf(settings: ReadonlyMap<string, string>): ReadonlyMap<string, number> {
  const limits = [...settings].map(([key, text]) => [key, Number(text)] as const)
  return new Map(limits.filter(([, limit]) => !Number.isNaN(limit)))
}
