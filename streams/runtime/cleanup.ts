/** Asks Kafka what a topic keeps of its records. */
import { type Cleanup, cleanupIn } from '../../client/admin/cleanup.ts'
import { type Cluster, describeConfigs } from '../../client/api.ts'

/** Returns undefined if the user lacks the right DescribeConfigs. */
export async function cleanupOf(cluster: Cluster, topic: string): Promise<Cleanup | undefined> {
  const { error, entries } = (await describeConfigs(cluster, [{ type: 'topic', name: topic }]))[0]!
  if (error?.error === 'TOPIC_AUTHORIZATION_FAILED') return undefined
  if (error !== undefined) throw error
  return cleanupIn(entries)
}
