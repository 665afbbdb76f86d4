/**
 * How tools fail. Scripts look for the class names and sentences of Kafka's Java tools, so this file has them. No failure
 * prints a stack trace, unless BROKERKIT_STACK is set.
 */
import { type ErrorName, KafkaError } from '../common/protocol/errors.ts'
import type { Cluster } from '../client/cluster.ts'
import { TlsError } from '../client/errors.ts'

/**
 * The exit code of a console consumer that an error has ended. Scripts for Kafka's tools end their consumers with `--timeout-ms`, so
 * that is no failure if a broker has answered.
 */
export function consumerExitCode(error: unknown, { brokers }: Cluster, hasOwnOptions: boolean): number {
  const isTimeout = error instanceof KafkaError && error.error === 'REQUEST_TIMED_OUT'
  return isTimeout && brokers.length > 0 && !hasOwnOptions ? 0 : 1
}

/** The command line is wrong. The message is the first line on stderr, and `advice` the second. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
  readonly advice: string | undefined

  constructor(message: string, advice?: string) {
    super(message)
    this.advice = advice
  }
}

/** The tool cannot do its work. `javaClass` is the exception that Kafka's tool throws in this case. */
export class ToolError extends Error {
  override readonly name = 'ToolError'
  readonly javaClass: string
  /** A further line for a message of Kafka's that does not say what to do. */
  readonly advice: string | undefined

  constructor(message: string, javaClass = 'java.lang.IllegalArgumentException', advice?: string) {
    super(message)
    this.advice = advice
    this.javaClass = javaClass
  }
}

/** The classes whose names do not follow from the name of the error. */
const CLASSES: Partial<Record<ErrorName, string>> = {
  UNKNOWN_SERVER_ERROR: 'UnknownServer',
  CORRUPT_MESSAGE: 'CorruptRecord',
  REQUEST_TIMED_OUT: 'Timeout',
  MESSAGE_TOO_LARGE: 'RecordTooLarge',
  STALE_CONTROLLER_EPOCH: 'ControllerMoved',
  OFFSET_METADATA_TOO_LARGE: 'OffsetMetadat',
  RECORD_LIST_TOO_LARGE: 'RecordBatchTooLarge',
  TOPIC_ALREADY_EXISTS: 'TopicExists',
  INVALID_CONFIG: 'InvalidConfiguration',
  OUT_OF_ORDER_SEQUENCE_NUMBER: 'OutOfOrderSequence',
  DUPLICATE_SEQUENCE_NUMBER: 'DuplicateSequence',
  INVALID_PRODUCER_ID_MAPPING: 'InvalidPidMapping',
  INVALID_TRANSACTION_TIMEOUT: 'InvalidTxnTimeout',
  KAFKA_STORAGE_ERROR: 'KafkaStorage',
  DELEGATION_TOKEN_AUTH_DISABLED: 'DelegationTokenDisabled',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: 'UnsupportedByAuthentication',
  NON_EMPTY_GROUP: 'GroupNotEmpty',
  PRINCIPAL_DESERIALIZATION_FAILURE: 'PrincipalDeserialization',
  FETCH_SESSION_TOPIC_ID_ERROR: 'FetchSessionTopicId',
  INVALID_REGULAR_EXPRESSION: 'InvalidRegularE',
}

