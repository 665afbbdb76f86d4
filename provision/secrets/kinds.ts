/** Says which files of a cluster's folder (.brokerkit/NAME) are secrets. A secret's name is its path in that folder. */
import { parseKeyFile } from '../../broker/encryption/key-file.ts'
import { firstCertificate, keyIn } from '../../common/runtime/pem.ts'

export const AUTHORITY = 'certificates/authority.pem'
export const USERS_AUTHORITY = 'certificates/users-authority.pem'
/** Has the copy that lost when two copies of a secret differed. */
export const SET_ASIDE = 'set-aside'

const KINDS = {
  authority: /^certificates\/authority\.pem$/,
  'users-authority': /^certificates\/users-authority\.pem$/,
  'master-key': /^master-keys\/\w[\w-]*\.key$/,
  'retired-master-key': /^master-keys\/\w[\w-]*\.retired$/,
  'recovery-key': /^recovery-keys\/[\w%-]+\.key$/,
  'host-key': /^host-keys\/\w[\w-]*(?:\.pub)?$/,
  'alert-secret': /^alert-secrets\/\w[\w.-]*\.secret$/,
  'connector-secret': /^connector-secrets\/\w[\w.-]*\.secret$/,
  'ui-password': /^ui-passwords\/\w(?:[\w.-]|%40)*\.secret$/,
  'set-aside': /^set-aside\/[\w%-][\w%.-]*\.[\da-f]{16}$/,
} as const

export type Kind = keyof typeof KINDS

export const FOLDERS = [
  'certificates',
  'master-keys',
  'recovery-keys',
  'host-keys',
  'alert-secrets',
  'connector-secrets',
  'ui-passwords',
  SET_ASIDE,
] as const

/** Undefined for any other name. So a name that has a kind cannot lead out of the folder. */
export function kindOf(name: string): Kind | undefined {
  return (Object.keys(KINDS) as Kind[]).find((kind) => KINDS[kind].test(name))
}

/** Whether no command uses this secret. A person may need it, for example to read a snapshot. */
export function isOnlyKept(name: string): boolean {
  return kindOf(name) === 'retired-master-key' || kindOf(name) === 'set-aside'
}

/** Whether the text can be this secret. A damaged copy must never replace a good one. */
export function isUsable(name: string, text: string): boolean {
  const kind = kindOf(name)
  if (kind === 'authority' || kind === 'users-authority')
    return keyIn(text) !== undefined && firstCertificate(text) !== undefined
  if (kind !== 'master-key' && kind !== 'retired-master-key') return text.trim() !== ''
  try {
    return versionsIn(text).length > 0
  } catch {
    return false
  }
}

/** The versions of a master key, each as its line. */
export function versionsIn(text: string | undefined): string[] {
  if (text === undefined) return []
  return [...parseKeyFile(text, 'a master key').values()].map((secret) => secret.toString('base64'))
}

/** The public names by which hosts know a secret: the SHA-256 of an authority's certificate, or a master key's versions. */
export function fingerprintOf(name: string, text: string): string | undefined {
  if (kindOf(name) === 'master-key' && isUsable(name, text))
    return [...parseKeyFile(text, name).keys()].join(' ')
  return name === AUTHORITY || name === USERS_AUTHORITY ? firstCertificate(text)?.fingerprint256 : undefined
}
