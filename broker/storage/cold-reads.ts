/**
 * Keeps the event loop from waiting for the disk. Bytes are cold if they are not in the kernel's page cache.
 *
 * Code that reads a log is synchronous, because nearly all reads find their bytes in memory. Inside `fromMemory`, a
 * read of cold bytes throws ColdReadError instead of waiting. The caller has another thread load them, and starts
 * again. So such code must change nothing before its last read.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { OpenFile } from './files.ts'

/** Fewer bytes take a disk about as long. */
const MIN_LOAD_BYTES = 256 * 1024
/** A scan gets this far beyond a load, because it skips the records of batches. A longer step is a jump. */
const MAX_STEP_BYTES = 4 * 1024 * 1024
/** A lookup by time needs up to four loads for each segment. */
const MAX_LOADS = 10_000

let mayWait = true

/** A file has one load at a time. That bounds the queue, however often clients ask. */
const loads = new WeakMap<OpenFile, Promise<void>>()

export class ColdReadError extends KafkaError {
  readonly file: OpenFile
  readonly position: number
  readonly sizeBytes: number

  constructor(file: OpenFile, position: number, sizeBytes: number) {
    super('KAFKA_STORAGE_ERROR', `${file.path} is not in memory at byte ${position}`)
    this.file = file
    this.position = position
    this.sizeBytes = Math.max(sizeBytes, MIN_LOAD_BYTES)
  }

  /** Resolves when it is worth trying again. Never rejects: the next read reports what is wrong. */
  load(sizeBytes = this.sizeBytes): Promise<void> {
    const { file, position } = this
    const forget = (): void => void loads.delete(file)
    if (!loads.has(file)) loads.set(file, file.readAhead(position, sizeBytes).then(forget, forget))
    return loads.get(file)!
  }
}

/** Inside `fromMemory`, throws ColdReadError if some of these bytes are cold. */
export function mustBeInMemory(file: OpenFile, position: number, sizeBytes: number): void {
  if (mayWait || sizeBytes <= 0 || file.isInMemory?.(position, sizeBytes) !== false) return
  throw new ColdReadError(file, position, sizeBytes)
}

/** Returns the result of `read`, or what it would have had to wait for. */
export function fromMemory<T>(read: () => T): T | ColdReadError {
  try {
    return run(read, false)
  } catch (error) {
    if (error instanceof ColdReadError) return error
    throw error
  }
}

/** Lets `read` wait for the disk even inside `fromMemory`, because it cannot start again. */
export function fromDisk<T>(read: () => T): T {
  return run(read, true)
}

function run<T>(read: () => T, waits: boolean): T {
  const before = mayWait
  mayWait = waits
  try {
    return read()
  } finally {
    mayWait = before
  }
}

/**
 * Repeats `read` until all that it needs is in memory. Returns a promise only if something was cold. Other work runs
 * during a load, so `afterLoad` may throw to end the attempts.
 */
export function whenInMemory<T>(read: () => T | Promise<T>, afterLoad?: () => void): T | Promise<T> {
  const result = fromMemory(read)
  return result instanceof ColdReadError ? loadAndRepeat(result, read, afterLoad) : result
}

async function loadAndRepeat<T>(
  first: ColdReadError,
  read: () => T | Promise<T>,
  afterLoad?: () => void,
): Promise<T> {
  let cold = first
  let scannedBytes = 0
  for (let count = 0; count < MAX_LOADS; count++) {
    await cold.load(cold.sizeBytes + scannedBytes)
    afterLoad?.()
    const result = fromMemory(read)
    if (!(result instanceof ColdReadError)) return result
    // The loads of a long scan double in size, so that it starts again only a few times.
    const step = result.file === cold.file ? result.position - cold.position : 0
    const goesOn = step > 0 && step <= cold.sizeBytes + scannedBytes + MAX_STEP_BYTES
    scannedBytes = goesOn ? scannedBytes + step : 0
    cold = result
  }
  return read()
}
