/** Asks Kafka what topics keep of their records. */
import { type Cleanup, cleanupIn } from '../../client/admin/cleanup.ts'
import { describeConfigs } from '../../client/admin/configs.ts'
import type { Cluster } from '../../client/cluster.ts'

/** A topic is left out if it does not exist. It has `undefined` if the login lacks the permission DescribeConfigs. */
export async function cleanupOf(
  cluster: Cluster,
  topics: readonly string[],
): Promise<Map<string, Cleanup | undefined>> {
  const resources = [...new Set(topics)].map((name) => ({ type: 'topic' as const, name }))
  const found = new Map<string, Cleanup | undefined>()
  for (const { name, error, entries } of resources.length > 0
    ? await describeConfigs(cluster, resources)
    : []) {
    if (error?.error === 'TOPIC_AUTHORIZATION_FAILED') found.set(name, undefined)
    if (!error) found.set(name, cleanupIn(entries))
  }
  return found
}
