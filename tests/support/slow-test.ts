/** A suite of a lane may have tests for which CI has no time. They run with `--all`, with `--changed`, and if a path names the suite. */
import process from 'node:process'

export const IN_LANE_VARIABLE = 'BROKERKIT_TEST_IN_LANE'

export function slowTest(title: string, body: () => Promise<void>, timeoutMs?: number): void {
  // oxlint-disable-next-line jest/expect-expect, jest/valid-title -- the caller has both
  if (process.env[IN_LANE_VARIABLE] !== 'true') test(title, body, timeoutMs)
}
