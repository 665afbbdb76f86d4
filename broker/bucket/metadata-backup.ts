/** While this broker is the controller, it keeps `metadata.age` in the bucket. The snapshot has secrets, so it is sealed. */
import { sealInTurns } from '../../common/security/age.ts'
import { decodeText, withoutHashComments } from '../../common/runtime/text-file.ts'
import { catchUp } from '../metadata/alter-values.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import { snapshotOf, stateOfSnapshot } from '../metadata/kept-metadata.ts'
import type { Files } from '../storage/files.ts'
import type { Chore, ChoreOptions } from './chore.ts'
import { METADATA_KEY } from './layout.ts'
import { givenSettings } from './given-settings.ts'

const LOOK_EVERY_MS = 5_000
/** An unchanged snapshot is written again after this time, in case the bucket has lost it. */
const REWRITE_MS = 3_600_000

export type Seal = typeof sealInTurns

export interface MetadataBackupOptions extends ChoreOptions {
  readonly metadata: ClusterMetadata
  readonly files: Files
  readonly seal?: Seal | undefined
  /** Rejects unless this cluster owns the prefix now. */
  readonly mustOwn: () => Promise<void>
}

export class MetadataBackup implements Chore {
  readonly name = 'the metadata'
  waitingSinceMs = Infinity
  readonly #options: MetadataBackupOptions
  #lookedMs = -Infinity
  #uploaded: string | undefined

  constructor(options: MetadataBackupOptions) {
    this.#options = options
  }

  hurry(thoroughly: boolean): void {
    this.#lookedMs = -Infinity
    if (thoroughly) this.#uploaded = undefined
  }

  look(): boolean {
    const { clock, config } = this.#options
    const nowMs = clock.monotonicMs()
    if (nowMs - this.#lookedMs < Math.min(LOOK_EVERY_MS, config.get('bucket.backup.interval.ms')))
      return false
    this.#lookedMs = nowMs
    const isDue = this.#isDue()
    this.waitingSinceMs = isDue ? Math.min(this.waitingSinceMs, nowMs) : Infinity
    return isDue
  }

  /** Without a controller every broker may write, so that the last changes go up when a cluster stops. */
  #isDue(): boolean {
    const { metadata, config } = this.#options
    const controller = metadata.image.controller?.brokerId ?? config.brokerId
    return controller === config.brokerId && this.#state(this.#recipients()) !== this.#uploaded
  }

  #state(recipients: readonly string[]): string {
    const { metadata, clock } = this.#options
    return [stateOfSnapshot(metadata), Math.floor(clock.monotonicMs() / REWRITE_MS), ...recipients].join(' ')
  }

  /** Empty if the file cannot be read. */
  #recipients(): string[] {
    const { config, files } = this.#options
    try {
      const file = config.get('bucket.recipients.file') ?? ''
      const text = decodeText(files.readFile(file) ?? Buffer.alloc(0), file, withoutHashComments)
      return text.match(/(?<=^\s*)age1\w+/gm) ?? []
    } catch {
      return []
    }
  }

  async step(): Promise<boolean> {
    const { store, metadata, config, signal, seal = sealInTurns, mustOwn } = this.#options
    if (!this.#isDue()) return false
    const recipients = this.#recipients()
    if (recipients.length === 0) {
      const file = config.get('bucket.recipients.file') ?? 'not set'
      throw new Error(`bucket.recipients.file is ${file}. It must name a readable file with public age keys`)
    }
    // In this order, neither a deposed controller nor a replaced cluster can write over a later snapshot.
    const former = await store.get(METADATA_KEY, { signal })
    await mustOwn()
    await catchUp(metadata)
    const state = this.#state(recipients)
    const sealed = await seal(recipients, await snapshotOf(this.#options, givenSettings(config)))
    await store.put(METADATA_KEY, sealed, { ifTag: former?.tag ?? null, signal })
    this.#uploaded = state
    this.waitingSinceMs = Infinity
    return false
  }
}
