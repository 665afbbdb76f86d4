import type { ProducerRecord } from './record.js';
/** Returns a partition below `partitionCount`, or undefined to leave the choice to the producer. */
export type Partitioner = (record: ProducerRecord, partitionCount: number) => number | undefined;
export declare function partitionOfKey(key: Uint8Array | string, partitionCount: number): number;
/** MurmurHash2 with Kafka's seed, as a signed 32-bit number. */
export declare function murmur2(key: Uint8Array | string): number;
/**
 * Draws the partition that gets the next records without keys. Of two random candidates, the one with fewer batches in its
 * queue wins. So a slow broker gets fewer records, as with KIP-794, at a cost that does not grow with the partitions.
 */
export declare function drawPartition<Queue extends {
    readonly batches: readonly unknown[];
}>(candidates: readonly Queue[], random?: () => number): Queue;
/** Gives each record of a topic the next partition, whatever its key. */
export declare function roundRobin(): Partitioner;
