/** Gives the cluster on this machine its bucket. The marker file remembers the options --bucket and --bucket-*. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import { replaceFile } from '../../common/runtime/replace-file.ts'
import { readMetaProperties } from '../../broker/storage/directories/meta-properties.ts'
import { readText, withoutHashComments } from '../../common/runtime/text-file.ts'
import { labelOf } from '../../common/security/age.ts'
import {
  refuseLeaving,
  refuseMoving,
  refuseOtherOwner,
  refuseUnusable,
  RESTORE,
  tieredTopicsIn,
} from '../cluster/bucket-guards.ts'
import { quote } from '../commands/shell.ts'
import { bucketProblems, bucketProperties, withPrefix } from '../cluster-file/bucket.ts'
import type { BucketSettings } from '../cluster-file/bucket.ts'
import { answer, storeOf, type AskBucket } from '../on-host/bucket-requests.ts'
import type { Progress } from '../operator/progress.ts'
import { ProvisionError, UsageError } from '../operator/provision-error.ts'
import { readFolder } from '../secrets/folder.ts'
import { keepKeyText, notKeptText } from '../secrets/in-bucket.ts'
import { labelText, parseLabel } from '../secrets/label.ts'
import type { Secrets } from '../secrets/merge.ts'
import { makeOwnKey, ownKeyFile, ownKeyPlace, ownKeys } from '../secrets/own-key.ts'
import { sealedText } from '../secrets/secrets-file.ts'
import { CLUSTER_NAME, writing, type LocalBucket, type LocalCluster } from './local-cluster.ts'
import { readMetadata } from './users-local.ts'
import { tieredHere } from '../on-host/restore/logs-here.ts'

/** The bucket after a command line. False stands for --no-bucket. Throws UsageError. */
export function wantedBucket(
  present: LocalBucket | undefined,
  given: BucketSettings | false = {},
): LocalBucket | undefined {
  if (given === false) return undefined
  if (Object.values(given).every((value) => value === undefined)) return present
  const [key, problem] = bucketProblems(given)[0] ?? []
  if (key !== undefined) throw new UsageError(`--bucket${key === 'url' ? '' : `-${key}`}: ${problem}`)
  const url = given.url === undefined ? present?.url : withPrefix(given.url, CLUSTER_NAME)
  if (url === undefined) throw new UsageError('the cluster has no bucket yet. Add --bucket URL')
  // The login for one store must not go to another.
  const isSameStore = present !== undefined && new URL(present.url).host === new URL(url).host
  const kept: BucketSettings = isSameStore ? present : {}
  return {
    url,
    region: given.region ?? kept.region,
    loginFile: given.loginFile ? path.resolve(given.loginFile) : kept.loginFile,
    authority: given.authority ? path.resolve(given.authority) : kept.authority,
    interval: given.interval ?? present?.interval,
  }
}

/** Has all options of the bucket, because a folder without a cluster remembers none. */
export function restoreCommand({ url, loginFile: login, region, authority, interval }: LocalBucket): string {
  const options = Object.entries({ login, region, authority, interval }).flatMap(([name, value]) =>
    value === undefined ? [] : `--bucket-${name} ${quote(value)}`,
  )
  return [RESTORE, '--bucket', quote(url), ...options].join(' ')
}

/** Throws ProvisionError if tiered topics need the bucket that `existing` has. */
export async function refuseOtherBucket(
  existing: LocalCluster | undefined,
  next?: LocalBucket,
): Promise<void> {
  if (existing?.bucket === undefined || existing.bucket.url === next?.url) return
  const image = await readMetadata(existing, (metadata) => metadata.image)
  const logDirs = existing.brokers.map((broker) => existing.files(broker).logs)
  const onDisks = tieredHere(logDirs).map(({ topic }) => topic)
  if (next === undefined) return refuseLeaving(existing.bucket.url, image, onDisks)
  if (tieredTopicsIn(image, onDisks) === '') return
  const clusterId = await clusterIdOf(existing)
  const prefix = await askHere(next)({ clusterId, logDirs }).catch((error: Error) => {
    throw new ProvisionError(`the bucket ${next.url} cannot be used: ${error.message}. Nothing was changed`)
  })
  refuseMoving(next.url, clusterId, [prefix])
}

