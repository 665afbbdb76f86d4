/** Says what the sync time of a disk means for producers. A slow disk is never refused. The functions are pure. */
import { configOf, type Settings } from './weakening.ts'

/** A part of `--json`. */
export interface DiskSync {
  /** Missing on this machine. */
  readonly node?: number
  readonly folder: string
  /** How long the disk takes to sync a small write. */
  readonly syncMs: number
  /** How long a write with acks=all waits for disks like this one. The network and the client add to it. */
  readonly acksAllMs: number
  readonly isSlow: boolean
}

/** A write waits for the rest of a running sync, and then for its own, at the leader and at the followers. */
const SYNCS_OF_A_WRITE = 3
/** Solid-state disks and the volumes of clouds stay below this. */
const SLOW_MS = 10

/** Whether topics without a value of their own wait for the disk. */
export function waitsForDisk(broker: Settings): boolean {
  return configOf(broker).get('log.flush.interval.messages') === 1
}

export function diskSync(place: Pick<DiskSync, 'node' | 'folder'>, ms: number): DiskSync {
  const syncMs = Number(ms.toPrecision(2))
  return { ...place, syncMs, acksAllMs: Math.ceil(SYNCS_OF_A_WRITE * syncMs), isSlow: syncMs > SLOW_MS }
}

/** The slowest disk decides, because acks=all waits for every in-sync replica. */
export function syncLines(disks: readonly DiskSync[]): string[] {
  const [slowest] = disks.toSorted((a, b) => b.syncMs - a.syncMs)
  if (slowest === undefined) return []
  const warnings = disks
    .filter(({ isSlow }) => isSlow)
    .map(
      ({ node, folder, syncMs }) =>
        `  !! ${node === undefined ? '' : `node ${node}: `}the disk of ${folder} is slow: a sync takes ${syncMs} ms. ` +
        'Use a faster disk, or see docs/what-you-can-lose.md#turn-the-sync-off',
    )
  return [
    `  a disk sync takes ${slowest.syncMs} ms, so expect acks=all to wait about ${slowest.acksAllMs} ms for the disks`,
    ...warnings,
  ]
}
