/** How far a rebuilt or restored cluster goes beyond the numbers that it has found. */

/**
 * Added to the latest epoch that was found. An epoch without records leaves no trace in a log, and each restart of a broker may
 * start one. Clients that have seen a later epoch would reject an earlier one.
 */
export const EPOCH_MARGIN = 1_000_000
/** Allows for producer ids that were handed out after the snapshot was taken. */
export const PRODUCER_ID_MARGIN = 1_000_000
