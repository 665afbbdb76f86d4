/** What the brokers remove from a topic by themselves. */
import { type Cluster, describeConfigs } from '../../client/api.ts'

export interface Cleanup {
  /** Its cleanup.policy has `delete`. */
  readonly deletes: boolean
  /** Old records expire by time or size. Otherwise only a call of DeleteRecords raises its first offset. */
  readonly hasRetention: boolean
  /** How long compaction keeps a tombstone. */
  readonly tombstonesMs: number
}

/** Returns undefined if the user lacks the right DescribeConfigs. */
export async function cleanupOf(cluster: Cluster, topic: string): Promise<Cleanup | undefined> {
  const { error, entries } = (await describeConfigs(cluster, [{ type: 'topic', name: topic }]))[0]!
  if (error?.error === 'TOPIC_AUTHORIZATION_FAILED') return undefined
  if (error !== undefined) throw error
  const config = (wanted: string) => entries.find(({ name }) => name === wanted)?.value ?? ''
  const deletes = config('cleanup.policy').includes('delete')
  return {
    deletes,
    hasRetention: deletes && ['retention.ms', 'retention.bytes'].some((name) => Number(config(name)) >= 0),
    tombstonesMs: config('cleanup.policy').includes('compact')
      ? Number(config('delete.retention.ms'))
      : Infinity,
  }
}
