/**
 * A file system of a few MiB, mounted below a folder of the test. It has a file that can be removed to make
 * room.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, mkdirSync, renameSync, rmSync, statfsSync, statSync } from 'node:fs'
import path from 'node:path'
import { execa } from 'execa'

/** exFAT ignores letter case, as the usual disk of a Mac does. */
export type DiskKind = 'tmpfs' | 'ext4' | 'xfs' | 'exfat'

export interface DiskOptions {
  readonly kind: DiskKind
  /** The folder must exist, and have room for a file of the disk's size. */
  readonly folder: string
  readonly sizeMiB: number
}

const MiB = 1024 ** 2

/** The disks to unmount if the test run ends without doing so. */
const mounted = new Set<string>()
process.once('exit', () => {
  for (const folder of mounted) spawnSync('umount', ['--lazy', folder])
})

export class SmallDisk {
  /** Where the disk is mounted. */
  readonly path: string
  readonly #image: string | undefined
  readonly #options: string

  constructor(folder: string, image: string | undefined, options = 'loop') {
    this.#options = options
    this.path = folder
    this.#image = image
  }

  get usableBytes(): number {
    const { bavail, bsize } = statfsSync(this.path)
    return bavail * bsize
  }

  get #ballast(): string {
    return path.join(this.path, 'ballast')
  }

  get isTakenUp(): boolean {
    return existsSync(this.#ballast)
  }

  takeUp(sizeMiB: number): Promise<void> {
    return this.#fill(sizeMiB * MiB)
  }

  /** Fills the disk until only this much is free, even while other processes write. */
  async leaveFree(bytes: number): Promise<void> {
    const excess = (): number => Math.max(0, this.usableBytes - bytes)
    appendFileSync(this.#ballast, '')
    // On tmpfs, fallocate takes nothing if another writer has got one of its pages. A write takes what is left.
    while (excess() > 8 * MiB) await this.#fill(statSync(this.#ballast).size + Math.floor(excess() / 2))
    try {
      appendFileSync(this.#ballast, Buffer.alloc(excess()))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    }
  }

  async #fill(bytes: number): Promise<void> {
    await execa('fallocate', ['--length', String(bytes), this.#ballast])
  }

  giveBack(): void {
    rmSync(this.#ballast)
  }

  /** Makes every write fail from now on, as after an error that the kernel has found. For ext4 only. */
  async turnReadOnly(): Promise<void> {
    await execa('mount', ['--options', 'remount,abort', this.path])
  }

  /** The file system writes nothing more, not even its journal. What was not on the device is gone after the next mount. */
  async losePower(): Promise<void> {
    await execa('xfs_io', ['-x', '-c', 'shutdown', this.path])
  }

  /** Mounts what the device has. */
  async regainPower(): Promise<void> {
    await this.unmount()
    await this.#renewImage()
    await this.mount()
  }

  /** The hosts of other suites have copies of all mounts. These keep the failed file system of the former image alive. */
  async #renewImage(): Promise<void> {
    await execa('cp', ['--sparse=always', this.#image!, `${this.#image}.copy`])
    renameSync(`${this.#image}.copy`, this.#image!)
  }

  /** Makes every write wait until `action` has ended, or this process has. For ext4 only. */
  async frozenDuring(action: () => Promise<void>): Promise<void> {
    const script = 'fsfreeze --freeze "$0" && echo && { read _; fsfreeze --unfreeze "$0"; }'
    const freezer = execa('sh', ['-c', script, this.path], { detached: true })
    try {
      await Promise.race([once(freezer.stdout, 'data'), freezer])
      await action()
    } finally {
      freezer.stdin.end()
      await freezer
    }
  }

  async mount(): Promise<void> {
    const source = this.#image === undefined ? [] : ['--options', this.#options, this.#image]
    await execa('mount', [...source, this.path])
    mounted.add(this.path)
  }

  /** Unmounts, repairs and mounts the disk. For ext4 only. */
  async repair(): Promise<void> {
    await this.unmount()
    await this.#renewImage()
    // The exit code says what was repaired.
    await execa('e2fsck', ['-f', '-y', this.#image!], { reject: false })
    await this.mount()
  }

  async unmount({ isLazy = false } = {}): Promise<void> {
    await execa('umount', [...(isLazy ? ['--lazy'] : []), this.path])
    mounted.delete(this.path)
  }
}

/** Mounts an empty disk. Rejects where the system does not allow it. */
export async function mountDisk({ kind, folder, sizeMiB }: DiskOptions): Promise<SmallDisk> {
  const target = path.join(folder, 'disk')
  mkdirSync(target)
  if (kind === 'tmpfs') {
    await execa('mount', ['--types', 'tmpfs', '--options', `size=${sizeMiB}m`, 'tmpfs', target])
    mounted.add(target)
    return new SmallDisk(target, undefined)
  }
  const image = path.join(folder, 'image')
  await execa('truncate', ['--size', `${sizeMiB}M`, image])
  if (kind === 'exfat') {
    await execa('mkfs.exfat', [image])
    await execa('mount', ['--types', 'exfat-fuse', '--options', 'loop', image, target])
    mounted.add(target)
    return new SmallDisk(target, undefined)
  }
  if (kind === 'xfs') await execa('mkfs.xfs', ['-q', image])
  else await execa('mkfs.ext4', ['-q', '-m', '0', '-E', 'lazy_itable_init=0', image])
  // XFS would refuse a copy of an image that is still mounted somewhere.
  const disk = new SmallDisk(target, image, kind === 'xfs' ? 'loop,nouuid' : 'loop')
  await disk.mount()
  return disk
}
