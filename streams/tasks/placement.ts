/** Topics that meet in a task must have each key in the same partition. A producer with another partitioner would split a key's results. */
import { partitionOfKey } from '../../client/api.ts'
import { placeText, StreamsError } from '../errors.ts'
import { pack, type Packed } from '../packed.ts'
import { placementOf } from '../serdes.ts'
import type { TopicPlan } from '../topology/plan.ts'
import type { InputRecord } from './host.ts'
import type { Input } from './input.ts'

/** A topic has Java's partitioner if the chance that another one places its keys alike is below 1 in 2 to this power. */
const PROOF_BITS = 24

export class Placement {
  readonly #topics: readonly TopicPlan[]
  readonly #count: number
  readonly #proofKeys: number
  /** The keys of each topic that are where Java's partitioner puts them. */
  readonly #usual = new Map<string, Set<Packed>>()
  readonly #strays = new Map<string, string>()

  constructor(topics: readonly TopicPlan[], partitionCount: number) {
    this.#topics = topics
    this.#count = partitionCount
    this.#proofKeys = Math.ceil(PROOF_BITS / Math.log2(partitionCount))
  }

  /** All input topics may use one other partitioner. Repartition topics always use Java's. Throws a StreamsError. */
  check({ topic, partition, source }: Input, record: InputRecord, key: unknown): void {
    if (key === null || this.#strays.has(topic)) return
    const encoder = placementOf(source.key)
    const bytes = encoder === source.key ? record.key! : encoder.encode(key)
    const keys = this.#usual.get(topic) ?? this.#usual.set(topic, new Set()).get(topic)!
    if (partitionOfKey(bytes, this.#count) !== partition) this.#strays.set(topic, placeText(record))
    else if (keys.size < this.#proofKeys) keys.add(pack(bytes))
    else return
    const [stray] = this.#strays.values()
    const other = this.#topics.find(
      ({ name, isRepartition }) =>
        isRepartition || (!this.#strays.has(name) && this.#usual.get(name)?.size === this.#proofKeys),
    )
    if (stray === undefined || other === undefined) return
    throw new StreamsError(
      `The key at ${stray} is not in the partition that topic ${other.name} uses for it, so their records would miss each other. ` +
        "Its producer has a different partitioner from Java's, such as the default of librdkafka. Read that topic with stream(…).repartition(), and add .toTable() for a table.",
    )
  }
}
