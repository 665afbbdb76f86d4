/** Lets people and jobs into the secrets file, and takes them out. */
import path from 'node:path'

import { ProvisionError } from '../operator/provision-error.ts'
import { isPublicKey } from '../../common/security/age.ts'
import { kindOf } from './kinds.ts'
import { hasKey, namesOf, PERSON_NAME, type Person } from './label.ts'
import { hasPrivateKey, makeOwnKey, ownKeyFile, ownKeys } from './own-key.ts'
import { hasSecretsFile, secretsFileOf } from './secrets-file.ts'
import { compare, store, type Synced } from './sync.ts'

export interface Added extends Synced {
  readonly person: Person
  /** Set if a key was made for the person at this machine. */
  readonly keyFile?: string
}

export interface Rotation {
  readonly secret: string
  /** A command line, or instructions if no command does it. */
  readonly how: string
}

export interface Removed extends Synced {
  /** What the person could read, and how to replace it. */
  readonly rotate: readonly Rotation[]
}

/** Creates the file if there is none. Without `given`, uses the key of this machine. Throws ProvisionError. */
export async function addPerson(folder: string, name: string, given?: string): Promise<Added> {
  await refuseWords(name, given)
  const comparison = await compare(folder)
  const { people, removed } = comparison.team
  const [own] = await ownKeys()
  if (given !== undefined && given !== own?.publicKey && !hasSecretsFile(folder)) {
    throw new ProvisionError(
      `${secretsFileOf(folder)} does not exist yet, and you could not open a file that is only for ${name}. ` +
        'Add yourself first: npm run provision -- secrets add YOUR-NAME',
    )
  }
  const keyFile = given === undefined && own === undefined ? ownKeyFile() : undefined
  const publicKey = given ?? own?.publicKey ?? (await makeOwnKey(keyFile!))
  const person = { name, publicKey }
  if (hasKey(removed, publicKey)) {
    throw new ProvisionError(
      `the key ${publicKey} was removed, and cannot come back. Make a new one: npm run provision -- secrets new-key --out FILE`,
    )
  }
  const twin = people.find((other) => (other.name === name) !== (other.publicKey === publicKey))
  if (twin !== undefined) {
    throw new ProvisionError(
      twin.name === name
        ? `${name} is in the file with another key, ${twin.publicKey}. Choose another name, or first: npm run provision -- secrets remove ${name}`
        : `the key ${publicKey} is in the file already, as ${twin.name}. Pass the public key that ${name} gets from: ` +
            'npm run provision -- secrets new-key',
    )
  }
  const team = { people: hasKey(people, publicKey) ? people : [...people, person], removed }
  return {
    ...(await store(folder, { ...comparison, team })),
    person,
    ...(keyFile !== undefined && { keyFile }),
  }
}

/** For a person who was removed before, only says again what to rotate. Throws ProvisionError. */
export async function removePerson(folder: string, name: string): Promise<Removed> {
  await refuseWords(name)
  const comparison = await compare(folder)
  const { people, removed } = comparison.team
  if (![...people, ...removed].some((person) => person.name === name))
    throw new ProvisionError(`${name} is not in ${secretsFileOf(folder)}. It has: ${namesOf(people)}`)
  const staying = people.filter((person) => person.name !== name)
  if (staying.length === 0) {
    throw new ProvisionError(
      `${name} has the last key of ${secretsFileOf(folder)}. Add another one first: npm run provision -- secrets add NAME PUBLIC-KEY`,
    )
  }
  const team = { people: staying, removed: [...removed, ...people.filter((person) => person.name === name)] }
  const synced = await store(folder, { ...comparison, team })
  const rotate = [...comparison.secrets.keys()].toSorted().flatMap((secret) => {
    const how = rotationOf(folder, secret)
    return how === undefined ? [] : [{ secret, how }]
  })
  return { ...synced, rotate }
}

function rotationOf(folder: string, secret: string): string | undefined {
  const [kind, { name, ext }] = [kindOf(secret), path.posix.parse(secret)]
  if (kind === 'authority') return 'npm run provision -- rotate-certs --new-ca'
  if (kind === 'users-authority') return 'npm run provision -- rotate-certs --new-users-ca'
  if (kind === 'master-key')
    return `npm run provision -- master-key ${name} --rotate; a minute later: npm run provision -- master-key ${name} --retire`
  if (kind === 'alert-secret')
    return `make a new URL or key at the service; then: npm run provision -- alert-secret ${name}`
  if (kind === 'connector-secret')
    return `make a new password or key in the other system; then: npm run provision -- connector-secret ${name}`
  if (kind === 'ui-password') return `npm run provision -- ui-password ${decodeURIComponent(name)}`
  if (kind === 'recovery-key') return 'see "Replace a recovery key" in docs/security/encryption-at-rest.md'
  if (kind !== 'host-key' || ext === '.pub') return undefined
  return `ssh-keygen -t ed25519 -N '' -f ${path.join(folder, secret)}; then see "Replace a host key" in docs/security/secrets.md`
}

async function refuseWords(name: string, publicKey?: string): Promise<void> {
  if (hasPrivateKey(`${name} ${publicKey}`)) {
    throw new ProvisionError(
      'that is a private key, which only its owner may have. Pass the public key, which begins with age1',
    )
  }
  if (await isPublicKey(name))
    throw new ProvisionError(`${name} is a public key. The name of the person or job comes first`)
  if (!PERSON_NAME.test(name))
    throw new ProvisionError(
      `"${name}" is not a valid name. A name has up to 64 letters, digits and . _ @ + -`,
    )
  if (publicKey === undefined || (await isPublicKey(publicKey))) return
  throw new ProvisionError(
    `"${publicKey}" is not a public age key, or has a typo. It begins with age1, and this prints it: ` +
      'npm run provision -- secrets new-key',
  )
}
