/** The values that the perf test sends. A value never changes, so the producer may hold it. */
import { existsSync } from 'node:fs'
import path from 'node:path'

import { ToolError } from '../../failures.ts'
import { readText } from '../../files.ts'
import { delimiterOf } from '../../produce.ts'

/** Returns the value of the record with this number. */
export type Payloads = (index: number) => Buffer

/** More than any batch holds, so that no codec finds a repetition that Kafka's tool would not have. */
const STOCK_BYTES = 4 * 1024 * 1024
const [LETTER_A, LETTERS] = [0x41, 26]

/** Random capital letters. They are drawn once, so that the test measures the producer and not the drawing. */
export function randomLetters(recordBytes: number, recordCount: number): Payloads {
  const count = Math.min(recordCount, Math.ceil(STOCK_BYTES / recordBytes))
  const stock = Buffer.allocUnsafeSlow(count * recordBytes)
  for (let at = 0; at < stock.length; at++) stock[at] = LETTER_A + Math.random() * LETTERS
  return (index) => {
    const start = (index % count) * recordBytes
    return stock.subarray(start, start + recordBytes)
  }
}

export const risingNumbers: Payloads = (index) => Buffer.from(String(index))

/** A random piece of the file for each record. `say` gets the lines for stdout. */
export async function piecesOf(
  file: string,
  delimiter: string | undefined,
  say: (line: string) => void,
): Promise<Payloads> {
  say(`Reading payloads from: ${path.resolve(file)}`)
  const text = existsSync(file) ? await readText(file) : ''
  const isLineEnd = delimiter === undefined || delimiter === String.raw`\n`
  const pieces = text.split(isLineEnd ? /\r?\n/ : delimiterOf(delimiter, '--payload-delimiter'))
  if (pieces.at(-1) === '') pieces.pop()
  if (pieces[0] === '') pieces.shift()
  if (pieces.length === 0) throw new ToolError('File does not exist or empty file provided.')
  say(`Number of records read: ${pieces.length}`)
  const values = pieces.map((piece) => Buffer.from(piece))
  return () => values[Math.floor(Math.random() * values.length)]!
}
