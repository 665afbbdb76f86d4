/** Names the open transactions. A consumer with isolation.level=read_committed cannot read past the first record of one. */
import { partitionOfKey } from '../common/protocol/java-hash.ts'
import { counted, shellWord } from '../common/runtime/words.ts'
import { shownName, STILL_MS, typedName } from './group-problems.ts'
import type { Problem } from './known-problems.ts'
import { fix } from './steps.ts'
import { ageText } from './words.ts'

export interface OpenTransaction {
  readonly transactionalId: string
  readonly startMs: number
  readonly timeoutMs: number
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
}

/** A group has waited at the last stable offset of this partition for longer than it usually waits. */
export interface Hold {
  readonly group: string
  readonly topic: string
  readonly partition: number
}

export const OFFSETS_TOPIC = '__consumer_offsets'
const MAX_NOTICES = 5
const MAX_NAMED_GROUPS = 3

/** `open` has the oldest first. A long transaction that holds back no group is a notice, because some jobs commit only every few minutes. */
export function transactionProblems(
  open: readonly OpenTransaction[],
  holds: readonly Hold[],
  { nowMs, toolOptions }: { readonly nowMs: number; readonly toolOptions: string },
): Problem[] {
  const long = open.filter(({ startMs }) => nowMs - startMs >= STILL_MS / 2)
  const held = Map.groupBy(holds, (hold) => long.find((one) => writesTo(one, hold)) ?? hold.topic)
  const harmless = long.filter((one) => !held.has(one) && nowMs - one.startMs >= STILL_MS)
  for (const one of harmless.slice(0, MAX_NOTICES)) held.set(one, [])
  return [...held].map(([holder, own]): Problem => {
    const all = [...new Set(own.map(({ group }) => group))]
    const groups = all.slice(0, MAX_NAMED_GROUPS)
    const whom = `${counted(all.length, 'group')} (${groups.map(shownName).join(', ')}${all.length > groups.length ? ', …' : ''})`
    if (typeof holder === 'string')
      return {
        kind: 'transaction-open',
        about: holder,
        names: { groups, topics: [holder] },
        text: `an open transaction in ${holder}-${own[0]!.partition} blocks ${whom}`,
        cause:
          "no coordinator names it. It hangs, or the console's user lacks Describe on its transactional id.",
        ...fix`[[kafka-transactions ${toolOptions} describe-producers --topic ${shellWord(holder)} --partition ${own[0]!.partition}]]`,
      }
    const { transactionalId: id, startMs, timeoutMs } = holder
    const topics = (own.length > 0 ? own : holder.topics).slice(0, 1).map(({ topic }) => topic)
    const text = `the transaction of ${shownName(id)} has been open for ${ageText(nowMs - startMs)}${topics.map((topic) => ` in ${topic}`).join('')}`
    return {
      kind: 'transaction-open',
      about: id,
      names: { groups, topics },
      ...(all.length === 0 ? { text, severity: 'notice' } : { text: `${text}, and blocks ${whom}` }),
      cause: `its producer has neither committed nor aborted it. The brokers abort it when it is ${ageText(timeoutMs)} old (transaction.timeout.ms).`,
      ...fix`[[kafka-transactions ${toolOptions} describe --transactional-id ${typedName(id, 'ID')}]]; then read the log of that producer. If it is dead, start it again with the same transactional id, which aborts the transaction`,
    }
  })
}

/** Names a long transaction that has written to the group's partition of the offsets topic. Other groups share it, so this is no proof. */
export function withPendingOffsets(
  problem: Problem,
  open: readonly OpenTransaction[],
  offsetsPartitions: number,
  nowMs: number,
): Problem {
  const { kind, isSymptom, about: group = '' } = problem
  if (kind !== 'group-still' || !isSymptom) return problem
  const place = { group, topic: OFFSETS_TOPIC, partition: partitionOfKey(group, offsetsPartitions) }
  const holder = open.find((one) => nowMs - one.startMs >= STILL_MS && writesTo(one, place))
  if (holder === undefined) return problem
  const cause = `the open transaction of ${shownName(holder.transactionalId)} has offsets of this group. Then its consumers get UNSTABLE_OFFSET_COMMIT, and wait until that transaction ends.`
  return { ...problem, cause }
}

function writesTo({ topics }: OpenTransaction, { topic, partition }: Hold): boolean {
  return topics.some((one) => one.topic === topic && one.partitions.includes(partition))
}
