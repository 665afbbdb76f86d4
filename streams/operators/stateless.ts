/** The steps of a stream that look at one record at a time. */
import { shown } from '../serdes.ts'
import type { StreamRecord } from '../topology/plan.ts'
import { type Mapper, type Operator, recordOf, withValue } from './flow.ts'
import { checkResult } from './user-functions.ts'

export function filter(test: Mapper): Operator {
  return ({ forward }) =>
    (record) => {
      if (test(record.value, record.key)) forward(record)
    }
}

export function peek(look: Mapper): Operator {
  return ({ forward }) =>
    (record) => {
      look(record.value, record.key)
      forward(record)
    }
}

export function mapValues(to: Mapper): Operator {
  return ({ forward }) =>
    (record) =>
      forward(withValue(record, to(record.value, record.key)))
}

export function selectKey(to: Mapper): Operator {
  return ({ forward }) =>
    ({ key, value, timestamp, headers }) =>
      forward(recordOf(to(value, key), value, timestamp, headers))
}

export function map(to: Mapper): Operator {
  return ({ forward }) =>
    (record) =>
      forward(withPair('map', record, to(record.value, record.key)))
}

export function flatMapValues(to: Mapper): Operator {
  return ({ forward }) =>
    (record) => {
      for (const value of listOf('flatMapValues', to(record.value, record.key)))
        forward(withValue(record, checkResult('flatMapValues', value)))
    }
}

export function flatMap(to: Mapper): Operator {
  return ({ forward }) =>
    (record) => {
      for (const pair of listOf('flatMap', to(record.value, record.key)))
        forward(withPair('flatMap', record, pair))
    }
}

export function branch(branches: readonly { readonly child: string; readonly test: Mapper }[]): Operator {
  return ({ forward }) =>
    (record) => {
      const chosen = branches.find(({ test }) => test(record.value, record.key))
      if (chosen !== undefined) forward(record, chosen.child)
    }
}

function withPair(method: string, { timestamp, headers }: StreamRecord, pair: unknown): StreamRecord {
  const { key, value } = Object(checkResult(method, pair)) as Partial<StreamRecord>
  if (key === undefined || value === undefined)
    throw new TypeError(
      `The function of ${method}() must return { key, value }, but returned ${shown(pair)}.`,
    )
  return recordOf(checkResult(method, key), checkResult(method, value), timestamp, headers)
}

/** A string and a Buffer are iterable too, but their letters and bytes are seldom meant. */
function listOf(method: string, list: unknown): Iterable<unknown> {
  if (typeof list === 'object' && list !== null && Symbol.iterator in list && !ArrayBuffer.isView(list))
    return list as Iterable<unknown>
  throw new TypeError(
    `The function of ${method}() must return a list, such as [] or [one], but returned ${shown(list)}.`,
  )
}
