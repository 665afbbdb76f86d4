import { randomBytes } from 'node:crypto'
import { DataKey } from '../../../broker/encryption/data-key.ts'
import { CODECS } from '../../../common/protocol/compression.ts'
import { BatchView } from '../../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import { isSealed, SEAL_BYTES, SEALED, SealedBatch } from '../../../common/protocol/sealed-batch.ts'
import { batchOfTexts } from '../../support/records.ts'

const ID = '0123456789abcdef'
const SECRET = randomBytes(32)
const PLACE = Buffer.from('topic-id 0')
const newKey = (): DataKey => new DataKey(ID, SECRET, randomBytes)
const sealed = (batch: Buffer, key = newKey()): SealedBatch =>
  SealedBatch.of(key.seal(new BatchView(batch), PLACE))

test.each(CODECS)(
  'a batch with the codec %s opens byte for byte, and cannot be read without the key',
  (codec) => {
    const batch = batchOfTexts(['planted', 'b'], { codec, baseOffset: 7, leaderEpoch: 3, producerId: 9 })
    const stored = sealed(batch)
    expect([isSealed(stored), stored.isIntact(), stored.sizeBytes]).toEqual([
      true,
      true,
      batch.length + SEAL_BYTES,
    ])
    expect(stored).toMatchObject({
      baseOffset: 7,
      lastOffset: 8,
      leaderEpoch: 3,
      producerId: 9,
      recordCodec: codec,
    })
    expect(stored.bytes.includes('planted')).toBe(false)
    expect(() => decodeRecords(stored)).toThrow('CORRUPT_MESSAGE')
    expect(newKey().open(stored, PLACE)!.bytes).toEqual(batch)
  },
)

test('a batch does not open at another place, or with any changed byte that a consumer would trust', () => {
  const { bytes } = sealed(batchOfTexts(['a']))
  expect(newKey().open(new SealedBatch(bytes), Buffer.from('topic-id 1'))).toBeUndefined()
  // The length, the leader epoch, the magic and the checksum lie in between.
  for (const at of [...bytes.keys()].filter((index) => index < 8 || index >= 21)) {
    const changed = Buffer.from(bytes)
    changed[at]! ^= 1
    expect([at, newKey().open(new SealedBatch(changed), PLACE)]).toEqual([at, undefined])
  }
})

test('no nonce comes twice: not in another process, not at the same offset, and not when the count starts again', () => {
  const batch = batchOfTexts(['a'])
  const nonces = [newKey(), newKey()].flatMap((key) =>
    [0, 1, 2 ** 32 - 1, 2 ** 32, 2 ** 32 + 1].map((count) => {
      key.sealedBatches = count
      return sealed(batch, key).nonce.toString('hex')
    }),
  )
  expect(new Set(nonces).size).toBe(10)
})

test.each(['none', 'gzip'] as const)(
  'a batch that an earlier release took with the attribute is not sealed (%s)',
  (codec) => {
    const batch = batchOfTexts([randomBytes(100).toString('hex')], { codec })
    batch.writeUInt16BE(new BatchView(batch).attributes | SEALED, 21)
    expect(isSealed(new BatchView(batch))).toBe(false)
  },
)
