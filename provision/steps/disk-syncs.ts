/** Measures the sync of a node's data disks. */
import { disksOf, logFoldersOf } from '../commands/data-disks.ts'
import { askSyncTime, parseSyncTime } from '../commands/sync-time.ts'
import type { Node } from '../hosts/node.ts'
import { diskSync, type DiskSync } from '../plan/disk-sync.ts'
import type { ReleasedHost } from './services.ts'

/** Leaves out disks that are not mounted or take no writes. Does not measure the `known` ones again. */
export async function diskSyncsOf(
  { host, inventory }: Node,
  known: readonly DiskSync[] = [],
): Promise<DiskSync[]> {
  const measure = async (folder: string, index: number): Promise<DiskSync[]> => {
    if (known.some((one) => one.folder === folder)) return []
    const { stdout } = await host.attempt(askSyncTime(folder, disksOf(inventory)[index]?.device))
    const ms = parseSyncTime(stdout)
    return ms === undefined ? [] : [diskSync({ node: inventory.id, folder }, ms)]
  }
  return (await Promise.all(logFoldersOf(inventory).map(measure))).flat()
}

/** What preflight has measured. */
export function knownSyncs(hosts: readonly ReleasedHost[]): DiskSync[] {
  return hosts.flatMap(({ diskSyncs = [] }) => diskSyncs)
}
