/**
 * Turns the bytes of a file into text. It reads UTF-8, and UTF-16 with a byte order mark, which Windows PowerShell writes.
 * Other bytes do no harm in a comment. In a value they are refused, so no value is passed on altered.
 */
import { readFileSync, statSync } from 'node:fs'
import { inspect } from 'node:util'

import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js'

import { shellWord } from './words.ts'

/** The message names the file, the line and the fix. It never has the value, which may be a secret. */
export class EncodingError extends Error {
  override readonly name = 'EncodingError'
}

/** Returns all that counts in a text, in any shape. So the parser of a format can say what a comment is. */
export type ValuesOf = (text: string) => unknown

export const pemBlocks: ValuesOf = (text) => text.match(/-----BEGIN .*?-----END /gs)
/** For lists of keys. The words after an SSH key are a comment too. */
export const withoutHashComments: ValuesOf = (text) =>
  text.replaceAll(/(^|\s)[#;].*|(\sAAAA\S+)[ \t].*/gm, '$1$2')
/** For JavaScript, Protobuf and JSON. */
export const withoutSlashComments: ValuesOf = (text) =>
  text.replaceAll(/((["'`])(?:\\.|(?!\2)[^\\])*\2|\\.)|\/\/[^\n]*|\/\*.*?\*\//gs, '$1')

/** Throws the errors of the file system, and those of `decodeText`. */
export function readText(file: string, valuesOf?: ValuesOf): string {
  return decodeText(readFileSync(file), file, valuesOf)
}

/** Throws an EncodingError that names `source`. Without `valuesOf`, the format has no comments. */
export function decodeText(bytes: Uint8Array, source: string, valuesOf: ValuesOf = String): string {
  const text = lossyText(bytes)
  // UTF-16 without a mark is often valid UTF-8, but no line of a text begins with a zero.
  if (/^.?\0|\n\0/s.test(text)) {
    const line = text.slice(0, text.indexOf('\0')).split('\n').length
    const fix = fixOf(source, unmarkedUtf16(bytes), 'UTF-16 without a byte order mark')
    throw new EncodingError(`Line ${line} of ${source} has zero bytes, so it is not UTF-8. ${fix}`)
  }
  const line = text.includes('\uFFFD') ? lineOfLoss(bytes, valuesOf) : undefined
  if (line === undefined) return text
  // iconv would garble the letters that are in UTF-8 already.
  const isMixed = getBOMEncoding(bytes) !== null || /[^\p{ASCII}\uFFFD]/u.test(marked(bytes))
  const fix = isMixed
    ? 'Type that line again, and save it as UTF-8.'
    : fixOf(source, 'WINDOWS-1252', 'Latin-1')
  throw new EncodingError(`Line ${line} of ${source} is not UTF-8. ${fix}`)
}

/** Has U+FFFD for what cannot be decoded. Only for a text that is searched or compared, and never passed on. */
export function lossyText(bytes: Uint8Array): string {
  // YAML parsers and OpenSSL do not know that a single carriage return ends a line.
  return legacyHookDecode(bytes).replaceAll(/\r(?!\n)/g, '\n')
}

/** The first line in which a value has bytes that cannot be decoded. */
export function lineOfLoss(bytes: Uint8Array, valuesOf: ValuesOf = String): number | undefined {
  const numbered = marked(bytes)
    .split('\n')
    .map((line, index) => line.replaceAll('\uFFFD', `\uFFFD${index + 1}\uFFFD`))
  const whole = { depth: null, maxArrayLength: null, maxStringLength: null }
  const line = /\uFFFD(\d+)\uFFFD/.exec(inspect(valuesOf(numbered.join('\n')), whole))?.[1]
  return line === undefined ? undefined : Number(line)
}

/** Has U+FFFD only for what cannot be decoded. A real one, EF BF BD or FFFD, becomes U+FFFC, and valid bytes stay valid. */
function marked(bytes: Uint8Array): string {
  return lossyText(bytes.map((byte) => (byte === 0xbd || byte === 0xfd ? byte - 1 : byte)))
}

/** Only for messages: nothing is decoded by this guess. */
export function unmarkedUtf16(bytes: Uint8Array): 'UTF-16LE' | 'UTF-16BE' | undefined {
  const zeros = Array.from(bytes.subarray(0, 4), (byte) => (byte === 0 ? '0' : 'x')).join('')
  return ({ x0x0: 'UTF-16LE', '0x0x': 'UTF-16BE' } as const)[zeros]
}

/** The command keeps the file's permissions, and replaces it only if all of it was converted. */
function fixOf(source: string, encoding: string | undefined, title: string): string {
  if (encoding === undefined || process.platform === 'win32' || !isFile(source)) return 'Save it as UTF-8.'
  return (
    `Save it as UTF-8. If it is in ${title}, type:\n  f=${shellWord(source)}; ` +
    `cp -p "$f" "$f.utf8" && iconv -f ${encoding} -t UTF-8 "$f" > "$f.utf8" && mv "$f.utf8" "$f"`
  )
}

function isFile(source: string): boolean {
  return statSync(source, { throwIfNoEntry: false })?.isFile() ?? false
}
