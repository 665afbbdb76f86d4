/** Asks Linux how many writes a block device has finished. The number grows on a busy device, and not on a stalled one. */
import { readFileSync, statSync } from 'node:fs'

/** Never waits for the device. Undefined if the system does not count, as for NFS, ZFS or btrfs. */
export type CountWrites = () => number | undefined

/** The columns of finished writes, discards and flushes in the device's `stat`. */
const COLUMNS = [4, 11, 15]

export function deviceWrites(directory: string): CountWrites {
  const file = orNothing(() => statFileOf(statSync(directory).dev))
  return () => (file === undefined ? undefined : orNothing(() => countIn(readFileSync(file, 'latin1'))))
}

function statFileOf(device: number): string {
  const major = (device >>> 8) & 0xfff
  const minor = (device & 0xff) | ((device >>> 12) & 0xfff00)
  return `/sys/dev/block/${major}:${minor}/stat`
}

/** A device whose statistics are turned off shows zeros. */
function countIn(stat: string): number | undefined {
  const values = stat.trim().split(/\s+/)
  return COLUMNS.reduce((sum, column) => sum + Number(values[column] ?? 0), 0) || undefined
}

function orNothing<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
