/** Makes file systems on loop devices behave like a cloud's volumes: their speed is limited, and writes can stall. Needs root. */
import { existsSync, globSync, mkdirSync, readFileSync, rmdirSync, statfsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { execa } from 'execa'
import { MAKE_FILE_SYSTEM } from '../../provision/commands/device.ts'
import { SYSCTLS } from '../../provision/steps/kernel.ts'

/**
 * The limits in bytes and operations a second, by their names in `io.max`. Write operations have none, because a cgroup
 * counts them before the kernel merges them, unlike a real volume. So the parts report the device's own count.
 */
export type Limits = Readonly<Record<'rbps' | 'wbps' | 'riops', number>>
/** Registers a step of the clean-up. */
export type Defer = (close: () => unknown) => void

/** The default volume on AWS. */
export const GP3: Limits = { rbps: 125 * 2 ** 20, wbps: 125 * 2 ** 20, riops: 3000 }
export const ABOUT_VOLUMES = `Each node has an ext4 volume on a loop device with direct I/O, limited like gp3 to ${GP3.wbps / 2 ** 20} MiB/s, but not to its ${GP3.riops} writes a second.
  The command needs root, and sets the sysctls of a provisioned host until it ends.`
const VOLUME_SIZE = '8G'
const CGROUPS = '/sys/fs/cgroup'
const IS_VERSION_1 = existsSync(`${CGROUPS}/blkio`)
const VERSION_1_NAMES = { rbps: 'read_bps', wbps: 'write_bps', riops: 'read_iops' }
/** The defaults of Linux, which provisioning leaves alone. Some machines have others. */
const WRITE_BACK_TIMES = [
  { path: '/proc/sys/vm/dirty_expire_centisecs', wanted: '3000' },
  { path: '/proc/sys/vm/dirty_writeback_centisecs', wanted: '500' },
]

/** The volumes of one cluster. Until the clean-up, the whole machine has the write-back settings of a provisioned host. */
export class Volumes {
  readonly paths: string[] = []
  readonly #folder: string
  readonly #defer: Defer
  /** Version 1 charges the kernel's write-back to the root group. */
  readonly #group: string
  readonly #devices: string[] = []

  constructor(folder: string, defer: Defer) {
    this.#folder = folder
    this.#defer = defer
    this.#group = `${CGROUPS}/${IS_VERSION_1 ? 'blkio' : path.basename(folder)}`
    if (!IS_VERSION_1) {
      mkdirSync(this.#group)
      defer(() => rmdirSync(this.#group))
    }
    for (const { path: file, wanted } of [...SYSCTLS, ...WRITE_BACK_TIMES]) {
      const before = readFileSync(file)
      // A ratio of 0 means that the limit is set in bytes, which a new ratio would erase.
      if (Number(before) === 0) continue
      writeFileSync(file, wanted)
      defer(() => writeFileSync(file, before))
    }
  }

  /** With direct I/O, the page cache does not hold each page a second time. */
  async add(limits: Limits): Promise<void> {
    const target = path.join(this.#folder, `volume-${this.paths.length + 1}`)
    await execa('fallocate', ['--length', VOLUME_SIZE, `${target}.image`])
    const { stdout: loop } = await execa('losetup', ['--show', '--find', '--direct-io=on', `${target}.image`])
    this.#defer(() => execa('losetup', ['--detach', loop]))
    const [mkfs, ...flags] = MAKE_FILE_SYSTEM.split(' ')
    await execa(mkfs!, [...flags, '-E', 'nodiscard,lazy_itable_init=0,lazy_journal_init=0', loop])
    mkdirSync(target)
    await execa('mount', ['--options', 'noatime', loop, target])
    this.#defer(() => execa('umount', [target]))
    const { stdout: device } = await execa('mountpoint', ['--fs-devno', target])
    this.#limit(device, limits)
    if (IS_VERSION_1) this.#defer(() => this.#limit(device, { rbps: 0, wbps: 0, riops: 0 }))
    this.#devices.push(device)
    this.paths.push(target)
  }

  #limit(device: string, limits: Limits): void {
    for (const key of Object.keys(limits) as (keyof Limits)[]) {
      const file = `${this.#group}/${IS_VERSION_1 ? `blkio.throttle.${VERSION_1_NAMES[key]}_device` : 'io.max'}`
      if (!existsSync(file))
        throw new Error(
          `cannot limit a volume, because ${file} is missing. Turn on the cgroup controller for I/O`,
        )
      writeFileSync(file, `${device} ${IS_VERSION_1 ? '' : `${key}=`}${limits[key]}`)
    }
  }

  /** Applies the limits to a process. */
  usedBy(pid: number): void {
    writeFileSync(`${this.#group}/cgroup.procs`, String(pid))
  }

  /** The free space of the fullest volume. */
  freeBytes(): number {
    return Math.min(...this.paths.map((one) => statfsSync(one)).map(({ bavail, bsize }) => bavail * bsize))
  }

  /** What the volume with this index has written so far. */
  written(index: number): { writes: number; bytes: number } {
    const fields = readFileSync(`/sys/dev/block/${this.#devices[index]}/stat`, 'utf8').trim().split(/\s+/)
    return { writes: Number(fields[4]), bytes: 512 * Number(fields[6]) }
  }

  /** The write operations of each volume so far. */
  writes(): number[] {
    return this.#devices.map((_, index) => this.written(index).writes)
  }
}

/** Drops the topic's segments from the page cache. */
export async function makeCold(volume: string, topic: string): Promise<void> {
  await execa('sync', ['--file-system', volume])
  for (const file of globSync(`${volume}/**/${topic}-*/*.log`))
    await execa('dd', [`if=${file}`, 'iflag=nocache', 'count=0'])
}

/** The shell is detached, so that it thaws the volume even if the benchmark is interrupted. */
export async function stall(volume: string, seconds: number): Promise<void> {
  const script = 'fsfreeze --freeze "$1" && { sleep "$2"; fsfreeze --unfreeze "$1"; }'
  await execa('sh', ['-c', script, 'sh', volume, String(seconds)], { detached: true })
}
