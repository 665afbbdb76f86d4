/**
 * Learns how far all tasks of the application have come, from the group's offsets and the ends of the partitions. Each task commits
 * two marks with each offset, in one transaction with its results. So a dead process keeps its promise, and holds time back.
 */
import { LATEST, listGroupOffsets, listOffsets, type TopicPartition } from '../../client/api.ts'
import { decodeMetadata } from '../tasks/offset-metadata.ts'
import { topicName } from '../topology/plan.ts'
import { nameOf } from './restorer.ts'
import type { StreamsContext } from './context.ts'
import { quietTime } from '../tasks/stage.ts'

/** No record that the task has yet to take from this input has an earlier turn. */
export const LOW = '@low'
/** The turn of the first result that waits in the task for the watermark. */
export const DUE = '@due'

const [BUSY_MS, CALM_MS] = [100, 1000]
const ASKING = { timeoutMs: 5000 }

/** No record with an earlier turn will come, because of this partition. */
export interface Floor extends TopicPartition {
  readonly ms: number
}

export interface Progress {
  /** Infinity if no leader has answered. */
  readonly end: number
  /** Its committed offset. */
  readonly offset: number
  /** Whether its task has committed all its records. */
  readonly isDrained: boolean
  /** How long it has had this end, at least. */
  readonly silentMs: number
  readonly timeMs: number
  readonly lowMs: number
  readonly dueMs: number
}

export type Survey = ReadonlyMap<string, readonly Progress[]>

interface Rules {
  /** The inputs whose records reach each ordered topic. The list is empty for an input topic. */
  readonly feeders: ReadonlyMap<string, readonly string[]>
  readonly idleMs: number
  readonly quietMs: number | undefined
}

/** What two surveys show. The older one had ended max.task.idle.ms before the newer one began. */
export class Snapshot {
  readonly #now: Survey
  readonly #old: Survey
  readonly #rules: Rules
  readonly #floors = new Map<string, Floor[]>()

  constructor(now: Survey, old: Survey, rules: Rules) {
    this.#now = now
    this.#old = old
    this.#rules = rules
  }

  /** The snapshot holds for a partition once its reader has got the records before this offset. */
  endOf({ topic, partition }: TopicPartition): number {
    return this.#now.get(topic)?.[partition]?.end ?? Infinity
  }

  /** Only records before this offset may pass idle partitions. The rest of a newer record's burst may still be on its way. */
  agedEndOf({ topic, partition }: TopicPartition): number {
    const end = this.#old.get(topic)?.[partition]?.end ?? Infinity
    return end === Infinity ? 0 : end
  }

