/**
 * Renews the certificates of a cluster, one node at a time, while the cluster serves.
 *
 * Leaf certificates need no restart: etcd and the brokers read their files for each new connection. But etcd reads the trusted
 * authorities only when it starts. So a new authority takes three rounds over the nodes, and all connections stay possible
 * throughout:
 *   1. Trust both authorities (restarts one member at a time).
 *   2. Use only certificates of the new authority.
 *   3. Trust only the new authority (restarts one member at a time).
 * Clients of a secure cluster must trust the new authority before round 2. So a run ends after round 1 until they do.
 * The files alone show how far a run came. If a run is killed, the next one completes it.
 */
import { CERTIFICATE_FILES, CLIENT_CERTIFICATE_FILES, QUORUM_UNIT } from '../commands/host-layout.ts'
import { sealed } from '../commands/certificates.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { RollOptions } from './roll.ts'
import { otherAuthority, putLeaf, putTrust, withoutKey } from '../steps/certificates.ts'
import { sha256Of } from '../steps/files.ts'
import { awaitQuorum, restart, type ReleasedHost } from '../steps/services.ts'
import { UNITS, unitState } from '../steps/units.ts'
import type { Authority } from '../certificates/authority.ts'
import {
  flawOf,
  readHostCertificates,
  wantedLeaf,
  type HostCertificates,
} from '../certificates/host-certificates.ts'
import { certificatesIn, firstCertificate } from '../../common/runtime/pem.ts'
import { plannedMode } from '../plan/plan.ts'
import { putUsersTrust } from '../steps/client-certificates.ts'

export interface RotationOptions extends Pick<RollOptions, 'progress' | 'clock' | 'assertLocked'> {
  /** Replace the present authority with a new one. Works even if the key of the present one is lost. */
  readonly newAuthority: boolean
  /** The operator confirms that all clients trust the new authority. */
  readonly clientsReady?: boolean
  /** Called with what was done on a node, in words: "issued …/quorum.pem". */
  readonly tell: (node: number, what: string) => void
}

export type RotationEnd = 'done' | 'waits for clients'

type Work = (host: ReleasedHost, options: RotationOptions) => Promise<void>

/** Throws ProvisionError. Changes nothing if the authority cannot issue certificates. */
export async function rotateCertificates(
  hosts: readonly ReleasedHost[],
  options: RotationOptions,
): Promise<RotationEnd> {
  const found = await Promise.all(hosts.map((host) => readHostCertificates(host)))
  const authority = await authorityFor(hosts, found, options)
  const alone = authority.withoutPredecessors()
  const both = hosts.map((host) => ({ ...host, authority }))
  const only = hosts.map((host) => ({ ...host, authority: alone }))
  const useless = both.filter((host, index) => isUseless(host, found[index]!, options))
  if (useless.length === hosts.length) return revive(only, options).then(() => 'done')
  // The other members refuse these members already, so nothing can get worse.
  if (!authority.hasPredecessors) for (const host of useless) await issue(host, options)
  await options.progress.step('quorum', () => awaitQuorum(both, options.clock))
  if (authority.hasPredecessors) await round('trusts both authorities', both, both, options, trust)
  const isShownToClients = hosts.some(
    ({ plan, forClients }) => plannedMode(plan) !== 'none' && forClients === undefined,
  )
  if (authority.hasPredecessors && isShownToClients && options.clientsReady !== true)
    return 'waits for clients'
  const left = authority.hasPredecessors ? both : both.filter((host) => !useless.includes(host))
  await round('uses new certificates', left, both, options, issue)
  await alone.save()
  const trusting = await Promise.all(only.map((host) => lacksTrust(host)))
  const due = only.filter((_, index) => trusting[index]!.length > 0)
  await round('trusts only the current authority', due, only, options, trust)
  return 'done'
}

/** Afterwards, brokers refuse new connections with any certificate that users have had until now. */
export async function replaceUsersAuthority(
  hosts: readonly ReleasedHost[],
  { clock, assertLocked, tell }: RotationOptions,
): Promise<RotationEnd> {
  const successor = await hosts[0]!.usersAuthority?.successor([], clock.now())
  if (successor === undefined)
    throw new ProvisionError(
      "the cluster has no users' authority, because no listener has login: certificate",
    )
  for (const { host, inventory } of hosts) {
    assertLocked()
    await putUsersTrust(host, successor)
    tell(inventory.id, `changed ${CLIENT_CERTIFICATE_FILES.usersTrust}`)
  }
  return 'done'
}

