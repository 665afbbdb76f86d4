/** Asks Kafka what topics keep of their records. */
import { describeConfigs } from '../../client/admin/configs.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { Cleanup } from '../plugin/plugins.ts'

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
    if (error) continue
    const valueOf = (key: string): string => entries.find((entry) => entry.name === key)?.value ?? ''
    found.set(name, {
      isCompacted: valueOf('cleanup.policy').includes('compact'),
      hasRetention:
        valueOf('cleanup.policy').includes('delete') &&
        ['retention.ms', 'retention.bytes'].some((key) => Number(valueOf(key)) >= 0),
      deleteRetentionMs: Number(valueOf('delete.retention.ms')),
    })
  }
  return found
}
