/**
 * Keeps the master keys of topics (`encryption.key=NAME`) on the control machine, in .brokerkit/CLUSTER/master-keys/NAME.key.
 * The files have the form that brokers read (broker/encryption/key-file.ts).
 */
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import path from 'node:path'

import { refuseTwinOnDisk, twinOnDisk, twinText } from '../../common/runtime/letter-case.ts'
import { replaceFileSync } from '../../common/runtime/replace-file.ts'
import { KEY_BYTES } from '../../broker/encryption/data-key.ts'
import {
  fingerprintOf,
  keyFileIn,
  MASTER_KEYS_FOLDER,
  parseKeyFile,
  type KeyVersions,
} from '../../broker/encryption/key-file.ts'
import { isKeyFile } from '../../broker/config/keys/broker-encryption.ts'
import { decodeWrappedKey, type WrappedKey } from '../../broker/encryption/wrapped-key.ts'
import { meaningOf } from '../../broker/metadata/keys.ts'
import type { Entry } from '../../broker/metadata/store.ts'
import { lossyText } from '../../common/runtime/text-file.ts'
import { nodeFiles } from '../../broker/storage/files.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { masterKeysIn } from '../cluster-file/security.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { assertShareable } from '../secrets/guard.ts'
import { mergedKey, type KeyPlaces } from './merged-key.ts'
import { hideFromGit } from '../operator/gitignore.ts'

/** One master key with its versions. The first version wraps, and all of them unwrap. */
export class KeptKey {
  readonly name: string
  readonly file: string
  readonly versions: KeyVersions
  #saved: Promise<void> | undefined
  #isMadeUp = false
  /** Other versions that this machine must not lose. `save` adds them to `retiredFile`. */
  #spare: readonly Buffer[] = []

  private constructor(name: string, file: string, secrets: readonly Buffer[]) {
    this.name = name
    this.file = file
    this.versions = new Map(secrets.map((secret) => [fingerprintOf(secret), secret]))
  }

  /** Returns the key in the cluster's folder. If it has none, returns a new key, which `save` writes. Throws ProvisionError. */
  static in(clusterFolder: string, name: string): KeptKey {
    const file = keyFileIn(path.join(clusterFolder, MASTER_KEYS_FOLDER), name)
    const twin = twinOnDisk(file)
    if (twin !== undefined) throw new ProvisionError(`the master key ${twinText(`${name}.key`, twin)}`)
    if (!existsSync(file)) {
      const key = new KeptKey(name, file, [randomBytes(KEY_BYTES)])
      key.#isMadeUp = true
      return key
    }
    try {
      const key = new KeptKey(name, file, [...parseKeyFile(lossyText(readFileSync(file)), file).values()])
      key.#saved = Promise.resolve()
      return key
    } catch (error) {
      throw new ProvisionError(`${(error as Error).message}. Restore the file from your copy, or from a host`)
    }
  }

  /** Returns the keys in the cluster's folder, and new ones for the other names that the topics give. */
  static allIn(clusterFolder: string, named: Pick<ClusterFile, 'topics' | 'mirror'>): KeptKey[] {
    const folder = path.join(clusterFolder, MASTER_KEYS_FOLDER)
    const kept = existsSync(folder)
      ? readdirSync(folder).flatMap((file) => /^(.+)\.key$/.exec(file)?.[1] ?? [])
      : []
    return [...new Set([...kept, ...masterKeysIn(named)])]
      .filter(isKeyFile)
      .toSorted()
      .map((name) => KeptKey.in(clusterFolder, name))
  }

  /** Whether the key was made up just now, and is not saved yet. */
  get isNew(): boolean {
    return this.#isMadeUp && this.#saved === undefined
  }

  /**
   * Returns the key as the brokers must have it (merged-key.ts). Returns undefined if the key is lost: data keys have its name,
   * but no place has it. `dataKeys` is called only if the result depends on them.
   */
  async with(
    { inUse, left }: Pick<KeyPlaces, 'inUse' | 'left'>,
    dataKeys: () => Promise<readonly WrappedKey[]>,
  ): Promise<KeptKey | undefined> {
    const places = { inUse, left, here: this.isNew ? new Map() : this.versions, retired: this.#retired() }
    const found = mergedKey(places, new Set())
    const isSettled = found.versions.size > 0 && found.spare.size === 0
    const own = isSettled ? [] : (await dataKeys()).filter(({ master }) => master === this.name)
    const { versions, spare } = mergedKey(places, new Set(own.map(({ masterVersion }) => masterVersion)))
    if (versions.size === 0) return own.length === 0 ? this : undefined
    const key = new KeptKey(this.name, this.file, [...versions.values()])
    key.#spare = [...spare.values()]
    return key
  }

  get text(): string {
    return linesOf([...this.versions.values()])
  }

  /** Writes the file once, and resolves when it would survive a power cut. */
  save(): Promise<void> {
    return (this.#saved ??= this.#write())
  }

  async #write(): Promise<void> {
    if (this.#isMadeUp) await assertShareable(this.clusterFolder, 'a new master key')
    await this.#retire(this.#spare)
    await write(this.file, this.text)
  }

  get clusterFolder(): string {
    return path.dirname(path.dirname(this.file))
  }

  #retired(): KeyVersions {
    const bytes = nodeFiles.readFile(this.retiredFile)
    try {
      return bytes === undefined ? new Map() : parseKeyFile(lossyText(bytes), this.retiredFile)
    } catch (error) {
      throw new ProvisionError(
        `${(error as Error).message}. Restore the file from your copy, or move it away`,
      )
    }
  }

  async #retire(secrets: readonly Buffer[]): Promise<void> {
    const before = this.#retired()
    const added = secrets.filter((secret) => !before.has(fingerprintOf(secret)))
    if (added.length > 0) await write(this.retiredFile, linesOf([...before.values(), ...added]))
  }

