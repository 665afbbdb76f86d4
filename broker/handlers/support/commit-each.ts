/**
 * Commits changes of partitions that clients may request from any broker. Each change is decided on the current
 * metadata image and committed if the partition has not changed since. Otherwise it is decided again on a newer
 * image. A change of leader waits until the present leader is drained.
 */
import type { Decision, TopicPartition } from '../../metadata/controller-decisions.ts'
import { DRAIN_POLL_MS, drainLeaders, type DrainParts } from '../../metadata/drain-leaders.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { commitStates } from '../../metadata/state-commits.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { ownTurn } from '../../../common/protocol/steps.ts'
import type { RequestContext } from '../context.ts'
import { ANSWERS_PER_TURN, visitEach } from './long-lists.ts'
import { type Deadline, quorumErrors } from './quorum-errors.ts'

/** Gives up after this many attempts in a row in which other changes were faster for all remaining items. */
const ATTEMPTS = 10

/** About the memory of an error with its message. */
const FAILURE_BYTES = 256

/** A partition of a request. */
export interface PartitionToChange<Asked> extends TopicPartition {
  /** The elements of the request that name the partition. */
  readonly asked: readonly Asked[]
  /** Set if the change has failed: what `decide` threw, or why the commit failed, such as REQUEST_TIMED_OUT. */
  failure: unknown
}

/** Lists the result of `groupPartitions`. */
export async function partitionsToChange<Asked>(
  byTopic: ReadonlyMap<string, ReadonlyMap<number, readonly Asked[]>>,
): Promise<PartitionToChange<Asked>[]> {
  const items: PartitionToChange<Asked>[] = []
  function* everyPartition(): Generator<PartitionToChange<Asked>> {
    for (const [topic, partitions] of byTopic) {
      for (const [index, asked] of partitions) yield { topic, index, asked, failure: undefined }
    }
  }
  await visitEach(everyPartition(), (item) => items.push(item))
  return items
}

export interface Changes<Item> {
  /** Each item is about a different partition. */
  readonly items: readonly Item[]
  /** Returns undefined if there is nothing to change. If it throws, the item has failed. */
  readonly decide: (item: Item, image: MetadataImage) => Decision | undefined
  /** The most changes that are decided on one image. */
  readonly atOnce: number
  readonly deadline: Deadline
  /** The error if a leader is not drained by the deadline. Default: REQUEST_TIMED_OUT. */
  readonly undrainedError?: KafkaError['error']
}

/** Sets `failure` in each item that fails. Rejects with TooCostlyError. */
export async function commitEach<Item extends PartitionToChange<unknown>>(
  { items, decide, atOnce, deadline, undrainedError = 'REQUEST_TIMED_OUT' }: Changes<Item>,
  context: Pick<RequestContext, 'metadata' | 'budget' | 'clock'> & DrainParts,
): Promise<void> {
  const { metadata, budget, clock } = context
  let waiting = items
  for (let attempt = 0; waiting.length > 0 && attempt < ATTEMPTS; attempt += 1) {
    const { image } = metadata
    const decided = new Map<Item, Decision>()
    let looked = 0
    for (; looked < waiting.length && decided.size < atOnce; looked += 1) {
      if (looked > 0 && looked % ANSWERS_PER_TURN === 0) await ownTurn()
      const item = waiting[looked]!
      try {
        const decision = decide(item, image)
        if (decision !== undefined) decided.set(item, decision)
      } catch (error) {
        item.failure = error
        budget.take(FAILURE_BYTES)
      }
    }
    const others = waiting.slice(looked)
    const undrained = await drainLeaders(image, [...decided.values()], context)
    const ready = [...decided.values()].filter((decision) => !undrained.has(decision))
    try {
      const committed = await quorumErrors(() => commitStates(image, ready, { metadata }), deadline)
      if (committed.size > 0 || undrained.size > 0) attempt = -1
      const late = [...decided].filter(([, decision]) => !committed.has(decision))
      waiting = others.concat(late.map(([item]) => item))
    } catch (error) {
      for (const item of [...decided.keys(), ...others]) item.failure = error
      return
    }
    const [reason] = undrained.values()
    if (reason === undefined) continue
    if (deadline.leftMs <= DRAIN_POLL_MS)
      return fail(waiting, undrainedError, `the leader has not changed: ${reason}`)
    await clock.sleep(DRAIN_POLL_MS)
  }
  fail(waiting, 'REQUEST_TIMED_OUT', 'concurrent changes got in the way of every attempt')
}

function fail(
  items: readonly PartitionToChange<unknown>[],
  error: KafkaError['error'],
  reason: string,
): void {
  const failure = new KafkaError(error, `${reason}; try again`)
  for (const item of items) item.failure = failure
}
