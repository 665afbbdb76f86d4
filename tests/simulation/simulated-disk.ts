/**
 * The disks of one machine.
 *
 * - If a process dies, all its writes stay, except that the last write may be cut short.
 * - If the machine loses power, each file keeps its synced content and some of the later writes. These are either the
 *   first ones, with the last of them perhaps torn, or any of them, with zeros in the holes. Each directory keeps the
 *   names of its last sync, or its present names.
 * - If a disk is full, only a part of a write may reach it, and a new file or directory may be refused.
 * - If too many files are open, calls that need a descriptor fail.
 * - If a directory fails, every use of its files fails. After the repair unsynced writes may be gone, as after a loss of
 *   power.
 */
import path from 'node:path'
import type { DirectoryEntry, Files, OpenFile } from '../../broker/storage/files.ts'
import { between, type Random } from './random.ts'
import type { SimulatedProcess } from './simulated-process.ts'

const SYNC_MS = { least: 0.5, most: 8 }
const STALLED_LOOK_MS = 200

type Change = { readonly at: number; readonly bytes: Buffer } | { readonly size: number }

/** A byte array that grows in place. */
class Bytes {
  #held = Buffer.alloc(0)
  size = 0

  get view(): Buffer {
    return this.#held.subarray(0, this.size)
  }