/**
 * Returns the authority that will have issued all certificates at the end. A new one is saved before any host gets its
 * certificate.
 */
async function authorityFor(
  hosts: readonly ReleasedHost[],
  found: readonly HostCertificates[],
  { newAuthority, clock }: RotationOptions,
): Promise<Authority> {
  const present = hosts[0]!.authority
  if (present.isNew)
    throw new ProvisionError('the cluster has no certificates yet. To create them: npm run provision')
  const other = hosts
    .map((host, index) => otherAuthority(host, found[index]!))
    .find((text) => text !== undefined)
  const isUnderWay = present.hasPredecessors && present.hasKey && other === undefined
  if (newAuthority && !isUnderWay) {
    const trusted = new Set(found.flatMap((one) => certificatesIn(one.trust?.text ?? '')))
    const successor = await present.successor([...trusted], clock.now())
    await successor.save()
    return successor
  }
  if (other !== undefined) throw new ProvisionError(other)
  if (!present.hasKey) throw new ProvisionError(withoutKey(present))
  return present
}

/** Works on one host after another. Each host must be healthy, and all members must accept it, before the next one follows. */
async function round(
  what: string,
  those: readonly ReleasedHost[],
  hosts: readonly ReleasedHost[],
  options: RotationOptions,
  work: Work,
): Promise<void> {
  for (const host of those) {
    await options.progress.step(`node ${host.inventory.id}`, async (result) => {
      options.assertLocked()
      await work(host, options)
      // Asks from this host: its certificate is checked by all members, and it checks theirs.
      await awaitQuorum([host, ...hosts.filter((other) => other !== host)], options.clock)
      result(what)
    })
  }
}

/** Returns what is missing until the member trusts exactly the authorities that it should. */
async function lacksTrust(host: ReleasedHost): Promise<readonly ('file' | 'process')[]> {
  const [{ trust: found }, { startedWith }] = await Promise.all([
    readHostCertificates(host),
    unitState(host, QUORUM_UNIT),
  ])
  const { trust } = host.authority
  const hasFile = found?.isWhole === true && found.text === trust
  const hasStarted = startedWith.get(CERTIFICATE_FILES.trust) === sha256Of(sealed(trust))
  return [...(hasFile ? [] : ['file' as const]), ...(hasStarted ? [] : ['process' as const])]
}

async function trust(host: ReleasedHost, { tell }: RotationOptions): Promise<void> {
  const { id } = host.inventory
  const lacks = await lacksTrust(host)
  if (lacks.includes('file')) {
    await putTrust(host)
    tell(id, `changed ${CERTIFICATE_FILES.trust}`)
  }
  if (!lacks.includes('process')) return
  await restart(host, QUORUM_UNIT)
  tell(id, `restarted ${QUORUM_UNIT}`)
}

/**
 * While an authority is being replaced, keeps the certificates that the new one has issued, because they are from an earlier
 * run.
 */
async function issue(host: ReleasedHost, { clock, tell }: RotationOptions): Promise<void> {
  const { authority, inventory } = host
  const { leafs } = await readHostCertificates(host)
  for (const unit of UNITS) {
    const leaf = firstCertificate(leafs[unit]?.text ?? '')
    if (authority.hasPredecessors && leaf !== undefined && authority.hasIssued(leaf)) continue
    await putLeaf(host, unit, clock.now())
    tell(inventory.id, `issued ${CERTIFICATE_FILES[unit]}`)
  }
}

/** Whether all other members refuse this member's certificate. If so, a new one can only help, and needs no careful order. */
function isUseless(
  { authority, plan }: ReleasedHost,
  { leafs }: HostCertificates,
  { clock }: RotationOptions,
): boolean {
  const wanted = wantedLeaf(plan.node, QUORUM_UNIT)
  return flawOf(leafs[QUORUM_UNIT], wanted, authority.trust, clock.now()) !== undefined
}

/**
 * Gives all nodes new certificates at once. No certificate is usable, and the quorum needs a majority of its members to come
 * back.
 */
async function revive(hosts: readonly ReleasedHost[], options: RotationOptions): Promise<void> {
  options.assertLocked()
  await hosts[0]!.authority.save()
  await options.progress.step('certificates', async (result) => {
    await Promise.all(
      hosts.map(async (host) => {
        await issue(host, options)
        await trust(host, options)
      }),
    )
    result('no certificate was usable, so all nodes got new ones at once')
  })
  await options.progress.step('quorum', () => awaitQuorum(hosts, options.clock))
}
