/** What the mirror refuses to send, and what a broker refuses to take. */
import { createAcls } from '../../client/admin/acls.ts'
import { COPIED_PRODUCERS, MIRROR_TOPIC } from '../../common/mirror.ts'
import { WriteTxnMarkers } from '../../common/protocol/apis/write-txn-markers.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { BatchView } from '../../common/protocol/record-batch.ts'
import { type BatchOptions, encodeBatch } from '../../common/protocol/record-codec.ts'
import { SEALED } from '../../common/protocol/sealed-batch.ts'
import { MAX_BATCH_BYTES, takeBatches } from '../../mirror/copy/batches.ts'
import { Mirror } from '../../mirror/mirror.ts'
import { type Append, appendAll, withLeader } from '../../mirror/requests.ts'
import { commitCopies } from '../../mirror/sync/group-offsets.ts'
import { type Side, useTwoClusters } from './two-clusters.ts'

const twoClusters = useTwoClusters()
const PLACE = { topic: 'orders', partition: 0 }
const MIRRORED = { 'mirror.source': 'cluster/topic', 'mirror.state': 'copying' }

function batch(baseOffset: number, options: BatchOptions = {}, change?: (bytes: Buffer) => void): Buffer {
  const bytes = encodeBatch([{ timestamp: Date.now(), key: null, value: Buffer.from('v') }], {
    baseOffset,
    ...options,
  })
  change?.(bytes)
  return bytes
}

const withAttributes = (attributes: number) => (bytes: Buffer) => {
  bytes.writeUInt16BE(attributes, 21)
  new BatchView(bytes).setMaxTimestamp(1)
}

const BAD: [string, Buffer][] = [
  ['its checksum does not match', batch(6, {}, (bytes) => bytes.writeUInt8(7, 65))],
  ['only a part of it', batch(6).subarray(0, 64)],
  ['message format 1', batch(6, {}, (bytes) => bytes.writeUInt8(1, 16)).subarray(0, 34)],
  ['marks sealed batches', batch(6, {}, withAttributes(SEALED))],
  ['a codec that does not exist', batch(6, {}, withAttributes(7))],
  ['the limit is 64 MiB', batch(6, {}, (bytes) => bytes.writeInt32BE(MAX_BATCH_BYTES, 8))],
  ['has no type', batch(6, { isControl: true, producerId: COPIED_PRODUCERS })],
  ['before the end of the previous batch', batch(5)],
]

test.each(BAD)('the mirror stops before a batch, and says: %s', (reason, bad) => {
  expect(takeBatches(PLACE, Buffer.concat([batch(5), bad]), 5).map(({ baseOffset }) => baseOffset)).toEqual([
    5,
  ])
  expect(() => takeBatches(PLACE, bad, 6)).toThrow(reason)
})

test('producer ids that differ only beyond the precision of a number stay different', () => {
  const ids = [1n, 2n].map((low) => {
    const bytes = batch(0, {}, (own) => own.writeBigInt64BE(2n ** 62n + low, 43))
    new BatchView(bytes).setMaxTimestamp(1)
    return takeBatches(PLACE, bytes)[0]!.producerId
  })
  expect(ids).toEqual([COPIED_PRODUCERS + 1, COPIED_PRODUCERS + 2])
})

async function append({ client }: Side, sent: Omit<Append, 'to'>): Promise<string | undefined> {
  return (await withLeader(client, PLACE, (to) => appendAll([{ to, ...sent }], 'copying')))[0]?.error
}

test('a broker takes copies only whole, at the expected end, and in the expected state', async () => {
  const { target } = await twoClusters()
  await target.create('orders', MIRRORED)
  await target.bounds('orders')
  for (const bad of [...BAD.map(([, bytes]) => bytes), batch(6, { producerId: 0, baseSequence: 0 })])
    expect(await append(target, { records: Buffer.concat([batch(5), bad]), end: 0 })).toMatch(
      /INVALID_RECORD|CORRUPT_MESSAGE/,
    )
  expect(await append(target, { records: batch(5) })).toBe('OFFSET_OUT_OF_RANGE')
  const records = Buffer.concat([batch(5), batch(3e9)])
  expect(await Promise.all([1, 2].map(() => append(target, { records, end: 0 })))).toEqual([
    undefined,
    'OFFSET_OUT_OF_RANGE',
  ])
  await expect(target.set('orders', { 'mirror.state': null, 'mirror.source': null })).rejects.toThrow(
    'mirror cut-over',
  )
  await target.set('orders', { 'mirror.state': 'closing' })
  expect(await append(target, { records: batch(4e9), end: 3e9 + 1 })).toBe('FENCED_STATE_EPOCH')
  await target.brokers.stop()
  await target.brokers.start(1)
  expect(await target.read('orders')).toEqual(['5 v', '3000000000 v'])
})

test('a mirror that wakes after the cut-over changes no records, settings or offsets', async () => {
  const { target, options } = await twoClusters()
  await target.write('orders', 'a')
  expect(await append(target, { records: batch(1), end: 1 })).toBe('FENCED_STATE_EPOCH')
  expect(await append(target, { logStartOffset: 1 })).toBe('FENCED_STATE_EPOCH')
  await expect(
    target.set('orders', { 'mirror.source': 'cluster/topic', 'retention.ms': '1' }),
  ).rejects.toThrow('or neither')
  const mirror = new Mirror(options)
  const refusals = await commitCopies(
    mirror,
    new Map([['shop', [{ ...PLACE, offset: 1, metadata: '' }]]]),
    'copying',
  )
  mirror.close()
  expect(refusals[0]!.why).toContain('FENCED_STATE_EPOCH')
})

test('the marker of a refused transaction takes no offset, and nobody ends a transaction of the source', async () => {
  const { target } = await twoClusters()
  await target.create('orders', MIRRORED)
  await target.bounds('orders')
  const marker = async (producerId: number): Promise<string> => {
    const topics = [{ name: 'orders', partitionIndexes: [0] }]
    const markers = [{ producerId, producerEpoch: 0, coordinatorEpoch: 0, transactionResult: false, topics }]
    return errorName(
      (await target.client.requestAny(WriteTxnMarkers, { markers })).markers[0]!.topics[0]!.partitions[0]!
        .errorCode,
    )
  }
  expect([await marker(7), await marker(COPIED_PRODUCERS + 7)]).toEqual(['NONE', 'POLICY_VIOLATION'])
  expect(await target.bounds('orders')).toEqual([0, 0])
})

test('the right to write is not enough for a copy or a note', async () => {
  const authorizer = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  const { target } = await twoClusters({}, authorizer)
  await target.create('orders', MIRRORED)
  await target.create(MIRROR_TOPIC)
  await createAcls(target.client, [
    {
      principal: 'User:*',
      resourceType: 'Topic',
      resourceName: '*',
      patternType: 'literal',
      host: '*',
      operation: 'write',
      permission: 'allow',
    },
  ])
  await target.bounds('orders')
  expect(await append(target, { records: batch(0), end: 0 })).toBe('TOPIC_AUTHORIZATION_FAILED')
  await expect(target.write(MIRROR_TOPIC, 'a')).rejects.toThrow('may not alterConfigs')
})
