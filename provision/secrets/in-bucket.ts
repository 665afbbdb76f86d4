/** Keeps `secrets.age` in the bucket, and never replaces it with a file that knows less. Needs no key. */
import { labelOf } from '../../common/security/age.ts'
import { refuseOtherOwner } from '../cluster/bucket-guards.ts'
import type { AskBucket, Prefix } from '../on-host/bucket-requests.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { isOnlyKept } from './kinds.ts'
import { hasKey, parseLabel, type Label, type Team } from './label.ts'
import { hasReplaced } from './merge.ts'
import type { Sealed } from './secrets-file.ts'

/** The text of the brokers' `bucket.recipients.file`. */
export function recipientsText({ people }: Pick<Team, 'people'>): string {
  return people.map(({ name, publicKey }) => `# ${name}\n${publicKey}\n`).join('')
}

export function keepKeyText(key: string): string {
  return `!! KEEP A COPY OF YOUR AGE KEY (${key}) in a password manager. Without it, nobody can restore the cluster from the bucket.`
}

export function notKeptText(url: string, error: unknown): string {
  return `${url} may lack the latest secrets, which a restore needs: ${(error as Error).message}. Afterwards: npm run provision -- apply`
}

/** Returns whether it has written. Rejects if the bucket is away, is another cluster's, or has a later file. */
export async function putSecrets(
  ask: AskBucket,
  url: string,
  clusterId: string | undefined,
  { text, label }: Sealed,
): Promise<boolean> {
  const prefix = await ask({})
  refuseOtherOwner(prefix, url, clusterId)
  if (prefix.secrets?.text === text) return false
  await refuseOlder(label, prefix)
  refuseOtherOwner(
    await ask({ clusterId, secrets: { text, ifTag: prefix.secrets?.tag ?? null } }),
    url,
    clusterId,
  )
  return true
}

/** An old checkout must neither take a master key from the backup, nor let a removed person in again. */
export async function refuseOlder(own: Label, { secrets }: Prefix): Promise<void> {
  const text = secrets && (await labelOf(secrets.text))
  if (text === undefined) return
  const kept = parseLabel(text)
  const lacks = kept === undefined ? ['secrets of a later release'] : newsIn(kept, own)
  if (lacks.length === 0) return
  throw new ProvisionError(
    `secrets.age in the bucket has what your secrets file lacks: ${lacks.join(', ')}. Pull the latest file. ` +
      'If there is none, see "The secrets in the bucket" in docs/bucket.md',
  )
}

function newsIn(kept: Label, own: Label): string[] {
  const secrets = Object.entries(kept.secrets).filter(([name, version]) => {
    const here = own.secrets[name]
    // Retired versions have no history. Their master key shows which file is the later.
    return !here || !(isOnlyKept(name) || here.digest === version.digest || hasReplaced(here, version))
  })
  const added = kept.people.filter(({ publicKey }) => !hasKey([...own.people, ...own.removed], publicKey))
  const removed = kept.removed.filter(({ publicKey }) => !hasKey(own.removed, publicKey))
  return [
    ...secrets.map(([name]) => name),
    ...added.map(({ name }) => `the key of ${name}`),
    ...removed.map(({ name }) => `the removal of ${name}`),
  ]
}
