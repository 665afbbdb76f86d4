/** Decides whether a record is a hit. It compares bytes, so a record that is no text can match too. */
import type { RecordCursor } from '../../../common/protocol/record-cursor.ts'
import type { Query } from '../../api/messages.ts'
import { Refusal } from '../../http/handler.ts'
import { bufferOf } from '../bytes.ts'

export type Matcher = (record: RecordCursor, timestamp: number) => boolean

/** The cheap conditions come first. */
export async function matcherOf({ fromMs, toMs, key, header, text, expression }: Query): Promise<Matcher> {
  const conditions: Matcher[] = []
  if (fromMs !== undefined) conditions.push((_, timestamp) => timestamp >= fromMs)
  if (toMs !== undefined) conditions.push((_, timestamp) => timestamp <= toMs)
  if (key !== undefined) conditions.push(hasKey(bufferOf(key, 'The key')))
  if (header !== undefined) conditions.push(hasHeader(header))
  if (text) {
    const part = Buffer.from(text)
    conditions.push(anywhere((bytes) => bytes.includes(part)))
  }
  if (expression) {
    const compiled = await compile(expression)
    conditions.push(anywhere((bytes) => compiled.test(bytes.toString())))
  }
  return (record, timestamp) => conditions.every((holds) => holds(record, timestamp))
}

function hasKey(key: Buffer): Matcher {
  return ({ hasKey, bytes, keyStart, keyEnd }) =>
    hasKey && keyEnd - keyStart === key.length && key.compare(bytes, keyStart, keyEnd) === 0
}

function hasHeader(header: NonNullable<Query['header']>): Matcher {
  const name = Buffer.from(header.name)
  const wanted = header.value === undefined ? undefined : Buffer.from(header.value)
  return (record) =>
    record.headerCount > 0 &&
    record
      .headers()
      .some(({ key, value }) => key.equals(name) && (wanted === undefined || value?.equals(wanted)))
}

function anywhere(isIn: (bytes: Buffer) => boolean): Matcher {
  const test = (bytes: Buffer | undefined): boolean => bytes !== undefined && isIn(bytes)
  return (record) =>
    test(record.value) ||
    test(record.key) ||
    (record.headerCount > 0 && record.headers().some(({ key, value }) => test(key) || test(value)))
}

/** RE2 takes linear time, whatever the expression. Its own messages quote the expression, which must stay out of the audit log. */
async function compile(expression: string): Promise<{ test(text: string): boolean }> {
  const { RE2JS, RE2JSSyntaxException } = await import('re2js')
  try {
    return RE2JS.compile(expression)
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error
    throw new Refusal(
      'invalid',
      `The expression is invalid: ${error.getDescription()}. Write it in the syntax of RE2, which has no look-around and no back references.`,
    )
  }
}
