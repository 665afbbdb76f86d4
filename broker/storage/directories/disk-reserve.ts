/**
 * Reserves a part of each file system, which records of clients may not fill. So there is always space for what frees
 * space (retention, compaction, deletes) and for what keeps the cluster working (replication, internal topics,
 * checkpoints).
 *
 * The free space is measured by a timer and not at each append. The less space is left above the reserve, the more
 * often it is measured: even at FASTEST_WRITE, clients take no more of the reserve than they can write between two
 * measurements. Log directories on one file system share the measurements. Clients may write again once a little more
 * than the reserve is free. Without this margin, every deleted segment would change the answer.
 *
 * Other brokers may have space. Below the reserve they lead the partitions (docs/design/storage.md), until clearly
 * more than the reserve is free: frequent leader changes cost more than refused records.
 */
import { formatBytes } from '../../../common/units.ts'
import type { Config } from '../../config/config.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { DirectoryHealth } from '../directory-health.ts'
import { type DiskSpace, type MeasureSpace } from '../disk-space.ts'

const MiB = 1024 * 1024
/** Bytes per millisecond and broker, for 1 GiB/s. */
const FASTEST_WRITE = 1024 ** 3 / 1000
const SOONEST_MS = 100
const LATEST_MS = 10_000
/** Time between measurements while records are refused. */
const RECHECK_MS = 500
/** Clients may write again when the free space is this many times the reserve. */
const LEAVE_ABOVE = 1.05
/** This broker may lead all its partitions again when the free space is this many times the reserve. */
export const LEAD_ABOVE = 1.25
/** After a write found no space, appends resume when a tenth of the reserve is free, but at least this many bytes. */
const MIN_SPACE_TO_GO_ON = MiB

/** The default of `disk.reserve.min.bytes` reserves at most this part of a small file system. */
const LARGEST_PART = 0.1

/** Returns how many bytes of a file system are reserved, according to the current configuration. */
export function reserveBytes(config: Pick<Config, 'get' | 'isSet'>, totalBytes: number): number {
  const minBytes = config.get('disk.reserve.min.bytes')
  const isGiven = config.isSet('disk.reserve.min.bytes')
  const least = isGiven ? minBytes : Math.min(minBytes, totalBytes * LARGEST_PART)
  return Math.max((totalBytes * config.get('disk.reserve.percent')) / 100, least)
}

export interface DiskReserveOptions {
  /** All log directories that are online. */
  readonly directories: readonly DirectoryHealth[]
  /** Returns the current reserve for a file system of this size. */
  readonly reserveBytes: (totalBytes: number) => number
  /** How many brokers write to these file systems. Default: 1. */
  readonly brokers?: number
  readonly measure: MeasureSpace
  readonly clock: Clock
  readonly logger: Logger
}

/** A file system with its log directories. */
interface Watched {
  readonly directories: readonly DirectoryHealth[]
  /** Whether records of clients are refused. */
  isBelow: boolean
  /** Whether other brokers should lead the partitions. */
  isShort: boolean
  cancel: () => void
}

export class DiskReserve {
  readonly #options: DiskReserveOptions
  #watched: readonly Watched[] = []
  #isShort = false
  #tell: (isShort: boolean) => void = () => {}
  #isClosed = false

  constructor(options: DiskReserveOptions) {
    this.#options = options
  }

  /** Measures the free space now, and then again and again until `close`. */
  async start(): Promise<void> {
    const spaces = await Promise.all(this.#options.directories.map(async (health) => this.#measure(health)))
    const byFileSystem = Map.groupBy(this.#options.directories, (health) => {
      const space = spaces[this.#options.directories.indexOf(health)]
      return space?.fileSystem ?? health.path
    })
    this.#watched = [...byFileSystem.values()].map((directories) => ({
      directories,
      isBelow: false,
      isShort: false,
      cancel: () => {},
    }))
    for (const watched of this.#watched) await this.#look(watched)
  }

  /**
   * Calls `listener` with true when the first file system becomes short of space, and with false when none is short
   * any longer. Calls it immediately if one is short now.
   */
  onShortage(listener: (isShort: boolean) => void): void {
    this.#tell = listener
    if (this.#isShort) listener(true)
  }

  close(): void {
    this.#isClosed = true
    for (const { cancel } of this.#watched) cancel()
  }

  async #look(watched: Watched): Promise<void> {
    const online = watched.directories.filter(({ isOnline }) => isOnline)
    const [first] = online
    if (first === undefined) return this.#judgeLeading(watched, false)
    const space = await this.#measure(first)
    if (this.#isClosed) return
    const nextMs = space === undefined ? LATEST_MS : this.#judge(watched, online, space)
    watched.cancel = this.#options.clock.after(nextMs, () => void this.#look(watched))
  }

  async #measure({ path }: DirectoryHealth): Promise<DiskSpace | undefined> {
    try {
      return await this.#options.measure(path)
    } catch (error) {
      this.#options.logger.warn({ directory: path, err: error }, 'free space cannot be measured')
      return undefined
    }
  }

  /** Applies a measurement to the directories. Returns the time until the next one. */
  #judge(watched: Watched, online: readonly DirectoryHealth[], space: DiskSpace): number {
    const { totalBytes, usableBytes } = space
    const reserveBytes = this.#options.reserveBytes(totalBytes)
    const isBelow = usableBytes < reserveBytes * (watched.isBelow ? LEAVE_ABOVE : 1)
    this.#judgeLeading(watched, usableBytes < reserveBytes * (watched.isShort ? LEAD_ABOVE : 1))
    if (isBelow !== watched.isBelow) {
      watched.isBelow = isBelow
      const directories = online.map(({ path }) => path)
      const fields = { directories, usableBytes, reserveBytes, totalBytes }
      if (isBelow)
        this.#options.logger.warn(
          fields,
          'free space is below the reserve: other brokers lead where they can, and the remaining partitions refuse records',
        )
      else
        this.#options.logger.info(fields, 'free space is above the reserve again: the broker accepts records')
    }
    for (const health of online) {
      health.space = { totalBytes, usableBytes, reserveBytes }
      health.shortage = isBelow ? describe(health.path, space, reserveBytes) : undefined
      if (usableBytes >= Math.max(reserveBytes / 10, MIN_SPACE_TO_GO_ON)) health.spaceFound()
    }
    if (isBelow || online.some(({ isFull }) => isFull)) return RECHECK_MS
    const untilReserveMs = (usableBytes - reserveBytes) / (FASTEST_WRITE * (this.#options.brokers ?? 1))
    return Math.min(Math.max(untilReserveMs, SOONEST_MS), LATEST_MS)
  }

  #judgeLeading(watched: Watched, isShort: boolean): void {
    watched.isShort = isShort
    const isAnyShort = this.#watched.some((one) => one.isShort)
    if (isAnyShort === this.#isShort) return
    this.#isShort = isAnyShort
    this.#tell(isAnyShort)
  }
}

function describe(directory: string, { usableBytes, totalBytes }: DiskSpace, reserveBytes: number): string {
  return (
    `${directory} has ${formatBytes(usableBytes)} free of ${formatBytes(totalBytes)}, less than the reserve of ` +
    `${formatBytes(reserveBytes)}: records are refused until there is more. Enlarge the file system, or shorten the ` +
    'retention of topics (only local.retention.ms if they are tiered), which deletes their older records; disk.reserve.percent and disk.reserve.min.bytes set the reserve'
  )
}
