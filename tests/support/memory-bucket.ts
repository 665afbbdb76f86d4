/** A bucket in memory, with S3's rules for tags, ranges and MD5. */
import { createHash } from 'node:crypto'

import {
  BucketConflictError,
  BucketError,
  type CallOptions,
  type GetOptions,
  type LargeContent,
  type ListedObject,
  type ObjectStore,
  type PutOptions,
  type StoredObject,
} from '../../broker/bucket/object-store.ts'

export interface BucketCall extends CallOptions {
  readonly method: 'get' | 'put' | 'list' | 'delete'
  readonly key: string
}

/** Decides whether and when a call takes effect, and what its caller hears. */
export type Carrier = <T>(call: BucketCall, effect: () => T) => Promise<T>

export const reliably: Carrier = async (_call, effect) => effect()

const md5Of = (bytes: Buffer): Buffer => createHash('md5').update(bytes).digest()

export class MemoryBucket implements ObjectStore {
  readonly objects: Map<string, Buffer>
  carry: Carrier

  /** Several of them can share their objects. */
  constructor(objects = new Map<string, Buffer>(), carry = reliably) {
    this.objects = objects
    this.carry = carry
  }

  get(key: string, { range, signal }: GetOptions = {}): Promise<StoredObject | undefined> {
    return this.#call({ method: 'get', key, signal }, () => {
      const whole = this.objects.get(key)
      if (whole === undefined) return undefined
      const { position = 0, sizeBytes = whole.length } = range ?? {}
      if (position + sizeBytes > whole.length) throw new BucketError(`${key} has only ${whole.length} bytes`)
      return { bytes: Buffer.from(whole.subarray(position, position + sizeBytes)), tag: this.#tagOf(key)! }
    })
  }

  async put(
    key: string,
    content: Buffer | LargeContent,
    { ifTag, signal }: PutOptions = {},
  ): Promise<string> {
    const parts = Buffer.isBuffer(content) ? [content] : content.parts()
    const bytes = Buffer.concat(await Array.fromAsync(parts, (part) => Buffer.from(part)))
    return this.#call({ method: 'put', key, signal }, () => {
      if ('md5' in content && !content.md5.equals(md5Of(bytes))) throw new BucketError(`${key}: BadDigest`)
      if (ifTag !== undefined && ifTag !== this.#tagOf(key))
        throw new BucketConflictError(`${key} has changed`)
      this.objects.set(key, bytes)
      return this.#tagOf(key)!
    })
  }

  async *list(prefix: string, { signal }: CallOptions = {}): AsyncIterable<ListedObject> {
    yield* await this.#call({ method: 'list', key: prefix, signal }, () =>
      this.keys(prefix).map((key) => ({ key, sizeBytes: this.objects.get(key)!.length })),
    )
  }

  async *folders(prefix: string, options?: CallOptions): AsyncIterable<string> {
    const paths = await Array.fromAsync(this.list(prefix, options), ({ key }) => key.slice(prefix.length))
    yield* new Set(paths.flatMap((path) => /^[^/]+(?=\/)/.exec(path)?.[0] ?? []))
  }

  delete(key: string, { signal }: CallOptions = {}): Promise<void> {
    return this.#call({ method: 'delete', key, signal }, () => void this.objects.delete(key))
  }

  keys(prefix = ''): string[] {
    return [...this.objects.keys()].filter((key) => key.startsWith(prefix)).sort()
  }

  async #call<T>(call: BucketCall, effect: () => T): Promise<T> {
    call.signal?.throwIfAborted()
    return this.carry(call, effect)
  }

  #tagOf(key: string): string | null {
    const bytes = this.objects.get(key)
    return bytes === undefined ? null : md5Of(bytes).toString('hex')
  }
}
