/**
 * The data keys of one topic on one broker: it unwraps them when they are needed, chooses the key for new batches, and
 * wraps them again after a rotation. A key that was unwrapped once stays in memory.
 *
 * A key seals only once the tree has it. The present key goes on sealing until the next one is ready, so records wait
 * for the quorum and the key service only if the broker has no key under the topic's master key.
 */
import { catchUp, type ChangingMetadata } from '../metadata/alter-values.ts'
import { KEY_ID_BYTES } from '../../common/protocol/sealed-batch.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { DataKeyError } from '../storage/log/sealing.ts'
import { DataKey, KEY_BYTES } from './data-key.ts'
import { KeptSetting } from './kept-setting.ts'
import { KeyErrand } from './key-errand.ts'
import { MasterKeyLostError } from './master-key.ts'
import type { MasterKeys, MasterKeysOptions } from './master-keys.ts'
import { KEYS_PER_COMMIT, StoredKeys } from './stored-keys.ts'
import type { WrappedKey } from './wrapped-key.ts'

/** One process seals no more batches with one key, if it can get another. */
const MAX_BATCHES = 2 ** 30
/** Each broker shortens a key's life by a random part of this share. So one makes the next key, and the others take it. */
const LIFETIME_JITTER = 0.05
/** How long a follower waits for its image to show a key that the leader has used. */
const IMAGE_LAG_MS = 1_000

export interface KeyRingOptions extends Omit<MasterKeysOptions, 'files' | 'environment'> {
  readonly masters: MasterKeys
  readonly metadata: ChangingMetadata
  readonly logger: Logger
}

export class KeyRing {
  readonly topicId: string
  readonly stored: StoredKeys
  readonly setting: KeptSetting
  readonly #options: KeyRingOptions
  readonly #unwrapped = new Map<string, DataKey>()
  readonly #errands = new Map<string, KeyErrand>()
  /** Keys that sealed batches name, and that the quorum did not have when it was asked. */
  readonly #unknown = new Set<string>()
  readonly #beginning: KeyErrand
  readonly #renewal: KeyErrand
  readonly #lifetimeShare: number
  #present: DataKey | undefined

