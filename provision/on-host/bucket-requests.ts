/** What the kit asks of a bucket while it sets a cluster up. For hosts, ask-bucket.ts runs this on one of them. */
import { manifestsOf } from '../../broker/bucket/deletions.ts'
import { SECRETS_KEY, TOPICS } from '../../broker/bucket/layout.ts'
import { BucketError, type CallOptions, type ObjectStore } from '../../broker/bucket/object-store.ts'
import { readOwner, type Owner } from '../../broker/bucket/owner.ts'
import { probeBucket } from '../../broker/bucket/probe.ts'
import { openBucket } from '../../broker/bucket/s3.ts'
import { loadConfig } from '../../broker/config/config.ts'

/** A bucket that is away delays a command by this time. */
const PATIENCE_MS = 10_000

/** An empty request only reads. So does each request for a prefix that is not the cluster's. */
export interface BucketRequest {
  /** Undefined for a cluster that has never run. */
  readonly clusterId?: string | undefined
  /** Tests that the store has all that brokers need. */
  readonly probe?: boolean
  /** Looks for the tiered records of the logs in these directories. */
  readonly logDirs?: readonly string[]
  readonly secrets?: { readonly text: string; readonly ifTag: string | null }
}

/** What the prefix had before the request. */
export interface Prefix {
  readonly owner?: Pick<Owner, 'clusterId' | 'isRestoring'> | undefined
  readonly secrets?: { readonly text: string; readonly tag: string } | undefined
  /** What the probe has found, although the store can be used. */
  readonly weakness?: string
  /** The answer to `logDirs`. */
  readonly lackedTiers?: readonly string[]
}

export type AskBucket = (request: BucketRequest) => Promise<Prefix>

/** `settings` are the bucket.* keys of a broker. */
export function storeOf(settings: Readonly<Record<string, string>>): ObjectStore {
  return openBucket(loadConfig({ 'node.id': '1', 'quorum.connect': 'embedded:unused', ...settings }))!
}

export function mayWrite({ owner }: Prefix, clusterId: string | undefined): boolean {
  return owner === undefined || (owner.clusterId === clusterId && !owner.isRestoring)
}

export async function answer(
  store: ObjectStore,
  { clusterId, probe, secrets, logDirs }: BucketRequest,
): Promise<Prefix> {
  const signal = AbortSignal.timeout(PATIENCE_MS)
  try {
    const [owner, kept] = await Promise.all([ownerOf(store, { signal }), store.get(SECRETS_KEY, { signal })])
    const prefix = { owner, secrets: kept && { text: kept.bytes.toString(), tag: kept.tag } }
    if (!mayWrite(prefix, clusterId)) return prefix
    if (secrets) await store.put(SECRETS_KEY, Buffer.from(secrets.text), { ifTag: secrets.ifTag, signal })
    const weakness = probe ? await probeBucket(store) : undefined
    if (weakness !== undefined) return { ...prefix, weakness }
    if (!logDirs) return prefix
    const { lackedTiers } = await import('./restore/logs-here.ts')
    return { ...prefix, lackedTiers: await lackedTiers(store, logDirs) }
  } catch (error) {
    throw error === signal.reason ? new BucketError(`no answer within ${PATIENCE_MS / 1000} s`) : error
  }
}

/** Somebody may have deleted `owner.json`. A manifest then shows whose prefix it is. */
async function ownerOf(store: ObjectStore, options: CallOptions): Promise<Prefix['owner']> {
  const owner = await readOwner(store, options)
  if (owner !== undefined) return owner.value
  for await (const topicId of store.folders(TOPICS, options)) {
    const [first] = await manifestsOf(store, topicId, options)
    if (first !== undefined) return { clusterId: first.value.clusterId, isRestoring: false }
  }
  return undefined
}
