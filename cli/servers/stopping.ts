/** Stops servers of the list, and waits until their processes have ended. */
import os from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

import { isRunning } from '../../common/runtime/process-identity.ts'
import { UsageError } from '../failures.ts'
import type { Terminal } from '../tool.ts'
import type { RunningServer } from './server-list.ts'

/** A broker ends within 10 s by itself. */
const WAIT_MS = 30_000
const POLL_MS = 25
const ENDING_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGKILL']

/** Resolves with the exit code. As in Kafka's scripts, the variable SIGNAL may name another signal than TERM. */
export async function stopServers(servers: readonly RunningServer[], terminal: Terminal): Promise<number> {
  const signal = signalOf(terminal.streams.env['SIGNAL'] || 'TERM')
  for (const server of servers) send(server, signal)
  if (!ENDING_SIGNALS.includes(signal)) return 0
  const deadline = performance.now() + WAIT_MS
  while (servers.some(isRunning) && performance.now() < deadline) await sleep(POLL_MS)
  const left = servers.filter(isRunning)
  for (const { pid, file } of left) {
    terminal.err(
      `The server of ${file} (process ${pid}) still runs ${WAIT_MS / 1000} s after ${signal}. To end it at once, repeat the command with SIGNAL=KILL before it.`,
    )
  }
  return left.length === 0 ? 0 : 1
}

function signalOf(text: string): string {
  const wanted = text.toUpperCase().replace(/^(SIG)?/, 'SIG')
  const found = Object.entries(os.constants.signals).find(
    ([name, code]) => name === wanted || String(code) === text,
  )
  if (found === undefined)
    throw new UsageError(`SIGNAL=${text} is not a valid signal.`, 'For example: SIGNAL=KILL')
  return found[0]
}

function send(server: RunningServer, signal: string): void {
  try {
    if (isRunning(server)) process.kill(server.pid, signal)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}
