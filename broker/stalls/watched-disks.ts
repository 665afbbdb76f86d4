/**
 * Watches the calls that change log directories, to tell which disk stalls. A disk stalls if one call holds the event
 * loop for `stallMs`, or if a sync hangs for that long while the device finishes no write.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { Files, OpenFile } from '../storage/files.ts'
import type { CountWrites } from './device-writes.ts'

/** The time of a sync is counted in looks, so a time in which this process stood still does not count. */
const LOOK_MS = 500
const NO_DIRECTORY = -1

export interface Stall {
  readonly directory: string
  /** The time that has not been reported before. */
  readonly forMs: number
  readonly isOver: boolean
}

export interface WatchedDisksOptions {
  readonly directories: readonly string[]
  readonly stallMs: number
  readonly deviceWrites: (directory: string) => CountWrites
  /** Called again and again while a sync hangs, and once after a call has held the event loop. */
  readonly onStall: (stall: Stall) => void
  readonly clock: Clock
}

export class WatchedDisks {
  /** For another thread: the index of the directory that the event loop is writing to now, or -1. */
  readonly writingTo = new Int32Array(new SharedArrayBuffer(4)).fill(NO_DIRECTORY)
  readonly #disks: readonly Disk[]

  constructor(options: WatchedDisksOptions) {
    this.#disks = options.directories.map((_, index) => new Disk(index, this.writingTo, options))
  }

  /** Returns `files`, with all changes of log directories watched. */
  watch(files: Files): Files {
    const hold = <T>(path: string, call: () => T): T => {
      const disk = this.#diskOf(path)
      return disk === undefined ? call() : disk.hold(call)
    }
    return {
      readFile: (path) => files.readFile(path),
      exists: (path) => files.exists(path),
      isLink: (path) => files.isLink(path),
      stat: (path) => files.stat(path),
      list: (directory) => files.list(directory),
      removeAside: (path) => files.removeAside(path),
      open: (path, options) => {
        const [disk, file] = [this.#diskOf(path), hold(path, () => files.open(path, options))]
        return disk === undefined ? file : watchFile(file, disk)
      },
      setModified: (path, modifiedMs) => hold(path, () => files.setModified(path, modifiedMs)),
      makeDirectory: (path) => hold(path, () => files.makeDirectory(path)),
      rename: (from, to) => hold(from, () => files.rename(from, to)),
      remove: (path) => hold(path, () => files.remove(path)),
      syncDirectory: (path) => {
        const sync = files.syncDirectory(path)
        return this.#diskOf(path)?.track(sync) ?? sync
      },
    }
  }

  #diskOf(path: string): Disk | undefined {
    return this.#disks.find(({ prefix }) => `${path}/`.startsWith(prefix))
  }
}

/** Replaces the methods that change the file. Reads stay as fast as they are. */
function watchFile(file: OpenFile, disk: Disk): OpenFile {
  const [write, truncate, sync] = [file.write.bind(file), file.truncate.bind(file), file.sync.bind(file)]
  return Object.assign<OpenFile, Partial<OpenFile>>(file, {
    write: (parts, position) => disk.hold(() => write(parts, position)),
    truncate: (sizeBytes) => disk.hold(() => truncate(sizeBytes)),
    sync: () => disk.track(sync()),
  })
}

class Disk {
  readonly prefix: string
  readonly #directory: string
  readonly #index: number
  readonly #writingTo: Int32Array
  readonly #options: WatchedDisksOptions
  /** The unfinished syncs, oldest first. */
  readonly #syncs = new Set<Promise<void>>()
  #finishedSyncs = 0
  #countWrites: CountWrites | undefined
  #isLooking = false

  constructor(index: number, writingTo: Int32Array, options: WatchedDisksOptions) {
    this.#directory = options.directories[index]!
    this.prefix = this.#directory.replace(/\/*$/, '/')
    this.#index = index
    this.#writingTo = writingTo
    this.#options = options
  }

  /** Makes a call for which the event loop waits. */
  hold<T>(call: () => T): T {
    const { clock, stallMs, onStall } = this.#options
    const startedMs = clock.monotonicMs()
    Atomics.store(this.#writingTo, 0, this.#index)
    try {
      return call()
    } finally {
      Atomics.store(this.#writingTo, 0, NO_DIRECTORY)
      const forMs = clock.monotonicMs() - startedMs
      if (forMs >= stallMs) onStall({ directory: this.#directory, forMs, isOver: true })
    }
  }

  track(sync: Promise<void>): Promise<void> {
    const end = (): void => {
      this.#syncs.delete(sync)
      this.#finishedSyncs += 1
    }
    this.#syncs.add(sync)
    sync.then(end, end)
    // The directory may not exist before its first sync.
    this.#countWrites ??= this.#options.deviceWrites(this.#directory)
    if (!this.#isLooking) this.#lookLater(undefined)
    return sync
  }

  #lookLater(last: Look | undefined): void {
    const { clock, stallMs, onStall } = this.#options
    this.#isLooking = true
    clock.after(LOOK_MS, () => {
      this.#isLooking = false
      const [oldest] = this.#syncs
      if (oldest === undefined) return
      const progress = this.#countWrites?.() ?? this.#finishedSyncs
      const stillMs = oldest === last?.oldest && progress === last.progress ? last.stillMs + LOOK_MS : 0
      this.#lookLater({ oldest, progress, stillMs })
      if (stillMs < stallMs) return
      const forMs = stillMs - LOOK_MS < stallMs ? stillMs : LOOK_MS
      onStall({ directory: this.#directory, forMs, isOver: false })
    })
  }
}

interface Look {
  readonly oldest: Promise<void>
  readonly progress: number
  /** For how long neither of the two has changed. */
  readonly stillMs: number
}
