/**
 * An Avro value that is read in the shape of a narrower schema lacks a part of its record. It gets a mark, so that no program writes
 * it again by mistake. The mark is an enumerable symbol: `{ ...order, city }` keeps it, and JSON does not show it.
 * Streams carries it through the JSON of its own topics and stores, as `true`.
 */
import { DROPPED } from '../../common/serde-schemas.ts'
import { SchemaError } from '../formats/format.ts'

export const IF_MEANT = 'If you mean it, give the serde its schema also as the option reader.'

/** `what` follows "lacks". */
export function markDropped(value: unknown, what: string): void {
  if (typeof value === 'object' && value !== null) Object.assign(value, { [DROPPED]: what })
}

/** `isMeant`: the writing serde has the option `reader`. */
export function checkWhole(value: unknown, isMeant: boolean): void {
  const what = (value as { [DROPPED]?: string | true } | null | undefined)?.[DROPPED]
  if (what === true && !isMeant)
    throw new SchemaError(
      "The value has passed a store or a repartition topic, after it was read by a serde whose schema lacked fields or symbols of its record. So writing it would lose them. Extend that serde's schema, and reset the application, which deletes its state. If you mean it, give the writing serde its schema also as the option reader.",
    )
  if (typeof what === 'string')
    throw new SchemaError(
      `The value was read by a serde whose schema lacks ${what}, so writing it would lose that. Extend that serde's schema. ${IF_MEANT}`,
    )
}
