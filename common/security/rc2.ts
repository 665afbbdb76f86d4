/**
 * Decrypts RC2 in CBC mode (RFC 2268). Java 8 and OpenSSL 1 encrypt the certificates of a PKCS12 file with it, and
 * Node's OpenSSL no longer has it. Nothing else uses this cipher.
 */

/** The RFC's PITABLE. */
const PI = Buffer.from(
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2' +
    '179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82' +
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626' +
    '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7' +
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec' +
    'c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731' +
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9' +
    '0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  'hex',
)
const ROTATIONS = [1, 2, 3, 5]
const BLOCK_BYTES = 8

/** Throws RangeError if the padding shows that the key is wrong. */
export function decryptRc2(sealed: Buffer, key: Buffer, iv: Buffer): Buffer {
  const keys = expand(key)
  const previous = Buffer.concat([iv, sealed])
  const plain = Buffer.alloc(sealed.length)
  for (let at = 0; at < sealed.length; at += BLOCK_BYTES) {
    const words = wordsOf(sealed.subarray(at, at + BLOCK_BYTES))
    decryptBlock(words, keys)
    for (const [index, word] of words.entries())
      plain.writeUInt16LE(word ^ previous.readUInt16LE(at + 2 * index), at + 2 * index)
  }
  const padding = plain.at(-1) ?? 0
  if (padding > BLOCK_BYTES || plain.subarray(-padding).some((byte) => byte !== padding))
    throw new RangeError('the padding is wrong')
  return plain.subarray(0, -padding)
}

/** All bits of the key are effective. */
function expand(key: Buffer): Uint16Array {
  const bytes = Buffer.concat([key], 128)
  const size = key.length
  for (let at = size; at < 128; at += 1) bytes[at] = PI[(bytes[at - 1]! + bytes[at - size]!) & 0xff]!
  bytes[128 - size] = PI[bytes[128 - size]!]!
  for (let at = 127 - size; at >= 0; at -= 1) bytes[at] = PI[bytes[at + 1]! ^ bytes[at + size]!]!
  return wordsOf(bytes)
}

/** Undoes the 16 mixing rounds, and the mashing rounds after the fifth and the eleventh. */
function decryptBlock(words: Uint16Array, keys: Uint16Array): void {
  const word = (index: number): number => words[index & 3]!
  for (let round = 15; round >= 0; round -= 1) {
    for (let i = 3; i >= 0; i -= 1) {
      const rotated = (word(i) >> ROTATIONS[i]!) | (word(i) << (16 - ROTATIONS[i]!))
      words[i] = rotated - keys[4 * round + i]! - (word(i - 1) & word(i - 2)) - (~word(i - 1) & word(i - 3))
    }
    if (round !== 11 && round !== 5) continue
    for (let i = 3; i >= 0; i -= 1) words[i] = word(i) - keys[word(i - 1) & 63]!
  }
}

function wordsOf(bytes: Buffer): Uint16Array {
  return new Uint16Array(bytes.length >> 1).map((_, index) => bytes.readUInt16LE(2 * index))
}
