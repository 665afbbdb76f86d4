/**
 * Replaces the certificate files of hosts that are missing or unusable, and changes nothing else. It takes the settings from
 * the hosts, not from cluster.yaml, and needs no release. So it is safe from a stale checkout, and while other hosts are off.
 */
import { certificatesIn } from '../../common/runtime/pem.ts'
import type { HostsOptions } from '../apply/planned-hosts.ts'
import { withAudit, type Rotated } from '../apply/rotate-hosts.ts'
import { NO_CERTIFICATES, withoutEmptyMachines, type RotationOptions } from '../apply/rotation.ts'
import { refreshCompanions } from '../apply/companions.ts'
import { rollOptions, withHosts, type Away } from '../apply/with-hosts.ts'
import { Authority } from '../certificates/authority.ts'
import { authorityOf, authorityPlace } from '../certificates/cluster-authority.ts'
import { readHostCertificates, type HostCertificates } from '../certificates/host-certificates.ts'
import type { FoundCertificates } from '../commands/certificates.ts'
import { readFile } from '../commands/files.ts'
import {
  BROKER_UNIT,
  CERTIFICATE_FILES,
  CLIENT_CERTIFICATE_FILES,
  CONFIG_FILES,
  QUORUM_UNIT,
} from '../commands/host-layout.ts'
import { isRunning } from '../commands/units.ts'
import { settingsOf, whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import {
  lookAtCertificates,
  otherAuthority,
  putLeaf,
  putTrust,
  refuseUntrusted,
  type CertifiedHost,
} from '../steps/certificates.ts'
import { putUsersTrust, readOwnCertificate } from '../steps/client-certificates.ts'
import { restart } from '../steps/services.ts'
import { UNITS, unitState } from '../steps/unit-states.ts'

type RepairOptions = Pick<RotationOptions, 'clock' | 'assertLocked' | 'tell'>

interface SeenHost extends CertifiedHost {
  readonly found: HostCertificates
}

/** Runs `rotate-certs --repair` on the hosts that can be reached. Throws ProvisionError. */
export function repairCertificatesOfHosts(target: HostsTarget, options: HostsOptions): Promise<Rotated> {
  const repairAll = (nodes: readonly Node[], away: Away): Promise<Rotated> =>
    whileLocked(nodes, 'rotate-certs', (assertLocked) => {
      for (const why of away.values()) options.progress.line(`  left out: ${why}`)
      return withAudit(nodes, 'repair certificates', async (tell) => {
        await repairCertificates(nodes, target, { ...rollOptions(options, assertLocked), tell })
        await refreshCompanions(nodes, target, { ...options, assertLocked })
        return 'done'
      })
    })
  return withHosts(target, options, repairAll, () => true)
}

/** Throws ProvisionError if most nodes do not trust the authority of this machine, or if its key is needed and missing. */
export async function repairCertificates(
  nodes: readonly Node[],
  target: HostsTarget,
  options: RepairOptions,
): Promise<void> {
  const hosts = await seen(await withoutEmptyMachines(nodes), target, options.clock.now())
  const { authority } = hosts[0]!
  if (authority.isNew) throw new ProvisionError(NO_CERTIFICATES)
  const strangers = hosts.filter((host) => otherAuthority(host, host.found) !== undefined)
  const peers = hosts.filter((host) => !strangers.includes(host) && host.found.trust?.isWhole === true)
  // Otherwise this machine may have the wrong authority, and those nodes the right one.
  const isKnown = peers.length > target.inventory.nodes.length / 2
  await refuseUntrusted(authority, isKnown ? peers : hosts)
  for (const host of hosts) {
    options.assertLocked()
    if (strangers.includes(host)) await takeBack(host, options)
    await repair(host, options)
  }
}

async function seen(nodes: readonly Node[], target: HostsTarget, nowMs: number): Promise<SeenHost[]> {
  const found = await Promise.all(nodes.map((node) => readHostCertificates(node)))
  const authority = await authorityOf(target, nodes, nowMs)
  const place = { ...authorityPlace(target), ofUsers: true } as const
  const usersTrusts = found.flatMap(({ usersTrust }) => (usersTrust?.isWhole === true ? usersTrust.text : []))
  const common = usersTrusts.find(
    (text) => usersTrusts.filter((other) => other === text).length > usersTrusts.length / 2,
  )
  // If the hosts disagree without a majority, nobody knows which authority of users is the right one.
  const usersAuthority =
    usersTrusts.length === 0 ? await Authority.load(place) : common && Authority.ofHosts(place, common)
  const { tls } = settingsOf(target)
  return Promise.all(
    nodes.map(async (node, index): Promise<SeenHost> => {
      const serverProperties = (await node.host.attempt(readFile(CONFIG_FILES[BROKER_UNIT]))).stdout
      const uses = (file: string): boolean => serverProperties.includes(file)
      const { usersTrust, forClients } = CLIENT_CERTIFICATE_FILES
      return {
        ...node,
        found: found[index]!,
        authority,
        plan: { node: node.inventory, serverProperties },
        ...(uses(usersTrust) && usersAuthority && { usersAuthority }),
        ...(uses(forClients) && tls !== undefined && { forClients: await readOwnCertificate(tls) }),
      }
    }),
  )
}

/** For a node that was off while the others got a new authority. They refuse it, so a restart of its member costs nothing. */
async function takeBack(host: SeenHost, { clock, tell }: RepairOptions): Promise<void> {
  const { id } = host.inventory
  for (const unit of UNITS) {
    await putLeaf(host, unit, clock.now())
    tell(id, `issued ${CERTIFICATE_FILES[unit]}`)
  }
  await putTrust(host)
  tell(id, `changed ${CERTIFICATE_FILES.trust}`)
  if (!isRunning(await unitState(host, QUORUM_UNIT))) return
  await restart(host, QUORUM_UNIT)
  tell(id, `restarted ${QUORUM_UNIT}`)
}

async function repair(host: SeenHost, { clock, tell }: RepairOptions): Promise<void> {
  const { inventory, found, authority, usersAuthority, forClients = '' } = host
  const differs = (file: FoundCertificates | undefined, wanted: string): boolean =>
    file?.isWhole === true && file.text !== certificatesIn(wanted).join('')
  if (usersAuthority !== undefined && differs(found.usersTrust, usersAuthority.trust)) {
    await putUsersTrust(host.host, usersAuthority)
    tell(inventory.id, `changed ${CLIENT_CERTIFICATE_FILES.usersTrust}`)
  }
  // These files are intact. The copy on this machine may be the older one.
  const kept: readonly string[] = [
    ...(differs(found.trust, authority.trust) ? [CERTIFICATE_FILES.trust] : []),
    ...(differs(found.forClients, forClients) ? [CLIENT_CERTIFICATE_FILES.forClients] : []),
  ]
  const { pending } = await lookAtCertificates(host, clock.now())
  for (const { carryOut, done } of pending.filter(({ name }) => !kept.includes(name))) {
    await carryOut()
    tell(inventory.id, done)
  }
}
