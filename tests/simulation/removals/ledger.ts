/** A plain model of one partition: what was acknowledged, and what removed files have taken with them. */
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { decodeRecords, encodeBatch } from '../../../common/protocol/record-codec.ts'
import type { Cluster } from '../cluster.ts'
import { EARLIEST, fetchBatches, nextOffset, offsetAt } from '../reads.ts'
import type { Incarnation } from '../topics.ts'

const RETRY_MS = 200

interface Written {
  readonly key: string
  /** Unique. Undefined for a tombstone. */
  readonly value: string | undefined
  readonly offset: number
}

export class Ledger {
  readonly name: string
  readonly topic: Incarnation
  readonly acknowledged: Written[] = []
  readonly #cluster: Cluster

  constructor(cluster: Cluster, topic: Incarnation) {
    this.#cluster = cluster
    this.topic = topic
    this.name = topic.plan.name
  }

  /** Resolves when one more record is acknowledged. Keys change slowly, so old segments have keys of their own. */
  async write(): Promise<void> {
    const { client, world, quorum } = this.#cluster
    const count = this.acknowledged.length
    const { isCompacted } = this.topic.plan
    const key = String(isCompacted ? Math.floor(count / 4 + 6 * world.random()) : count)
    const value = isCompacted && world.random() < 0.2 ? undefined : `value ${count}`
    for (; ; await world.sleep(RETRY_MS)) {
      const { leader } = quorum.image.topics.get(this.name)!.partitions[0]!
      if (leader === -1) continue
      const record = { key: Buffer.from(key), value: value === undefined ? null : Buffer.from(value) }
      const records = encodeBatch([{ ...record, timestamp: client.process.clock.now() }])
      const topicData = [{ name: this.name, partitionData: [{ index: 0, records }] }]
      const response = await client.send(this.name, leader, Produce, 9, {
        acks: -1,
        timeoutMs: 2000,
        topicData,
      })
      const answer = response?.responses[0]!.partitionResponses[0]
      if (answer?.errorCode === 0)
        return void this.acknowledged.push({ key, value, offset: answer.baseOffset })
    }
  }

  async startOffset(): Promise<number | undefined> {
    const { client } = this.#cluster
    const leader = await client.leaderOf(this.topic.topicId, 0)
    return leader && offsetAt(client, leader, { name: this.name, index: 0, timestamp: EARLIEST })
  }

  /** Reads from the beginning, and resolves to the last acknowledged record of each key that has a wrong value. */
  async wrong(): Promise<Written[]> {
    const { client, world } = this.#cluster
    const { topicId } = this.topic
    const expected = new Map(this.acknowledged.map((record) => [record.key, record]))
    const last = this.acknowledged.at(-1)!.offset
    const values = new Map<string, string | undefined>()
    for (let offset = 0; offset <= last;) {
      const position = { topicId, index: 0, offset }
      const leader = await client.leaderOf(topicId, 0)
      const found = leader && (await fetchBatches(client, leader, position))
      for (const { key, value } of found?.batches.flatMap((batch) => decodeRecords(batch)) ?? [])
        values.set(String(key), value?.toString())
      if (found?.error === 'NONE') offset = nextOffset(position, found)
      else await world.sleep(RETRY_MS)
      if (found?.error === 'OFFSET_OUT_OF_RANGE') offset = (await this.startOffset()) ?? offset
    }
    return [...expected.values()].filter(({ key, value }) => values.get(key) !== value)
  }
}
