/**
 * Identifies a process by its pid and its start time. The system reuses pids, also after a reboot, but never this pair. So a
 * recorded process is never confused with another one, and no other process is killed in its place.
 *
 * On Linux, the start time is in clock ticks since boot (proc(5), stat field 22), with the id of the boot. Elsewhere it comes
 * from ps.
 */
import { execFileSync } from 'node:child_process'
import process from 'node:process'
import { bootId, startTicks } from './process-start.ts'

export interface ProcessIdentity {
  readonly pid: number
  readonly startTime: string
}

/** Returns the process that has this pid now. Undefined if there is none, or if it has ended and is a zombie. */
export function identify(pid: number): ProcessIdentity | undefined {
  const startTime =
    process.platform === 'linux' ? linuxStartTime(pid) : psStartTime(pid, { TZ: 'UTC', LC_ALL: 'C' })
  return startTime === undefined ? undefined : { pid, startTime }
}

export function isRunning({ pid, startTime }: ProcessIdentity): boolean {
  if (identify(pid)?.startTime === startTime) return true
  // Earlier releases recorded what ps printed in the user's time zone and language.
  return process.platform !== 'linux' && psStartTime(pid, {}) === startTime
}

function linuxStartTime(pid: number): string | undefined {
  const ticks = startTicks(pid)
  return ticks === undefined ? undefined : `${bootId()}:${ticks}`
}

function psStartTime(pid: number, locale: NodeJS.ProcessEnv): string | undefined {
  try {
    const [state, ...started] = execFileSync('ps', ['-o', 'state=,lstart=', '-p', String(pid)], {
      encoding: 'utf8',
      env: { ...process.env, ...locale },
    })
      .trim()
      .split(/\s+/)
    return state === undefined || state.startsWith('Z') ? undefined : started.join(' ')
  } catch {
    return undefined
  }
}
