/**
 * The consumer's iterator counts a record as handled when it is asked for the next one. A stream of Node asks earlier, to fill its
 * buffer, and never says which records have left that buffer. So the consumer can only warn.
 */
export const STREAM_READS_AHEAD =
  'A Node.js stream reads ahead from this consumer, and the auto commit covers the records in its buffers. They are skipped after an error, an abort or a crash. Use run() or runBatch(), or set autoCommit: false and commit each offset after its work.'

export const LOOP_MAY_READ_AHEAD =
  'Earlier records count as handled, because the loop has asked for the next one. If they still wait in a batch, they are skipped: use runBatch() for batches.'

/** Whether `pipeline`, `Readable.from` or `ReadableStream.from` has made the running call of `callee`. */
export function isCalledByStream(callee: () => unknown): boolean {
  const trace: { stack?: unknown } = {}
  Error.captureStackTrace(trace, callee)
  const [, caller = ''] = String(trace.stack).split('\n')
  return /node:internal\/(web)?streams\//.test(caller)
}
