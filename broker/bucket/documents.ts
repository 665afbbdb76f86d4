/** Reads and writes the JSON objects of a bucket. Each has the version of its format, and a checksum. */
import { crc32 } from 'node:zlib'
import { object, parseObject } from '../metadata/json-values.ts'
import { BucketError, type CallOptions, type ObjectStore } from './object-store.ts'

const VERSION = 1

export type Fields = Readonly<Record<string, unknown>>

/** A document, and the tag with which to replace it. */
export interface Tagged<T> {
  readonly value: T
  readonly tag: string
}

/** The bucket has the document, but it is damaged, or a later release has written it. */
export class DocumentError extends BucketError {
  override readonly name = 'DocumentError'
  readonly isLater: boolean

  constructor(key: string, cause: Error) {
    super(`${key} in the bucket cannot be used: ${cause.message}`)
    this.isLater = cause instanceof VersionError
  }
}

class VersionError extends Error {}

export function encodeDocument(value: object): Buffer {
  const content = JSON.stringify(value)
  return Buffer.from(`{"version":${VERSION},"crc32":${crc32(content)},"content":${content}}\n`)
}

/** Resolves to undefined if there is no such object. Rejects with BucketError, also if `decode` throws. */
export async function readDocument<T>(
  store: ObjectStore,
  key: string,
  decode: (fields: Fields) => T,
  options?: CallOptions,
): Promise<Tagged<T> | undefined> {
  const found = await store.get(key, options)
  try {
    return found && { value: decode(contentOf(found.bytes.toString())), tag: found.tag }
  } catch (error) {
    throw new DocumentError(key, error as Error)
  }
}

function contentOf(text: string): Fields {
  const { version, content, crc32: checksum } = parseObject(text)
  if (version !== VERSION) {
    const Kind = Number(version) > VERSION ? VersionError : Error
    throw new Kind(`it has version ${Number(version)}, and this release knows version ${VERSION}`)
  }
  const fields = object(content, 'content')
  if (crc32(JSON.stringify(fields)) !== checksum) throw new Error('its checksum does not match its content')
  return fields
}

export function count(value: unknown, what: string): number {
  if (Number.isSafeInteger(value) && (value as number) >= 0) return value as number
  throw new Error(`${what} is not a whole number of 0 or more`)
}

/** For text that becomes part of a key or a path. */
export function matching(value: unknown, pattern: RegExp, what: string): string {
  if (typeof value === 'string' && pattern.test(value)) return value
  throw new Error(`${what} has an invalid format`)
}
