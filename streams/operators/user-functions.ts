/** Guards around the functions that users give to steps. A promise, a forgotten `return` or a sum of joined digits must not become a record. */
import { types } from 'node:util'

import type { Fields } from '../change-events.ts'
import { StreamsError } from '../errors.ts'
import { shown } from '../serdes.ts'

export type UserFunction = (...values: unknown[]) => unknown

const USE_MAP_ASYNC = 'This step cannot wait. Do the waiting in mapAsync().'

export function checkFunction(method: string, given: unknown): UserFunction {
  if (typeof given !== 'function')
    throw new TypeError(`${method}() needs a function, but got ${shown(given)}.`)
  return given as UserFunction
}

function checkSynchronous(method: string, given: unknown): UserFunction {
  if (types.isAsyncFunction(given)) throw new TypeError(`${method}() got an async function. ${USE_MAP_ASYNC}`)
  return checkFunction(method, given)
}

/** A promise is a fault of the program and not of one record, so `onError` does not skip it. */
function refusePromise(method: string, result: unknown): unknown {
  if (
    typeof result !== 'object' ||
    result === null ||
    !('then' in result) ||
    typeof result.then !== 'function'
  )
    return result
  // An unhandled rejection would end the process before the message appears.
  if (types.isPromise(result)) result.catch(() => {})
  throw new StreamsError(`The function of ${method}() returned a promise. ${USE_MAP_ASYNC}`)
}

export function checkResult(method: string, result: unknown): unknown {
  if (result === undefined)
    throw new TypeError(`The function of ${method}() returned undefined. Return a value, or null for none.`)
  return refusePromise(method, result)
}

/** For a test or an action, which may return undefined. */
export function synchronous(method: string, given: unknown, self?: unknown): UserFunction {
  const call = checkSynchronous(method, given)
  return (...values) => refusePromise(method, call.apply(self, values))
}

/** For a function that must return a key or a value. */
export function returning(method: string, given: unknown): UserFunction {
  const call = checkSynchronous(method, given)
  return (...values) => checkResult(method, call(...values))
}

const DIGITS = /^-?\d+(\.\d+)?$/

/**
 * Stops an aggregation before it stores a sum such as 10 + '5.00', which is '105.00'. A decimal is such a string, and a migration can turn
 * a column of integers into decimals. It checks the sum, or the sum's fields.
 */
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
