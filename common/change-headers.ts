/** The headers by which the Postgres source tells `captured()` what Debezium's events cannot say. */

/** The topic has had this row before. It was read again because of a migration. */
export const REPEATED = '__brokerkit.repeated'
/** The event has a placeholder. The row's delete, or a snapshot, follows. */
export const SUPERSEDED = '__brokerkit.superseded'
