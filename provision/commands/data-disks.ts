/**
 * The data disks of a node, and where each lies on its host. The place in `dataDevices` decides, so a disk keeps its folder when
 * others come or go.
 *
 *   place   folder              encrypted volume
 *   1       /home/kafka/logs    brokerkit_logs
 *   2       /home/kafka/logs2   brokerkit_logs2
 */
import { LOG_FOLDER } from './host-layout.ts'

/** Stands in `dataDevices` for a disk that was taken away, so that the disks after it keep their places. */
export const NO_DEVICE = 'none'
export const MAX_DISKS = 32
export const DISKS_PAGE = 'docs/runbooks/disks.md'

export interface NodeWithDisks {
  readonly dataDevice?: string | undefined
  readonly dataDevices?: readonly string[] | undefined
}

export interface DataDisk {
  /** As cluster.yaml names it. */
  readonly device: string
  /** The entry of log.dirs on which it is mounted. */
  readonly folder: string
}

/** Empty if the records lie on the system's disk. */
export function disksOf({ dataDevice, dataDevices }: NodeWithDisks): DataDisk[] {
  const devices = dataDevices ?? (dataDevice === undefined ? [] : [dataDevice])
  return devices.flatMap((device, index) =>
    device === NO_DEVICE ? [] : [{ device, folder: ALL_LOG_FOLDERS[index]! }],
  )
}

/** The entries of a node's log.dirs. The first one is always LOG_FOLDER. */
export function logFoldersOf(node: NodeWithDisks): string[] {
  const disks = disksOf(node)
  return disks.length === 0 ? [LOG_FOLDER] : disks.map(({ folder }) => folder)
}

/** The folders of data disks among the log.dirs of a server.properties. */
export function logFoldersIn(settings: ReadonlyMap<string, string>): string[] {
  const named = (settings.get('log.dirs') ?? '').split(',').map((folder) => folder.trim())
  return ALL_LOG_FOLDERS.filter((folder) => folder === LOG_FOLDER || named.includes(folder))
}

/** The folder of each place. */
export const ALL_LOG_FOLDERS: readonly string[] = Array.from({ length: MAX_DISKS }, (_, index) =>
  index === 0 ? LOG_FOLDER : `${LOG_FOLDER}${index + 1}`,
)

/** The place of a folder's disk in `dataDevices`, from 1. */
export function placeOfFolder(folder: string): number {
  return ALL_LOG_FOLDERS.indexOf(folder) + 1
}

/** systemd's name for the mount of a log folder. */
export function mountUnitOf(folder: string): string {
  return `${folder.slice(1).replaceAll('/', '-')}.mount`
}
