/**
 * Reads from Linux's /proc when a process started. Process ids are reused, by other processes and after a reboot. An
 * id together with the boot id and the start time is unique.
 */
import { readFileSync } from 'node:fs'

/** Id of the current boot; "" if there is no /proc. */
export function bootId(): string {
  return readProc('/proc/sys/kernel/random/boot_id').trim()
}

/**
 * Clock ticks from the boot to the start of the process (proc(5), stat field 22). Undefined if there is no such
 * process, if only its exit status is left (a zombie), or if there is no /proc.
 */
export function startTicks(pid: number): string | undefined {
  const stat = readProc(`/proc/${pid}/stat`)
  // Field 2, the name in parentheses, may itself contain spaces and parentheses. Field 3, the state, follows the last
  // ")".
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return fields[0] === 'Z' || fields[0] === 'X' ? undefined : fields[22 - 3]
}

function readProc(file: string): string {
  try {
    return readFileSync(file, 'latin1')
  } catch {
    return ''
  }
}
