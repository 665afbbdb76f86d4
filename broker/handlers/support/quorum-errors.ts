/** The deadline and the errors of changes that need the metadata quorum. */
import { StoreFullError, StoreUnavailableError } from '../../metadata/store.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Clock } from '../../../common/runtime/clock.ts'

/** The time until which a client waits for its response. */
export class Deadline {
  readonly #clock: Clock
  readonly #atMs: number

  /** Throws REQUEST_TIMED_OUT if the client does not wait at all. */
  constructor(clock: Clock, timeoutMs: number) {
    if (timeoutMs <= 0)
      throw new KafkaError('REQUEST_TIMED_OUT', `a timeout of ${timeoutMs} ms leaves no time`)
    this.#clock = clock
    this.#atMs = clock.monotonicMs() + timeoutMs
  }

  get leftMs(): number {
    return Math.max(this.#atMs - this.#clock.monotonicMs(), 0)
  }

  /**
   * Settles like `change`, or rejects with REQUEST_TIMED_OUT at the deadline. The change may still happen after that.
   */
  async race<T>(change: Promise<T>): Promise<T> {
    let cancel = (): void => {}
    const late = new Promise<never>((_, reject) => {
      cancel = this.#clock.after(this.leftMs, () =>
        reject(
          new KafkaError('REQUEST_TIMED_OUT', 'the change was not made in time; it may still take effect'),
        ),
      )
    })
    try {
      return await Promise.race([change, late])
    } finally {
      cancel()
    }
  }
}

/**
 * Runs `change`, and turns errors of the quorum into errors for clients. If the quorum does not respond, clients get
 * REQUEST_TIMED_OUT and try again. If the quorum is full, they get POLICY_VIOLATION. They show this error at once,
 * because only an operator can help.
 */
export async function quorumErrors<T>(change: () => Promise<T>, deadline?: Deadline): Promise<T> {
  try {
    return await (deadline === undefined ? change() : deadline.race(change()))
  } catch (error) {
    throw forClients(error)
  }
}

/** The error fields for one change of a request. `error` is undefined if the change was made. Throws unexpected errors. */
export function outcomeOf(error: unknown): { errorCode: number; errorMessage: string | null } {
  if (error === undefined) return { errorCode: 0, errorMessage: null }
  const known = forClients(error)
  if (!(known instanceof KafkaError)) throw known
  return { errorCode: known.code, errorMessage: known.text }
}

function forClients(error: unknown): unknown {
  if (error instanceof StoreFullError) return new KafkaError('POLICY_VIOLATION', error.message)
  if (!(error instanceof StoreUnavailableError)) return error
  return new KafkaError('REQUEST_TIMED_OUT', `the metadata quorum did not answer: ${error.message}`)
}
