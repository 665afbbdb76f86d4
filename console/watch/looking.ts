/** Repeats a look that takes time, such as a request. A look that hangs or fails holds up no other. */
import { errorLine } from '../../diagnosis/failed-check.ts'
import type { Context, Failure } from '../parts.ts'

export interface Look {
  /** Such as "the state of the services". */
  readonly what: string
  everyMs(): number
  look(): Promise<void>
}

export interface Looking {
  /** Starts the look if it is due. */
  (): void
  /** Undefined unless the look has failed or hung for `PATIENCE_MS`. */
  failure(): Failure | undefined
}

export const PATIENCE_MS = 60_000

/** `onDone` is called after each look. After `stopping`, a failure is expected, and is not logged. */
export function whenDue(
  { clock, logger }: Pick<Context, 'clock' | 'logger'>,
  look: Look,
  onDone: () => void,
  stopping?: AbortSignal,
): Looking {
  let lookedMs = -Infinity
  let isLooking = false
  /** When the first look after the last success began. */
  let triedMs = Infinity
  let lastError: string | undefined
  async function runIfDue(): Promise<void> {
    const nowMs = clock.monotonicMs()
    try {
      if (isLooking || nowMs - lookedMs < look.everyMs()) return
      lookedMs = nowMs
      triedMs = Math.min(triedMs, nowMs)
      isLooking = true
      await look.look()
      triedMs = Infinity
      lastError = undefined
    } catch (error) {
      if (lastError === undefined && stopping?.aborted !== true)
        logger.warn({ err: error }, `${look.what} cannot be read, so the findings have less detail`)
      triedMs = Math.min(triedMs, nowMs)
      lastError = errorLine(error)
    }
    isLooking = false
    onDone()
  }
  const failure = (): Failure | undefined =>
    clock.monotonicMs() - triedMs < PATIENCE_MS
      ? undefined
      : { verb: 'read', name: look.what, error: lastError ?? 'there is no answer' }
  return Object.assign(() => void runIfDue(), { failure })
}
