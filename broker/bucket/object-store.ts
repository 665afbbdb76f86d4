/**
 * A bucket as the broker and the kit use it. `s3.ts` speaks to a real one, and the simulation has one in memory. Keys are
 * relative to the cluster's prefix, so no caller can reach outside of it.
 *
 * Every call ends in limited time, and rejects with BucketError or with the reason of its signal. A call that rejects
 * may still take effect, even later.
 */

export interface ObjectStore {
  /** Resolves to undefined if the object does not exist. A missing bucket is an error. */
  get(key: string, options?: GetOptions): Promise<StoredObject | undefined>
  /** Resolves to the object's new tag. Rejects with BucketConflictError if `ifTag` does not hold. */
  put(key: string, content: Buffer | LargeContent, options?: PutOptions): Promise<string>
  /** Yields the objects whose keys begin with `prefix`. */
  list(prefix: string, options?: CallOptions): AsyncIterable<ListedObject>
  /** Yields the names of the folders directly below `prefix`, which ends with a slash. A folder may be empty. */
  folders(prefix: string, options?: CallOptions): AsyncIterable<string>
  /** The object may be missing. */
  delete(key: string, options?: CallOptions): Promise<void>
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined
}

export interface GetOptions extends CallOptions {
  /** Exactly these bytes. The call rejects if the object has fewer. Without a range, the limit is MAX_WHOLE_BYTES. */
  readonly range?: { readonly position: number; readonly sizeBytes: number }
}

export const MAX_WHOLE_BYTES = 256 * 1024 * 1024

export interface PutOptions extends CallOptions {
  /** Write only if the object has this tag. null: only if it does not exist. */
  readonly ifTag?: string | null
}

export interface StoredObject {
  readonly bytes: Buffer
  /** S3's ETag. The same content may have the same tag. */
  readonly tag: string
}

export interface ListedObject {
  readonly key: string
  readonly sizeBytes: number
}

/** Content that is read while it is sent. The store refuses it if its MD5 differs. */
export interface LargeContent {
  readonly sizeBytes: number
  readonly md5: Buffer
  /** Each attempt calls this again. A part is valid until the next one is asked for. `put` passes its errors on. */
  parts(): AsyncIterable<Buffer>
}

/** The bucket is away, refuses, or has wrong content. The message is for people, and has no secret. */
export class BucketError extends Error {
  override readonly name: string = 'BucketError'
}

/** The object has changed, perhaps by an earlier attempt of the same call. */
export class BucketConflictError extends BucketError {
  override readonly name = 'BucketConflictError'
}
