/**
 * Keeps a topic's `encryption.key` when the quorum goes back to an earlier state. Other settings go back with the quorum. This
 * one must not: new records would be plain, or the data keys would return to a master key that has leaked or is gone.
 *
 * A running broker remembers the setting. A broker that was stopped has only the data keys beside its logs.
 */
import { alterSettings, settingsAt } from '../metadata/alter-settings.ts'
import type { ChangingMetadata } from '../metadata/alter-values.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { topicConfigKey, topicKey } from '../metadata/keys.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { StoredKeys } from './stored-keys.ts'

const KEY_SETTING = 'encryption.key'

export function masterIn(settings: ReadonlyMap<string, string> | undefined): string | undefined {
  return settings?.get(KEY_SETTING)?.trim() || undefined
}

function masterOf({ topics, topicNames }: MetadataImage, topicId: string): string | undefined {
  return masterIn(topics.get(topicNames.get(topicId) ?? '')?.configs)
}

/** Returns the settings with this master key. Without `master`, they stay as they are. */
export function withMaster(
  settings: ReadonlyMap<string, string>,
  master: string | undefined,
): ReadonlyMap<string, string> {
  return master === undefined ? settings : new Map(settings).set(KEY_SETTING, master)
}

export class KeptSetting {
  readonly #topicId: string
  readonly #stored: StoredKeys
  readonly #metadata: ChangingMetadata
  readonly #logger: Logger
  /** The setting before the quorum went back. It counts until it is written back, or until the tree's setting changes. */
  #before: { readonly master: string; readonly restored: string | undefined } | undefined

  constructor(topicId: string, stored: StoredKeys, metadata: ChangingMetadata, logger: Logger) {
    this.#topicId = topicId
    this.#stored = stored
    this.#metadata = metadata
    this.#logger = logger
  }

  /** The master key of new records, also while the tree does not have it yet. */
  get master(): string | undefined {
    const inTree = masterOf(this.#metadata.image, this.#topicId)
    if (this.#before !== undefined) return this.#before.restored === inTree ? this.#before.master : inTree
    return this.#stored.forgottenMaster ?? inTree ?? this.#ifUnreadable()
  }

  /** Settings that cannot be read do not end the encryption. */
  #ifUnreadable(): string | undefined {
    try {
      settingsAt(this.#metadata, topicConfigKey(this.#metadata.image.topicNames.get(this.#topicId) ?? ''))
      return undefined
    } catch {
      return this.#stored.inTree()[0]?.master
    }
  }

  /** Call this when the quorum has gone back from `previous` to `restored`. Returns whether it has lost the setting. */
  remember(previous: MetadataImage, restored: MetadataImage): boolean {
    const master = this.#before?.master ?? masterOf(previous, this.#topicId)
    if (master === undefined) return false
    this.#before = { master, restored: masterOf(restored, this.#topicId) }
    return master !== this.#before.restored
  }

  /** Writes the setting back first, because the forgotten data keys are the only sign of it. */
  async writeBack(): Promise<void> {
    const metadata = this.#metadata
    const before = this.#before
    const topic = metadata.image.topics.get(metadata.image.topicNames.get(this.#topicId) ?? '')
    const isForgotten = before !== undefined || this.#stored.forgottenMaster !== undefined
    if (topic !== undefined && isForgotten && this.master !== masterIn(topic.configs)) {
      await alterSettings(
        metadata,
        topicConfigKey(topic.name),
        (settings) => withMaster(settings, this.master),
        () => [{ key: topicKey(topic.name), modRevision: topic.revision }],
      )
      this.#logger.warn(
        { master: this.master, restored: masterIn(topic.configs) ?? '' },
        'wrote encryption.key back, because the metadata quorum had gone back to an earlier state',
      )
    }
    await this.#stored.writeBack()
    if (this.#before === before) this.#before = undefined
  }
}
