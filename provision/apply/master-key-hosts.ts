/** Runs `master-key` on the hosts: connects to them, locks them and writes to their audit logs. */
import { systemClock } from '../../common/runtime/clock.ts'
import { changeMasterKey, KeptKey, type KeyWish } from '../certificates/master-keys.ts'
import { clusterFolder } from '../cluster-file/inventory.ts'
import { audited } from '../hosts/audit.ts'
import { settingsOf, whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import { hostsAsHolders } from '../steps/master-keys.ts'
import type { HostsOptions } from './planned-hosts.ts'
import { withHosts } from './with-hosts.ts'

/** Returns the key as it is afterwards. Throws ProvisionError. */
export function changeKeyOfHosts(
  target: HostsTarget,
  options: HostsOptions,
  name: string,
  wish: KeyWish,
): Promise<KeptKey> {
  return withHosts(target, options, (nodes) =>
    whileLocked(nodes, 'master-key', () => {
      const key = KeptKey.in(clusterFolder(settingsOf(target)), name)
      const changes: { node: number; what: string }[] = []
      const holders = hostsAsHolders(nodes, (node, what) => changes.push({ node, what }))
      const meant = (): string[] => [
        `${wish.rotate ? 'rotate' : wish.retire ? 'retire earlier versions of' : 'install'} master key ${name}`,
      ]
      const made = (node: number): string[] =>
        changes.filter((one) => one.node === node).map(({ what }) => what)
      return options.progress.step('master key', () =>
        audited(nodes, 'master-key', systemClock, meant, made, () => changeMasterKey(key, wish, holders)),
      )
    }),
  )
}
