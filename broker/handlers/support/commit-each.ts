/**
 * Commits changes of partitions that clients may request from any broker. Each change is decided on the current
 * metadata image and committed if the partition has not changed since. Otherwise it is decided again on a newer
 * image.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Decision } from '../../metadata/controller-decisions.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { commitStates } from '../../metadata/state-commits.ts'
import { KafkaError } from '../../protocol/errors.ts'
import type { RequestContext } from '../context.ts'
import { ANSWERS_PER_TURN } from './long-lists.ts'
import { type Deadline, quorumErrors } from './quorum-errors.ts'

/** Gives up after this many attempts in a row in which other changes were faster for all remaining items. */
const ATTEMPTS = 10

export interface Changes<Item> {
  /** Each item is about a different partition. */
  readonly items: readonly Item[]
  /** Returns undefined if there is nothing to change. If it throws, the error is the item's result. */
  readonly decide: (item: Item, image: MetadataImage) => Decision | undefined
  /** The most changes that are decided on one image. */
  readonly atOnce: number
  readonly deadline: Deadline
}

/**
 * Resolves to the errors of the failed items: what `decide` threw, or why the commit failed, such as
 * REQUEST_TIMED_OUT.
 */
export async function commitEach<Item>(
  { items, decide, atOnce, deadline }: Changes<Item>,
  { metadata }: Pick<RequestContext, 'metadata'>,
): Promise<Map<Item, unknown>> {
  const errors = new Map<Item, unknown>()
  let waiting = items
  for (let attempt = 0; waiting.length > 0 && attempt < ATTEMPTS; attempt += 1) {
    const { image } = metadata
    const decided = new Map<Item, Decision>()
    let looked = 0
    for (; looked < waiting.length && decided.size < atOnce; looked += 1) {
      if (looked > 0 && looked % ANSWERS_PER_TURN === 0) await nextTurn()
      const item = waiting[looked]!
      try {
        const decision = decide(item, image)
        if (decision !== undefined) decided.set(item, decision)
      } catch (error) {
        errors.set(item, error)
      }
    }
    const others = waiting.slice(looked)
    try {
      const committed = await quorumErrors(
        () => commitStates(image, [...decided.values()], { metadata }),
        deadline,
      )
      if (committed.size > 0) attempt = -1
      const late = [...decided].filter(([, decision]) => !committed.has(decision))
      waiting = [...others, ...late.map(([item]) => item)]
    } catch (error) {
      for (const item of [...decided.keys(), ...others]) errors.set(item, error)
      return errors
    }
  }
  const busy = new KafkaError('REQUEST_TIMED_OUT', 'others changed it meanwhile, again and again; try again')
  for (const item of waiting) errors.set(item, busy)
  return errors
}