/** What Java's clients say if the broker sends no message. */
const SENTENCES: Partial<Record<ErrorName, string>> = {
  UNKNOWN_SERVER_ERROR: 'The server experienced an unexpected error when processing the request.',
  OFFSET_OUT_OF_RANGE: 'The requested offset is not within the range of offsets maintained by the server.',
  UNKNOWN_TOPIC_OR_PARTITION: 'This server does not host this topic-partition.',
  LEADER_NOT_AVAILABLE:
    'There is no leader for this topic-partition as we are in the middle of a leadership election.',
  MESSAGE_TOO_LARGE:
    'The request included a message larger than the max message size the server will accept.',
  INVALID_TOPIC_EXCEPTION: 'The request attempted to perform an operation on an invalid topic.',
  RECORD_LIST_TOO_LARGE:
    'The request included message batch larger than the configured segment size on the server.',
  NOT_ENOUGH_REPLICAS: 'Messages are rejected since there are fewer in-sync replicas than required.',
  INVALID_GROUP_ID: 'The group id is invalid.',
  UNKNOWN_MEMBER_ID: 'The coordinator is not aware of this member.',
  TOPIC_AUTHORIZATION_FAILED: 'Topic authorization failed.',
  GROUP_AUTHORIZATION_FAILED: 'Group authorization failed.',
  CLUSTER_AUTHORIZATION_FAILED: 'Cluster authorization failed.',
  POLICY_VIOLATION: 'Request parameters do not satisfy the configured policy.',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'Transactional Id authorization failed.',
  SECURITY_DISABLED: 'Security features are disabled.',
  KAFKA_STORAGE_ERROR: 'Disk error when trying to access log file on the disk.',
  LOG_DIR_NOT_FOUND: 'The user-specified log directory is not found in the broker config.',
  DELEGATION_TOKEN_AUTH_DISABLED: 'Delegation Token feature is not enabled.',
  DELEGATION_TOKEN_NOT_FOUND: 'Delegation Token is not found on server.',
  DELEGATION_TOKEN_OWNER_MISMATCH: 'Specified Principal is not valid Owner/Renewer.',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED:
    'Delegation Token requests are not allowed on PLAINTEXT/1-way SSL channels and on delegation token authenticated channels.',
  DELEGATION_TOKEN_EXPIRED: 'Delegation Token is expired.',
  NON_EMPTY_GROUP: 'The group is not empty.',
  GROUP_ID_NOT_FOUND: 'The group id does not exist.',
  TOPIC_DELETION_DISABLED: 'Topic deletion is disabled.',
  PREFERRED_LEADER_NOT_AVAILABLE: 'The preferred leader was not available.',
  ELIGIBLE_LEADERS_NOT_AVAILABLE: 'Eligible topic partition leaders are not available.',
  NO_REASSIGNMENT_IN_PROGRESS: 'No partition reassignment is in progress.',
  GROUP_SUBSCRIBED_TO_TOPIC:
    'Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.',
  PRODUCER_FENCED: 'There is a newer producer with the same transactionalId which fences the current one.',
  RESOURCE_NOT_FOUND: 'A request illegally referred to a resource that does not exist.',
  UNKNOWN_TOPIC_ID: 'This server does not host this topic ID.',
  TRANSACTIONAL_ID_NOT_FOUND: 'The transactionalId could not be found.',
}

/** The message of the exception that Kafka's tool would have. */
export function messageOf(error: unknown): string {
  if (!(error instanceof KafkaError)) return error instanceof Error ? error.message : String(error)
  return error.detail ?? SENTENCES[error.error] ?? `The broker answered ${error.error}.`
}

/** The exception as Java prints it: its class, a colon, and its message. */
export function exceptionOf(error: unknown): string {
  return `${javaClassOf(error)}: ${messageOf(error)}`
}

export function javaClassOf(error: unknown): string {
  if (error instanceof ToolError) return error.javaClass
  if (error instanceof UsageError) return 'joptsimple.OptionArgumentConversionException'
  if (error instanceof TlsError) return 'org.apache.kafka.common.errors.SslAuthenticationException'
  if (error instanceof Error && error.name === 'ConfigError')
    return 'org.apache.kafka.common.config.ConfigException'
  if (!(error instanceof KafkaError)) return 'org.apache.kafka.common.KafkaException'
  if (error.error === 'INVALID_RECORD') return 'org.apache.kafka.common.InvalidRecordException'
  const words = error.error.replace(/_EXCEPTION$/, '').replace(/(AUTHORIZATION|AUTHENTICATION)_FAILED$/, '$1')
  const name = words.replaceAll(
    /([A-Z])([A-Z]*)_?/g,
    (_, first: string, rest: string) => first + rest.toLowerCase(),
  )
  return `org.apache.kafka.common.errors.${CLASSES[error.error] ?? name}Exception`
}

/** The message, and a line with the advice if the error has one. */
export function messageWithAdvice(error: unknown): string {
  const advice = error instanceof ToolError ? error.advice : undefined
  return advice === undefined ? messageOf(error) : `${messageOf(error)}\n${advice}`
}

/** The message of the exception that Kafka's tool catches when it waits for a call. It has the class of a broker's error. */
export function callFailureOf(error: unknown): string {
  const isFromCall =
    error instanceof KafkaError || (error instanceof ToolError && error.javaClass.startsWith('java.nio'))
  return isFromCall ? exceptionOf(error) : messageWithAdvice(error)
}
