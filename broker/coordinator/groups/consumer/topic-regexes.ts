/** Finds the topics that match a subscription by regular expression. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { compilePattern } from '../../patterns.ts'

/** Names to match in one turn of the event loop. The most expensive expression takes a few milliseconds for them. */
const SLICE = 50

/** The result of a search. `resolved` has sorted topic names by regular expression. */
export interface FoundTopics {
  readonly resolved: ReadonlyMap<string, readonly string[]>
  /** The revision of the metadata that was searched. */
  readonly version: number
}

/** Throws INVALID_REGULAR_EXPRESSION. */
export function checkTopicRegex(regex: string): void {
  compilePattern(regex, 'SubscribedTopicRegex')
}

/**
 * Finds the names that each regular expression matches as a whole. An invalid expression matches none. Only another
 * release can have accepted such an expression.
 */
export async function findTopics(
  regexes: readonly string[],
  names: readonly string[],
  isVisible: (name: string) => boolean = () => true,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const resolved = new Map<string, string[]>()
  for (const regex of regexes) {
    const matches = matcherOf(regex)
    const matched: string[] = []
    for (let index = 0; index < names.length; index += SLICE) {
      matched.push(...names.slice(index, index + SLICE).filter((name) => matches(name) && isVisible(name)))
      await nextTurn()
    }
    resolved.set(regex, matched.toSorted())
  }
  return resolved
}

function matcherOf(regex: string): (name: string) => boolean {
  try {
    return compilePattern(regex, 'SubscribedTopicRegex')
  } catch {
    return () => false
  }
}