  constructor(topicId: string, options: KeyRingOptions) {
    this.topicId = topicId
    this.#options = options
    this.stored = new StoredKeys(topicId, options.metadata, options.logger)
    this.setting = new KeptSetting(topicId, this.stored, options.metadata, options.logger)
    this.#beginning = new KeyErrand('get a data key for new records', options.clock, options.logger)
    this.#renewal = new KeyErrand(
      'replace the data key, so the current one stays in use',
      options.clock,
      options.logger,
    )
    this.#lifetimeShare = 1 - (LIFETIME_JITTER * options.randomBytes(1)[0]!) / 255
  }

  /** Returns the key with this id, or begins to fetch it and throws DataKeyError. */
  forOpening(id: string): DataKey {
    const known = this.#unwrapped.get(id)
    if (known !== undefined) return known
    const { clock, logger, masters } = this.#options
    const errand = this.#errands.get(id) ?? new KeyErrand(`unwrap data key ${id}`, clock, logger)
    this.#errands.set(id, errand)
    const arrival = errand.start(() => this.#unwrap(id))
    // A fetch must not wait for a silent key service again and again, because it has other partitions too.
    throw errand.error(masters.isAway(this.stored.get(id)?.master ?? '') ? undefined : arrival)
  }

  async #unwrap(id: string): Promise<DataKey> {
    const wrapped = this.stored.get(id)
    if (wrapped === undefined)
      throw new MasterKeyLostError('neither the metadata quorum nor this broker has it')
    return (
      this.#unwrapped.get(id) ?? this.#remember(id, await this.#options.masters.unwrap(wrapped, this.topicId))
    )
  }

  #remember(id: string, secret: Buffer): DataKey {
    const key = this.#unwrapped.get(id) ?? new DataKey(id, secret, this.#options.randomBytes)
    this.#unwrapped.set(id, key)
    this.#errands.delete(id)
    return key
  }

  /** The key for new batches. */
  get present(): DataKey | undefined {
    return this.#present
  }

  /** Says why there is no present key. Producers retry, whatever the reason is. */
  whyNoKey(): DataKeyError {
    return new DataKeyError('KAFKA_STORAGE_ERROR', this.#beginning.error().text)
  }

  /** Begins to get the next key if one is due. Returns a bounded wait if there is no present key. */
  renewIfDue(master: string): Promise<void> | undefined {
    const present = this.#present && this.stored.get(this.#present.id)
    // A topic may have got another master key because the former one is lost. Then no other process could open the batch.
    if (present?.master !== master) {
      this.#present = undefined
      return this.#beginning.start(() => this.#begin(master))
    }
    if (this.#isDue(present, master)) void this.#renewal.start(() => this.#renew(master))
    return undefined
  }

  /** Does not wait for the next record, which would still get the key that a holder of the old master key may know. */
  renewIfRotated(master: string): void {
    const present = this.#present && this.stored.get(this.#present.id)
    if (present?.master === master && present.wrappedMs !== present.createdMs)
      void this.#renewal.start(() => this.#renew(master))
  }

  /** A key is also replaced after a rotation, because a holder of the old master key may know it. */
  #isDue(key: WrappedKey, master: string): boolean {
    const { clock, config } = this.#options
    const lifetimeMs = config.get('encryption.data.key.lifetime.ms') * this.#lifetimeShare
    return (
      Math.abs(clock.now() - key.createdMs) >= lifetimeMs ||
      key.master !== master ||
      key.wrappedMs !== key.createdMs ||
      (this.#unwrapped.get(key.id)?.sealedBatches ?? 0) >= MAX_BATCHES
    )
  }

  /** Takes the newest key even if it is due, because a new one would need the quorum. */
  async #begin(master: string): Promise<void> {
    this.#present = await this.#unwrapOrMake(this.#newestOf(master), master)
  }

  /**
   * A follower takes a sealed batch only when it has the wrapped key. So the next key waits until every broker has had
   * time to see it, and the quorum still answers.
   */
  async #renew(master: string): Promise<void> {
    const { clock, config, metadata, signal } = this.#options
    const fresh = this.stored.inTree().find((key) => !this.#isDue(key, master))
    const next = await this.#unwrapOrMake(fresh, master)
    await clock.sleep(config.get('encryption.check.interval.ms'), signal)
    await catchUp(metadata)
    this.#present = next
  }

  async #unwrapOrMake(key: WrappedKey | undefined, master: string): Promise<DataKey> {
    try {
      if (key !== undefined) return await this.#unwrap(key.id)
    } catch (error) {
      if (!(error instanceof MasterKeyLostError)) throw error
    }
    return this.#make(master)
  }

  async #make(master: string): Promise<DataKey> {
    const { clock, logger, masters, randomBytes } = this.#options
    const [id, secret] = [randomBytes(KEY_ID_BYTES).toString('hex'), randomBytes(KEY_BYTES)]
    const wrapping = await masters.wrap(master, secret, this.topicId)
    const createdMs = Math.round(clock.now())
    await this.stored.commit([{ id, master, ...wrapping, createdMs, wrappedMs: createdMs }])
    if (this.stored.get(id) === undefined)
      throw new Error('the metadata quorum does not show the new key yet')
    logger.info({ keyId: id, master }, 'made a data key')
    return this.#remember(id, secret)
  }

  #newestOf(master: string): WrappedKey | undefined {
    return this.stored.inTree().find((key) => key.master === master)
  }

  /** Unwraps the newest key ahead of time, so that this broker can take over while the key service is away. */
  async prefetch(master: string): Promise<void> {
    const newest = this.#newestOf(master)
    if (newest !== undefined) await this.#unwrap(newest.id)
  }

  /**
   * Resolves when the wrapped key is known, or when the quorum has answered without it. A key that is lost must not
   * keep a replica from copying the log. Rejects with StoreUnavailableError.
   */
  async lookFor(id: string): Promise<void> {
    const { metadata, logger } = this.#options
    const isKnown = (): boolean => this.stored.get(id) !== undefined
    if (this.#unknown.has(id) || (await metadata.waitFor(isKnown, IMAGE_LAG_MS))) return
    await catchUp(metadata)
    if (isKnown() || this.#unknown.has(id)) return
    this.#unknown.add(id)
    logger.error(
      { keyId: id },
      'the broker copies sealed batches whose data key the metadata quorum does not have',
    )
  }

  /**
   * Wraps each key with the latest version of `master`. Without `master`, each key stays with its master key. Leaves
   * out keys that are lost, and rejects for them at the end.
   *
   * It makes a new key first. So a broker that begins to lead afterwards finds one that the old version has never wrapped.
   */
  async rewrap(master: string | undefined, versionOf: (master: string) => Promise<string>): Promise<void> {
    const keys = this.stored.inTree()
    const [newest] = keys
    if (master !== undefined && newest !== undefined) {
      const version = await versionOf(master)
      if (newest.master !== master || newest.masterVersion !== version) await this.#make(master)
    }
    let lost: Error | undefined
    for (let at = 0; at < keys.length; at += KEYS_PER_COMMIT) {
      const rewrapped: WrappedKey[] = []
      for (const key of keys.slice(at, at + KEYS_PER_COMMIT)) {
        const wanted = master ?? key.master
        try {
          const version = await versionOf(wanted)
          if (key.master !== wanted || key.masterVersion !== version)
            rewrapped.push(await this.#wrapped(key, wanted))
        } catch (error) {
          if (!(error instanceof MasterKeyLostError)) throw error
          lost = error
        }
      }
      if (rewrapped.length === 0) continue
      await this.stored.commit(rewrapped)
      this.#options.logger.info({ keys: rewrapped.length }, 'wrapped data keys with the latest master key')
    }
    if (lost !== undefined) throw lost
  }

  async #wrapped(key: WrappedKey, master: string): Promise<WrappedKey> {
    const { clock, masters } = this.#options
    const wrapping = await masters.wrap(master, (await this.#unwrap(key.id)).secret(), this.topicId)
    return { ...key, ...wrapping, master, wrappedMs: Math.max(Math.round(clock.now()), key.wrappedMs + 1) }
  }
}
