/** For a sink that may have missed records. */
export const REFILL_COPY =
  'To get missed inserts and updates, let the source read the table again (POST /connectors/SOURCE/snapshot?table=SCHEMA.TABLE). Only if deletes were missed too, empty the copy first, which loses all rows that the source no longer has.'
