/** Guesses which key a mistyped one is meant to be. */

const MAX_EDITS = 2

/** The known key with the fewest edits, at most two. Returns undefined if none is that close. */
export function nearestKey(key: string, known: readonly string[]): string | undefined {
  const ranked = known
    .filter((candidate) => Math.abs(candidate.length - key.length) <= MAX_EDITS)
    .map((candidate) => ({ candidate, edits: editDistance(key, candidate) }))
    .filter(({ edits }) => edits <= MAX_EDITS)
    .toSorted((a, b) => a.edits - b.edits)
  return ranked[0]?.candidate
}

/** The Levenshtein distance. */
function editDistance(from: string, to: string): number {
  let previous = Array.from({ length: to.length + 1 }, (_, column) => column)
  for (let row = 1; row <= from.length; row += 1) {
    const current = [row]
    for (let column = 1; column <= to.length; column += 1) {
      const replaced = previous[column - 1]! + (to[column - 1] === from[row - 1] ? 0 : 1)
      current.push(Math.min(replaced, previous[column]! + 1, current[column - 1]! + 1))
    }
    previous = current
  }
  return previous[to.length]!
}