  isSilent({ topic, partition }: TopicPartition): boolean {
    return (this.#now.get(topic)?.[partition]?.silentMs ?? -1) >= this.#rules.idleMs
  }

  /** Whether all tasks before this topic have committed what their inputs had at the older survey. */
  hasTimelyWriters(topic: string): boolean {
    return this.#rules.feeders
      .get(topic)!
      .every(
        (feeder) =>
          this.hasTimelyWriters(feeder) &&
          this.#now
            .get(feeder)!
            .every(
              ({ offset }, partition) => offset >= (this.#old.get(feeder)?.[partition]?.end ?? Infinity),
            ),
      )
  }

  /** The floor of each task that writes the repartition topic, by its partition. */
  writersOf(topic: string, skipsIdle: boolean): readonly Floor[] {
    const key = `${topic} ${skipsIdle}`
    if (this.#floors.has(key)) return this.#floors.get(key)!
    const floors: Floor[] = []
    for (const feeder of this.#rules.feeders.get(topic)!)
      for (const { partition, ms } of this.readersOf(feeder, skipsIdle)) {
        const floor = { topic: feeder, partition, ms: Math.min(ms, this.#now.get(feeder)![partition]!.dueMs) }
        floors[partition] = lowest([floors[partition] ?? floor, floor])
      }
    this.#floors.set(key, floors)
    return floors
  }

  /** The floor of the records that the reader of each partition has yet to take. */
  readersOf(topic: string, skipsIdle: boolean): Floor[] {
    const isInput = this.#rules.feeders.get(topic)!.length === 0
    return this.#now.get(topic)!.map(({ isDrained, lowMs }, partition) => {
      const isIdle = isDrained && isInput && skipsIdle && this.isSilent({ topic, partition })
      const ms =
        isDrained && !isInput ? lowest(this.writersOf(topic, skipsIdle)).ms : isIdle ? Infinity : lowMs
      return { topic, partition, ms }
    })
  }

  /** Follows a floor upstream, to the partition that causes it. */
  causeOf(floor: Floor): Floor {
    const upstream = this.writersOf(floor.topic, true).filter(({ ms }) => ms <= floor.ms)
    return upstream.length === 0 ? floor : this.causeOf(lowest(upstream))
  }

  /** The time that these input topics have reached together. */
  timeOf(topics: readonly string[]): number {
    const { idleMs, quietMs } = this.#rules
    const [now, old] = [this.#now, this.#old].map((survey) =>
      topics.flatMap((topic) => survey.get(topic) ?? []),
    ) as [Progress[], Progress[]]
    const latestMs = Math.max(-1, ...old.map(({ timeMs }) => timeMs))
    const busy = now.filter(({ isDrained, silentMs }) => !isDrained || silentMs < idleMs)
    if (busy.length > 0 || latestMs < 0) return Math.min(latestMs, ...busy.map(({ lowMs }) => lowMs))
    return quietTime(latestMs, Math.min(...now.map(({ silentMs }) => silentMs)), quietMs)
  }
}

function lowest(floors: readonly Floor[]): Floor {
  return floors.reduce((a, b) => (b.ms < a.ms ? b : a))
}

export class Watermarks {
  /** Undefined before the first survey. */
  current: Snapshot | undefined
  readonly #context: StreamsContext
  readonly #rules: Rules
  readonly #wake: () => void
  /** The oldest first. */
  readonly #surveys: { readonly survey: Survey; readonly endedMs: number }[] = []
  readonly #ends = new Map<string, { readonly end: number; readonly sinceMs: number }>()
  #askedMs = -Infinity

  constructor(context: StreamsContext, wake: () => void) {
    const { applicationId, maxIdleMs: idleMs, quietMs } = context.settings
    const feeders = context.topology.subtopologies.flatMap(({ nodes, order }) =>
      nodes.flatMap((node) => {
        const names = order.sources.get(node.name)?.feeders.map((topic) => topicName(applicationId, topic))
        return node.kind === 'source' && names
          ? node.topics.map((topic) => [topicName(applicationId, topic), names] as const)
          : []
      }),
    )
    this.#context = context
    this.#rules = { feeders: new Map(feeders), idleMs, quietMs }
    this.#wake = wake
  }

  /** Begins a survey if one is due. After a failure the former snapshot stays, which only makes records wait. */
  refresh(isAwaited: () => boolean): void {
    const beganMs = performance.now()
    if (beganMs < this.#askedMs + BUSY_MS || (beganMs < this.#askedMs + CALM_MS && !isAwaited())) return
    this.#askedMs = Infinity
    void this.#survey(beganMs)
      .then(
        (survey) => this.#take(survey, beganMs),
        () => {},
      )
      .finally(() => (this.#askedMs = beganMs))
  }

  /** The offsets come first. So the ends cover all records that were committed with them. */
  async #survey(beganMs: number): Promise<Survey> {
    const { cluster, settings, topics } = this.#context
    const offsets = new Map(
      (await listGroupOffsets(cluster, settings.applicationId, ASKING)).map((one) => [nameOf(one), one]),
    )
    const queries = [...this.#rules.feeders.keys()].flatMap((topic) =>
      Array.from({ length: topics.countOf(topic) }, (_, partition) => ({
        topic,
        partition,
        timestamp: LATEST,
      })),
    )
    const all = (await listOffsets(cluster, queries, ASKING)).map((found) => {
      const [name, end] = [nameOf(found), found.error === undefined ? found.offset : Infinity]
      if (this.#ends.get(name)?.end !== end || end === Infinity)
        this.#ends.set(name, { end, sinceMs: performance.now() })
      const { offset = 0, metadata = '' } = offsets.get(name) ?? {}
      const { timeMs = -1, marks = [] } = decodeMetadata(metadata) ?? {}
      const { [LOW]: lowMs = -1, [DUE]: dueMs = Infinity } = Object.fromEntries(marks)
      return {
        topic: found.topic,
        end,
        offset,
        isDrained: offset >= end,
        silentMs: beganMs - this.#ends.get(name)!.sinceMs,
        timeMs,
        lowMs,
        dueMs,
      }
    })
    return Map.groupBy(all, ({ topic }) => topic)
  }

  #take(survey: Survey, beganMs: number): void {
    const [surveys, { idleMs }] = [this.#surveys, this.#rules]
    const index = surveys.findLastIndex(({ endedMs }) => endedMs <= beganMs - idleMs)
    this.current = new Snapshot(survey, surveys[index]?.survey ?? new Map(), this.#rules)
    surveys.splice(0, index)
    const endedMs = performance.now()
    if (endedMs >= (surveys.at(-1)?.endedMs ?? -Infinity) + idleMs / 20) surveys.push({ survey, endedMs })
    this.#wake()
  }
}
