/**
 * SIGSTOP reaches one thread of a process, which stops the others when it next runs. On a busy machine, a server can
 * answer whole requests until then.
 */
import { readdirSync, readFileSync } from 'node:fs'

const TIMEOUT_MS = 60_000

/** Returns when no thread of the process runs any more. It blocks, so nothing in the test can come in between. */
export function freeze(
  child: { pid?: number | undefined; kill(signal: 'SIGSTOP'): boolean } | undefined,
): void {
  if (!child?.kill('SIGSTOP')) return
  const endMs = performance.now() + TIMEOUT_MS
  while (!hasStopped(child.pid!)) {
    if (performance.now() > endMs) throw new Error(`Process ${child.pid} still runs after SIGSTOP.`)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)
  }
}

/** proc_pid_stat(5): "pid (name) state ...". A thread in uninterruptible sleep stops before it returns to the program. */
function hasStopped(pid: number): boolean {
  const threads = `/proc/${pid}/task`
  try {
    const states = readdirSync(threads).map(
      (id) => /\) (\S)/.exec(readFileSync(`${threads}/${id}/stat`, 'utf8'))![1]!,
    )
    return /^D*[TZ][TZD]*$/.test(states.join(''))
  } catch {
    // A thread has just ended.
    return false
  }
}
