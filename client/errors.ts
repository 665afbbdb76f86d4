/** Every failure of the client is a KafkaError. Its `retriable` says whether another try may help. */
import { errorName, KafkaError } from '../common/protocol/errors.ts'

/** The part of a response, or of one of its entries, that reports an error. */
export interface Outcome {
  readonly errorCode: number
  readonly errorMessage?: string | null
}

/** Returns the error that a broker reports, or undefined for a success. */
export function errorOf({ errorCode, errorMessage }: Outcome): KafkaError | undefined {
  return errorCode === 0 ? undefined : new KafkaError(errorName(errorCode), errorMessage || undefined)
}

/** Returns `outcome` if it is a success, and throws its error otherwise. */
export function checked<T extends Outcome>(outcome: T): T {
  const error = errorOf(outcome)
  if (error !== undefined) throw error
  return outcome
}

/** The TLS handshake failed for a reason that stays, such as a certificate of another authority. */
export class TlsError extends KafkaError {
  constructor(detail: string) {
    super('NETWORK_EXCEPTION', detail)
  }

  override get retriable(): boolean {
    return false
  }
}

/** The application closed the client while a call was under way. */
export class ClosedError extends KafkaError {
  constructor() {
    super('NETWORK_EXCEPTION', 'the client is closed')
  }

  override get retriable(): boolean {
    return false
  }
}

/** Returns the results of a call about several things, or throws the first error among them. */
export function allChecked<Result extends { readonly error?: KafkaError | undefined }>(
  results: Result[],
): Result[] {
  for (const { error } of results) if (error !== undefined) throw error
  return results
}
