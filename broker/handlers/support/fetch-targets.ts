/**
 * The partitions of a fetch or a fetch session, and which of them a fetch must look at.
 *
 *   due      requested again, changed since the last read, not reported yet, in trouble, or with more to read than was
 *            given: every fetch looks at it
 *   at rest  the client has been told everything and is at the end of what it may read: no fetch looks at it, until
 *            its partition says that it has changed
 *
 * So an idle partition costs nothing. Fetches look at due partitions in the order in which they became due. A
 * partition that got records goes to the end, so that the limit of a response starves no partition.
 *
 * A target listens to its partition while it is at rest, and while a fetch waits. The first change ends the rest. So
 * a target that no client fetches hears of one change at most.
 */
import type { Fetch } from '../../../common/protocol/apis/fetch.ts'
import type { RequestOf } from '../../../common/protocol/schema.ts'
import type { Partition, ProgressListener } from '../../replication/partition.ts'

type Request = RequestOf<typeof Fetch>
type AskedTopic = Request['topics'][number]
type ForgottenTopic = Request['forgottenTopicsData'][number]
type AskedPartition = AskedTopic['partitions'][number]

/**
 * A partition that a client fetches, and what the client knows about it. A fetch may have ten thousand targets, so
 * they are small.
 */
export class FetchTarget implements ProgressListener {
  /** Empty if the client names the topic by id. */
  readonly topic: string
  readonly topicId: string
  /** The topic's name when its id was first found. */
  knownName: string | undefined
  #partition: Partition | undefined
  #leaderEpoch = -1
  #seenChanges = 0
  /** The client's latest request for this partition. */
  asked: AskedPartition
  /** The values in the last response of the session; -1 before the first response and after an error. */
  toldHighWatermark = -1
  toldLogStartOffset = -1
  readonly #changed: (target: FetchTarget) => void
  #listensTo: Partition | undefined

  constructor(topic: AskedTopic, asked: AskedPartition, changed: (target: FetchTarget) => void) {
    this.topic = topic.topic
    this.topicId = topic.topicId
    this.knownName = topic.topic === '' ? undefined : topic.topic
    this.asked = asked
    this.#changed = changed
  }

  /** The partition that the last fetch found. This broker may have stopped serving it. */
  get partition(): Partition | undefined {
    return this.#partition
  }

  /** The partition's leader epoch when a fetch last looked at it. */
  get leaderEpoch(): number {
    return this.#leaderEpoch
  }

  /** Must be called before the partition is read. Changes from now on are not in the response. */
  lookAt(partition: Partition): void {
    this.#partition = partition
    this.#leaderEpoch = partition.leaderEpoch
    this.#seenChanges = partition.changes
  }

  /** Whether the partition has not changed since a fetch looked at it. */
  get isAsSeen(): boolean {
    return this.#partition === undefined || this.#partition.changes === this.#seenChanges
  }

  /** Calls `changed` with each change of the partition from now on. */
  listen(): void {
    if (this.#listensTo === this.#partition) return
    this.ignore()
    this.#partition?.subscribe(this)
    this.#listensTo = this.#partition
  }

  ignore(): void {
    this.#listensTo?.unsubscribe(this)
    this.#listensTo = undefined
  }

  /** Called by the partition when it has changed. */
  progressed(): void {
    this.#changed(this)
  }
}

export class FetchTargets {
  /** Keyed by topic, then by partition index. The topic key is an id if the client uses topic ids, else a name. */
  readonly #topics = new Map<string, Map<number, FetchTarget>>()
  #size = 0
  readonly #due = new Set<FetchTarget>()
  /** The fetch that waits: the targets that listen for it, and the function to call on a change. */
  #wait:
    | { readonly listening: Set<FetchTarget>; readonly onChange: (target?: FetchTarget) => void }
    | undefined
  #isClosed = false
  readonly #onChange = (target: FetchTarget): void => this.#changed(target)

  get size(): number {
    return this.#size
  }

  /**
   * Takes over the partitions of one topic from a request. If the request repeats a partition, the last element
   * counts.
   */
  ask(topic: AskedTopic): void {
    const known = this.#topics.get(nameOf(topic)) ?? new Map<number, FetchTarget>()
    this.#topics.set(nameOf(topic), known)
    for (const asked of topic.partitions) {
      let target = known.get(asked.partition)
      if (target === undefined) {
        target = new FetchTarget(topic, asked, this.#onChange)
        known.set(asked.partition, target)
        this.#size += 1
      }
      target.asked = asked
      this.#makeDue(target)
    }
  }

  forget(topic: ForgottenTopic): void {
    const known = this.#topics.get(nameOf(topic))
    if (known === undefined) return
    for (const index of topic.partitions) {
      const target = known.get(index)
      if (target === undefined) continue
      target.ignore()
      this.#due.delete(target)
      known.delete(index)
      this.#size -= 1
    }
    if (known.size === 0) this.#topics.delete(nameOf(topic))
  }

  *#all(): Iterable<FetchTarget> {
    for (const known of this.#topics.values()) yield* known.values()
  }

  /** The partitions that a fetch must look at. */
  get due(): readonly FetchTarget[] {
    return [...this.#due]
  }

  /** Whether a due target has changed since it was looked at. */
  get haveChanged(): boolean {
    for (const target of this.#due) if (!target.isAsSeen) return true
    return false
  }

  allDue(): void {
    for (const target of this.#all()) this.#makeDue(target)
  }

  #makeDue(target: FetchTarget): void {
    target.ignore()
    this.#due.add(target)
  }

  /**
   * The client now knows everything about the target, and there is nothing to read. The target rests, unless it has
   * changed meanwhile.
   */
  rest(target: FetchTarget): void {
    if (this.#isClosed || !target.isAsSeen || !this.#due.delete(target)) return
    target.listen()
  }

  /** The response has records of the target, so the next fetch looks at the others first. */
  served(target: FetchTarget): void {
    if (this.#due.delete(target)) this.#due.add(target)
  }

  /**
   * Calls `onChange` with each target whose partition changes, or without a target when the wait must end. The result
   * stops the watch. Only one fetch can watch at a time.
   */
  watch(onChange: (target?: FetchTarget) => void): () => void {
    const wait = { listening: new Set(this.#due), onChange }
    this.#wait = wait
    for (const target of wait.listening) target.listen()
    return () => {
      for (const target of wait.listening) if (this.#due.has(target)) target.ignore()
      if (this.#wait === wait) this.#wait = undefined
    }
  }

  #changed(target: FetchTarget): void {
    this.#due.add(target)
    if (this.#wait === undefined) return target.ignore()
    this.#wait.listening.add(target)
    this.#wait.onChange(target)
  }

  endWait(): void {
    this.#wait?.onChange()
  }

  /** Stops listening to all partitions, and ends the wait. */
  close(): void {
    this.#isClosed = true
    this.endWait()
    for (const target of this.#all()) target.ignore()
  }
}

function nameOf({ topic, topicId }: { readonly topic: string; readonly topicId: string }): string {
  return topic === '' ? topicId : topic
}
