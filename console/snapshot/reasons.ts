/** Says in a sentence why a part of the snapshot is missing. */
import { errorName, KafkaError } from '../../common/protocol/errors.ts'

export function reasonOf(error: Error): string {
  if (!(error instanceof KafkaError)) return error.message
  return error.detail ?? reasonOfCode(error.code)
}

const REASONS: Readonly<Record<string, string>> = {
  LEADER_NOT_AVAILABLE: 'The partition has no leader.',
  LISTENER_NOT_FOUND: 'The leader lacks the listener that the console uses.',
  NOT_LEADER_OR_FOLLOWER: 'The partition is getting a new leader.',
  OFFSET_NOT_AVAILABLE: 'The new leader does not know the end of the partition yet.',
  KAFKA_STORAGE_ERROR: 'The log directory is offline.',
  NOT_COORDINATOR: 'The group is getting a new coordinator.',
  COORDINATOR_NOT_AVAILABLE: 'The group has no coordinator.',
  COORDINATOR_LOAD_IN_PROGRESS: 'The coordinator is still loading its groups.',
  GROUP_AUTHORIZATION_FAILED: "The console's user lacks the Describe permission on this group.",
  TOPIC_AUTHORIZATION_FAILED: "The console's user lacks the Describe permission on this topic.",
}

export function reasonOfCode(code: number): string {
  const name = errorName(code)
  return REASONS[name] ?? `The broker answered ${name}.`
}

/** What a cluster does not show to the console, a sentence for each subject. */
export class Limits {
  readonly #sentences = new Map<string, string>()

  get all(): string[] {
    return [...this.#sentences.values()].sort()
  }

  set(subject: string, sentence: string | undefined): void {
    if (sentence === undefined) this.#sentences.delete(subject)
    else this.#sentences.set(subject, sentence)
  }

  /**
   * Runs `read`, and returns its error if it has one. If the cluster refuses, that is a limit until `read` succeeds.
   * `subject` is a plural, such as "Disks". `right` is what the request needs.
   */
  async trying(subject: string, right: string, read: () => Promise<void>): Promise<KafkaError | undefined> {
    try {
      await read()
      this.#sentences.delete(subject)
      return undefined
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      if (error.error === 'UNSUPPORTED_VERSION')
        this.set(subject, `${subject} are not shown, because this Kafka does not report them.`)
      else if (isRefusal(error))
        this.set(
          subject,
          `${subject} are not shown, because the console's user lacks the permission ${right}.`,
        )
      return error
    }
  }
}

export function isRefusal({ error }: KafkaError): boolean {
  return error === 'UNSUPPORTED_VERSION' || error.endsWith('_AUTHORIZATION_FAILED')
}
