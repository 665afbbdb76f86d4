/**
 * Answers lists whose length the client chooses. A name of a few bytes can ask for an answer of megabytes, and a
 * request can repeat it. So each answer is weighed. The weights decide when other work gets a turn of the event loop,
 * and when the broker gives up the request.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { getHeapStatistics } from 'node:v8'
import { KafkaError } from '../../protocol/errors.ts'
import { inTurns } from '../../runtime/event-loop.ts'

const MiB = 2 ** 20
/** A small answer takes up to ten microseconds, most of all if it is an error. */
export const ANSWERS_PER_TURN = 500
const BYTES_PER_TURN = MiB / 4
/** The limit for the answers of all unfinished lists together. */
const MAX_BYTES = getHeapStatistics().heap_size_limit / 4
/** A list with smaller answers never fails, so ordinary clients do not suffer from a greedy one. */
const ASSURED_BYTES = MiB
const OBJECT_BYTES = 32
const FIELD_BYTES = 8

/** Belongs to the process, as the heap does. */
let heldBytes = 0

/** The broker closes the connection, because even a response with an error for each item would be long. */
export class TooCostlyError extends KafkaError {
  constructor(detail: string) {
    super('POLICY_VIOLATION', detail)
  }
}

/**
 * Answers each item. No item waits for the answer to an earlier one. `effortOf` says how many small answers take as
 * long as the item. Rejects with TooCostlyError if the answers take too much memory.
 */
export async function answerEach<Item, Answer>(
  items: readonly Item[],
  answer: (item: Item) => Answer | Promise<Answer>,
  effortOf: (item: Item) => number = () => 1,
): Promise<Answer[]> {
  const answers: Answer[] = []
  const pending = new Set<Promise<unknown>>()
  const failures: unknown[] = []
  let bytes = 0
  const answerOne = async (index: number): Promise<void> => {
    answers[index] = await answer(items[index]!)
    const weight = weigh(answers[index])
    bytes += weight
    heldBytes += weight
    if (heldBytes > MAX_BYTES && bytes > ASSURED_BYTES) throw tooLarge()
  }
  let turn = { effort: 0, bytesBefore: 0 }
  for (let index = 0; index < items.length && failures.length === 0; index += 1) {
    if (turn.effort >= ANSWERS_PER_TURN || bytes - turn.bytesBefore >= BYTES_PER_TURN) {
      await nextTurn()
      turn = { effort: 0, bytesBefore: bytes }
    }
    turn.effort += effortOf(items[index]!)
    const answering: Promise<unknown> = answerOne(index).then(
      () => pending.delete(answering),
      (error: unknown) => failures.push(error),
    )
    pending.add(answering)
    // Answers that wait for nothing are weighed before many more have started.
    await Promise.resolve()
  }
  for (const answering of pending) await answering
  heldBytes -= bytes
  if (failures.length > 0) throw failures[0]
  return answers
}

/** Like `answerEach`, for the partitions of all topics together. */
export async function answerTopics<Asked, Answer>(
  topics: readonly (readonly [name: string, partitions: Iterable<Asked>])[],
  answer: (name: string, asked: Asked) => Promise<Answer>,
): Promise<{ name: string; partitions: Answer[] }[]> {
  const all: { name: string; asked: Asked; partitions: Answer[] }[] = []
  const results = await inTurns(topics, ANSWERS_PER_TURN, ([name, ofTopic]) => {
    const partitions: Answer[] = []
    for (const asked of ofTopic) all.push({ name, asked, partitions })
    return { name, partitions }
  })
  const answers = await answerEach(all, ({ name, asked }) => answer(name, asked))
  for (const [index, { partitions }] of all.entries()) partitions.push(answers[index]!)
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

function tooLarge(): TooCostlyError {
  return new TooCostlyError(
    `responses would take more than ${Math.round(MAX_BYTES / MiB)} MiB, a quarter of the heap; ` +
      'ask for less in one request, or give the broker more memory',
  )
}
