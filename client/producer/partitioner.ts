/** Chooses partitions as Java's producer does, so that both put a key into the same partition. */
import { Buffer } from 'node:buffer'

import type { ProducerRecord } from './record.ts'

/** Returns a partition below `partitionCount`, or undefined to leave the choice to the producer. */
export type Partitioner = (record: ProducerRecord, partitionCount: number) => number | undefined

const SEED = 0x9747b28c
const FACTOR = 0x5bd1e995
/** Short string keys are encoded here, which saves a buffer for each. */
const scratch = Buffer.allocUnsafeSlow(1024)
const MAX_BYTES_PER_CHAR = 3

export function partitionOfKey(key: Uint8Array | string, partitionCount: number): number {
  return (murmur2(key) & 0x7fff_ffff) % partitionCount
}

/** MurmurHash2 with Kafka's seed, as a signed 32-bit number. */
export function murmur2(key: Uint8Array | string): number {
  if (typeof key !== 'string') return hashOf(key, key.length)
  if (key.length * MAX_BYTES_PER_CHAR > scratch.length) return murmur2(Buffer.from(key))
  return hashOf(scratch, scratch.write(key))
}

function hashOf(bytes: Uint8Array, length: number): number {
  const tail = length & ~3
  let hash = SEED ^ length
  for (let at = 0; at < tail; at += 4) {
    const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
    const mixed = Math.imul(word, FACTOR)
    hash = Math.imul(hash, FACTOR) ^ Math.imul(mixed ^ (mixed >>> 24), FACTOR)
  }
  for (let at = tail; at < length; at++) hash ^= bytes[at]! << (8 * (at - tail))
  if (tail < length) hash = Math.imul(hash, FACTOR)
  hash = Math.imul(hash ^ (hash >>> 13), FACTOR)
  return hash ^ (hash >>> 15)
}

/**
 * Draws the partition that gets the next records without keys. Of two random candidates, the one with fewer batches in its
 * queue wins. So a slow broker gets fewer records, as with KIP-794, at a cost that does not grow with the partitions.
 */
export function drawPartition<Queue extends { readonly batches: readonly unknown[] }>(
  candidates: readonly Queue[],
  random = Math.random,
): Queue {
  const draw = (): Queue => candidates[Math.floor(random() * candidates.length)]!
  const [one, other] = [draw(), draw()]
  return other.batches.length < one.batches.length ? other : one
}

/** Gives each record of a topic the next partition, whatever its key. */
export function roundRobin(): Partitioner {
  const counts = new Map<string, number>()
  return ({ topic }, partitionCount) => {
    const count = counts.get(topic) ?? 0
    counts.set(topic, count + 1)
    return count % partitionCount
  }
}
