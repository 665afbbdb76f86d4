/**
 * Reads and writes text files as people save them: in UTF-8 or UTF-16 (which Windows PowerShell writes), with or
 * without a byte order mark, and with any line ends. If a file is neither, it is read as Latin-1, the encoding in
 * which Java reads properties files.
 */

const BYTE_ORDER_MARK = '\uFEFF'

/** Returns the text of a file, without its byte order mark. */
export function decodeText(bytes: Uint8Array): string {
  // A single carriage return also ends a line, but YAML parsers and OpenSSL do not know that. Replacing it keeps
  // every position in the text.
  return decoded(bytes, encodingOf(bytes)).replaceAll(/\r(?!\n)/g, '\n')
}

/**
 * Encodes a new text for the file whose present content is `before`: in its encoding, and with a byte order mark if
 * it has one.
 */
export function encodeTextLike(before: Uint8Array, text: string): Buffer {
  const encoding = encodingOf(before)
  const bytes = Buffer.from(
    `${hasMark(before, encoding) ? BYTE_ORDER_MARK : ''}${text}`,
    encoding === 'utf-8' ? 'utf8' : 'utf16le',
  )
  return encoding === 'utf-16be' ? bytes.swap16() : bytes
}

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** Without a byte order mark, the first character decides. It is ASCII, so in UTF-16 one of its two bytes is 0. */
function encodingOf([first, second]: Uint8Array): Encoding {
  if (first === undefined || second === undefined) return 'utf-8'
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return 'utf-8'
}

function hasMark(bytes: Uint8Array, encoding: Encoding): boolean {
  return new TextDecoder(encoding, { ignoreBOM: true })
    .decode(bytes.subarray(0, 4))
    .startsWith(BYTE_ORDER_MARK)
}

function decoded(bytes: Uint8Array, encoding: Encoding): string {
  try {
    return new TextDecoder(encoding, { fatal: encoding === 'utf-8' }).decode(bytes)
  } catch {
    return Buffer.from(bytes).toString('latin1')
  }
}
