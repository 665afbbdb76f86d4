/** Finds the offsets between which a job reads. */
import { EARLIEST, LATEST, listOffsets } from '../../../client/admin/offsets.ts'
import type { PartitionProblem, Query, Rest } from '../../api/messages.ts'
import { Refusal } from '../../http/handler.ts'
import { findTopic } from '../topic.ts'
import type { Session } from './fetch.ts'

/** `to` is the first offset behind the range. */
export interface Range {
  readonly partition: number
  readonly from: number
  readonly to: number
}

export interface Plan {
  readonly topicId: string
  readonly partitionCount: number
  readonly ranges: readonly Range[]
  /** The partitions that have no range. */
  readonly problems: readonly PartitionProblem[]
  /** The offsets that are left out because they lie behind the beginning of an open transaction. */
  readonly undecided: number
}

export async function planOf({ cluster, signal, bounds }: Session, query: Query, rest?: Rest): Promise<Plan> {
  const { topic, fromMs, toMs, fromOffset = 0, uncommitted = false } = query
  if (fromMs !== undefined && toMs !== undefined && toMs < fromMs)
    throw new Refusal(
      'invalid',
      'The search ends before it begins. Choose a later end, or an earlier beginning.',
    )
  const options = { signal, timeoutMs: bounds.partitionMs }
  const chosen = rest?.ranges.map(([partition]) => partition) ?? query.partitions
  const { topicId, partitions } = await findTopic(cluster, topic, chosen ?? [], options)
  if (rest !== undefined && rest.topicId !== topicId) throw madeAgain(topic)

  const all = [...new Set(chosen ?? partitions.keys())].sort((a, b) => a - b)
  const reasons = new Map<number, string>()
  for (const partition of all)
    if (cluster.leaderOf({ topic, partition }) === undefined) reasons.set(partition, 'It has no leader.')
  const led = all.filter((partition) => !reasons.has(partition))
  /** The offset is Infinity if all records are older. */
  const offsetsAt = async (timestamp: number, readCommitted = false): Promise<number[]> => {
    const queries = led.map((partition) => ({ topic, partition, timestamp }))
    return (await listOffsets(cluster, queries, { ...options, readCommitted })).map((found) => {
      if (found.error === undefined) return found.offset < 0 ? Infinity : found.offset
      reasons.set(found.partition, found.error.text)
      return NaN
    })
  }
  const [starts, ends, stableEnds, youngers] = await Promise.all([
    offsetsAt(fromMs ?? EARLIEST),
    offsetsAt(LATEST),
    uncommitted ? undefined : offsetsAt(LATEST, true),
    toMs === undefined ? undefined : offsetsAt(toMs + 1),
  ])

  const unread = new Map(rest?.ranges.map((range) => [range[0], range]))
  let undecided = 0
  const ranges = led.flatMap((partition, index) => {
    if (reasons.has(partition)) return []
    const [, restFrom = 0, restTo = Infinity] = unread.get(partition) ?? []
    const from = Math.max(starts[index]!, fromOffset, restFrom)
    const end = Math.min(ends[index]!, youngers?.[index] ?? Infinity, restTo)
    const to = Math.min(end, stableEnds?.[index] ?? Infinity)
    undecided += Math.max(0, end - Math.max(from, to))
    return [{ partition, from: Math.min(from, to), to }]
  })
  const problems = [...reasons].map(([partition, reason]) => ({ partition, reason }))
  return { topicId, partitionCount: partitions.length, ranges, problems, undecided }
}

export function madeAgain(topic: string): Refusal {
  return new Refusal('changed', `The topic ${topic} was deleted and created again. Begin a new search.`)
}
