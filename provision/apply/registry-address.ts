/** Finds out where clients reach the schema registry of the hosts, and which authority they must trust. */
import { systemClock } from '../../common/runtime/clock.ts'
import { certificatesIn, firstCertificate } from '../../common/runtime/pem.ts'
import { serviceAuthorityName } from '../certificates/authority.ts'
import { authorityOf } from '../certificates/cluster-authority.ts'
import { SCHEMAS } from '../cluster-file/companions/schemas.ts'
import { settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { hostAndPort } from '../operator/host-and-port.ts'
import { readOn } from '../steps/companions/host.ts'
import type { RegistryAddress } from '../users/snippets.ts'

/** Undefined if cluster.yaml has no registry. */
export async function registryOf(
  target: HostsTarget,
  hosts: readonly Node[],
): Promise<RegistryAddress | undefined> {
  const desired = SCHEMAS.desired(settingsOf(target))
  if (desired === undefined) return undefined
  const found = await Promise.all(hosts.map((host) => readOn(host, SCHEMAS)))
  if (found.every(({ unit }) => unit === undefined)) return undefined
  // The file stays when TLS ends.
  const chains = found.flatMap(({ unit, certificate }) =>
    certificate && unit?.text.includes(SCHEMAS.certificateFile!) ? [certificatesIn(certificate.text)] : [],
  )
  const protocol = chains.length > 0 ? 'https' : 'http'
  const urls = target.inventory.nodes.map(
    ({ hostName, address }) => `${protocol}://${hostAndPort(hostName ?? address, desired.port)}`,
  )
  if (desired.tls || chains.length === 0) return { urls }
  // Each run issues the authority's certificate again, with the same name and key.
  const issuers = new Map(chains.map((chain) => [firstCertificate(chain.at(-1)!)?.subject, chain.at(-1)!]))
  // During `rotate-certs --new-ca`, clients must learn the next authority before the registry uses it.
  const newest = await authorityOf(target, hosts, systemClock.now())
  const isShown = issuers.has(`CN=${serviceAuthorityName(SCHEMAS.name, newest.trust)}`)
  const next = isShown ? '' : (await newest.forService(SCHEMAS.name))?.certificate
  return { urls, trust: [...issuers.values(), next].join(''), lacksNext: next === undefined }
}
