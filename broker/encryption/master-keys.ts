/** Finds master keys by the names that topics give in `encryption.key`, and remembers which of them cannot be used now. */
import path from 'node:path'
import { problemOf } from '../config/key-row.ts'
import { TOPIC_KEYS } from '../config/topic-keys.ts'
import type { RandomBytes } from './data-key.ts'
import { KeyFile, keyFileIn, MASTER_KEYS_FOLDER } from './key-file.ts'
import type { ServiceOptions } from './key-service.ts'
import { type MasterKey, MasterKeyLostError, type Wrapping } from './master-key.ts'
import type { WrappedKey } from './wrapped-key.ts'

const VAULT = 'vault:'
const AWS_KMS = 'aws-kms:'

export interface MasterKeysOptions extends ServiceOptions {
  readonly randomBytes: RandomBytes
}

export class MasterKeys {
  readonly #options: MasterKeysOptions
  readonly #away = new Set<string>()

  constructor(options: MasterKeysOptions) {
    this.#options = options
  }

  /** Whether the last call to unwrap a key has failed, although the master key may still exist. */
  isAway(name: string): boolean {
    return this.#away.has(name)
  }

  /** Also unwraps the result once, so that no record depends on a key that cannot be unwrapped. Rejects like MasterKey. */
  async wrap(name: string, secret: Buffer, topicId: string): Promise<Wrapping> {
    const master = await this.#find(name)
    const wrapping = await master.wrap(secret, topicId)
    if ((await master.unwrap(wrapping, topicId)).equals(secret)) return wrapping
    throw new Error('the key that it unwraps differs from the one that it wrapped')
  }

  /** Rejects like MasterKey. */
  async unwrap(key: WrappedKey, topicId: string): Promise<Buffer> {
    try {
      const secret = await (await this.#find(key.master)).unwrap(key, topicId)
      this.#away.delete(key.master)
      return secret
    } catch (error) {
      if (error instanceof MasterKeyLostError) this.#away.delete(key.master)
      else this.#away.add(key.master)
      throw error
    }
  }

  /** Resolves to the version with which keys are wrapped now. It needs no further right in the key service. */
  async versionOf(name: string): Promise<string> {
    return (await this.wrap(name, Buffer.from('no key'), 'no topic')).masterVersion
  }

  async #find(name: string): Promise<MasterKey> {
    // The name becomes part of a path or a URL.
    const problem = problemOf(TOPIC_KEYS['encryption.key'], name)
    if (problem !== undefined) throw new Error(`its name ${problem}`)
    const { config, files, randomBytes } = this.#options
    if (name.startsWith(VAULT)) {
      return new (await import('./vault-transit.ts')).VaultTransit(name.slice(VAULT.length), this.#options)
    }
    if (name.startsWith(AWS_KMS)) {
      return new (await import('./aws-kms.ts')).AwsKms(name.slice(AWS_KMS.length), this.#options)
    }
    // A container says here why it has no safe place for them (container/master-keys.ts).
    const refusal = this.#options.environment['BROKERKIT_NO_KEY_FILES']
    if (refusal !== undefined) throw new Error(refusal)
    const folder = config.get('encryption.keys.dir') ?? path.join(config.folder, MASTER_KEYS_FOLDER)
    return new KeyFile(keyFileIn(folder, name), files, randomBytes)
  }
}
