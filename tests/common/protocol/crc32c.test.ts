/** The guest of provision/steps/encryption.test.ts runs a whole broker on a processor without the instruction. */
import { allowsCrcInstruction, crc32c, crc32cByTables } from '../../../common/protocol/crc32c.ts'

test('tables give the checksum of RFC 3720, and the same as the processor for each length and start', () => {
  const byTables = crc32cByTables()
  expect(byTables(Buffer.alloc(32))).toBe(0x8a91_36aa)
  const bytes = Buffer.from(Array.from({ length: 3000 }, (_, index) => (index * index) >> 3))
  const parts = Array.from(bytes.keys(), (end) => bytes.subarray(end % 7, end))
  expect(parts.map(byTables)).toEqual(parts.map((part) => crc32c(part)))
})

test.each([
  ['qemu64', 'processor\t: 0\nflags\t\t: fpu sse sse2 syscall nx lm pni cx16 hypervisor sse4a\n', false],
  ['x86-64-v2', 'processor\t: 0\nflags\t\t: fpu sse sse2 ssse3 sse4_1 sse4_2 popcnt\n', true],
  ['arm64', 'processor\t: 0\nFeatures\t: fp asimd aes crc32 atomics\n', true],
  ['arm64 without CRC', 'processor\t: 0\nFeatures\t: fp asimd evtstrm\n', false],
  ['an unknown processor', '', true],
])('the package is loaded only if the processor allows it: %s', (_, text, isAllowed) => {
  expect(allowsCrcInstruction(text)).toBe(isAllowed)
})
