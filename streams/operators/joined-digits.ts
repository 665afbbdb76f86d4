/** In JavaScript, 10 + '5.00' is '105.00'. A decimal is such a string, and a migration can turn a column of integers into decimals. */
import { StreamsError } from '../errors.ts'
import type { UserFunction } from './user-functions.ts'

type Fields = Readonly<Record<string, unknown>>

const DIGITS = /^-?\d+(\.\d+)?$/

/** Stops an aggregation before it stores such a sum. It looks at the sum, or at its fields. */
export function withoutJoinedDigits(method: string, add: UserFunction): UserFunction {
  function check(before: unknown, after: unknown, value: unknown): void {
    if (typeof after !== 'string' || (typeof before !== 'number' && typeof before !== 'bigint')) return
    for (const [name, digits] of Object.entries(isFields(value) ? value : { '': value }))
      if (
        typeof digits === 'string' &&
        DIGITS.test(digits) &&
        (after === `${before}${digits}` || after === `${digits}${before}`)
      )
        throw new StreamsError(
          `The function of ${method}() has joined a number and a string of digits${name && `, the field ${name},`} instead of adding them. Decimals are strings. Convert it, as with Number(), and start again. This sum is not stored, so it needs no reset.`,
        )
  }
  return (...values) => {
    const [sum, value] = values
    // The function may change the sum in place.
    const fields = isFields(sum) ? { ...sum } : undefined
    const result = add(...values)
    check(sum, result, value)
    if (fields && isFields(result)) for (const name in fields) check(fields[name], result[name], value)
    return result
  }
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value)
}
