/**
 * If `onError` goes on, a table's row for which a function throws counts as absent from that step. So its former value still leaves the
 * sums, and its next value gets through.
 */
import { lacksSchema, StreamsError } from '../errors.ts'
import type { NodeContext } from '../topology/plan.ts'

/** For a new value. After a failure, it follows `onError` and returns undefined. */
export function attempt<T>(context: NodeContext, compute: () => T): T | undefined {
  try {
    return compute()
  } catch (error) {
    context.fail(error)
    return undefined
  }
}

/** For a value that the step has seen before. Its failure was reported then. */
export function attemptAgain<T>(context: NodeContext, compute: () => T): T | undefined {
  try {
    return compute()
  } catch (error) {
    if (!context.skipsFailures || error instanceof StreamsError || lacksSchema(error)) throw error
    return undefined
  }
}
