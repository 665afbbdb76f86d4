/** Refuses a bucket that a cluster must not get, or must not lose. For hosts and for this machine. */
import { listed } from '../../common/runtime/words.ts'
import { isTiered } from '../../broker/bucket/manifest.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { mayWrite, type AskBucket, type Prefix } from '../on-host/bucket-requests.ts'
import { ProvisionError } from '../operator/provision-error.ts'

const LISTED = 3
export const RESTORE = 'npm run provision -- restore --from-bucket'

/** Throws ProvisionError unless the store works, and the prefix is free or the cluster's own. Resolves to the store's weakness. */
export async function refuseUnusable(
  ask: AskBucket,
  url: string,
  clusterId: string | undefined,
  restore = RESTORE,
): Promise<string | undefined> {
  const prefix = await ask({ clusterId, probe: true }).catch((error: Error) => {
    throw new ProvisionError(
      `the bucket ${url} cannot be used: ${error.message}\nNo broker was changed. Remove the cause, and run this again`,
    )
  })
  refuseOtherOwner(prefix, url, clusterId, restore)
  return prefix.weakness
}

export function refuseOtherOwner(
  prefix: Prefix,
  url: string,
  clusterId: string | undefined,
  restore = RESTORE,
): void {
  if (mayWrite(prefix, clusterId)) return
  if (prefix.owner!.isRestoring)
    throw new ProvisionError(`a restore from ${url} has begun and is not finished. To finish it: ${restore}`)
  throw new ProvisionError(
    [
      `${url} has the backup of the cluster ${prefix.owner!.clusterId}, and this is ${clusterId ?? 'a new cluster'}. Nothing was written there.`,
      `To restore that cluster on empty machines: ${restore}`,
      ...(clusterId === undefined
        ? []
        : ['If a restore has taken the backup from this cluster: npm run provision -- restore --take-back']),
      `For a backup of this cluster, choose another prefix, such as ${url}-2`,
    ].join('\n'),
  )
}

/** Names the tiered topics, for a message. Empty if there are none. `onDisks` have tiered records, whatever their settings say. */
export function tieredTopicsIn(
  image: Pick<MetadataImage, 'topics'> | undefined,
  onDisks: readonly string[] = [],
): string {
  const enabled = [...(image?.topics.values() ?? [])]
    .filter(({ configs }) => isTiered({ configs: Object.fromEntries(configs) }))
    .map(({ name }) => name)
  return listed([...new Set([...enabled, ...onDisks])], LISTED)
}

/** To be called if the brokers would stop using the bucket at `url`. Throws ProvisionError. */
export function refuseLeaving(
  url: string,
  image: Pick<MetadataImage, 'topics'> | undefined,
  onDisks?: readonly string[],
): void {
  const names = tieredTopicsIn(image, onDisks)
  if (names === '') return
  throw new ProvisionError(
    `the brokers would lose the bucket ${url}, but these topics are tiered: ${names}. ` +
      'Only the bucket has their older records. Nothing was changed.\n' +
      'Keep the bucket, or first let the brokers download these records: docs/tiered-storage.md#turn-it-off',
  )
}

/** `answers` are those of each node to `logDirs`, from the new bucket at `url`. Throws ProvisionError. */
export function refuseMoving(url: string, clusterId: string | undefined, answers: readonly Prefix[]): void {
  for (const prefix of answers) refuseOtherOwner(prefix, url, clusterId)
  const lacks = new Set(
    answers.flatMap(({ owner, lackedTiers = [] }) =>
      owner === undefined ? 'it has no backup of this cluster' : lackedTiers,
    ),
  )
  if (lacks.size === 0) return
  throw new ProvisionError(
    [
      `${url} lacks records of tiered topics, which are only in the present bucket. Nothing was changed.`,
      ...[...lacks].slice(0, LISTED).map((line) => `  ${line}`),
      'Set remote.log.copy.disable=true on these topics, and copy the prefix: docs/bucket.md#move-the-bucket',
    ].join('\n'),
  )
}
