/** Measures the sync of the disk of the cluster on this machine. */
import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from 'node:fs'
import path from 'node:path'

import { diskSync, waitsForDisk, type DiskSync } from '../plan/disk-sync.ts'
import { settingsOf } from './broker-settings.ts'
import type { LocalCluster } from './local-cluster.ts'
import { nearestExisting } from './room-for-records.ts'

const SYNCS = 20
const MOST_MS = 500
const RECORD_BYTES = 4096

/** Empty if the brokers do not wait for the disk, or if it takes no writes. A later step says why it does not. */
export async function diskSyncsHere(cluster: LocalCluster): Promise<DiskSync[]> {
  if (!waitsForDisk(await settingsOf(cluster, cluster.brokers[0]!))) return []
  try {
    return [diskSync({ folder: cluster.folder }, syncMsIn(nearestExisting(cluster.folder)))]
  } catch {
    return []
  }
}

/** The file is deleted as soon as it is open, so nothing is left, however this program ends. */
function syncMsIn(folder: string): number {
  const name = path.join(folder, `.brokerkit-sync-${process.pid}`)
  const file = openSync(name, 'wx', 0o600)
  try {
    rmSync(name)
    const began = performance.now()
    let count = 0
    do {
      writeSync(file, Buffer.alloc(RECORD_BYTES, 1))
      fdatasyncSync(file)
    } while (++count < SYNCS && performance.now() - began < MOST_MS)
    return (performance.now() - began) / count
  } finally {
    closeSync(file)
  }
}
