/** Which failures pass if the application goes back to its last commit, and what to say about the others. */
import { type ErrorName, KafkaError, NoPositionError } from '../../client/api.ts'
import { FENCED, LOST_TRANSACTION, REBALANCE } from '../../client/passing-errors.ts'
import { reasonOf, StreamsError } from '../errors.ts'
import { DamagedStateError } from '../state/sqlite.ts'

const PASSING: readonly ErrorName[] = [...REBALANCE, ...LOST_TRANSACTION, ...FENCED]

export function passes(error: unknown): boolean {
  if (!(error instanceof KafkaError)) return error instanceof DamagedStateError
  return PASSING.includes(error.error) || (error.retriable && error.error !== 'CORRUPT_MESSAGE')
}

/** The client's messages advise calls that a user of Streams does not have. */
export function explained(error: unknown, applicationId: string): unknown {
  const message = error instanceof KafkaError ? messageOf(error, applicationId) : undefined
  return message === undefined ? error : new StreamsError(message, { cause: error })
}

/** Stores and serdes, also those of `brokerkit/schemas`, advise a reset without knowing its command. */
export function withResetAdvice(error: unknown, advice: string): unknown {
  if (!(error instanceof StreamsError && error.message.includes('reset the application'))) return error
  return new StreamsError(`${error.message} ${advice}`, { cause: error.cause, place: error.place })
}

function messageOf(error: KafkaError, applicationId: string): string | undefined {
  if (error instanceof NoPositionError)
    return `${error.text.replace(/ Seek to .*/, '')} Records were deleted before the application had read them, or the topic was recreated. To continue without them, set consumer.auto.offset.reset to earliest.`
  if (error.error === 'INCONSISTENT_GROUP_PROTOCOL')
    return `Group ${applicationId} has members of another kind, such as Java's Kafka Streams. Stop them first, or choose another application.id. A stopped Java process stays in the group for its session.timeout.ms, 45 s by default.`
  if (error.error.endsWith('AUTHORIZATION_FAILED'))
    return `${reasonOf(error)} The user needs permissions for its inputs and outputs, for group ${applicationId}, and for the topics and transactional ids ${applicationId}-*. In brokerkit's cluster.yaml, give it read, write and streams: [${applicationId}].`
  if (error.error === 'OFFSET_METADATA_TOO_LARGE')
    return "A task has too many stores for the metadata of its offsets. Give the stores shorter names, or raise the brokers' offset.metadata.max.bytes."
  if ((FENCED as readonly ErrorName[]).includes(error.error))
    return `Kafka has aborted the transaction (${error.error}). This process was cut off or too slow. If its steps are slow, raise transaction.timeout.ms.`
  return undefined
}
