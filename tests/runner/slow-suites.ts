/**
 * The slowest suites take turns, so that `npm test` stays short enough for CI. Each day has one group.
 * `--all`, `--changed` and a path choose without regard to the day.
 */
import path from 'node:path'

const TESTS = path.resolve(import.meta.dirname, '..')
const DAY_MS = 86_400_000

/** The groups take about the same time. Suites that open what earlier releases stored do not belong here. */
export const SLOW_GROUPS: readonly (readonly string[])[] = [
  ['hosts/watching'],
  ['hosts/recovery', 'hosts/set-address', 'provision/lost-words'],
  ['hosts/killed', 'hosts/certificates', 'broker/worst-clients'],
  ['hosts/membership', 'hosts/several-brokers', 'hosts/one-host-away'],
  ['infra/deploy', 'chaos/chaos'],
].map((names) => names.map((name) => path.join(TESTS, `${name}.test.ts`)))

/** The files of the slow suites whose turn is on another day. */
export function notDueAt(nowMs: number): string[] {
  return SLOW_GROUPS.toSpliced(Math.floor(nowMs / DAY_MS) % SLOW_GROUPS.length, 1).flat()
}
