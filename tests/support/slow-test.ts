/** A suite of a lane may have tests for which CI has no time. They run with `--all`, with `--changed`, and if a path names the suite. */
import process from 'node:process'

export const IN_LANE_VARIABLE = 'BROKERKIT_TEST_IN_LANE'
export const isInLane = process.env[IN_LANE_VARIABLE] === 'true'

export function slowTest(title: string, body: () => Promise<void>, timeoutMs?: number): void {
  const declare = isInLane ? undefined : test
  declare?.(title, body, timeoutMs)
}
