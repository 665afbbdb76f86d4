import { decompress } from '../../../../common/protocol/compression.ts'

/** Decodes blocks, given in hexadecimal, in the framing of the Java client. */
function decode(...blocks: readonly string[]): string {
  const sized = blocks.map((block) => `${(block.length / 2).toString(16).padStart(8, '0')}${block}`)
  const framed = Buffer.from(`82534e41505059000000000100000001${sized.join('')}`, 'hex')
  return decompress('snappy', framed, 10_000).toString()
}

const LETTER_A = '010061'

test('joins any number of blocks, empty ones too', () => {
  expect(decode()).toBe('')
  expect(decode('00', ...Array.from({ length: 3000 }, () => LETTER_A), '00')).toBe('a'.repeat(3000))
})

test('a block may copy from itself, but not from the block before it', () => {
  expect(decode(LETTER_A, '0500620101')).toBe('abbbbb')
  expect(() => decode(LETTER_A, '0500620102')).toThrow('refers to 2 bytes before its byte 1')
})

test('a block may not take the room of the next one', () => {
  expect(() => decode('01046161', '020061')).toThrow('expands to more than the 1 bytes')
})
