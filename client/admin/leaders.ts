/** Sends a request about many partitions: one part to each leader, and again for the partitions whose leader has changed. */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { errorOf, type Outcome } from '../errors.ts'

export type PartitionResult<Value> = TopicPartition &
  ((Value & { readonly error?: undefined }) | { readonly error: KafkaError })

interface TopicAnswer<Answer> {
  readonly name: string
  readonly partitions: readonly Answer[]
}

/** Groups entries as requests do: a list of topics, each with its partitions. */
export function byTopic<Entry extends TopicPartition, Part>(
  entries: readonly Entry[],
  partOf: (entry: Entry) => Part,
): { name: string; partitions: Part[] }[] {
  return [...Map.groupBy(entries, ({ topic }) => topic)].map(([name, own]) => ({
    name,
    partitions: own.map(partOf),
  }))
}

/** `topic-partition`, which also names a partition in a Map. */
export function partitionName({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

/**
 * Returns a result for each entry, in the same order. A partition that does not exist fails at once. A partition without
 * a leader fails when the time is up; the other partitions keep their results.
 */
export async function askLeaders<
  Entry extends TopicPartition,
  Answer extends Outcome & { partitionIndex: number },
>(
  cluster: Cluster,
  what: string,
  entries: readonly Entry[],
  options: RetryOptions,
  ask: (leader: Connection, own: readonly Entry[]) => Promise<readonly TopicAnswer<Answer>[]>,
): Promise<PartitionResult<Answer>[]> {
  const results = new Map<string, Answer | { error: KafkaError }>()
  const open = (): Entry[] => entries.filter((entry) => !results.has(partitionName(entry)))

  const attempt = async (): Promise<void> => {
    let again = new KafkaError('LEADER_NOT_AVAILABLE')
    await cluster.refresh([...new Set(open().map(({ topic }) => topic))])
    for (const entry of open()) {
      const error = whyUnknown(cluster, entry)
      if (error !== undefined) results.set(partitionName(entry), { error })
    }
    const asked = [...Map.groupBy(open(), (entry) => cluster.leaderOf(entry))].map(async ([leader, own]) => {
      if (leader === undefined) {
        again = new KafkaError('LEADER_NOT_AVAILABLE', `Partition ${partitionName(own[0]!)} has no leader.`)
        return
      }
      for (const { name, partitions } of await ask(cluster.connection(leader), own))
        for (const answer of partitions) {
          const error = errorOf(answer)
          if (error?.retriable) again = error
          else
            results.set(
              partitionName({ topic: name, partition: answer.partitionIndex }),
              error ? { error } : answer,
            )
        }
    })
    for (const outcome of await Promise.allSettled(asked))
      if (outcome.status === 'rejected') throw outcome.reason
    if (open().length > 0) throw again
  }

  try {
    if (entries.length > 0) await cluster.retry(what, attempt, options)
  } catch (error) {
    if (!(error instanceof KafkaError && error.error === 'REQUEST_TIMED_OUT')) throw error
    for (const entry of open()) results.set(partitionName(entry), { error })
  }
  return entries.map(({ topic, partition }) => ({
    topic,
    partition,
    ...results.get(partitionName({ topic, partition }))!,
  }))
}

function whyUnknown(cluster: Cluster, { topic, partition }: TopicPartition): KafkaError | undefined {
  const known = cluster.topic(topic)
  const error = known && errorOf(known)
  if (error?.retriable && error.error !== 'UNKNOWN_TOPIC_OR_PARTITION') return undefined
  return error ?? (known?.partitions[partition] ? undefined : new KafkaError('UNKNOWN_TOPIC_OR_PARTITION'))
}
