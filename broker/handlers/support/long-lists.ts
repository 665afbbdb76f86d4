/**
 * Works through lists whose length the client chooses, and lets other work run in between. A short list takes no
 * further turn of the event loop.
 *
 * A name of a few bytes can ask for an answer of megabytes, and a request can repeat it. So each answer is weighed.
 * The weights decide when other work gets a turn, and when the broker gives up the request (request-budget.ts).
 */
import { ownTurn } from '../../../common/protocol/steps.ts'
import type { RequestBudget } from './request-budget.ts'

/** A small answer takes up to ten microseconds, most of all if it is an error. */
export const ANSWERS_PER_TURN = 500
const BYTES_PER_TURN = 256 * 1024
const NAMES_SORTED_AT_ONCE = 5000
const OBJECT_BYTES = 32
const FIELD_BYTES = 8

interface Budgeted {
  readonly budget: RequestBudget
}

/** Calls `visit` for each item, in order. `effortOf` says how many small answers take as long as the item. */
export async function visitEach<Item>(
  items: Iterable<Item>,
  visit: (item: Item) => void,
  effortOf: (item: Item) => number = () => 1,
): Promise<void> {
  let effort = 0
  for (const item of items) {
    if (effort >= ANSWERS_PER_TURN) {
      await ownTurn()
      effort = 0
    }
    effort += effortOf(item)
    visit(item)
  }
}

/** Like `Map.groupBy`. */
export async function groupEach<Item, Key>(
  items: Iterable<Item>,
  keyOf: (item: Item) => Key,
  effortOf?: (item: Item) => number,
): Promise<Map<Key, [Item, ...Item[]]>> {
  const groups = new Map<Key, [Item, ...Item[]]>()
  const add = (item: Item): void => {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  await visitEach(items, add, effortOf)
  return groups
}

/** Returns the names in the order of `<`. A long list is sorted in halves, which are then merged. */
export async function sortEach(names: readonly string[]): Promise<string[]> {
  if (names.length <= NAMES_SORTED_AT_ONCE) return names.toSorted()
  const half = names.length >> 1
  const left = await sortEach(names.slice(0, half))
  await ownTurn()
  const right = await sortEach(names.slice(half))
  let [inLeft, inRight] = [0, 0]
  const merged: string[] = []
  await visitEach(names, () => {
    const isLeftNext = inRight === right.length || (inLeft < left.length && left[inLeft]! <= right[inRight]!)
    merged.push(isLeftNext ? left[inLeft++]! : right[inRight++]!)
  })
  return merged
}

/** The partitions of a request by topic and index. A partition has several elements if the request repeats it. */
export async function groupPartitions<Topic, Asked>(
  topics: Iterable<Topic>,
  partsOf: (topic: Topic) => readonly [name: string, partitions: Iterable<Asked>],
  indexOf: (asked: Asked) => number,
): Promise<Map<string, Map<number, Asked[]>>> {
  const byTopic = new Map<string, Map<number, Asked[]>>()
  function* everyPartition(): Generator<{ name: string; asked: Asked }> {
    for (const topic of topics) {
      const [name, partitions] = partsOf(topic)
      for (const asked of partitions) yield { name, asked }
    }
  }
  await visitEach(everyPartition(), ({ name, asked }) => {
    let ofTopic = byTopic.get(name)
    if (ofTopic === undefined) byTopic.set(name, (ofTopic = new Map<number, Asked[]>()))
    const ofPartition = ofTopic.get(indexOf(asked))
    if (ofPartition === undefined) ofTopic.set(indexOf(asked), [asked])
    else ofPartition.push(asked)
  })
  return byTopic
}

/** `groupPartitions` for the usual names of fields. */
export function byPartition<Asked extends { readonly partitionIndex: number }>(
  topics: readonly { readonly name: string; readonly partitions: readonly Asked[] }[],
): Promise<Map<string, Map<number, Asked[]>>> {
  return groupPartitions(
    topics,
    ({ name, partitions }) => [name, partitions],
    ({ partitionIndex }) => partitionIndex,
  )
}

/**
 * Answers each item. No item waits for the answer to an earlier one. Rejects with TooCostlyError if the answers take
 * too much memory.
 */
export async function answerEach<Item, Answer>(
  { budget }: Budgeted,
  items: Iterable<Item>,
  answer: (item: Item) => Answer | Promise<Answer>,
  effortOf: (item: Item) => number = () => 1,
): Promise<Answer[]> {
  const answers: Answer[] = []
  const pending = new Set<Promise<unknown>>()
  const failures: unknown[] = []
  let turn = { effort: 0, bytes: 0 }
  const answerOne = async (item: Item, index: number): Promise<void> => {
    answers[index] = await answer(item)
    const bytes = weigh(answers[index])
    turn.bytes += bytes
    budget.take(bytes)
  }
  let started = 0
  for (const item of items) {
    if (turn.effort >= ANSWERS_PER_TURN || turn.bytes >= BYTES_PER_TURN) {
      await ownTurn()
      turn = { effort: 0, bytes: 0 }
    }
    if (failures.length > 0) break
    turn.effort += effortOf(item)
    const answering: Promise<unknown> = answerOne(item, started).then(
      () => pending.delete(answering),
      (error: unknown) => failures.push(error),
    )
    started += 1
    pending.add(answering)
    // Answers that wait for nothing are weighed before many more have started.
    await Promise.resolve()
  }
  for (const answering of pending) await answering
  if (failures.length > 0) throw failures[0]
  return answers
}

/** Like `answerEach`, for the partitions of all topics together. */
export async function answerTopics<Asked, Answer>(
  context: Budgeted,
  topics:
    | ReadonlyMap<string, Iterable<Asked>>
    | IteratorObject<readonly [name: string, partitions: Iterable<Asked>]>,
  answer: (name: string, asked: Asked) => Answer | Promise<Answer>,
): Promise<{ name: string; partitions: Answer[] }[]> {
  const counts: { name: string; count: number }[] = []
  function* everyPartition(): Generator<{ name: string; asked: Asked }> {
    for (const [name, partitions] of topics) {
      const topic = { name, count: 0 }
      counts.push(topic)
      for (const asked of partitions) {
        topic.count += 1
        yield { name, asked }
      }
    }
  }
  const answers = await answerEach(context, everyPartition(), ({ name, asked }) => answer(name, asked))
  const results: { name: string; partitions: Answer[] }[] = []
  let end = 0
  await visitEach(counts, ({ name, count }) => {
    end += count
    results.push({ name, partitions: answers.slice(end - count, end) })
  })
  return results
}

/** Estimates the bytes of a part of a response. Shared strings and buffers count each time, as they do on the wire. */
function weigh(value: unknown): number {
  if (typeof value === 'string') return value.length
  if (typeof value !== 'object' || value === null) return 0
  if (value instanceof Uint8Array) return value.length
  let bytes = OBJECT_BYTES
  for (const part of Array.isArray(value) ? value : Object.values(value)) bytes += FIELD_BYTES + weigh(part)
  return bytes
}
