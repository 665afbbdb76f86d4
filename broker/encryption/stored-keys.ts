/**
 * The wrapped data keys of one topic, from the tree and from the files beside this broker's logs. A key that one of
 * these places has lost stays known, and is written there again.
 */
import { alterValues, type ChangingMetadata } from '../metadata/alter-values.ts'
import { dataKeyKey, topicKey } from '../metadata/keys.ts'
import { type Change, type Condition, MAX_OPERATIONS } from '../metadata/store.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { decodeWrappedKey, encodeWrappedKey, laterMaster, type WrappedKey } from './wrapped-key.ts'

/** One condition of each transaction is for the topic. */
export const KEYS_PER_COMMIT = MAX_OPERATIONS - 1

/** What the file beside a log must have. */
export interface KeysCopy {
  readonly text: string
  readonly ids: ReadonlySet<string>
}

export class StoredKeys {
  readonly #topicId: string
  readonly #metadata: ChangingMetadata
  readonly #logger: Logger
  readonly #keys = new Map<string, WrappedKey>()
  /** Undefined for a value that cannot be read. Such a value is not written over. */
  readonly #inTree = new Map<string, WrappedKey | undefined>()
  #copy: KeysCopy | undefined
  #ofEachVersion: readonly WrappedKey[] | undefined
  #forgotten: { readonly master: string | undefined } | undefined

  constructor(topicId: string, metadata: ChangingMetadata, logger: Logger) {
    this.#topicId = topicId
    this.#metadata = metadata
    this.#logger = logger
  }

  get(id: string): WrappedKey | undefined {
    return this.#keys.get(id)
  }

  all(): WrappedKey[] {
    return [...this.#keys.values()]
  }

  /** The keys that the tree has in a readable form, the newest first. */
  inTree(): WrappedKey[] {
    return this.all()
      .filter(({ id }) => this.#inTree.get(id) !== undefined)
      .sort((a, b) => b.createdMs - a.createdMs)
  }

  /** One key for each version of a master key that the topic needs. */
  get ofEachVersion(): readonly WrappedKey[] {
    return (this.#ofEachVersion ??= [
      ...new Map(this.all().map((key) => [`${key.master} ${key.masterVersion}`, key])).values(),
    ])
  }

  /** The topic's master key, if keys show it that a restored quorum has forgotten. */
  get forgottenMaster(): string | undefined {
    this.#forgotten ??= {
      master: laterMaster(
        this.#inTree.values().filter((key) => key !== undefined),
        this.#keys.values().filter((key) => this.#isLaterThanTree(key)),
      ),
    }
    return this.#forgotten.master
  }

  /** Returns one and the same object until a key changes. */
  get copy(): KeysCopy {
    if (this.#copy !== undefined) return this.#copy
    const lines = this.all().map((key) => `${encodeWrappedKey(key)}\n`)
    this.#copy = { text: lines.sort().join(''), ids: new Set(this.#keys.keys()) }
    return this.#copy
  }

  /** `value` is undefined if the tree no longer has the key. */
  readTree(id: string, value: string | undefined): void {
    this.#forgotten = undefined
    if (value === undefined) this.#inTree.delete(id)
    else this.#inTree.set(id, this.#learn(value, `the tree, as ${id}`))
  }

  readCopy(text: string, partition: number): void {
    if (text === this.copy.text) return
    for (const line of text.split('\n'))
      if (line !== '') this.#learn(line, `the folder of partition ${partition}`)
  }

  #learn(text: string, place: string): WrappedKey | undefined {
    try {
      const key = decodeWrappedKey(text)
      if (key.wrappedMs > (this.#keys.get(key.id)?.wrappedMs ?? -Infinity)) {
        this.#keys.set(key.id, key)
        this.#copy = this.#ofEachVersion = this.#forgotten = undefined
      }
      return key
    } catch (error) {
      const fields = { place, reason: (error as Error).message }
      this.#logger.error(fields, 'a copy of a data key cannot be read; the broker uses the other copies')
      return undefined
    }
  }

  /** Writes back what a restored quorum has forgotten. Does nothing if the topic does not exist. */
  async writeBack(): Promise<void> {
    if (!this.#metadata.image.topicNames.has(this.#topicId)) return
    const forgotten = this.all().filter((key) => this.#isLaterThanTree(key))
    if (forgotten.length === 0) return
    for (let at = 0; at < forgotten.length; at += KEYS_PER_COMMIT) {
      await this.commit(forgotten.slice(at, at + KEYS_PER_COMMIT))
    }
    this.#logger.warn(
      { keys: forgotten.length },
      'wrote data keys back that the metadata quorum had forgotten',
    )
  }

  /** Writes at most KEYS_PER_COMMIT keys into the tree, unless it has later copies. Rejects if the topic is gone. */
  commit(keys: readonly WrappedKey[]): Promise<void> {
    const changes = (): Change[] =>
      keys
        .filter((key) => this.#isLaterThanTree(key))
        .map((key) => ({
          key: dataKeyKey(this.#topic(), this.#topicId, key.id),
          value: encodeWrappedKey(key),
        }))
    // No key may be written after the deletion of the topic, which deletes its keys.
    const topicExists = (): Condition[] => {
      const { name, revision, unreadableAt } = this.#metadata.image.topics.get(this.#topic())!
      return [{ key: topicKey(name), modRevision: unreadableAt ?? revision }]
    }
    return alterValues(this.#metadata, changes, topicExists)
  }

  #isLaterThanTree({ id, wrappedMs }: WrappedKey): boolean {
    return !this.#inTree.has(id) || wrappedMs > (this.#inTree.get(id)?.wrappedMs ?? Infinity)
  }

  #topic(): string {
    const name = this.#metadata.image.topicNames.get(this.#topicId)
    if (name === undefined) throw new Error(`the cluster has no topic with the id ${this.#topicId}`)
    return name
  }
}
