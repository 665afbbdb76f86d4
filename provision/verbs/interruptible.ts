/** Lets a person interrupt a command, so that it can clean up. */
import process from 'node:process'
import type { Writable } from 'node:stream'

import { InterruptedError } from '../operator/outcome.ts'

/** The first Ctrl+C or SIGTERM aborts the signal that `work` gets. The second one ends the process. */
export async function interruptible<T>(work: (cancel: AbortSignal) => Promise<T>): Promise<T> {
  const cancel = new AbortController()
  const interrupt = (signal: string): void =>
    cancel.abort(
      new InterruptedError(
        `interrupted by ${signal}. The brokers that this command started have been stopped again.`,
      ),
    )
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, interrupt)
  try {
    return await work(cancel.signal)
  } finally {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, interrupt)
  }
}

/** Ends the work when the person presses Ctrl+C, or when the reader of the output goes away. */
export async function untilTold(
  output: Writable,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const end = new AbortController()
  const abort = (): void => end.abort()
  const signals = ['SIGINT', 'SIGTERM'] as const
  for (const signal of signals) process.once(signal, abort)
  output.once('error', abort)
  try {
    await work(end.signal)
  } finally {
    for (const signal of signals) process.off(signal, abort)
    output.off('error', abort)
  }
}
