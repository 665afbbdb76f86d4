/** A quorum that elects a leader, or waits for a slow disk, gives no answer for seconds. That must not end a move of hours. */
import type { RollOptions } from '../apply/roll.ts'
import { tellNowAndThen } from '../operator/progress.ts'
import { NodeFailure } from '../operator/provision-error.ts'

const TIMEOUT_MS = 60_000
const PAUSE_MS = 2_000

export type Trying = Pick<RollOptions, 'progress' | 'clock' | 'assertLocked'>

/** Repeats `request` for a minute while it throws NodeFailure. It must do no harm if the failed attempt has had its effect. */
export async function keepTrying<T>(
  request: () => Promise<T>,
  { progress, clock, assertLocked }: Trying,
): Promise<T> {
  const tell = tellNowAndThen(progress, clock, 'trying again: ')
  const deadline = clock.monotonicMs() + TIMEOUT_MS
  for (;;) {
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof NodeFailure)) throw error
      if (clock.monotonicMs() >= deadline) {
        const message = `${error.message}\nTo continue, run the same command again.`
        throw new NodeFailure(message, error.nodes, { cause: error })
      }
      tell([error.message])
    }
    await clock.sleep(PAUSE_MS)
    assertLocked()
  }
}
