/**
 * A plain `close()` does not commit the records in hand, because `finally` runs after an error too. So a job that polls once and never
 * commits would read the same records forever. The metadata of the group's offset counts the consumers that have ended there.
 */

/** So many consumers in a row may end with the same records in hand. The last one fails. */
export const MAX_TRIES = 3

export function noteOf(tries: number): string {
  return tries === 0 ? '' : `in hand ${tries}`
}

export function triesIn(note: string): number {
  return Number(/^in hand (\d+)/.exec(note)?.[1] ?? 0)
}
