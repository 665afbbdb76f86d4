/**
 * Helpers for requests with many partitions. If one partition fails, its error becomes an error code in the response,
 * and the other partitions succeed. Unexpected errors are logged with their stack and become UNKNOWN_SERVER_ERROR.
 */
import { KafkaError } from '../../protocol/errors.ts'
import { inTurns } from '../../runtime/event-loop.ts'
import type { Logger } from '../../runtime/logger.ts'

/** An answer takes up to ten microseconds, most of all if it is an error. */
const ANSWERS_PER_TURN = 500

/**
 * Returns the error for the client. An error that is not a KafkaError is unexpected, so it is logged; `fields` say
 * where it happened.
 */
export function toKafkaError(error: unknown, logger: Logger, fields: object): KafkaError {
  if (error instanceof KafkaError) return error
  logger.error({ error, ...fields }, 'a partition failed unexpectedly')
  return new KafkaError('UNKNOWN_SERVER_ERROR')
}

/**
 * Groups the elements of a request by topic and partition, in their order. A partition has several elements if the
 * request repeats it.
 */
export function byPartition<Asked extends { readonly partitionIndex: number }>(
  topics: readonly { readonly name: string; readonly partitions: readonly Asked[] }[],
): Map<string, Map<number, Asked[]>> {
  const byTopic = new Map<string, Map<number, Asked[]>>()
  for (const { name, partitions } of topics) {
    for (const asked of partitions) {
      const ofTopic = byTopic.get(name) ?? new Map<number, Asked[]>()
      byTopic.set(name, ofTopic)
      const ofPartition = ofTopic.get(asked.partitionIndex)
      if (ofPartition === undefined) ofTopic.set(asked.partitionIndex, [asked])
      else ofPartition.push(asked)
    }
  }
  return byTopic
}

/** The names that a request has more than once. */
export function repeatedNames(names: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>()
  const repeated = new Set<string>()
  for (const name of names) {
    if (seen.has(name)) repeated.add(name)
    seen.add(name)
  }
  return repeated
}

/** Runs `action` for one partition. If it throws, `failed` makes the partition's result. */
export async function answerPartition<Answer>(
  action: () => Answer | Promise<Answer>,
  failed: (error: KafkaError) => Answer,
  logger: Logger,
  fields: { readonly topic: string; readonly partition: number },
): Promise<Answer> {
  try {
    return await action()
  } catch (error) {
    return failed(toKafkaError(error, logger, fields))
  }
}

/**
 * Answers each item of a list whose length the client chooses. A long list takes several turns of the event loop. No
 * item waits for the answer to an earlier one.
 */
export async function answerEach<Item, Answer>(
  items: readonly Item[],
  answer: (item: Item) => Answer | Promise<Answer>,
): Promise<Answer[]> {
  const started = await inTurns(items, ANSWERS_PER_TURN, (item) => {
    const result = answer(item)
    // The loop below throws the failure. Until then, Node must not take it for an unhandled one.
    if (result instanceof Promise) result.catch(() => {})
    return result
  })
  const answers: Answer[] = []
  for (const result of started) answers.push(result instanceof Promise ? await result : result)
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
