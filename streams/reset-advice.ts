/** What the application and the reset tool say when state must be computed again. */

/** If it is among the causes of a failure, the runtime adds the command for the reset to the message. */
export class ResetNeeded extends Error {}

export function needsReset(error: unknown): boolean {
  return error instanceof ResetNeeded || (error instanceof Error && error.cause instanceof ResetNeeded)
}

/** How a captured topic becomes equal to its table again. */
export function refillAdvice(table = 'SCHEMA.TABLE'): string {
  return `To fill the topic again, empty the copies, and call POST /connectors/NAME/snapshot?table=${table}&emptied=true on a Connect worker.`
}
