/**
 * A cgroup for each test host. The cgroup in which systemd-nspawn starts becomes the root cgroup of the host.
 * If two hosts shared it, one host's systemd could remove the cgroup of an ended service just when the other
 * host starts its own service there. That service would fail with 219/CGROUP.
 */
import { existsSync, readFileSync, readdirSync, rmdirSync } from 'node:fs'
import path from 'node:path'

const MOUNT = '/sys/fs/cgroup'
/** "CGROUP[:CGROUP…] PROGRAM ARGUMENTS…" */
const ENTER =
  'IFS=:; for own in $1; do mkdir -p "$own" && echo $$ >"$own/cgroup.procs"; done; shift; exec "$@"'

/** The command that starts `program` in a cgroup of this name, below the cgroup of this process. */
export function withinCgroup(name: string, program: readonly string[]): string[] {
  return ['sh', '-c', ENTER, 'sh', cgroupsOf(name).join(':'), ...program]
}

/** The end of the name of a cgroup that has one jest process and its programs. */
export const SUITE_CGROUP = '-suite'

/** The CPU time of this process and its programs. Outside of a suite's cgroup, it lacks daemons and programs that still run. */
export function cpuSecondsSoFar(): number {
  const file = cgroupsOf('cpu.stat').find(
    (one) => one.endsWith(`${SUITE_CGROUP}/cpu.stat`) && existsSync(one),
  )
  if (file !== undefined) return Number(/usage_usec (\d+)/.exec(readFileSync(file, 'utf8'))![1]) / 1e6
  const ticks = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ').slice(11, 15)
  return ticks.reduce((sum, count) => sum + Number(count), 0) / 100
}

/** Removes the cgroup and all cgroups below it. No process may run there. */
export function removeCgroup(name: string): void {
  for (const cgroup of cgroupsOf(name)) removeTree(cgroup)
}

/**
 * The cgroup's path in each hierarchy where systemd separates services: its own one of cgroup v1, and that of
 * v2.
 */
function cgroupsOf(name: string): string[] {
  const lines = readFileSync('/proc/self/cgroup', 'utf8').trim().split('\n')
  return lines.flatMap((line) => {
    const [, controllers, own] = /^\d+:([^:]*):(.*)$/.exec(line)!
    if (controllers === 'name=systemd') return [path.join(MOUNT, 'systemd', own!, name)]
    if (controllers !== '') return []
    const unified = path.join(MOUNT, 'unified')
    return [path.join(existsSync(unified) ? unified : MOUNT, own!, name)]
  })
}

function removeTree(cgroup: string): void {
  if (!existsSync(cgroup)) return
  for (const entry of readdirSync(cgroup, { withFileTypes: true })) {
    if (entry.isDirectory()) removeTree(path.join(cgroup, entry.name))
  }
  try {
    rmdirSync(cgroup)
  } catch {
    // A process is still there. A cgroup that is left behind costs nothing.
  }
}
