/** The result of each verb of `npm run provision`, on hosts and on this machine. */

export interface Outcome {
  readonly exitCode: ExitCode
  /** Text for people, without a newline at its end. Empty if the progress lines have said everything. */
  readonly text: string
  /** For `--json`: one object, which is printed on one line. Null if the verb has already printed everything. */
  readonly json: object | null
  /** A service has failed on some node. The command ends with what `doctor` finds. */
  readonly hasNodeFailure?: boolean
}

export const EXIT_CODES = {
  done: 0,
  /** Something failed. Standard error says what. */
  failed: 1,
  /** `plan` would change something. No other verb uses this code, so scripts can rely on it. */
  changes: 2,
  /** Something is wrong (status, doctor, self-test, alert-test, a local apply or start), or was not done on every host (backup). */
  unwell: 3,
  /** The command line is wrong, and nothing was done (EX_USAGE of sysexits.h). */
  usage: 64,
  /** Ctrl+C or SIGTERM ended the command. Standard error says what was done. */
  interrupted: 130,
} as const

export type ExitCode = (typeof EXIT_CODES)[keyof typeof EXIT_CODES]

/** The operator ended the command. The message says what was done until then. */
export class InterruptedError extends Error {
  override name = 'InterruptedError'
}

/** Also true if another error has this one as its cause. */
export function isInterruption(error: unknown): boolean {
  return error instanceof InterruptedError || (error instanceof Error && isInterruption(error.cause))
}
