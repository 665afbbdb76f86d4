/** Checks whether the disk has room for records, with the limits of the brokers themselves. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import { formatBytes } from '../../common/units.ts'
import { type DiskSpace, measureSpace } from '../../broker/storage/disk-space.ts'
import { reserveBytes } from '../plan/reserve-bytes.ts'
import { settingsOf } from './broker-settings.ts'
import type { LocalBroker, LocalCluster } from './local-cluster.ts'

/** Measures the disk of `folder`, which need not exist yet. */
export function spaceAt(folder: string): Promise<DiskSpace> {
  return measureSpace(nearestExisting(folder))
}

export function nearestExisting(folder: string): string {
  return existsSync(folder) ? folder : nearestExisting(path.dirname(folder))
}

/** Returns why `brokers` accept no records, or will accept none once they have written `bytes`. Undefined if there is room. */
export async function lackOfRoom(
  cluster: LocalCluster,
  brokers: readonly LocalBroker[],
  bytes = 0,
): Promise<string | undefined> {
  const { totalBytes, usableBytes } = await spaceAt(cluster.folder)
  const settings = await Promise.all(brokers.map((broker) => settingsOf(cluster, broker)))
  const reserve = Math.max(0, ...settings.map((given) => reserveBytes(given, totalBytes)))
  const missing = reserve + bytes - usableBytes
  if (brokers.length === 0 || missing <= 0) return undefined
  return (
    `the disk of ${cluster.folder} has ${formatBytes(usableBytes)} free. Brokers always keep ${formatBytes(reserve)} free ` +
    `(disk.reserve.*), so there is too little room for records. Free another ${formatBytes(missing)}`
  )
}
