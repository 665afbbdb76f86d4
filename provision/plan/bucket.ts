/** Turns the key `bucket` of cluster.yaml into the settings of brokers on hosts. */
import { bucketProperties } from '../cluster-file/bucket.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import type { Inventory } from '../cluster-file/inventory.ts'
import { ROLE_LOGIN_FILE } from '../cluster-file/security.ts'
import { BUCKET_FILES } from '../commands/host-layout.ts'
import { ProvisionError } from '../operator/provision-error.ts'

/** Throws ProvisionError if the stack has not made the bucket yet. */
export function plannedBucket(
  { bucket, aws }: ClusterFile,
  inventory: Inventory,
): Record<string, string> | undefined {
  if (bucket === undefined) return undefined
  const url = bucket.url ?? inventory.bucket
  if (url === undefined)
    throw new ProvisionError(
      'the stack has not made the bucket yet. Nothing was changed. First run: npm run deploy',
    )
  return bucketProperties({
    url,
    region: bucket.region ?? aws?.region,
    interval: bucket.interval,
    loginFile: bucket.loginFile === undefined ? ROLE_LOGIN_FILE : BUCKET_FILES.loginFile,
    authority: bucket.authority && BUCKET_FILES.authority,
    recipientsFile: BUCKET_FILES.recipientsFile,
  })
}
