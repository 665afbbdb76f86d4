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
  const lists = await trustedOn(nodes, place)
  if (lists.length === 0) return own ?? Authority.make(place, nowMs)
  // Another machine may have begun or finished a change of the authority. An older copy of the file must undo neither.
  const [ours = ''] = certificatesIn(own?.trust ?? '')
  const hasSuccessor = lists.some((list) => list.indexOf(ours) > 0)
  const trusted = [...new Set(lists.toSorted((a, b) => b.length - a.length).flat())]
  if (own === undefined || hasSuccessor) return Authority.ofHosts(place, trusted.join(''))
  return trusted.includes(ours) ? own.amongTrusted(trusted) : own
}

export function authorityPlace(target: HostsTarget): AuthorityPlace {
  return { cluster: target.inventory.cluster, folder: clusterFolder(settingsOf(target)) }
}

/** The authorities in each host's file, the newest first. Hosts may differ while an authority is being replaced. */
async function trustedOn(nodes: readonly Node[], { ofUsers }: AuthorityPlace): Promise<string[][]> {
  const found = await Promise.all(nodes.map((node) => readHostCertificates(node)))
  return found
    .map(({ trust, usersTrust }) => certificatesIn((ofUsers ? usersTrust : trust)?.text ?? ''))
    .filter((list) => list.length > 0)
}
