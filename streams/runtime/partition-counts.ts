/** Decides how many partitions each internal topic needs, and checks the topics that exist. */
import { StreamsError } from '../errors.ts'
import {
  changelogName,
  sinksOf,
  sourcesOf,
  type Subtopology,
  topicName,
  type TopicPlan,
  type Topology,
} from '../topology/plan.ts'

/**
 * `existing` has at least the input topics. Returns it with the internal topics added. As in Java, a new repartition topic follows
 * the topics that it is joined with, or else the tasks that write it.
 */
export function partitionCounts(
  { subtopologies }: Topology,
  applicationId: string,
  existing: ReadonlyMap<string, number>,
  resetAdvice = '',
): Map<string, number> {
  const nameOf = (topic: TopicPlan): string => topicName(applicationId, topic)
  const counts = new Map(existing)
  const tasksOf = (plan: Subtopology): number =>
    Math.max(...sourcesOf(plan).map((topic) => counts.get(nameOf(topic)) ?? 1))
  const sources = subtopologies.flatMap(sourcesOf)
  const joins = merged(
    subtopologies.flatMap(({ copartitioned }) => copartitioned.map((topics) => topics.map(nameOf))),
  )
  const need = (topic: string, count: number, why: string, exit = ''): void => {
    if ((counts.get(topic) ?? count) !== count)
      throw new StreamsError(
        `Topic ${topic} has ${counts.get(topic)} partitions, and needs ${count}, because ${why}. Keys would not find their state. ${exit}To leave this state as it is and compute a new one, choose another application.id. ${resetAdvice}`,
      )
    counts.set(topic, count)
  }

  for (const topic of sources)
    if (topic.partitions !== undefined) need(nameOf(topic), topic.partitions, 'the topology says so')
  for (const join of joins) {
    const known = join.filter((topic) => counts.has(topic))
    if (new Set(known.map((topic) => counts.get(topic))).size > 1)
      throw new StreamsError(
        `The topics of a join or aggregation are not co-partitioned: ${known.map((topic) => `${topic} has ${counts.get(topic)} partitions`).join(', ')}. They need the same number. Call repartition() on a stream before that step.`,
      )
    if (known.length > 0) for (const topic of join) counts.set(topic, counts.get(known[0]!)!)
  }
  // The numbers only grow, and each round carries them one repartition topic further.
  const open = sources.map(nameOf).filter((topic) => !counts.has(topic))
  for (const topic of open.flatMap(() => open)) {
    const joined = joins.find((join) => join.includes(topic)) ?? [topic]
    const writers = subtopologies.filter((plan) =>
      sinksOf(plan).some((sink) => joined.includes(nameOf(sink))),
    )
    for (const one of joined) counts.set(one, Math.max(...writers.map(tasksOf)))
  }
  for (const plan of subtopologies)
    for (const store of plan.stores) {
      const inputs = sourcesOf(plan).map(nameOf).join(', ')
      need(
        changelogName(applicationId, store),
        tasksOf(plan),
        `the input of store ${store.name} (${inputs}) has that many now`,
        store.isImplicit
          ? `To continue, although a later snapshot may then repeat rows: kafka-topics --bootstrap-server BROKER --alter --topic ${changelogName(applicationId, store)} --partitions ${tasksOf(plan)}\n`
          : '',
      )
    }
  return counts
}

/** Lists that share a topic become one list. */
function merged(lists: readonly string[][]): string[][] {
  return lists.reduce<string[][]>((all, list) => {
    const touched = all.filter((other) => other.some((topic) => list.includes(topic)))
    return [...all.filter((other) => !touched.includes(other)), [...new Set([...touched.flat(), ...list])]]
  }, [])
}