/** Tests a bucket that is new to the cluster. So a known one may be away. Throws ProvisionError. */
export async function checkBucketHere(
  existing: LocalCluster | undefined,
  cluster: LocalCluster,
  progress: Progress,
): Promise<void> {
  const bucket = cluster.bucket!
  const wayTo = (one?: LocalBucket): string =>
    JSON.stringify(bucketProperties({ ...one, interval: undefined }))
  if (wayTo(existing?.bucket) === wayTo(bucket) && existsSync(cluster.metadataFile)) return
  await progress.step('bucket', async (result) => {
    const weakness = await refuseUnusable(
      askHere(bucket),
      bucket.url,
      await clusterIdOf(cluster),
      restoreCommand(bucket),
    )
    result(`${bucket.url} works${weakness === undefined ? '' : `, but ${weakness}`}`)
  })
}

/** Names the user's age key, and makes it if there is none. A person may add keys later. Returns whether it has written. */
export async function ensureRecipients(cluster: LocalCluster, progress: Progress): Promise<boolean> {
  if ((await recipientsOf(cluster)).length > 0) return false
  const publicKey = (await ownKeys())[0]?.publicKey ?? (await makeOwnKey(ownKeyFile()))
  await writing(cluster, () => replaceFile(cluster.recipientsFile, `${publicKey}\n`))
  progress.line(`  ${keepKeyText(ownKeyPlace())}`)
  return true
}

/** Seals the cluster's authorities and master keys into the bucket. A failure is only a remark. */
export async function keepSecretsHere(
  cluster: LocalCluster,
): Promise<Record<'changes' | 'remarks', string[]>> {
  const { bucket } = cluster
  const nothing = { changes: [], remarks: [] }
  if (bucket === undefined) return nothing
  try {
    const ask = askHere(bucket)
    const [prefix, clusterId] = await Promise.all([ask({}), clusterIdOf(cluster)])
    refuseOtherOwner(prefix, bucket.url, clusterId)
    const people = (await recipientsOf(cluster)).map((publicKey, at) => ({
      name: `key-${at + 1}`,
      publicKey,
    }))
    if (people.length === 0) throw new Error(`${cluster.recipientsFile} has no public age key`)
    const [team, { secrets }] = [{ people, removed: [] }, await readFolder(cluster.folder)]
    const kept = prefix.secrets && (await labelOf(prefix.secrets.text))
    if (kept === labelText(team, secrets)) return nothing
    refuseLostSecrets(cluster, secrets, kept)
    const text = await sealedText(team, secrets)
    await ask({ clusterId, secrets: { text, ifTag: prefix.secrets?.tag ?? null } })
    return { ...nothing, changes: [`wrote ${bucket.url}/secrets.age`] }
  } catch (error) {
    return { ...nothing, remarks: [notKeptText(bucket.url, error)] }
  }
}

/** The bucket may have the last copy of a master key. */
function refuseLostSecrets({ folder }: LocalCluster, secrets: Secrets, kept: string | undefined): void {
  const lost = Object.keys(parseLabel(kept)?.secrets ?? {}).filter((name) => !secrets.has(name))
  if (lost.length === 0) return
  throw new Error(
    `it has ${lost.join(', ')}, which ${folder} lacks. See "The secrets in the bucket" in docs/bucket.md`,
  )
}

function askHere(bucket: LocalBucket): AskBucket {
  return async (request) => answer(storeOf(bucketProperties(bucket)), request)
}

async function recipientsOf({ recipientsFile }: LocalCluster): Promise<string[]> {
  if (!existsSync(recipientsFile)) return []
  return readText(recipientsFile, withoutHashComments).match(/(?<=^\s*)age1\w+/gm) ?? []
}

async function clusterIdOf(cluster: LocalCluster): Promise<string | undefined> {
  return (
    (await readMetadata(cluster, (metadata) => metadata.image.clusterId)) ??
    cluster.brokers.map((broker) => readMetaProperties(cluster.files(broker).logs)?.clusterId).find(Boolean)
  )
}
