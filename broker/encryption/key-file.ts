/**
 * A master key in a file. Each line is one version: 32 random bytes in base64, as `openssl rand -base64 32` prints
 * them. The first line wraps, and all lines unwrap. The file is read for each use, so a change needs no restart.
 */
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto'
import path from 'node:path'
import { NONCE_BYTES, TAG_BYTES } from '../../common/protocol/sealed-batch.ts'
import { asTyped } from '../../common/runtime/as-typed.ts'
import { decodeText, withoutHashComments } from '../../common/runtime/text-file.ts'
import type { Files } from '../storage/files.ts'
import { CIPHER, type RandomBytes } from './data-key.ts'
import { type MasterKey, MasterKeyLostError, type Wrapping } from './master-key.ts'

/** The default folder of the files, beside server.properties. */
export const MASTER_KEYS_FOLDER = 'master-keys'

const RESTORE = 'Copy it from another broker or from your own copy. A new key cannot open the records'

/** The versions of a master key by their fingerprints, in the order of the file. */
export type KeyVersions = ReadonlyMap<string, Buffer>

export const keyFileIn = (folder: string, name: string): string => path.join(folder, `${name}.key`)

/** Names a version, and gives nothing of it away. */
export function fingerprintOf(secret: Buffer): string {
  return createHash('sha256').update('brokerkit master key ').update(secret).digest('hex').slice(0, 16)
}

/** Skips empty lines and comments. Throws an error that names `file`, and quotes nothing of it. */
export function parseKeyFile(text: string, file: string): KeyVersions {
  const secrets = text.split(/\r\n?|\n/).flatMap((each, index) => {
    const line = each.trim()
    if (line === '' || line.startsWith('#')) return []
    if (/^[A-Za-z0-9+/]{43}=$/.test(line)) return [Buffer.from(line, 'base64')]
    throw new Error(
      `line ${index + 1} of ${file} is not 32 bytes in base64, as openssl rand -base64 32 prints them`,
    )
  })
  if (secrets.length === 0) throw new Error(`${file} has no key`)
  return new Map(secrets.map((secret) => [fingerprintOf(secret), secret]))
}

export class KeyFile implements MasterKey {
  readonly #file: string
  readonly #files: Files
  readonly #randomBytes: RandomBytes

  constructor(file: string, files: Files, randomBytes: RandomBytes) {
    this.#file = file
    this.#files = files
    this.#randomBytes = randomBytes
  }

  async wrap(secret: Buffer, topicId: string): Promise<Wrapping> {
    const [masterVersion, master] = [...this.#versions(() => this.#howToMake())][0]!
    const nonce = this.#randomBytes(NONCE_BYTES)
    const cipher = createCipheriv(CIPHER, master, nonce).setAAD(Buffer.from(topicId))
    const parts = [nonce, cipher.update(secret), cipher.final(), cipher.getAuthTag()]
    return { masterVersion, ciphertext: Buffer.concat(parts).toString('base64') }
  }

  async unwrap({ masterVersion, ciphertext }: Wrapping, topicId: string): Promise<Buffer> {
    const master = this.#versions(() => RESTORE).get(masterVersion)
    if (master === undefined) {
      throw new MasterKeyLostError(
        `${this.#file} lacks the version ${masterVersion}. Add that line again, from another broker or from your copy`,
      )
    }
    const bytes = Buffer.from(ciphertext, 'base64')
    try {
      const decipher = createDecipheriv(CIPHER, master, bytes.subarray(0, NONCE_BYTES), {
        authTagLength: TAG_BYTES,
      })
      decipher.setAAD(Buffer.from(topicId)).setAuthTag(bytes.subarray(-TAG_BYTES))
      return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()])
    } catch {
      throw new MasterKeyLostError(`the data key was not made for the topic id ${topicId}`)
    }
  }

  /** `advice` says what to do if the file does not exist. */
  #versions(advice: () => string): KeyVersions {
    const bytes = this.#files.readFile(this.#file)
    if (bytes === undefined) throw new Error(`${this.#file} does not exist. ${advice()}`)
    return parseKeyFile(decodeText(bytes, this.#file, withoutHashComments), this.#file)
  }

  #howToMake(): string {
    const { dir, name } = path.parse(this.#file)
    const verb = asTyped(`npm run provision -- master-key ${name}`)
    return (
      `In a provisioned cluster, run: ${verb}. Otherwise copy the file from a broker that has it. ` +
      `If no topic has ever used this name, make a new key, and copy it to all brokers: (umask 077; set -C; mkdir -p ${dir}; openssl rand -base64 32 > ${this.#file})`
    )
  }
}
