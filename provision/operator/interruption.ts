/**
 * Handles Ctrl+C and SIGTERM in runs that change hosts. While a run only looks, it ends at once. After that it ends
 * between two steps, or while it waits for a broker, so that it can report what is done. A second signal ends it at
 * once. In every case, the same command completes the work later.
 */
import process from 'node:process'

import { systemClock, type Clock } from '../../common/runtime/clock.ts'
import { EXIT_CODES, InterruptedError } from './outcome.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** The command that undoes an interrupted verb. Other verbs can only be completed. */
const WAYS_BACK: Readonly<Record<string, string>> = {
  apply: 'rollback, if the release was changed; otherwise apply, with the old cluster.yaml',
  upgrade: 'rollback',
  rollback: 'upgrade',
  stop: 'start',
}

/** Set while hosts are being changed. There is one for the process, because signals go to the process. */
let run: AbortController | undefined
let hasChanged = false

/** Ends the process at once if `work` is interrupted. To change hosts, `work` calls `endingBetweenSteps`. */
export function endingAtOnce<T>(work: () => Promise<T>): Promise<T> {
  hasChanged = false
  const interrupt = (signal: string): void => {
    if (run !== undefined) return
    process.stderr.write(`\ninterrupted by ${signal}.${hasChanged ? '' : ' Nothing was changed.'}\n`)
    process.exit(EXIT_CODES.interrupted)
  }
  return whileHeard(interrupt, work)
}

/** Runs `work`, which changes hosts. An interruption ends it at its next check. */
export async function endingBetweenSteps<T>(work: () => Promise<T>): Promise<T> {
  if (run !== undefined) return work()
  const begun = (run = new AbortController())
  hasChanged = true
  const interrupt = (signal: string): void => {
    if (begun.signal.aborted) process.exit(EXIT_CODES.interrupted)
    process.stderr.write(`\n${signal}: stopping after the current step. Repeat it to stop at once.\n`)
    begun.abort(new InterruptedError(`interrupted by ${signal}`))
  }
  return whileHeard(interrupt, work).finally(() => (run = undefined))
}

async function whileHeard<T>(interrupt: (signal: string) => void, work: () => Promise<T>): Promise<T> {
  for (const signal of SIGNALS) process.on(signal, interrupt)
  try {
    return await work()
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt)
  }
}

/** Throws InterruptedError if the run was interrupted. */
export function assertNotInterrupted(): void {
  run?.signal.throwIfAborted()
}

/** An interruption ends its sleeps. */
export const interruptibleClock: Clock = {
  ...systemClock,
  sleep: (delayMs, signal = run?.signal) => systemClock.sleep(delayMs, signal),
}

/** Adds to the error what was done on each node, and how to finish or undo it. */
export function withWhatIsDone(
  { message }: InterruptedError,
  verb: string,
  nodes: readonly number[],
  made: (node: number) => readonly string[],
): InterruptedError {
  const lines = nodes.map((node) => `  node ${node}: ${made(node).join('; ') || 'nothing'}`)
  const back = WAYS_BACK[verb]
  const ways = [
    'To finish: run this command again.',
    ...(back === undefined ? [] : [`To undo it: npm run provision -- ${back}.`]),
  ]
  return new InterruptedError([`${message}. Done so far:`, ...lines, ways.join(' ')].join('\n'))
}
