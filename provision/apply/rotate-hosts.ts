/** Runs `rotate-certs` on the hosts: connects to them, locks them and writes to their audit logs. */
import { systemClock } from '../../common/runtime/clock.ts'
import { audited } from '../hosts/audit.ts'
import { whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import { plannedHosts, type HostsOptions } from './planned-hosts.ts'
import { rollOptions, withHosts } from './with-hosts.ts'
import { replaceUsersAuthority, rotateCertificates, type RotationEnd } from './rotation.ts'

export interface RotatedCertificate {
  readonly node: number
  readonly what: string
}

export interface RotationWish {
  readonly newCa?: boolean
  readonly newUsersCa?: boolean
  /** The operator confirms that all clients trust the new authority. */
  readonly clientsReady?: boolean
}

/** Returns what was done, in order. Throws ProvisionError. */
export async function rotateCertificatesOfHosts(
  target: HostsTarget,
  options: HostsOptions,
  { newCa = false, newUsersCa = false, clientsReady = false }: RotationWish,
): Promise<{ readonly changes: readonly RotatedCertificate[]; readonly end: RotationEnd }> {
  return withHosts(target, options, (nodes) =>
    whileLocked(nodes, 'rotate-certs', async (assertLocked) => {
      const hosts = await plannedHosts(nodes, target, options)
      const changes: RotatedCertificate[] = []
      const meant = (): string[] => [
        newUsersCa
          ? "replace the users' authority"
          : `renew certificates${newCa ? ' with a new authority' : ''}`,
      ]
      const made = (node: number): string[] =>
        changes.filter((change) => change.node === node).map(({ what }) => what)
      const rotate = newUsersCa ? replaceUsersAuthority : rotateCertificates
      const end = await audited(nodes, 'rotate-certs', systemClock, meant, made, () =>
        rotate(hosts, {
          ...rollOptions(options, assertLocked),
          newAuthority: newCa,
          clientsReady,
          tell: (node, what) => changes.push({ node, what }),
        }),
      )
      return { changes, end }
    }),
  )
}
