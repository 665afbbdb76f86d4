/** Which series the history has, and their values in a snapshot. */
import type { Series } from '../api/cluster.ts'
import type { GroupSnapshot, ClusterSnapshot, TopicSnapshot } from '../snapshot/snapshot.ts'
import { lagsByTopic, ratesOf, sizeOf, sumOf } from '../snapshot/totals.ts'

export type Sample = readonly [key: string, value: number]

/** A topic's name has no space, so no two series have one key. */
export function keyOf(series: Series): string {
  const { of, what } = series
  if (series.of === 'cluster') return `${of} ${what}`
  if (series.of === 'group') return `${of} ${what} ${series.topic ?? ''} ${series.id}`
  return `${of} ${what} ${series.of === 'node' ? series.id : series.name}`
}

/** A small cluster chooses its series at each sample, so that a new topic has a chart at once. A large one chooses once a minute. */
const [PAIRS_FOR_PAUSE, LONGEST_PAUSE] = [200, 12]
/** With this much left at each choice, a peak has half its weight after an hour. */
const PEAK_FADES_BY = 0.99

/** The two series of a topic, or of a group in a topic. A group's own line is the sum of these, so it can leave out hidden topics. */
interface Pair {
  readonly topic: string
  readonly group: string | undefined
  readonly keys: readonly string[]
}

type Values = readonly [number | null, number | null] | undefined

export class Sampler {
  readonly #maxSeries: number
  #chosen: readonly Pair[] = []
  #samplesToChoice = 0
  /** The recent peak of each group's lag, so that a group keeps its chart when it has caught up. */
  #peaks = new Map<string, number>()

  constructor(maxSeries: number) {
    this.#maxSeries = maxSeries
  }

  /** The cluster and its nodes come first. If there are too many series, the largest topics and lags follow in turns. */
  samplesOf(snapshot: ClusterSnapshot, more: readonly Sample[] = []): Sample[] {
    if (snapshot.unreachable !== null || !snapshot.isComplete) return []
    const { topics, groups } = snapshot
    const samples = [...ofCluster(snapshot), ...ofNodes(snapshot), ...more]
    this.#samplesToChoice -= 1
    if (this.#samplesToChoice <= 0) this.#choose(snapshot, Math.floor((this.#maxSeries - samples.length) / 2))
    for (const { group, topic, keys } of this.#chosen) {
      const values = group === undefined ? ofTopic(topics.get(topic)) : ofGroup(groups.get(group), topic)
      if (values !== undefined) samples.push([keys[0]!, values[0] ?? NaN], [keys[1]!, values[1] ?? NaN])
    }
    return samples
  }

  #choose({ topics, groups }: ClusterSnapshot, pairs: number): void {
    const former = this.#peaks
    const peaks = new Map(
      Array.from(groups.values(), ({ id, lag }) => [
        id,
        Math.max(lag ?? 0, (former.get(id) ?? 0) * PEAK_FADES_BY),
      ]),
    )
    const ofTopics = Array.from(topics.values(), ({ name, partitions }) => ({
      topic: name,
      weight: sumOf(partitions, (partition) => sizeOf(partition) ?? partition.end) ?? 0,
    }))
    const ofGroups = [...groups.values()].flatMap((group) =>
      Array.from(lagsByTopic(group).keys(), (topic) => ({
        group: group.id,
        topic,
        weight: peaks.get(group.id)!,
      })),
    )
    for (const list of [ofTopics, ofGroups]) list.sort((a, b) => b.weight - a.weight)
    const chosen: Pair[] = []
    for (let at = 0; at < Math.max(ofTopics.length, ofGroups.length) && chosen.length < pairs; at++) {
      if (at < ofTopics.length) chosen.push(pairOf(ofTopics[at]!.topic))
      if (at < ofGroups.length) chosen.push(pairOf(ofGroups[at]!.topic, ofGroups[at]!.group))
    }
    this.#chosen = chosen.slice(0, pairs)
    this.#peaks = peaks
    this.#samplesToChoice = Math.min((ofTopics.length + ofGroups.length) / PAIRS_FOR_PAUSE, LONGEST_PAUSE)
  }
}

function pairOf(topic: string, group?: string): Pair {
  const keys =
    group === undefined
      ? (['recordsRate', 'bytes'] as const).map((what) => keyOf({ of: 'topic', name: topic, what }))
      : (['lag', 'lagSeconds'] as const).map((what) => keyOf({ of: 'group', id: group, topic, what }))
  return { topic, group, keys }
}

function ofTopic(topic: TopicSnapshot | undefined): Values {
  return topic && [sumOf(topic.partitions, ({ recordsRate }) => recordsRate), sumOf(topic.partitions, sizeOf)]
}

function ofGroup(group: GroupSnapshot | undefined, topic: string): Values {
  if (group?.error !== null) return undefined
  // Most groups read one topic. A map for each of them in each sample keeps the garbage collector busy.
  const hasOnlyThis = group.offsets.length > 0 && group.offsets.every((offset) => offset.topic === topic)
  const own = hasOnlyThis ? group : lagsByTopic(group).get(topic)
  return own && [own.lag, own.lagSeconds]
}

function sample(series: Series, value: number | null): Sample {
  return [keyOf(series), value ?? NaN]
}

function ofCluster({ topics, groups }: ClusterSnapshot): Sample[] {
  const { recordsRate, bytesRate } = ratesOf(topics.values())
  return [
    sample({ of: 'cluster', what: 'recordsRate' }, recordsRate),
    sample({ of: 'cluster', what: 'bytesRate' }, bytesRate),
    sample({ of: 'cluster', what: 'lag' }, sumOf(groups.values(), ({ lag }) => lag) ?? 0),
  ]
}

function ofNodes({ nodes }: ClusterSnapshot): Sample[] {
  return nodes
    .filter(({ brokers }) => brokers.some(({ isListed, silence }) => isListed && silence === null))
    .flatMap(({ id, disks }) => [
      sample(
        { of: 'node', id, what: 'usedBytes' },
        sumOf(disks, ({ totalBytes, freeBytes, logBytes }) =>
          totalBytes === null || freeBytes === null ? logBytes : totalBytes - freeBytes,
        ),
      ),
      sample(
        { of: 'node', id, what: 'freeBytes' },
        sumOf(disks, ({ freeBytes }) => freeBytes),
      ),
    ])
}
