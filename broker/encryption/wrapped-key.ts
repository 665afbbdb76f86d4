/**
 * A data key as it is stored: encrypted by a master key. It is one line of JSON, the same in the tree and beside the
 * logs. The line has a checksum, so that a damaged copy never replaces a good one.
 */
import { integer, parseObject, string } from '../metadata/json-values.ts'
import { crc32c } from '../../common/protocol/crc32c.ts'
import type { Wrapping } from './master-key.ts'

export interface WrappedKey extends Wrapping {
  /** 16 random hexadecimal digits. A restored quorum would give out a number twice. */
  readonly id: string
  /** The name of the master key, as in `encryption.key`. */
  readonly master: string
  readonly createdMs: number
  /** Equals `createdMs` at first, and grows each time the key is wrapped again. Of two copies, the later one counts. */
  readonly wrappedMs: number
}

export function encodeWrappedKey(key: WrappedKey): string {
  const fields = {
    version: 1,
    id: key.id,
    master: key.master,
    master_version: key.masterVersion,
    ciphertext: key.ciphertext,
    created_ms: key.createdMs,
    wrapped_ms: key.wrappedMs,
  }
  return JSON.stringify({ ...fields, crc: crc32c(Buffer.from(JSON.stringify(fields))) })
}

/** Throws if the text is damaged, or has a later form. */
export function decodeWrappedKey(text: string): WrappedKey {
  const { crc, ...fields } = parseObject(text)
  if (fields['version'] !== 1) throw new Error('its version is not 1')
  if (crc !== crc32c(Buffer.from(JSON.stringify(fields)))) throw new Error('its checksum is wrong')
  return {
    id: string(fields['id'], 'id'),
    master: string(fields['master'], 'master'),
    masterVersion: string(fields['master_version'], 'master_version'),
    ciphertext: string(fields['ciphertext'], 'ciphertext'),
    createdMs: integer(fields['created_ms'], 'created_ms'),
    wrappedMs: integer(fields['wrapped_ms'], 'wrapped_ms'),
  }
}

/**
 * Returns the topic's master key, if `copies` show that it was chosen after the tree's state. A key that the tree lacks, or has
 * under another master key, got its master key from the topic's setting. A mere rotation says nothing about that setting.
 */
export function laterMaster(inTree: Iterable<WrappedKey>, copies: Iterable<WrappedKey>): string | undefined {
  const masters = new Map<string, string>()
  let latest: Pick<WrappedKey, 'wrappedMs'> & Partial<WrappedKey> = { wrappedMs: -Infinity }
  for (const { id, master, wrappedMs } of inTree) {
    masters.set(id, master)
    if (wrappedMs > latest.wrappedMs) latest = { wrappedMs }
  }
  for (const key of copies) {
    if (key.wrappedMs > latest.wrappedMs && masters.get(key.id) !== key.master) latest = key
  }
  return latest.master
}
