import { decodeText, encodeTextLike } from '../../../common/runtime/text-file.ts'

const TEXT = 'log.dirs=/données\r\nnode.id=1\n'
const MARKED = `\uFEFF${TEXT}`

/** One text in the encodings that editors use. */
const SAVED: readonly (readonly [string, Buffer])[] = [
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a byte order mark', Buffer.from(MARKED)],
  ['UTF-16, little end first', Buffer.from(MARKED, 'utf16le')],
  ['UTF-16, big end first', Buffer.from(MARKED, 'utf16le').swap16()],
  ['UTF-16 without a byte order mark', Buffer.from(TEXT, 'utf16le')],
]

describe('a text file', () => {
  test.each(SAVED)('in %s is decoded, and keeps its encoding when it is changed', (_, bytes) => {
    expect(decodeText(bytes)).toBe(TEXT)
    expect(encodeTextLike(bytes, TEXT)).toEqual(bytes)
  })

  test('in Latin-1 is decoded like in Java', () => {
    expect(decodeText(Buffer.from(TEXT, 'latin1'))).toBe(TEXT)
  })

  test('may end its lines with carriage returns alone', () => {
    expect(decodeText(Buffer.from('a=1\rb=2\r'))).toBe('a=1\nb=2\n')
  })

  test('may be empty', () => {
    expect(decodeText(Buffer.alloc(0))).toBe('')
    expect(encodeTextLike(Buffer.alloc(0), 'a')).toEqual(Buffer.from('a'))
  })
})
