/**
 * Finds the certificate authority of a cluster: the one in the cluster's folder, else the one that its hosts trust, else a new
 * one.
 */
import { clusterFolder } from '../cluster-file/inventory.ts'
import { settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { outdatedIn } from '../secrets/guard.ts'
import { AUTHORITY, USERS_AUTHORITY } from '../secrets/kinds.ts'
import { Authority, type AuthorityPlace } from './authority.ts'
import { readHostCertificates } from './host-certificates.ts'
import { certificatesIn } from '../../common/runtime/pem.ts'

export function authorityOf(target: HostsTarget, nodes: readonly Node[], nowMs: number): Promise<Authority> {
  return authorityAt(authorityPlace(target), nodes, nowMs)
}

/** The authority that issues the users' certificates. A cluster on this machine has no `nodes`. */
export function usersAuthorityOf(
  place: AuthorityPlace,
  nodes: readonly Node[],
  nowMs: number,
): Promise<Authority> {
  return authorityAt({ ...place, ofUsers: true }, nodes, nowMs)
}

/** Returns a user's new private key and certificate, as PEM. Throws ProvisionError if the authority's key is not here. */
export async function issueUserCertificate(
  place: AuthorityPlace,
  nodes: readonly Node[],
  user: string,
  nowMs: number,
): Promise<string> {
  const authority = await usersAuthorityOf(place, nodes, nowMs)
  return authority.issue({ name: user, addresses: [], uses: ['client'] }, nowMs)
}

async function authorityAt(place: AuthorityPlace, nodes: readonly Node[], nowMs: number): Promise<Authority> {
  // A command without a key, such as `plan`, leaves a replaced authority in the folder.
  const isReplaced = (await outdatedIn(place.folder)).includes(place.ofUsers ? USERS_AUTHORITY : AUTHORITY)
  const own = isReplaced ? undefined : await Authority.load(place)
  return own ?? (await authorityOfHosts(place, nodes)) ?? Authority.make(place, nowMs)
}

export function authorityPlace(target: HostsTarget): AuthorityPlace {
  return { cluster: target.inventory.cluster, folder: clusterFolder(settingsOf(target)) }
}

/**
 * Returns all authorities that any host trusts, because hosts may differ while an authority is being replaced. Undefined if
 * there are none.
 */
async function authorityOfHosts(
  place: AuthorityPlace,
  nodes: readonly Node[],
): Promise<Authority | undefined> {
  const found = await Promise.all(nodes.map((node) => readHostCertificates(node)))
  const files = found.map(({ trust, usersTrust }) => (place.ofUsers ? usersTrust : trust))
  const trusted = new Set(files.flatMap((file) => certificatesIn(file?.text ?? '')))
  return trusted.size === 0 ? undefined : Authority.ofHosts(place, [...trusted].join(''))
}
