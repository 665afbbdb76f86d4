/**
 * Helpers for requests with many partitions. If one partition fails, its error becomes an error code in the response,
 * and the other partitions succeed. Unexpected errors are logged with their stack and become UNKNOWN_SERVER_ERROR.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Logger } from '../../../common/runtime/logger.ts'

/**
 * Returns the error for the client. An error that is not a KafkaError is unexpected, so it is logged; `fields` say
 * where it happened.
 */
export function toKafkaError(error: unknown, logger: Logger, fields: object): KafkaError {
  if (error instanceof KafkaError) return error
  logger.error({ error, ...fields }, 'a partition failed unexpectedly')
  return new KafkaError('UNKNOWN_SERVER_ERROR')
}

/** The names that a request has more than once. */
export function repeatedNames(names: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>()
  const repeated = new Set<string>()
  for (const name of names) {
    if (seen.has(name)) repeated.add(name)
    seen.add(name)
  }
  return repeated
}

/** Runs `action` for one partition. If it throws, `failed` makes the partition's result. */
export async function answerPartition<Answer>(
  action: () => Answer | Promise<Answer>,
  failed: (error: KafkaError) => Answer,
  logger: Logger,
  fields: { readonly topic: string; readonly partition: number },
): Promise<Answer> {
  try {
    return await action()
  } catch (error) {
    return failed(toKafkaError(error, logger, fields))
  }
}
