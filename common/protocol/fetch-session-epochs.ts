/** The ids and epochs of fetch sessions (KIP-227), for both clients and brokers. */

/** The session id that stands for no session. */
export const NO_SESSION = 0
/**
 * Epoch of a request that names every partition and starts a new session. If the request names a session, the new one
 * replaces it.
 */
export const FULL = 0
/** Epoch of a request that names every partition and starts no session. */
export const FULL_WITHOUT_SESSION = -1

const MAX_INT32 = 2 ** 31 - 1

/** Returns the epoch of the next request in a session. */
export function epochAfter(epoch: number): number {
  return epoch === MAX_INT32 ? 1 : epoch + 1
}