  /**
   * Returns the two states of a rotation. Every broker must have the first before any gets the second. Otherwise one
   * broker could wrap a key with a version that another broker lacks.
   */
  rotation(): [KeptKey, KeptKey] {
    const [next, present] = [randomBytes(KEY_BYTES), [...this.versions.values()]]
    return [
      new KeptKey(this.name, this.file, [...present, next]),
      new KeptKey(this.name, this.file, [next, ...present]),
    ]
  }

  /**
   * Returns the key with only its first version, and moves the others into `retiredFile`. `tree` has the quorum's
   * entries. Throws ProvisionError if a data key still needs another version.
   */
  async retired(tree: readonly Entry[]): Promise<KeptKey> {
    const [first, ...others] = this.versions
    const needsOther = ({ key, value }: Entry): boolean => {
      if (meaningOf(key)?.kind !== 'dataKey') return false
      try {
        const { master, masterVersion } = decodeWrappedKey(value)
        // On a disk that ignores letter case, a topic may have found this key by another spelling.
        return (
          master.toLowerCase() === this.name.toLowerCase() &&
          masterVersion !== first![0] &&
          this.versions.has(masterVersion)
        )
      } catch {
        throw new ProvisionError(
          `${key} in the quorum cannot be read, so it may need an earlier version. Nothing was changed`,
        )
      }
    }
    const count = tree.filter(needsOther).length
    if (count > 0) {
      throw new ProvisionError(
        `${count} data keys still need an earlier version of ${this.name}. Nothing was changed. The controller wraps them again ` +
          'within a minute of a rotation. Run this again then, or see why not: npm run provision -- logs',
      )
    }
    await this.#retire(others.map(([, secret]) => secret))
    return new KeptKey(this.name, this.file, [first![1]])
  }

  /** Logs that were set aside, and copies of disks, may still need these versions. */
  get retiredFile(): string {
    return this.file.replace(/key$/, 'retired')
  }
}

/** What the operator reads about a key for which `KeptKey.with` has returned undefined. */
export function lostText({ name, file }: KeptKey): string {
  return (
    `records are encrypted with the master key ${name}, but neither a broker nor this machine has it. A new key could not open ` +
    `them, so none was made. Put your copy at ${file}, and run: npm run provision -- master-key ${name}. If it is lost for good, ` +
    'give the topics that have used it a key with another name. Their old records stay unreadable, and doctor reports the key until these topics are deleted'
  )
}

function linesOf(secrets: readonly Buffer[]): string {
  return secrets.map((secret) => `${secret.toString('base64')}\n`).join('')
}

async function write(file: string, text: string): Promise<void> {
  const folder = path.dirname(file)
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await hideFromGit(folder)
    // Nothing waits between the check and the write, because several new keys may be saved at once.
    refuseTwinOnDisk(file)
    replaceFileSync(file, text, { mode: 0o600 })
    // Each folder below the one with cluster.yaml may be new.
    for (const up of ['.', '..', '../..', '../../..']) await nodeFiles.syncDirectory(path.join(folder, up))
  } catch (error) {
    throw new ProvisionError(`the master key cannot be stored in ${folder}: ${(error as Error).message}`)
  }
}

export interface KeyRequest {
  readonly rotate?: boolean
  readonly retire?: boolean
}

/** Where the brokers of a cluster find their master keys. */
export interface KeyHolders {
  /** Gives the key to all brokers. They may lose versions that `former` has, but no others. Throws ProvisionError. */
  put(key: KeptKey, former: KeptKey): Promise<void>
  /** The entries of the quorum. */
  tree(): Promise<readonly Entry[]>
}

/**
 * Makes a key, rotates it, or retires its earlier versions. The control machine gets a version first and loses it last. So
 * after an interruption it has all versions that any broker has, and the next provisioning evens the brokers out.
 */
export async function changeMasterKey(
  key: KeptKey,
  request: KeyRequest,
  holders: KeyHolders,
): Promise<KeptKey> {
  if (key.isNew && (request.rotate || request.retire)) {
    throw new ProvisionError(
      `${key.file} does not exist. For a new key, leave out --${request.rotate ? 'rotate' : 'retire'}`,
    )
  }
  if (request.rotate || request.retire) await assertShareable(key.clusterFolder, 'a change of a master key')
  await holders.put(key, key)
  await key.save()
  let last = key
  for (const next of request.rotate ? key.rotation() : []) {
    await next.save()
    await holders.put(next, next)
    last = next
  }
  if (!request.retire) return last
  const retired = await key.retired(await holders.tree())
  await holders.put(retired, key)
  await retired.save()
  return retired
}
