/**
 * The etcd that clusters get by default, built from its Go module where Go is installed. Otherwise the package of
 * Debian or Ubuntu, which is older.
 */
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import path from 'node:path'
import { execa } from 'execa'
import { DEFAULT_ETCD } from '../../provision/release/sources.ts'
import { TOOLS_FOLDER, type Availability, type Prerequisite } from './prerequisite.ts'

const VERSION = `v${DEFAULT_ETCD.version}`
/** The go.mod there must name the same version. */
const SOURCE = path.join(import.meta.dirname, 'etcd')
const BUILT = path.join(TOOLS_FOLDER, `etcd-${VERSION}`, 'etcd')
const BUILD_TIMEOUT_MS = 900_000
export interface EtcdProgram {
  readonly path: string
  /** The version that etcd reports, such as "3.6.14". */
  readonly version: string
}

export const etcd: Prerequisite<EtcdProgram> = {
  name: 'etcd',

  async find() {
    return (
      (await programAt(BUILT)) ??
      (await programAt('/usr/bin/etcd')) ??
      missing('no etcd was built or installed')
    )
  },

  async ensure(report) {
    const there = await this.find()
    if (there.available && there.value.path === BUILT) return there
    let reason = 'Go is not installed'
    if (await runs('go', ['version'])) {
      report(`building etcd ${VERSION} from its Go module (some minutes)`)
      try {
        await build()
        return await this.find()
      } catch (error) {
        reason = `the Go build failed: ${lastLine(error)}`
      }
    }
    if (there.available) return there
    if (process.getuid?.() !== 0) return missing(`${reason}; apt needs root to install etcd-server`)
    report(`installing etcd-server with apt (${reason})`)
    const installed = await execa('apt-get', ['install', '-y', '--no-install-recommends', 'etcd-server'], {
      reject: false,
      env: { DEBIAN_FRONTEND: 'noninteractive' },
      timeout: BUILD_TIMEOUT_MS,
    })
    return installed.exitCode === 0 ? this.find() : missing(`${reason}; apt: ${lastLine(installed)}`)
  },
}

/**
 * Builds beside the final path and renames the result, so that an interrupted build is never taken for a
 * program.
 */
async function build(): Promise<void> {
  const partial = `${BUILT}.${process.pid}`
  // etcd's own releases are built without C, too.
  await execa('go', ['build', '-trimpath', '-ldflags', '-s -w', '-o', partial, '.'], {
    cwd: SOURCE,
    env: { CGO_ENABLED: '0', GOGC: '400' },
    timeout: BUILD_TIMEOUT_MS,
  })
  await rename(partial, BUILT)
}

async function programAt(file: string): Promise<Availability<EtcdProgram> | undefined> {
  if (!existsSync(file)) return undefined
  const { stdout } = await execa(file, ['--version'], { reject: false })
  const version = /etcd Version: (\S+)/.exec(stdout)?.[1]
  return version === undefined ? undefined : { available: true, value: { path: file, version } }
}

async function runs(command: string, args: string[]): Promise<boolean> {
  return (await execa(command, args, { reject: false })).exitCode === 0
}

function missing(reason: string): Availability<EtcdProgram> {
  return { available: false, missing: reason }
}

function lastLine(failure: unknown): string {
  const { stderr, message } = failure as { stderr?: string; message?: string }
  return (stderr || message || String(failure)).trim().split('\n').at(-1) ?? ''
}
