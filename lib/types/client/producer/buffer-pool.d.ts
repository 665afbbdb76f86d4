/**
 * The memory of a producer's batches. Buffers are used again, because fresh memory costs more than filling it. The spare
 * buffers count towards the limit too, and make way for a buffer of another size.
 */
import { Buffer } from 'node:buffer';
export declare class BufferPool {
    #private;
    /** The buffers that batches have, and what batches add for their callbacks. */
    usedBytes: number;
    /** All bytes that were ever taken. */
    takenBytes: number;
    constructor(limitBytes: number);
    /** No record is added then. So the pool exceeds its limit by one buffer at most, unless batches are split. */
    get isFull(): boolean;
    take(minBytes: number): Buffer;
    /** `isUnused`: no socket and no compressor can still read the buffer. */
    give(buffer: Buffer, isUnused: boolean): void;
}
