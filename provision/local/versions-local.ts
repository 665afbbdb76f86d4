/** The versions of brokerkit that the running brokers of a local cluster report. */
import { readAllMetrics } from '../../common/http/read-metrics.ts'
import { versionIn } from '../../diagnosis/samples.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { isTooOld, UNSTATED_VERSION } from '../release/versions.ts'
import { metricsUrls } from './bucket-metrics.ts'
import type { LocalCluster } from './local-cluster.ts'

export async function versionsOf(cluster: LocalCluster): Promise<string[]> {
  const urls = await Promise.all(cluster.brokers.map((node) => metricsUrls(cluster, node)))
  return [...new Set((await readAllMetrics(urls.flat())).map((text) => versionIn(text) ?? UNSTATED_VERSION))]
}

/** Throws ProvisionError if a new broker would start beside one that is too old for that. */
export async function refuseOldBrokers(cluster: LocalCluster): Promise<void> {
  const old = (await versionsOf(cluster)).find(isTooOld)
  if (old === undefined) return
  throw new ProvisionError(
    `brokers of version ${old} still run, and are too old to run beside the new ones. Nothing was changed. ` +
      'To upgrade them, and keep all data: npm run provision -- stop && npm run provision -- apply',
  )
}
