/** Which series the history has, and their values in a picture. */
import type { Series } from '../api/cluster.ts'
import type { GroupPicture, Picture, TopicPicture } from '../picture/picture.ts'
import { lagsByTopic, sumOf, totalsOf } from '../picture/totals.ts'

export type Sample = readonly [key: string, value: number]

/** A topic's name has no space, so no two series have one key. */
export function keyOf(series: Series): string {
  const { of, what } = series
  if (series.of === 'cluster') return `${of} ${what}`
  if (series.of === 'group') return `${of} ${what} ${series.topic ?? ''} ${series.id}`
  return `${of} ${what} ${series.of === 'node' ? series.id : series.name}`
}

/** With this much left after each sample, a peak has half its weight after an hour. */
const PEAK_FADES_BY = 0.999

interface Subject {
  readonly key: string
  readonly weight: number
  readonly samples: readonly Sample[]
}

export class Sampler {
  readonly #maxSeries: number
  /** Unchanged topics and groups are not summed again. */
  readonly #subjects = new WeakMap<TopicPicture | GroupPicture, Subject>()
  #peaks = new Map<string, number>()

  constructor(maxSeries: number) {
    this.#maxSeries = maxSeries
  }

  /** The cluster and its nodes come first. If there are too many series, the largest topics and lags follow in turns. */
  samplesOf(picture: Picture): Sample[] {
    if (picture.unreachable !== null || !picture.isComplete) return []
    const topics = Array.from(picture.topics.values(), (topic) => this.#cached(topic, topicSubject))
    const groups = Array.from(picture.groups.values(), (group) => this.#cached(group, groupSubject))
    const samples = [...ofCluster(picture), ...ofNodes(picture)]
    const wanted = [...topics, ...groups].reduce(
      (sum, subject) => sum + subject.samples.length,
      samples.length,
    )
    if (wanted > this.#maxSeries) this.#rank(topics, groups)
    for (let at = 0; at < Math.max(topics.length, groups.length) && samples.length < this.#maxSeries; at++)
      for (const subject of [topics[at], groups[at]])
        for (const sample of subject?.samples ?? []) samples.push(sample)
    return samples
  }

  /** By recent peaks, so that a group keeps its chart when it has caught up. */
  #rank(...lists: Subject[][]): void {
    const former = this.#peaks
    const peaks = new Map(
      lists.flat().map(({ key, weight }) => [key, Math.max(weight, (former.get(key) ?? 0) * PEAK_FADES_BY)]),
    )
    for (const list of lists) list.sort((a, b) => peaks.get(b.key)! - peaks.get(a.key)!)
    this.#peaks = peaks
  }

  #cached<T extends TopicPicture | GroupPicture>(of: T, make: (of: T) => Subject): Subject {
    let subject = this.#subjects.get(of)
    if (subject === undefined) this.#subjects.set(of, (subject = make(of)))
    return subject
  }
}

function sample(series: Series, value: number | null): Sample {
  return [keyOf(series), value ?? NaN]
}

function ofCluster({ topics, groups }: Picture): Sample[] {
  const own = [...topics.values()].filter(({ isInternal }) => !isInternal).map(totalsOf)
  return [
    sample(
      { of: 'cluster', what: 'recordsRate' },
      own.length === 0 ? 0 : sumOf(own, ({ recordsRate }) => recordsRate),
    ),
    sample(
      { of: 'cluster', what: 'bytesRate' },
      own.length === 0 ? 0 : sumOf(own, ({ bytesRate }) => bytesRate),
    ),
    sample({ of: 'cluster', what: 'lag' }, sumOf(groups.values(), ({ lag }) => lag) ?? 0),
  ]
}

function ofNodes({ nodes }: Picture): Sample[] {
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

function topicSubject(topic: TopicPicture): Subject {
  const { name } = topic
  const { bytes, records, recordsRate } = totalsOf(topic)
  return {
    key: `topic ${name}`,
    weight: bytes ?? records ?? 0,
    samples: [
      sample({ of: 'topic', name, what: 'recordsRate' }, recordsRate),
      sample({ of: 'topic', name, what: 'bytes' }, bytes),
    ],
  }
}

/** Only a group's topics have series. The group's own line is their sum, so it can leave out what a visitor may not see. */
function groupSubject(group: GroupPicture): Subject {
  const { id, error } = group
  return {
    key: `group ${id}`,
    weight: group.lag ?? 0,
    samples: [...lagsByTopic(group)].flatMap(([topic, { lag, lagSeconds }]) => [
      sample({ of: 'group', id, topic, what: 'lag' }, error === null ? lag : null),
      sample({ of: 'group', id, topic, what: 'lagSeconds' }, error === null ? lagSeconds : null),
    ]),
  }
}
