/** How the values of a Postgres type appear in events. */
import type { Schema, Value } from '../../../plugin/data.ts'

export interface Form {
  readonly schema: Schema
  /** Takes Postgres' text. Throws if the schema cannot hold the value. */
  readonly read: (text: string) => Value
  /** Stands for a NOT NULL column that the old row of a change lacks. */
  readonly zero: Value
  /** Stands for a default that a function computes. Default: `zero`. */
  readonly computed?: Value
  /** Stands for a large value that an update did not change. */
  readonly unavailable?: Value | undefined
}

export function form(schema: Schema, read: Form['read'], zeroText = '0'): Form {
  return { schema, read, zero: read(zeroText) }
}

/** An int64 is a bigint only beyond 2^53. */
export function int64Of(exact: string | bigint): number | bigint {
  const near = Number(exact)
  if (Number.isSafeInteger(near)) return near
  if (BigInt.asIntN(64, BigInt(exact)) === BigInt(exact)) return BigInt(exact)
  throw new Error('It needs more than 64 bits.')
}