  apply(change: Change): void {
    const end = 'size' in change ? change.size : change.at + change.bytes.length
    this.#reserve(end)
    const gapFrom = this.size
    if ('size' in change) {
      if (end > gapFrom) this.#held.fill(0, gapFrom, end)
      this.size = end
      return
    }
    if (change.at > gapFrom) this.#held.fill(0, gapFrom, change.at)
    change.bytes.copy(this.#held, change.at)
    this.size = Math.max(gapFrom, end)
  }

  #reserve(size: number): void {
    if (size <= this.#held.length) return
    const grown = Buffer.alloc(Math.max(size, 2 * this.#held.length, 256))
    this.view.copy(grown)
    this.#held = grown
  }
}

class Content {
  live = new Bytes()
  /** The content that is certainly on the disk. */
  durable = new Bytes()
  modifiedMs = 0
  /** The changes since the last sync, in order. */
  #changes: Change[] = []

  get unsynced(): number {
    return this.#changes.length
  }

  change(change: Change): void {
    this.#changes.push(change)
    this.live.apply(change)
  }

  /** Damages the byte at `position`. Returns the right bytes from there on, for `mend`. */
  damage(position: number): { at: number; right: Buffer } {
    const right = Buffer.from(this.live.view.subarray(position, position + NEIGHBOURS))
    this.#put(position, damagedFrom(right))
    return { at: position, right }
  }

  /** False once a process has overwritten the damage. */
  isDamaged(at: number, right: Buffer): boolean {
    return this.live.view.subarray(at, at + right.length).equals(damagedFrom(right))
  }

  /** Restores the bytes, unless a process has overwritten them. */
  mend(at: number, right: Buffer): void {
    if (this.isDamaged(at, right)) this.#put(at, right)
  }

  #put(at: number, bytes: Buffer): void {
    this.live.apply({ at, bytes })
    if (this.durable.size >= at + bytes.length) this.durable.apply({ at, bytes })
  }

  /** Makes the first `count` unsynced changes durable. */
  sync(count: number): void {
    for (const change of this.#changes.splice(0, count)) this.durable.apply(change)
  }

  losePower(random: Random): void {
    if (random() < 0.5) this.#keepFirst(random)
    else for (const change of this.#changes) if (random() < 0.5) this.durable.apply(change)
    this.#changes = []
    this.live = new Bytes()
    this.live.apply({ at: 0, bytes: this.durable.view })
  }

  #keepFirst(random: Random): void {
    const kept = Math.floor(random() * (this.#changes.length + 1))
    const torn = this.#changes[kept]
    this.sync(kept)
    if (torn === undefined || 'size' in torn) return
    const bytes = torn.bytes.subarray(0, Math.floor(random() * torn.bytes.length))
    this.durable.apply({ at: torn.at, bytes })
  }
}

/** This many bytes are compared to find out whether a process has overwritten the damage. */
const NEIGHBOURS = 16

function damagedFrom(right: Buffer): Buffer {
  const bytes = Buffer.from(right)
  bytes[0] = right[0]! ^ 0xff
  return bytes
}

/** The names of files, kept by directory. So work on one directory does not read the names of the others. */
class Names {
  readonly #directories = new Map<string, Map<string, Content>>()

  get(file: string): Content | undefined {
    return this.#directories.get(parentOf(file))?.get(file)
  }

  set(file: string, content: Content): void {
    const directory = parentOf(file)
    const files = this.#directories.get(directory) ?? new Map<string, Content>()
    this.#directories.set(directory, files.set(file, content))
  }

  delete(file: string): void {
    this.#directories.get(parentOf(file))?.delete(file)
  }

  in(directory: string): ReadonlyMap<string, Content> {
    return this.#directories.get(directory) ?? new Map()
  }

  /** Gives `directory` the names that it has in `source`. */
  copy(directory: string, source: Names): void {
    this.#directories.set(directory, new Map(source.in(directory)))
  }

  /** Removes the names in `top` and below it, and returns them. */
  takeAll(top: string): [string, Content][] {
    const directories = [...this.#directories].filter(([directory]) => isWithin(directory, top))
    for (const [directory] of directories) this.#directories.delete(directory)
    return directories.flatMap(([, files]) => [...files])
  }
}

function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf('/')) || '/'
}

/** Whether `name` is `top`, or lies below it. */
function isWithin(name: string, top: string): boolean {
  return name.startsWith(top) && (name.length === top.length || name[top.length] === '/')
}

/** `short`: less free space than the broker wants to keep. */
export type Space = 'ample' | 'short' | 'full'

const USABLE_BYTES = { ample: 2 ** 39, short: 2 ** 20, full: 0 }

export class SimulatedDisk {
  readonly #random: Random
  readonly #names = new Names()
  readonly #damages: { readonly content: Content; readonly at: number; readonly right: Buffer }[] = []
  readonly #durableNames = new Names()
  readonly #directories = new Set<string>()
  /** The directory that fails, with everything below it. */
  #failed: string | undefined
  space: Space = 'ample'
  /** The share of the calls that get no descriptor, from 0 to 1. */
  descriptorShortage = 0
  /** Whether a write of records reports success without happening. Real disks do not do this. */
  losesWrite: () => boolean = () => false
  /** How long a sync or a read may take. Undefined for the usual time. */
  slowMs: number | undefined
  /** While this is set, no sync ends. */
  isStalled = false
  /** Called when a directory was renamed. */
  onRename: (from: string, to: string) => void = () => {}
  /** Called in the middle of the next write of records. */
  onNextWrite: (() => void) | undefined

  constructor(random: Random) {
    this.#random = random
  }

  losePower(): void {
    this.#loseUnsynced(() => true)
  }

  /** Makes every use of `directory` and the files below it fail. */
  fail(directory: string): void {
    this.#failed = directory
  }

  /** Repairs the failed directory. `isNoticed`: the broker noticed the failure, so unsynced writes may be gone. */
  heal(isNoticed: boolean): void {
    const failed = this.#failed
    this.#failed = undefined
    if (failed !== undefined && isNoticed) this.#loseUnsynced((directory) => isWithin(directory, failed))
  }

  /** Copies directories, as they are at this moment. Returns a function that puts the copy in their place, and syncs it. */
  backUp(tops?: readonly string[]): () => void {
    const directories = [...this.#directories].filter(
      (name) => tops?.some((top) => isWithin(name, top)) ?? true,
    )
    const showDamages = this.hideDamages()
    const files = directories
      .flatMap((directory) => [...this.#names.in(directory)])
      .map(([file, { live, modifiedMs }]) => ({ file, bytes: Buffer.from(live.view), modifiedMs }))
    showDamages()
    return () => {
      for (const directory of tops ?? this.directoriesIn('/')) this.#remove(directory)
      for (const directory of directories) this.#directories.add(directory)
      for (const { file, bytes, modifiedMs } of files) {
        const content = Object.assign(new Content(), { modifiedMs })
        content.change({ at: 0, bytes })
        content.sync(1)
        this.#names.set(file, content)
      }
      for (const directory of directories) this.#durableNames.copy(directory, this.#names)
    }
  }

  /** Removes a file, or a directory with all that it has. */
  wipe(directory: string): void {
    this.#remove(directory)
  }

  #loseUnsynced(isConcerned: (directory: string) => boolean): void {
    const concerned = [...this.#directories].filter(isConcerned)
    for (const directory of concerned) {
      if (this.#random() < 0.5) this.#durableNames.copy(directory, this.#names)
      else this.#names.copy(directory, this.#durableNames)
    }
    const contents = concerned.flatMap((directory) => [...this.#names.in(directory).values()])
    for (const content of new Set(contents)) content.losePower(this.#random)
  }

  get usableBytes(): number {
    return USABLE_BYTES[this.space]
  }

  /** The present content of a file, valid until the next write. Undefined if the file does not exist. */
  contentOf(file: string): Buffer | undefined {
    return this.#names.get(file)?.live.view
  }

  /** All files of a directory, sorted by name. */
  filesIn(directory: string): string[] {
    return [...this.#names.in(directory).keys()].toSorted()
  }

  directoriesIn(directory: string): string[] {
    return [...this.#directories].filter((name) => parentOf(name) === directory).toSorted()
  }

  /** The disks as one process sees them. After the death of the process every call fails. */
  of(process: SimulatedProcess): Files {
    const usable = (name: string): void => {
      process.mustLive()
      if (this.#failed !== undefined && isWithin(name, this.#failed)) throw failure('EIO', name)
    }
    const openable = (name: string): void => {
      usable(name)
      if (this.descriptorShortage > 0 && this.#random() < this.descriptorShortage)
        throw failure('EMFILE', name)
    }
    return {
      open: (file, options = { create: false }) => {
        openable(file)
        return this.#handle(file, this.#opened(file, options.create), process, usable)
      },
      readFile: (file) => {
        openable(file)
        const content = this.contentOf(file)
        return content && Buffer.from(content)
      },
      isLink: () => false,
      exists: (name) => {
        process.mustLive()
        return this.#names.get(name) !== undefined || this.#directories.has(name)
      },
      stat: (file) => {
        usable(file)
        const content = this.#names.get(file)
        return content && { sizeBytes: content.live.size, modifiedMs: content.modifiedMs }
      },
      setModified: (file, modifiedMs) => {
        usable(file)
        this.#names.get(file)!.modifiedMs = modifiedMs
      },
      list: (directory) => {
        openable(directory)
        return this.#list(directory)
      },
      makeDirectory: (directory) => {
        usable(directory)
        if (!this.#directories.has(directory)) this.#mustHaveRoomFor(directory)
        for (let at = directory; at !== '/' && at !== '.'; at = path.dirname(at)) this.#directories.add(at)
      },
      rename: (from, to) => {
        usable(from)
        this.#rename(from, to)
      },
      remove: (name) => {
        usable(name)
        this.#remove(name)
      },
      removeAside: async (name) => {
        usable(name)
        this.#remove(name)
      },
      syncDirectory: async (directory) => {
        openable(directory)
        await this.#untilSynced(process)
        usable(directory)
        this.#durableNames.copy(directory, this.#names)
      },
    }
  }

  async #untilSynced({ clock }: SimulatedProcess): Promise<void> {
    await clock.sleep(this.#syncMs())
    while (this.isStalled) await clock.sleep(STALLED_LOOK_MS)
  }

  #syncMs(): number {
    return between(this.#random, SYNC_MS.least, this.slowMs ?? SYNC_MS.most)
  }

  /** A full disk has room for a new name as long as the directory does not have to grow. */
  #mustHaveRoomFor(name: string): void {
    if (this.space === 'full' && this.#random() < 0.5) throw failure('ENOSPC', name)
  }

  #opened(file: string, create: boolean): Content {
    const found = this.#names.get(file)
    if (found !== undefined) return found
    if (!create || !this.#directories.has(parentOf(file))) throw failure('ENOENT', file)
    this.#mustHaveRoomFor(file)
    const content = new Content()
    this.#names.set(file, content)
    return content
  }

  #handle(
    file: string,
    content: Content,
    process: SimulatedProcess,
    usable: (name: string) => void,
  ): OpenFile {
    const change = (made: Change): void => {
      content.change(made)
      content.modifiedMs = process.clock.now()
    }
    return {
      path: file,
      size: () => content.live.size,
      read: (target, position) => {
        usable(file)
        return content.live.view.copy(target, 0, Math.min(position, content.live.size))
      },
      // The broker trusts what it has just written or loaded. Half of the other reads are cold.
      isInMemory: (position, sizeBytes) => (position + sizeBytes) % 2 === 0,
      readAhead: async () => {
        usable(file)
        if (this.slowMs !== undefined) await process.clock.sleep(this.#syncMs())
      },
      write: (parts, position) => {
        usable(file)
        const bytes = Buffer.concat(parts)
        if (file.endsWith('.log') && this.losesWrite()) return
        const isTorn = this.onNextWrite !== undefined && file.endsWith('.log')
        if (!isTorn && this.space !== 'full') return change({ at: position, bytes })
        const end = Math.floor(this.#random() * bytes.length)
        change({ at: position, bytes: bytes.subarray(0, end) })
        if (!isTorn) throw failure('ENOSPC', file)
        const interrupt = this.onNextWrite!
        this.onNextWrite = undefined
        interrupt()
        process.mustLive()
      },
      truncate: (size) => {
        usable(file)
        change({ size })
      },
      sync: async () => {
        usable(file)
        const covered = content.unsynced
        await this.#untilSynced(process)
        usable(file)
        content.sync(Math.min(covered, content.unsynced))
      },
      close: () => {},
    }
  }

  #list(directory: string): DirectoryEntry[] {
    if (!this.#directories.has(directory)) throw failure('ENOENT', directory)
    const named = (isDirectory: boolean) => (name: string) => ({ name: path.basename(name), isDirectory })
    return [...this.directoriesIn(directory).map(named(true)), ...this.filesIn(directory).map(named(false))]
  }

  /** Changes one byte in the records of a log in one of the folders. Returns the file, or undefined if the logs are empty. */
  damageBelow(folders: readonly string[]): string | undefined {
    const logs = folders.flatMap((folder) => this.filesIn(folder)).filter((file) => file.endsWith('.log'))
    const file = logs.find((name) => this.#names.get(name)!.live.size > 0)
    if (file === undefined) return undefined
    this.damageAt(file, Math.floor(this.#random() * this.#names.get(file)!.live.size))
    return file
  }

  damageAt(file: string, position: number): void {
    const content = this.#names.get(file)!
    this.#damages.push({ content, ...content.damage(position) })
  }

  /** Whether a file in the folder has a damage that no broker has found yet. */
  isDamagedIn(folder: string): boolean {
    const held = new Set(this.#names.in(folder).values())
    return this.#damages.some(({ content, at, right }) => held.has(content) && content.isDamaged(at, right))
  }

  /** Lets a check read the right bytes. Returns a function that brings the damages back. */
  hideDamages(): () => void {
    const hidden: { readonly content: Content; readonly at: number; readonly bytes: Buffer }[] = []
    for (const { content, at, right } of this.#damages.toReversed()) {
      if (!content.isDamaged(at, right)) continue
      content.live.apply({ at, bytes: right })
      hidden.unshift({ content, at, bytes: damagedFrom(right) })
    }
    return () => {
      for (const { content, ...change } of hidden) content.live.apply(change)
    }
  }

  /** Mends all damages that no broker has found yet. */
  forgetDamages(): void {
    for (const { content, at, right } of this.#damages.splice(0)) content.mend(at, right)
  }

  #rename(from: string, to: string): void {
    const content = this.#names.get(from)
    if (content !== undefined) {
      this.#names.delete(from)
      this.#names.set(to, content)
      return
    }
    if (!this.#directories.has(from)) throw failure('ENOENT', from)
    const moved = (name: string): string => `${to}${name.slice(from.length)}`
    for (const directory of [...this.#directories].filter((name) => isWithin(name, from))) {
      this.#directories.delete(directory)
      this.#directories.add(moved(directory))
    }
    for (const names of [this.#names, this.#durableNames]) {
      for (const [name, held] of names.takeAll(from)) names.set(moved(name), held)
    }
    this.onRename(from, to)
  }

  #remove(name: string): void {
    this.#names.delete(name)
    if (!this.#directories.has(name)) return
    for (const directory of this.#directories)
      if (isWithin(directory, name)) this.#directories.delete(directory)
    this.#names.takeAll(name)
    this.#durableNames.takeAll(name)
  }
}

/** An error like those of node:fs. */
function failure(code: string, name: string): Error {
  return Object.assign(new Error(`${code}: '${name}'`), { code, path: name })
}
