/**
 * Keeps the event loop turning while the kernel slows writes down for a busy disk. The writes of many logs would add up
 * to a turn of seconds, and the other brokers would take this one for dead. All logs of a process share this state, as
 * they share the event loop.
 */
const REST_AFTER_MS = 100

/** The time in writes since the last rest. */
let spentMs = 0

/** Whether writes must wait for the next turn. */
export function writesRest(): boolean {
  return spentMs >= REST_AFTER_MS
}

/** Call this after a write that began while writes did not rest. */
export function countWrite(tookMs: number): void {
  spentMs += tookMs
  if (writesRest()) setImmediate(() => (spentMs = 0))
}
