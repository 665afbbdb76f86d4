/** Opens the console's ports. On a host, a port that is taken must not stop the watching and the alerts. */

import type { Context } from '../parts.ts'

const AGAIN_MS = 5000

export interface Place {
  readonly host: string
  readonly port: number
}

/**
 * Calls `open` until it succeeds, and logs only its first failure. Resolves after the first try, with the function that ends the
 * tries. `what` is for the log: "the page".
 */
export async function keepOpening(
  { clock, logger }: Pick<Context, 'clock' | 'logger'>,
  what: string,
  open: () => Promise<unknown>,
): Promise<() => Promise<void>> {
  let cancel = (): void => {}
  const attempt = async (isFirst: boolean): Promise<void> => {
    try {
      await open()
      if (!isFirst) logger.info({ what }, 'port is open now')
    } catch (error) {
      const reason = (error as Error).message
      if (isFirst) logger.error({ what, reason }, 'port cannot be opened; the console keeps trying')
      cancel = clock.after(AGAIN_MS, () => void (trying = attempt(false)))
    }
  }
  let trying = attempt(true)
  await trying
  return async () => {
    await trying
    cancel()
  }
}
