/** Topic keys on one broker with two log directories, whose data keys are always due. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { StoreUnavailableError } from '../../../broker/metadata/store.ts'
import { AlterReplicaLogDirs } from '../../../common/protocol/apis/alter-replica-log-dirs.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { splitBatches } from '../../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { SealedBatch } from '../../../common/protocol/sealed-batch.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { logBytes } from '../../support/log-bytes.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const folder = tempFolder()('broker')
const [FIRST, SECOND, KEYS] = [`${folder}/first`, `${folder}/second`, `${folder}/keys`]
const cluster = new InProcessCluster(folder, {
  'log.dirs': `${FIRST},${SECOND}`,
  'log.cleaner.backoff.ms': '50',
  'encryption.keys.dir': KEYS,
  'encryption.data.key.lifetime.ms': '1',
  'encryption.check.interval.ms': '50',
})
let client: WireClient

beforeAll(async () => {
  mkdirSync(KEYS, { recursive: true })
  writeFileSync(`${KEYS}/main.key`, randomBytes(32).toString('base64'))
  await cluster.start(1)
  client = new WireClient([cluster.address(1)])
})

afterAll(async () => {
  await client.close()
  await cluster.stop()
})

async function create(topic: string, configs: Record<string, string>): Promise<void> {
  await client.createTopic(topic, { replicationFactor: 1, configs })
  await client.waitUntilServed(topic)
}

const bytesOf = (topic: string): Buffer =>
  Buffer.concat([FIRST, SECOND].map((dir) => logBytes(dir, topic, 0)))
const keyIdsOf = (topic: string): Set<string> =>
  new Set(splitBatches(bytesOf(topic)).map((batch) => SealedBatch.of(batch).keyId))

/** Resolves to the offset. Each record has the same key, and starts a segment if `segment.ms` is 1. */
async function writeNumbered(topic: string, baseSequence: number): Promise<number> {
  const record = {
    timestamp: Date.now() + baseSequence * 10,
    key: Buffer.from('k'),
    value: Buffer.from(String(baseSequence)),
  }
  const records = encodeBatch([record], { producerId: 1, producerEpoch: 0, baseSequence })
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
  const { responses } = await client.sendToAny(Produce, 9, { acks: -1, timeoutMs: 20_000, topicData })
  return responses[0]!.partitionResponses[0]!.baseOffset
}

test('batches that wait for the first key keep their order', async () => {
  await create('ordered', { 'encryption.key': 'main' })
  expect(await Promise.all([0, 1, 2, 3].map((sequence) => writeNumbered('ordered', sequence)))).toEqual([
    0, 1, 2, 3,
  ])
})

test('a key that is due goes on while the quorum is away, and is replaced afterwards', async () => {
  await create('daily', { 'encryption.key': 'main' })
  await client.write('daily', 0, ['a'])
  let refusals = 0
  cluster.store(1).beforeCommit = () => Promise.reject(new StoreUnavailableError(`away ${(refusals += 1)}`))
  await waitUntil(() => client.write('daily', 0, ['a']).then(() => refusals > 1), 'renewals have failed')
  expect(keyIdsOf('daily').size).toBe(1)
  cluster.store(1).beforeCommit = () => Promise.resolve()
  await waitUntil(
    () => client.write('daily', 0, ['a']).then(() => keyIdsOf('daily').size > 1),
    'another key seals',
  )
  await cluster.stop()
  await cluster.start(1)
  expect(await client.readAll('daily', 0)).toHaveLength(splitBatches(bytesOf('daily')).length)
})

test('a log takes its wrapped keys along to another directory', async () => {
  await create('moved', { 'encryption.key': 'main' })
  await client.write('moved', 0, ['a'])
  const target = existsSync(`${FIRST}/moved-0`) ? SECOND : FIRST
  await client.sendToAny(AlterReplicaLogDirs, 2, {
    dirs: [{ path: target, topics: [{ name: 'moved', partitions: [0] }] }],
  })
  await waitUntil(() => existsSync(`${target}/moved-0`), 'the log has moved')
  expect(readFileSync(`${target}/moved-0/data-keys`, 'utf8')).toContain([...keyIdsOf('moved')][0])
  expect(await client.readAll('moved', 0)).toEqual(['a'])
})

test('a log without its key is left as it is, and other logs are compacted', async () => {
  const compacted = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0', 'segment.ms': '1' }
  await create('locked', { ...compacted, 'encryption.key': 'main' })
  await writeNumbered('locked', 0)
  await cluster.stop()
  renameSync(KEYS, `${KEYS}.away`)
  await cluster.start(1)
  const before = bytesOf('locked')
  const configs = [{ name: 'encryption.key', configOperation: 1, value: null }]
  await client.sendToAny(IncrementalAlterConfigs, 1, {
    resources: [{ resourceType: 2, resourceName: 'locked', configs }],
    validateOnly: false,
  })
  await waitUntil(
    async () => (await writeNumbered('locked', 1)) === 1,
    'a plain record closes the sealed segment',
  )
  await waitUntil(
    () => cluster.log.lines.some(({ msg }) => msg.includes('without its key')),
    'the cleaner says why it waits',
  )
  await create('open', compacted)
  for (const sequence of [0, 1, 2]) await writeNumbered('open', sequence)
  await waitUntil(
    async () => (await client.readAll('open', 0)).join() === '1,2',
    'the other log is compacted',
  )
  expect(bytesOf('locked').subarray(0, before.length)).toEqual(before)
})
