/** Tells a replica what the bucket has of its own records. */
import type { Partition } from '../../replication/partition.ts'
import { manifestKey } from '../layout.ts'
import { cutAt, forkOf } from '../manifest-changes.ts'
import { type Manifest, readManifest } from '../manifest.ts'
import { BucketError } from '../object-store.ts'
import { type BucketAccess, LostObjectError } from './segment-objects.ts'

export interface ManifestsOptions extends BucketAccess {
  readonly clusterId: string
  /** What this broker wrote last, if it leads the partition. */
  readonly written: (partition: Partition) => Manifest | undefined
}

export class Manifests {
  readonly #options: ManifestsOptions
  readonly #known = new WeakMap<Partition, Manifest>()

  constructor(options: ManifestsOptions) {
    this.#options = options
  }

  /** Reads the present manifest. Rejects with BucketError, also if it is another cluster's. */
  async read({ log }: Partition): Promise<Manifest | undefined> {
    const { store, signal, clusterId } = this.#options
    const manifest = (await readManifest(store, log, { signal }))?.value
    if (manifest === undefined || manifest.clusterId === clusterId) return manifest
    throw new BucketError(
      `${manifestKey(log)} belongs to the cluster ${manifest.clusterId}, and this is ${clusterId}`,
    )
  }

  /**
   * Calls `action` with a manifest that reaches the local start, and has only the replica's own records. The leader may
   * have replaced a segment since. So if an object is missing, `action` runs again with the present manifest.
   */
  async use<T>(partition: Partition, action: (manifest: Manifest) => Promise<T>): Promise<T> {
    try {
      return await action(ownPart(this.#options.written(partition) ?? this.#known.get(partition), partition))
    } catch (error) {
      if (!(error instanceof LostObjectError)) throw error
    }
    const { localStartOffset } = partition.log
    const present = await this.read(partition)
    if (present !== undefined) this.#known.set(partition, present)
    if (localStartOffset !== partition.log.localStartOffset) throw new BucketError('the log has changed')
    return action(ownPart(present, partition))
  }
}

function ownPart(manifest: Manifest | undefined, { log }: Partition): Manifest {
  if (manifest === undefined) throw new LostObjectError(`${manifestKey(log)} is missing in the bucket`)
  const own = cutAt(manifest, forkOf(manifest, log), 0)
  if (own.endOffset >= log.localStartOffset) return own
  throw new LostObjectError(
    `${manifestKey(log)} lacks the offsets ${own.endOffset} to ${log.localStartOffset - 1}`,
  )
}
