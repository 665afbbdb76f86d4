/** Repeats a look that takes time, such as a request. A look that hangs or fails holds up no other. */
import type { Context } from '../parts.ts'

export interface Look {
  /** For the log: "the state of the services". */
  readonly what: string
  everyMs(): number
  look(): Promise<void>
}

/** Returns a function that starts the look if it is due. `onDone` is called after each look. */
export function whenDue(
  { clock, logger }: Pick<Context, 'clock' | 'logger'>,
  look: Look,
  onDone: () => void,
): () => void {
  let lookedMs = -Infinity
  let isLooking = false
  let hasFailed = false
  async function run(): Promise<void> {
    lookedMs = clock.monotonicMs()
    isLooking = true
    try {
      await look.look()
      hasFailed = false
    } catch (error) {
      if (!hasFailed) logger.warn({ err: error }, `${look.what} cannot be read, so the findings say less`)
      hasFailed = true
    }
    isLooking = false
    onDone()
  }
  return () => {
    if (!isLooking && clock.monotonicMs() - lookedMs >= look.everyMs()) void run()
  }
}
