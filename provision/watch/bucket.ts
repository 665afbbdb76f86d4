/** Asks the brokers of a host about the bucket, for `status` and `doctor`. */
import { brokerIdsOf } from '../../common/broker-ids.ts'
import { metricsSocketUrl } from '../../common/http/read-metrics.ts'
import { bucketSignsIn, bucketStatusOf, type BucketStatus } from '../../diagnosis/bucket-problems.ts'
import { HOME, METRICS_SOCKETS_FOLDER, USER } from '../commands/host-layout.ts'
import { releaseProgram } from '../commands/on-host.ts'
import type { Node } from '../hosts/node.ts'
import { processesOf } from '../plan/plan.ts'
import type { ClusterFacts, HostFacts } from './facts.ts'

export async function lookAtBucket(
  { host, inventory }: Node,
  settings: ReadonlyMap<string, string>,
): Promise<HostFacts['bucket']> {
  if (!settings.get('bucket.url')) return undefined
  const urls = metricsUrlsOf(inventory.id, processesOf(settings))
  try {
    const { stdout } = await host.run(releaseProgram(HOME, USER, 'bucket-metrics', ...urls))
    return bucketSignsIn(JSON.parse(stdout) as string[]) ?? null
  } catch {
    return null
  }
}

export function bucketOn({ nodes }: ClusterFacts): BucketStatus | undefined {
  return bucketStatusOf(nodes.map(({ id, host }) => ({ id, signs: host?.bucket })))
}

export function metricsUrlsOf(node: number, processes: number): string[] {
  return brokerIdsOf(node, processes).map((id) => metricsSocketUrl(METRICS_SOCKETS_FOLDER, id))
}
