/** Makes file systems on loop devices behave like a cloud's volumes: reads are slow, and writes can stall. Needs root. */
import { existsSync, globSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { execa } from 'execa'

export const READ_BYTES_PER_SECOND = 20_000_000
const CGROUPS = '/sys/fs/cgroup'

/** A cgroup whose processes read slowly. It can be removed once they have ended. */
export class SlowReaders {
  readonly #isVersion1 = existsSync(`${CGROUPS}/blkio`)
  readonly #folder = `${CGROUPS}${this.#isVersion1 ? '/blkio' : ''}/brokerkit-bench-${process.pid}`

  constructor() {
    mkdirSync(this.#folder)
  }

  async limit(volume: string): Promise<void> {
    const { stdout: device } = await execa('mountpoint', ['--fs-devno', volume])
    const [name, key] = this.#isVersion1 ? ['blkio.throttle.read_bps_device', ''] : ['io.max', 'rbps=']
    const file = `${this.#folder}/${name}`
    if (!existsSync(file))
      throw new Error(`cannot limit reads, because ${file} is missing. Turn on the cgroup controller for I/O`)
    writeFileSync(file, `${device} ${key}${READ_BYTES_PER_SECOND}`)
  }

  add(pid: number): void {
    writeFileSync(`${this.#folder}/cgroup.procs`, String(pid))
  }

  remove(): void {
    rmdirSync(this.#folder)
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
