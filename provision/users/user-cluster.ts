/** What the verbs for users need of a cluster. Hosts and the cluster on this machine both provide it. */
import { nearestKey } from '../../common/properties/nearest-key.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { UsersFile } from '../cluster-file/security.ts'
import type { ShareGroups } from '../on-host/queues.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { securityModeOf } from '../plan/security.ts'
import type { Change } from './differences.ts'
import type { RegistryAddress } from './snippets.ts'
import type { CopiedAcls } from './copied-acls.ts'

/** All functions throw ProvisionError. */
export interface UserCluster {
  readonly file: UsersFile
  /** The server.properties of one broker. */
  readonly properties: ReadonlyMap<string, string>
  /** The addresses for clients, by listener. CLIENTS is the first. */
  readonly bootstrap: Readonly<Record<string, readonly string[]>>
  /** The command that makes this cluster secure. */
  readonly howToSecure: string
  image(): Promise<MetadataImage>
  copiedAcls?(image: MetadataImage): Promise<CopiedAcls>
  shareGroups(queues: readonly string[]): Promise<ShareGroups>
  /** The authorities that clients must trust, as PEM. Undefined if they trust them already. */
  trust(): Promise<string | undefined>
  /** Undefined if the cluster has no schema registry. */
  registry?(): Promise<RegistryAddress | undefined>
  /** Returns a new private key and its certificate, as PEM. */
  issue(user: string): Promise<string>
  /** Replaces the file, unless the new text has mistakes. `key` is for the report. */
  edit(change: (text: string) => string, key?: 'users' | 'queues'): Promise<void>
  /** Makes the changes one after another. Returns why some brokers have not confirmed them. */
  change(changes: readonly Change[]): Promise<string[]>
}

export function isSecure({ properties }: Pick<UserCluster, 'properties'>): boolean {
  return securityModeOf(properties) !== 'none'
}

export function demandSecurity(cluster: UserCluster): void {
  if (isSecure(cluster)) return
  throw new ProvisionError(
    `the cluster has no users, because it lets in every client. Nothing was changed. To make it secure: ${cluster.howToSecure}`,
  )
}

export function superUsersOf(properties: UserCluster['properties']): Set<string> {
  return new Set(
    properties
      .get('super.users')
      ?.split(';')
      .map((principal) => principal.trim()),
  )
}

export function noSuchUser({ file }: UserCluster, name: string): ProvisionError {
  const names = Object.keys(file.users ?? {})
  const nearest = nearestKey(name, names)
  const hint =
    nearest === undefined ? `${file.path} has ${names.join(', ') || 'no users'}.` : `Did you mean ${nearest}?`
  return new ProvisionError(`there is no user ${name}. ${hint}`)
}

/** Makes each change as a step of the progress. Like `send`, returns why some brokers have not confirmed them. */
export async function changeInSteps(
  progress: Progress,
  changes: readonly Change[],
  send: (change: Change) => Promise<readonly string[]>,
): Promise<string[]> {
  const unconfirmed = new Set<string>()
  for (const change of changes) {
    await progress.step('queue' in change.request ? 'queues' : 'users', async (result) => {
      for (const failure of await send(change)) unconfirmed.add(failure)
      result(change.done)
    })
  }
  for (const failure of unconfirmed)
    progress.line(`  one broker gets this change only once it works again: ${failure}`)
  return [...unconfirmed]
}
