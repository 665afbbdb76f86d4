/** Builds frames: the size of what follows as int32, then the header and the body of one request or response. */
import { ByteWriter, inMemory, type Part } from './writer.ts'

/** Size of the length field in front of every frame. */
export const FRAME_PREFIX_BYTES = 4

/**
 * Returns a writer with room for the length field. Write the header and the body, then call `finishFrame`. The writer
 * throws LongMessageError if the message has more than `elementsAtOnce` array elements.
 */
export function startFrame(elementsAtOnce?: number): ByteWriter {
  const writer = new ByteWriter(undefined, elementsAtOnce)
  writer.int32(0)
  return writer
}

/** Returns the whole frame in memory, with its length filled in. The writer must not be used afterwards. */
export function finishFrame(writer: ByteWriter): Buffer[] {
  return finishFrameParts(writer).map((part) => inMemory(part))
}

/** Like finishFrame(), but bytes that lie in a file stay there until they are sent. */
export function finishFrameParts(writer: ByteWriter): Part[] {
  const sizeBytes = writer.size - FRAME_PREFIX_BYTES
  const parts = writer.finishParts()
  // The first part is always in memory, because `startFrame` wrote it.
  const prefix = parts[0] as Buffer
  prefix.writeInt32BE(sizeBytes, 0)
  return parts
}
