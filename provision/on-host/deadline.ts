/** Sets one deadline for work that consists of many calls with time limits of their own. */

/** Thrown if the work did not end in time. The message says what was in progress. */
export class DeadlineError extends Error {
  override name = 'DeadlineError'
}

/**
 * Runs `work`, and gives up after `timeoutMs` with a DeadlineError. If `cancel` is aborted first, gives up with its
 * reason. The signal tells `work` to end, but this function does not wait for that. The caller closes what it holds.
 */
export async function withDeadline<T>(
  timeoutMs: number,
  doing: () => string,
  work: (signal: AbortSignal) => Promise<T>,
  cancel?: AbortSignal,
): Promise<T> {
  const aborter = new AbortController()
  const timer = setTimeout(
    () => aborter.abort(new DeadlineError(`gave up after ${timeoutMs / 1000} s: ${doing()}`)),
    timeoutMs,
  )
  const signal = cancel === undefined ? aborter.signal : AbortSignal.any([aborter.signal, cancel])
  try {
    return await Promise.race([work(signal), rejectOnAbort(signal)])
  } finally {
    clearTimeout(timer)
  }
}

function rejectOnAbort(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => {
    if (signal.aborted) reject(signal.reason)
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
  })
}
