/**
 * An immutable map for parts of the image that may have 100,000 keys. A changed copy shares all shards with the
 * original, except the shards of the changed keys. So one change copies a few hundred entries.
 */
import type { Steps } from '../../common/protocol/steps.ts'

const SHARDS = 256

export class ShardedMap<V> implements Iterable<[string, V]> {
  readonly size: number
  readonly #shards: ReadonlyMap<number, ReadonlyMap<string, V>>

  constructor(shards: ReadonlyMap<number, ReadonlyMap<string, V>> = new Map()) {
    this.#shards = shards
    this.size = shards.values().reduce((sum, { size }) => sum + size, 0)
  }

  get(key: string): V | undefined {
    return this.#shards.get(shardOf(key))?.get(key)
  }

  has(key: string): boolean {
    return this.get(key) !== undefined
  }

  /** Returns a map in which these keys have new values. A key whose value is undefined is left out. */
  *with(keys: ReadonlySet<string>, valueOf: (key: string) => V | undefined): Steps<ShardedMap<V>> {
    if (keys.size === 0) return this
    const copies = new Map<number, Map<string, V>>()
    for (const key of keys) {
      const index = shardOf(key)
      const shard = copies.get(index) ?? new Map(this.#shards.get(index))
      copies.set(index, shard)
      const value = valueOf(key)
      if (value === undefined) shard.delete(key)
      else shard.set(key, value)
      yield
    }
    const shards = new Map(this.#shards)
    for (const [index, shard] of copies) {
      if (shard.size === 0) shards.delete(index)
      else shards.set(index, shard)
    }
    return new ShardedMap(shards)
  }

  *[Symbol.iterator](): Generator<[string, V]> {
    for (const shard of this.#shards.values()) yield* shard
  }

  *keys(): Generator<string> {
    for (const shard of this.#shards.values()) yield* shard.keys()
  }

  *values(): Generator<V> {
    for (const shard of this.#shards.values()) yield* shard.values()
  }
}

const { imul } = Math

/** FNV-1a. */
function shardOf(key: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < key.length; at += 1) hash = imul(hash ^ key.charCodeAt(at), 0x01000193)
  return (hash >>> 0) % SHARDS
}
