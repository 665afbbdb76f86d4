/**
 * Names a process, so that another process on the same machine can tell whether it still runs. Process ids are reused.
 * So the name also has the start time, and the boot and the pid namespace in which the id is valid.
 *
 * Format: "<boot id>/<pid namespace>/<pid>/<start time in ticks since boot>". Without /proc (macOS) only the pid is
 * known.
 */
import { readlinkSync } from 'node:fs'
import { bootId, startTicks } from '../../../common/runtime/process-start.ts'

export function ownIdentity(): string {
  return [bootId(), pidNamespace(), process.pid, startTicks(process.pid) ?? ''].join('/')
}

/** A cheap test before `isGone`, with one system call. Returns false while any process has this process id. */
export function mayBeGone(identity: string): boolean {
  return !answersSignals(Number(identity.split('/')[2]))
}

/** Returns true if the process certainly no longer runs. Returns false if it runs, or if this process cannot tell. */
export function isGone(identity: string): boolean {
  const [boot, namespace, pid, started] = identity.split('/')
  if (boot !== bootId()) return true
  if (namespace !== pidNamespace()) return false
  if (boot === '') return !answersSignals(Number(pid))
  return startTicks(Number(pid)) !== started
}

function answersSignals(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

function pidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid')
  } catch {
    return ''
  }
}
