/** Warns in the log while the machine's clock seems to be wrong, once an hour, and logs when the problem is over. */
import type { BrokerClock } from './broker-clock.ts'
import type { Logger } from './logger.ts'
import { repeat } from './repeat.ts'

const CHECK_MS = 60_000
const REPORTED_EVERY_MS = 3_600_000

/** `provision/watch/log-patterns.ts` recognizes the first message by its beginning. */
const PROBLEMS = {
  jumped:
    'the clock has jumped ahead, or the machine was off: records, committed offsets and transactional ids ' +
    'are deleted as if it had not, until that is certain; correct the clock if it is wrong',
  ahead:
    'the clock is ahead of those of other brokers: records, committed offsets and transactional ids ' +
    'are deleted by the time of the others; correct the clock',
  behind:
    'the clock is behind those of other brokers: records, committed offsets and transactional ids ' +
    'are deleted too late; correct the clock',
} as const

export interface ClockReportOptions {
  readonly clock: BrokerClock
  readonly logger: Logger
}

/** The returned function stops the reports. */
export function reportClock({ clock, logger }: ClockReportOptions): () => void {
  let reported: keyof typeof PROBLEMS | undefined
  let reportAgainMs = 0
  return repeat(
    clock,
    () => CHECK_MS,
    () => {
      const { aheadMs, doubtedForMs } = clock
      const problem = problemOf(aheadMs, doubtedForMs)
      if (problem === reported && clock.monotonicMs() < reportAgainMs) return
      if (problem !== undefined) {
        const aheadSeconds = Math.round(aheadMs / 1000)
        const until = doubtedForMs === undefined ? {} : { doubtedForSeconds: Math.round(doubtedForMs / 1000) }
        logger.warn({ aheadSeconds, ...until }, PROBLEMS[problem])
      } else if (reported !== undefined) logger.info({}, 'the broker trusts its clock again')
      reported = problem
      reportAgainMs = clock.monotonicMs() + REPORTED_EVERY_MS
    },
  )
}

function problemOf(aheadMs: number, doubtedForMs: number | undefined): keyof typeof PROBLEMS | undefined {
  if (doubtedForMs !== undefined) return 'jumped'
  if (aheadMs === 0) return undefined
  return aheadMs > 0 ? 'ahead' : 'behind'
}
