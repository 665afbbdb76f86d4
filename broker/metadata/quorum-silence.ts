/**
 * Logs a warning while the metadata quorum does not answer, repeats it from time to time, and logs when the quorum is
 * back.
 */
import type { Clock } from '../../common/runtime/clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { repeat } from '../../common/runtime/repeat.ts'

const CHECK_MS = 1_000
const SILENT_MS = 5_000
const REPORTED_EVERY_MS = 60_000

export interface SilenceOptions {
  readonly metadata: { silentMs(): number }
  readonly clock: Clock
  readonly logger: Logger
}

/** Call the result to stop. */
export function reportSilence({ metadata, clock, logger }: SilenceOptions): () => void {
  let longestMs = 0
  let reportAtMs = SILENT_MS
  return repeat(
    clock,
    // A silence that has not begun yet needs no look before it can be long enough.
    () => Math.max(CHECK_MS, SILENT_MS - longestMs),
    () => {
      const silentMs = Math.round(metadata.silentMs())
      if (silentMs < longestMs && longestMs >= SILENT_MS) {
        logger.info({ silentForMs: longestMs }, 'the metadata quorum is back')
        reportAtMs = SILENT_MS
      }
      longestMs = silentMs
      if (silentMs < reportAtMs) return
      reportAtMs = silentMs + REPORTED_EVERY_MS
      logger.warn(
        { silentMs },
        'the metadata quorum does not answer: records flow on, but no leader is elected and nothing can be changed',
      )
    },
  )
}
