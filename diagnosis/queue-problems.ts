/** What only share groups have: a record that holds back the others, dead letters that cannot be written, and discarded records. */
import { DEAD_LETTER_PREFIX } from '../common/share-groups.ts'
import { counted } from '../common/runtime/words.ts'
import { MISSED_MS, shownName, spanText, typedName, waitingText, type GroupLimits } from './group-problems.ts'
import type { Loss } from './group-loss-problems.ts'
import type { Problem } from './known-problems.ts'
import { fix, type Fix } from './steps.ts'
import { inLine } from './words.ts'

/** A share group in `status`. Null means: not known. */
export interface QueueStatus {
  readonly group: string
  readonly workers: number
  /** The records that it has not finished. */
  readonly backlog: number | null
  /** The age of the oldest of them. */
  readonly ageSeconds: number | null
  readonly deadLetters: number
}

interface InPartition {
  readonly topic: string
  readonly partition: number
  /** The start offset. */
  readonly committed: number | null
  readonly lag: number | null
}

type Limits = Pick<GroupLimits, 'nowMs' | 'toolOptions'>

const TAKES_DEAD_LETTERS = 'errors.deadletterqueue.group.enable=true'
/** The two reasons of our broker that a command removes. */
const WITHOUT_TOPIC = /^the topic ([\w.-]+) does not (exist$|have errors\.deadletterqueue\.group\.enable)/
const MAX_REASON_CHARS = 400

export function blockedProblem(
  id: string,
  offset: InPartition,
  failedDeliveries: number,
  heldMs: number,
  { toolOptions }: Limits,
): Problem {
  const { topic, partition, committed } = offset
  return {
    kind: 'queue-blocked',
    ...subject(
      id,
      [topic],
      `is held back by offset ${committed} of ${topic}-${partition}: it has been unfinished for at least ${spanText(heldMs)}, and ${waitingText([offset])}`,
    ),
    cause:
      failedDeliveries === 0
        ? 'a worker still holds that record, or no worker fetches it.'
        : `that record has failed ${counted(failedDeliveries, 'time')}, and is delivered again until it reaches share.delivery.count.limit.`,
    ...fix`to see the record: [[kafka-console-consumer ${toolOptions} --topic ${topic} --partition ${partition} --offset ${committed!} --max-messages 1]]; then make the workers finish it or reject it. docs/runbooks/queues.md says how to make room`,
  }
}

export function unwrittenProblem(
  id: string,
  { topic }: InPartition,
  letters: number,
  reason: string,
  limits: Limits,
): Problem {
  const targets = reason.match(/[\w.-]+/g)?.filter((word) => word.startsWith(DEAD_LETTER_PREFIX)) ?? []
  return {
    kind: 'queue-dead-letters-fail',
    ...subject(
      id,
      [...new Set([topic, ...targets])],
      `cannot write ${counted(letters, 'dead letter')} of ${topic}`,
    ),
    cause: `${inLine(reason, MAX_REASON_CHARS).replace(/[.\s]+$/, '')}.`,
    ...fixOfUnwritten(id, topic, reason, limits),
  }
}

function fixOfUnwritten(id: string, source: string, reason: string, { toolOptions }: Limits): Fix {
  const [, topic, lack] = WITHOUT_TOPIC.exec(reason) ?? []
  if (topic === undefined)
    return fix`repair the topic of its dead letters, or name another one. To see its name: [[kafka-configs ${toolOptions} --describe --group ${typedName(id, 'GROUP')}]]`
  return lack === 'exist'
    ? fix`if add-queue has declared the queue, run apply. Otherwise create the topic, and add --config encryption.key=KEY if ${source} has a key: [[kafka-topics ${toolOptions} --create --topic ${topic} --config ${TAKES_DEAD_LETTERS}]]`
    : fix`[[kafka-configs ${toolOptions} --alter --topic ${topic} --add-config ${TAKES_DEAD_LETTERS}]]`
}

export function discardsProblem(
  id: string,
  { topic, hasOtherTopics, sure, atMs }: Loss,
  { nowMs, toolOptions }: Limits,
): Problem {
  const letters = DEAD_LETTER_PREFIX + topic
  const create = `kafka-topics ${toolOptions} --create --if-not-exists --topic ${letters} --config ${TAKES_DEAD_LETTERS}`
  const settings = `errors.deadletterqueue.topic.name=${letters},errors.deadletterqueue.copy.record.enable=true`
  const use = `kafka-configs ${toolOptions} --alter --group ${typedName(id, 'GROUP')} --add-config ${settings}`
  return {
    kind: 'queue-discards',
    ...subject(
      id,
      [topic],
      `has discarded ${counted(sure, 'record')} of ${topic}${hasOtherTopics ? ' and other topics' : ''}`,
    ),
    ...(nowMs - atMs >= MISSED_MS && { severity: 'notice' }),
    ...fix`the workers' logs may name these records. To keep further ones as dead letters, remove errors.deadletterqueue.topic.name from the queue's entry if add-queue has declared it, and run apply. Otherwise: [[${create}]]; then: [[${use}]]`,
  }
}

function subject(
  id: string,
  topics: readonly string[],
  what: string,
): Pick<Problem, 'about' | 'names' | 'text'> {
  return { about: id, names: { groups: [id], topics }, text: `the share group ${shownName(id)} ${what}` }
}
