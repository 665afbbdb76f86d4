/**
 * Selects the protocol (assignor) of a classic group. All members must support it, and most members must prefer it.
 */
import type { Protocol } from './messages.ts'

/** The names of those protocols that are also in `common`. Without `common`, the names of all. */
export function narrow(
  common: ReadonlySet<string> | undefined,
  protocols: readonly Protocol[],
): ReadonlySet<string> {
  const known = protocols.map(({ name }) => name).filter((name) => common?.has(name) ?? true)
  return new Set(known)
}

/**
 * Each member votes for its first protocol among the `candidates`, which all members support. If several have equally many
 * votes, the first one voted for wins, so the result is deterministic. There must be a candidate.
 */
export function selectProtocol(
  members: Iterable<{ readonly protocols: readonly Protocol[] }>,
  candidates: ReadonlySet<string>,
): string {
  if (candidates.size === 1) return [...candidates][0]!
  const votes = new Map<string, number>()
  for (const { protocols } of members) {
    const vote = protocols.find(({ name }) => candidates.has(name))
    if (vote !== undefined) votes.set(vote.name, (votes.get(vote.name) ?? 0) + 1)
  }
  const most = Math.max(...votes.values())
  const winner = [...votes].find(([, count]) => count === most)
  if (winner === undefined) throw new RangeError('the members of the group have no protocol in common')
  return winner[0]
}

/** Whether a member joins again with equal protocols and metadata, in the same order of preference. */
export function sameProtocols(left: readonly Protocol[], right: readonly Protocol[]): boolean {
  return (
    left.length === right.length &&
    left.every(({ name, metadata }, index) => {
      const other = right[index]!
      return name === other.name && metadata.equals(other.metadata)
    })
  )
}
