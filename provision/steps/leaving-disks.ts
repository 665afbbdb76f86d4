/**
 * Takes away the disks that a host's server.properties has and its plan has not. A disk with replicas is refused. A disk is only
 * unmounted, never erased.
 */
import { parseProperties } from '../../common/properties/properties-file.ts'
import {
  ALL_LOG_FOLDERS,
  DISKS_PAGE,
  logFoldersIn,
  logFoldersOf,
  placeOfFolder,
} from '../commands/data-disks.ts'
import { FSTAB, forgetMount, removeMountPoint, unmount } from '../commands/device.ts'
import { lookAtDisk, parseDisk, type DiskState } from '../commands/disk-state.ts'
import { closeVolume, mappingOf, openAtBoot, CRYPTTAB } from '../commands/encryption.ts'
import { readFile } from '../commands/files.ts'
import { BROKER_UNIT, CONFIG_FILES } from '../commands/host-layout.ts'
import { isRunning, reloadUnits } from '../commands/units.ts'
import type { Look, Node } from '../hosts/node.ts'
import type { Pending } from '../plan/difference.ts'
import { HostError } from '../ssh/host-errors.ts'
import { encryptionOf } from './encryption.ts'
import { restart, stopWhereRunning } from './services.ts'
import { startedSettings, unitState } from './unit-states.ts'

export async function diskState({ host }: Node, folder: string, device?: string): Promise<DiskState> {
  return parseDisk((await host.run(lookAtDisk(folder, device))).stdout)
}

/** These changes must come before those of server.properties, which shows the next run what is left to do. */
export async function lookForLeavingDisks(node: Node): Look {
  const present = await presentFolders(node)
  const staying = logFoldersOf(node.inventory)
  const leaving = present.filter((folder) => !staying.includes(folder))
  if (leaving.length === 0) return []
  const [unit, ...disks] = await Promise.all([
    unitState(node, BROKER_UNIT),
    ...leaving.map((folder) => diskState(node, folder)),
  ])
  const started = startedSettings(unit)
  const used = isRunning(unit) ? (started === undefined ? present : logFoldersIn(started)) : []
  for (const [index, folder] of leaving.entries()) {
    const { flaw, partitions } = disks[index]!
    // A broker with offline replicas is never in sync, so it would never get its turn to restart.
    if (flaw !== undefined && (flaw !== 'not mounted' || used.includes(folder)))
      throw new HostError(`${node.host.name}: the disk of ${folder} is ${flaw}. ${giveUp(node, folder)}`)
    if (partitions.length > 0) throw hasReplicas(node, folder, partitions)
  }
  return leaving.map((folder, index) => ({
    kind: 'device',
    name: folder,
    before:
      disks[index]!.flaw === undefined ? 'a data disk without replicas' : 'a data disk that is not mounted',
    after: null,
    done: `took the disk of ${folder} away`,
    withRestart: BROKER_UNIT,
    carryOut: takeAway(node, folder, leaving, used.includes(folder)),
  }))
}

/** After `destroy`, a host that has kept its records has no settings, but still mounts its disks. */
async function presentFolders({ host }: Node): Promise<string[]> {
  const [settings, table] = await Promise.all(
    [CONFIG_FILES[BROKER_UNIT], FSTAB].map((file) => host.attempt(readFile(file))),
  )
  if (settings!.exitCode === 0) return logFoldersIn(parseProperties(settings!.stdout))
  const mounted = new Set(table!.stdout.matchAll(/^\s*[^#\s]\S*\s+(\S+)/gm).map(([, folder]) => folder))
  return ALL_LOG_FOLDERS.filter((folder) => mounted.has(folder))
}

/** A new partition goes to the emptiest disk at any time. So only a look after the stop is final. */
function takeAway(
  node: Node,
  folder: string,
  leaving: readonly string[],
  isUsed: boolean,
): Pending['carryOut'] {
  const { host } = node
  return async () => {
    if (isUsed && (await stopWhereRunning(node, BROKER_UNIT))) {
      for (const one of leaving) {
        const { partitions } = await diskState(node, one)
        if (partitions.length === 0) continue
        await restart(node, BROKER_UNIT)
        throw hasReplicas(node, one, partitions)
      }
    }
    const mapping = mappingOf(folder)
    const isEncrypted = (await encryptionOf(node, { device: '', folder })).atBoot !== undefined
    const closing = isEncrypted ? [closeVolume(mapping), openAtBoot(undefined, CRYPTTAB, mapping)] : []
    for (const command of [
      unmount(folder),
      forgetMount(folder),
      ...closing,
      reloadUnits(),
      removeMountPoint(folder),
    ])
      await host.run(command)
  }
}

function hasReplicas(node: Node, folder: string, partitions: readonly string[]): HostError {
  const { host, inventory } = node
  const named = `${partitions.slice(0, 3).join(', ')}${partitions.length > 3 ? ', …' : ''}`
  return new HostError(
    [
      `${host.name}: dataDevices has no disk for ${folder}, but that disk has ${partitions.length} of the node's replicas (${named}). The disk stays in use.`,
      `To keep the disk, name it at position ${placeOfFolder(folder)} of dataDevices.`,
      `To move them to the node's other disks: npm run provision -- rebalance --empty-disk ${folder} --node ${inventory.id}`,
      `Then run this again. For a dead disk, see ${DISKS_PAGE}`,
    ].join('\n'),
  )
}

/** The way to a node without the dead disk of a folder. */
function giveUp({ inventory }: Pick<Node, 'inventory'>, folder: string): string {
  return (
    `To give up its replicas, run "npm run provision -- stop --node ${inventory.id}", then "sudo umount ${folder}" on the host, ` +
    `then "npm run provision -- apply". The node copies them again from the other nodes (${DISKS_PAGE})`
  )
}
