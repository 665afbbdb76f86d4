/** Topics with `encryption.key` on three brokers in this process. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { decodeWrappedKey, type WrappedKey } from '../../broker/encryption/wrapped-key.ts'
import { brokerKey, decodeBroker, topicConfigKey } from '../../broker/metadata/keys.ts'
import { decodeConfigs } from '../../broker/metadata/json-values.ts'
import { StoreUnavailableError } from '../../broker/metadata/store.ts'
import { AlterConfigs } from '../../common/protocol/apis/alter-configs.ts'
import { DescribeConfigs } from '../../common/protocol/apis/describe-configs.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { ListOffsets } from '../../common/protocol/apis/list-offsets.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { CODECS } from '../../common/protocol/compression.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { BatchView, splitBatches, stampBatch } from '../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { isSealed, SEALED, SealedBatch } from '../../common/protocol/sealed-batch.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { KeyServices, VAULT_TOKEN } from '../support/key-services.ts'
import { logBytes } from '../support/log-bytes.ts'
import { batchOfTexts, textsIn } from '../support/records.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { committedValues, TransactionalProducer } from '../support/transactional-producer.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const ALL = [1, 2, 3]
const PLANTED = 'planted card number'
const newPath = tempFolder()
const services = new KeyServices()
let cluster: InProcessCluster
let client: WireClient

beforeAll(async () => {
  await services.start()
  cluster = new InProcessCluster(newPath('cluster'), {
    'encryption.check.interval.ms': '200',
    'encryption.vault.url': services.url,
    'encryption.vault.auth.token': VAULT_TOKEN,
    'log.cleaner.backoff.ms': '100',
    'log.segment.delete.delay.ms': '0',
    'transaction.state.log.num.partitions': '1',
    'auto.leader.rebalance.enable': 'false',
  })
  await cluster.start(...ALL)
  client = new WireClient(ALL.map((id) => cluster.address(id)))
  putKey('main', [newVersion()])
})

afterAll(async () => {
  await client.close()
  await cluster.stop()
  services.stop()
})

const newVersion = (): string => randomBytes(32).toString('base64')
const keyFile = (id: number, name: string): string =>
  path.join(cluster.folderOf(id), 'master-keys', `${name}.key`)

function putKey(name: string, versions: readonly string[], ids = ALL): void {
  for (const id of ids) {
    mkdirSync(path.dirname(keyFile(id, name)), { recursive: true })
    writeFileSync(keyFile(id, name), versions.join('\n'))
  }
}

/** Broker 1 leads the topic's only partition. */
async function create(
  topic: string,
  key: string,
  more: Record<string, string> = {},
  replicas = ALL,
): Promise<void> {
  await client.createTopic(topic, { assignment: [replicas], configs: { 'encryption.key': key, ...more } })
  await client.waitUntilServed(topic)
}

/** Resolves to the broker's message, or to null. */
async function setKey(topic: string, value: string): Promise<string | null> {
  const configs = [{ name: 'encryption.key', configOperation: 0, value }]
  const resources = [{ resourceType: 2, resourceName: topic, configs }]
  const request = { resources, validateOnly: false }
  const answer = await client.send(cluster.address(1), IncrementalAlterConfigs, 1, request)
  return answer.responses[0]!.errorMessage
}

async function send(topic: string, records: Buffer) {
  const request = {
    acks: -1,
    timeoutMs: 20_000,
    topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
  }
  const { responses } = await client.send(await client.leaderAddress(topic, 0), Produce, 9, request)
  const answer = responses[0]!.partitionResponses[0]!
  return { ...answer, error: errorName(answer.errorCode) }
}

async function fetchFrom(topic: string, fetchOffset = 0, address?: string) {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }] }]
  const request = { maxWaitMs: 0, minBytes: 1, topics }
  const { responses } = await client.send(
    address ?? (await client.leaderAddress(topic, 0)),
    Fetch,
    12,
    request,
  )
  const { errorCode, records } = responses[0]!.partitions[0]!
  return { error: errorName(errorCode), records: records ?? Buffer.alloc(0) }
}

function fetchEnds(topic: string, error: string): Promise<void> {
  const endsSo = async (): Promise<boolean> =>
    (await fetchFrom(topic).catch(() => undefined))?.error === error
  return waitUntil(endsSo, `a fetch of ${topic} ends with ${error}`)
}

async function offsetAt(topic: string, timestamp: number): Promise<number> {
  const request = { replicaId: -1, topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }] }
  const { topics } = await client.send(await client.leaderAddress(topic, 0), ListOffsets, 7, request)
  return topics[0]!.partitions[0]!.offset
}

const stored = (topic: string, id = 1): BatchView[] => splitBatches(logBytes(cluster.logDir(id), topic, 0))
const sealedIn = (topic: string, id = 1): SealedBatch[] =>
  stored(topic, id)
    .filter(isSealed)
    .map((batch) => SealedBatch.of(batch))
const copyFile = (topic: string, id: number): string =>
  path.join(cluster.logDir(id), `${topic}-0`, 'data-keys')
const copyOf = (topic: string, id: number): WrappedKey[] =>
  readFileSync(copyFile(topic, id), 'utf8').trim().split('\n').map(decodeWrappedKey)

function inTree(topic: string): WrappedKey[] {
  const entries = [...cluster.quorum.backup().tree.values()]
  return entries
    .filter(({ key }) => key.startsWith(`/brokers/topics/${topic}/keys/`))
    .map(({ value }) => decodeWrappedKey(value))
}

function filesWith(text: string): string[] {
  const entries = ALL.flatMap((id) =>
    readdirSync(cluster.logDir(id), { recursive: true, withFileTypes: true }),
  )
  // Closing a descriptor of .lock would release the broker's lock.
  const files = entries.filter(
    (entry) => entry.isFile() && /\.log$|index$|snapshot$|^data-keys$/.test(entry.name),
  )
  return files
    .map(({ parentPath, name }) => path.join(parentPath, name))
    .filter((file) => readFileSync(file).includes(text))
}

async function restart(...ids: number[]): Promise<void> {
  await cluster.stop(...ids)
  await cluster.start(...ids)
}

test('consumers get the bytes that were sent, and no file has the records', async () => {
  await create('cards', 'main')
  const sent = CODECS.map((codec, index) =>
    batchOfTexts([PLANTED, 'b'], { codec, producerId: 5, producerEpoch: 0, baseSequence: index * 2 }),
  )
  for (const batch of sent) expect((await send('cards', batch)).error).toBe('NONE')
  expect(await send('cards', sent[3]!)).toMatchObject({ error: 'NONE', baseOffset: 6 })
  sent.forEach((batch, index) => stampBatch(batch, 0, index * 2, 0))
  expect((await fetchFrom('cards')).records).toEqual(Buffer.concat(sent))
  const fromFollower = async (): Promise<boolean> =>
    (await fetchFrom('cards', 0, cluster.address(2))).records.equals(Buffer.concat(sent))
  await waitUntil(fromFollower, 'a follower serves the same bytes')
  expect(sealedIn('cards')).toHaveLength(5)
  for (const id of [2, 3])
    expect(logBytes(cluster.logDir(id), 'cards', 0)).toEqual(logBytes(cluster.logDir(1), 'cards', 0))
  expect(filesWith(PLANTED)).toEqual([])
})

test('a log reads correctly after its key was turned on and off, also by time', async () => {
  await create('mixed', '')
  const nowMs = Date.now()
  const write = (at: number, text: string) =>
    send(
      'mixed',
      encodeBatch([at, at + 1].map((ms) => ({ timestamp: nowMs + ms, key: null, value: Buffer.from(text) }))),
    )
  await write(0, 'before')
  expect(await setKey('mixed', 'main')).toBeNull()
  await write(10, 'hidden')
  expect([await offsetAt('mixed', nowMs + 11), await offsetAt('mixed', -3)]).toEqual([3, 3])
  await setKey('mixed', '')
  await write(20, 'afterwards')
  expect(stored('mixed').map(isSealed)).toEqual([false, true, false])
  expect(await client.readAll('mixed', 0)).toEqual([
    'before',
    'before',
    'hidden',
    'hidden',
    'afterwards',
    'afterwards',
  ])
  expect([filesWith('hidden').length, filesWith('afterwards').length]).toEqual([0, 3])
})

test('the time of the append, the size limit and transactions are as without a key', async () => {
  const batch = batchOfTexts(['x'.repeat(200)])
  await create('limits', 'main', {
    'message.timestamp.type': 'LogAppendTime',
    'max.message.bytes': String(batch.length),
  })
  const { logAppendTimeMs } = await send('limits', batch)
  expect((await send('limits', batchOfTexts(['x'.repeat(201)]))).error).toBe('MESSAGE_TOO_LARGE')
  new BatchView(batch).stampAppendTime(logAppendTimeMs)
  stampBatch(batch, 0, 0, 0)
  expect((await fetchFrom('limits')).records).toEqual(batch)

  await create('payments', 'main')
  const producer = new TransactionalProducer(client, 'payer')
  await producer.init()
  for (const commits of [false, true]) {
    await producer.produce('payments', 0, [`${PLANTED} ${commits}`])
    await producer.end(commits)
  }
  await waitUntil(() => stored('payments').length === 4, 'both markers are written')
  expect(stored('payments').map(isSealed)).toEqual([true, false, true, false])
  await waitUntil(
    async () => (await committedValues(client, 'payments', 0))?.join() === `${PLANTED} true`,
    'the commit is read',
  )
})

test('a client cannot write a sealed batch', async () => {
  const forged = batchOfTexts(['a'])
  forged.writeUInt16BE(SEALED, 21)
  new BatchView(forged).setCreateTime()
  await create('forged', '')
  expect(await send('forged', forged)).toMatchObject({
    error: 'INVALID_RECORD',
    errorMessage: expect.stringContaining('sealed') as string,
  })
})

test('a key that cannot be used is refused with what to do, and no answer or log line has a secret', async () => {
  await expect(create('refused', 'absent')).rejects.toThrow(
    /INVALID_CONFIG.*absent.key does not exist.*openssl rand -base64 32/,
  )
  await create('refused', '')
  expect(await setKey('refused', 'vault:absent')).toContain('encryption key not found')
  expect(await setKey('refused', '../main')).toContain('must be NAME')
  await expect(create('__consumer_offsets', 'main')).rejects.toThrow('cannot have a key')
  const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: null }]
  const described = await client.send(cluster.address(1), DescribeConfigs, 4, {
    resources,
    includeSynonyms: true,
  })
  const shown = JSON.stringify([described, cluster.log.lines, [...cluster.quorum.backup().tree]])
  expect(shown).toContain('encryption.vault.auth.token')
  for (const secret of [VAULT_TOKEN, readFileSync(keyFile(1, 'main'), 'utf8')])
    expect(shown).not.toContain(secret)
})

test('compaction keeps the newest records sealed, with new nonces on each replica', async () => {
  await create('latest', 'main', {
    'cleanup.policy': 'compact',
    'min.cleanable.dirty.ratio': '0',
    'segment.ms': '1',
  })
  let timestamp = Date.now() - 1000
  const write = (keys: string[]) =>
    send(
      'latest',
      encodeBatch(
        keys.map((key) => ({
          timestamp: (timestamp += 10),
          key: Buffer.from(key),
          value: Buffer.from(`${PLANTED} ${key}`),
        })),
        { codec: 'lz4' },
      ),
    )
  await write(['a', 'b'])
  const [first] = sealedIn('latest')
  for (const key of ['a', 'c']) await write([key])
  const isCompacted = (id: number): boolean => stored('latest', id)[0]?.recordCount === 1
  await waitUntil(() => ALL.every(isCompacted), 'all replicas are compacted')
  const nonces = [first!, ...ALL.map((id) => sealedIn('latest', id)[0]!)].map(({ nonce }) =>
    nonce.toString('hex'),
  )
  expect(new Set(nonces).size).toBe(4)
  expect(textsIn((await fetchFrom('latest')).records)[0]).toBe(`1:${PLANTED} b`)
  expect(await client.readAll('latest', 0)).toEqual(['b', 'a', 'c'].map((key) => `${PLANTED} ${key}`))
  expect(filesWith(PLANTED)).toEqual([])
  await client.deleteTopic('latest')
})

test('a damaged sealed batch is never served, and is repaired with the sealed bytes of a replica', async () => {
  await create('damaged', 'main')
  await client.write('damaged', 0, ['whole'])
  await fetchEnds('damaged', 'NONE')
  const file = path.join(cluster.logDir(1), 'damaged-0', `${'0'.repeat(20)}.log`)
  const good = readFileSync(file)
  // A byte of the key's id, and a byte of the records.
  for (const at of [63, 85]) {
    writeFileSync(
      file,
      good.map((byte, index) => (index === at ? byte ^ 1 : byte)),
      { flag: 'r+' },
    )
    await fetchEnds('damaged', 'NONE')
    expect(readFileSync(file)).toEqual(good)
  }
})

test('no batch is acknowledged before the tree has its key, and a follower takes none before its disk has the key', async () => {
  await create('first', 'main')
  cluster.store(1).beforeCommit = () => Promise.reject(new StoreUnavailableError('away'))
  expect((await send('first', batchOfTexts(['early']))).error).toBe('KAFKA_STORAGE_ERROR')
  expect([stored('first'), inTree('first')]).toEqual([[], []])
  cluster.store(1).beforeCommit = () => Promise.resolve()
  cluster.store(3).hold()
  await waitUntil(
    async () => (await client.produce('first', 0, ['a'], { acks: 1 })) === 'NONE',
    'a record is taken',
  )
  await waitUntil(() => stored('first', 2).length === 1, 'broker 2 has the record')
  expect([stored('first', 3), copyOf('first', 2)]).toEqual([[], inTree('first')])
  cluster.store(3).resume()
  await waitUntil(() => stored('first', 3).length === 1, 'broker 3 has the record')
  expect(copyOf('first', 3)).toEqual(inTree('first'))
})

test('a rotation wraps all copies of the data keys again, rewrites no record, and brings a new data key', async () => {
  const [before, after] = [newVersion(), newVersion()]
  putKey('rotated', [before])
  await create('rotated', 'rotated')
  await client.write('rotated', 0, ['old'])
  const [batch, key] = [sealedIn('rotated')[0]!, inTree('rotated')[0]!]
  putKey('rotated', [after, before])
  const isRewrapped = (id: number): boolean =>
    copyOf('rotated', id).every(({ masterVersion }) => masterVersion !== key.masterVersion)
  await waitUntil(() => ALL.every(isRewrapped), 'all copies are wrapped again')
  await waitUntil(async () => {
    await client.write('rotated', 0, ['new'])
    return sealedIn('rotated').at(-1)!.keyId !== key.id
  }, 'a new data key seals')
  expect([sealedIn('rotated')[0]!.bytes, inTree('rotated').length]).toEqual([batch.bytes, 2])
  services.vaultKeys.set('next', 1)
  await setKey('rotated', 'vault:next')
  await waitUntil(
    () => inTree('rotated').every(({ master }) => master === 'vault:next'),
    'Vault has wrapped the keys',
  )
  for (const id of ALL) rmSync(keyFile(id, 'rotated'))
  await restart(...ALL)
  expect(new Set(await client.readAll('rotated', 0))).toEqual(new Set(['old', 'new']))
  await client.deleteTopic('rotated')
  expect(inTree('rotated')).toEqual([])
})

test('a follower without the master key stays in sync, and another one takes over while the key service is away', async () => {
  putKey('partial', [newVersion()], [1, 2])
  await create('partial', 'partial')
  await client.write('partial', 0, ['a'])
  expect(logBytes(cluster.logDir(3), 'partial', 0)).toEqual(logBytes(cluster.logDir(1), 'partial', 0))
  await client.deleteTopic('partial')

  services.vaultKeys.set('orders', 1)
  await create('orders', 'vault:orders')
  await client.write('orders', 0, ['a'])
  await waitUntil(
    async () => (await fetchFrom('orders', 0, cluster.address(2))).records.length > 0,
    'broker 2 has the key',
  )
  services.outage = [503, { errors: ['Vault is sealed'] }]
  await cluster.stop(1)
  await waitUntil(async () => (await client.partitions('orders'))[0]?.leader === 2, 'broker 2 leads')
  await client.write('orders', 0, ['b'])
  expect(await client.readAll('orders', 0)).toEqual(['a', 'b'])
  await cluster.start(1)
  await client.waitForIsr('orders', 3)
  expect((await fetchFrom('orders', 0, cluster.address(1))).error).toBe('KAFKA_STORAGE_ERROR')
  const nonces = sealedIn('orders').map(({ keyId, nonce }) => [keyId, nonce.toString('hex')])
  expect([nonces[0]![0] === nonces[1]![0], nonces[0]![1] === nonces[1]![1]]).toEqual([true, false])
})

test('a broker that has no key yet lets clients retry while the key service is away, and stops them if the key is lost', async () => {
  services.outage = undefined
  services.vaultKeys.set('alone', 1)
  await create('alone', 'vault:alone', {}, [1])
  await client.write('alone', 0, ['a'])
  services.outage = [503, { errors: ['Vault is sealed'] }]
  await restart(1)
  await fetchEnds('alone', 'KAFKA_STORAGE_ERROR')
  expect(await send('alone', batchOfTexts(['b']))).toMatchObject({
    error: 'KAFKA_STORAGE_ERROR',
    errorMessage: expect.stringContaining('Vault is sealed') as string,
  })
  services.vaultKeys.delete('alone')
  services.outage = undefined
  await fetchEnds('alone', 'CORRUPT_MESSAGE')
  services.vaultKeys.set('alone', 1)
  await fetchEnds('alone', 'NONE')
  expect(await client.readAll('alone', 0)).toEqual(['a'])
})

test('running brokers write data keys back into a quorum that was restored', async () => {
  await create('restored', '')
  const backup = cluster.quorum.backup()
  await setKey('restored', 'main')
  await client.write('restored', 0, ['a'])
  const keys = inTree('restored')
  cluster.quorum.restore(backup)
  await waitUntil(() => inTree('restored').length === 1, 'the key is back')
  expect(inTree('restored')).toEqual(keys)
  expect(await client.readAll('restored', 0)).toEqual(['a'])
  const reports = cluster.log.lines.filter(({ msg }) => msg.includes('have no encryption.key'))
  expect(reports.map(({ fields }) => fields['topic'])).toEqual(ALL.map(() => 'restored'))
})

test("a follower's disk alone brings a data key back, and a damaged copy replaces none", async () => {
  await create('survivor', 'main')
  await client.waitForIsr('survivor', 3)
  const backup = cluster.quorum.backup()
  await client.write('survivor', 0, ['kept'])
  const keys = inTree('survivor')
  await cluster.stop()
  cluster.restoreStopped(backup)
  rmSync(copyFile('survivor', 1))
  writeFileSync(
    copyFile('survivor', 2),
    readFileSync(copyFile('survivor', 2), 'utf8').replace('"wrapped_ms":', '"wrapped_ms":1'),
  )
  await cluster.start(...ALL)
  await fetchEnds('survivor', 'NONE')
  expect(await client.readAll('survivor', 0)).toEqual(['kept'])
  const intact = readFileSync(copyFile('survivor', 3), 'utf8')
  await waitUntil(
    () => readFileSync(copyFile('survivor', 2), 'utf8') === intact,
    'the damaged copy is replaced',
  )
  expect(inTree('survivor')).toEqual(keys)
})

const valueAt = (key: string): string | undefined => cluster.quorum.backup().tree.get(key)?.value
const settingOf = (topic: string): string | undefined =>
  decodeConfigs(valueAt(topicConfigKey(topic)) ?? '{"config":{}}').get('encryption.key')

test('other settings do not end the encryption, and the log says when somebody ends it', async () => {
  await create('altered', 'main')
  const configs = [{ name: 'retention.ms', value: '600000' }]
  const resources = [{ resourceType: 2, resourceName: 'altered', configs }]
  await client.send(cluster.address(1), AlterConfigs, 2, { resources, validateOnly: false })
  await client.write('altered', 0, [PLANTED])
  expect([settingOf('altered'), filesWith(PLANTED)]).toEqual(['main', []])
  const warnings = () =>
    cluster.log.lines.filter(
      ({ msg, fields }) => msg.includes('was removed') && fields['topic'] === 'altered',
    )
  expect(warnings()).toEqual([])
  await setKey('altered', '')
  expect(warnings()).toMatchObject([{ level: 'warn', fields: { master: 'main', user: 'ANONYMOUS' } }])
})

test('running brokers keep the setting through a restore, also before the first record', async () => {
  await create('unused', '')
  const backup = cluster.quorum.backup()
  await setKey('unused', 'main')
  await client.waitForTopic(
    'unused',
    ALL.map((id) => cluster.address(id)),
  )
  cluster.quorum.restore(backup)
  await client.write('unused', 0, [PLANTED])
  expect(filesWith(PLANTED)).toEqual([])
  await waitUntil(() => settingOf('unused') === 'main', 'the setting is back')
})

test('an older copy of the metadata neither ends the encryption nor brings a former master key back', async () => {
  for (const name of ['old', 'new']) putKey(name, [newVersion()])
  await create('late', '')
  await create('changed', 'old')
  await create('ended', 'old')
  for (const topic of ['changed', 'ended']) await client.write(topic, 0, ['a'])
  await setKey('ended', '')
  const backup = cluster.quorum.backup()
  await setKey('late', 'new')
  await setKey('changed', 'new')
  await client.write('late', 0, ['a'])
  const hasMoved = (id: number): boolean => copyOf('changed', id).every(({ master }) => master === 'new')
  await waitUntil(() => ALL.every(hasMoved), 'all copies have the new master key')
  const { masterVersion } = inTree('ended')[0]!
  putKey('old', [newVersion(), readFileSync(keyFile(1, 'old'), 'utf8')])
  await waitUntil(
    () => ALL.every((id) => copyOf('ended', id)[0]!.masterVersion !== masterVersion),
    'the rotation has reached the topic without the setting',
  )
  await cluster.stop()
  cluster.restoreStopped(backup)
  await cluster.start(...ALL)
  await client.write('late', 0, [PLANTED])
  await waitUntil(
    () => inTree('changed').every(({ master }) => master === 'new') && inTree('late').length > 0,
    'the keys are back',
  )
  expect(['late', 'changed', 'ended'].map(settingOf)).toEqual(['new', 'new', ''])
  expect([filesWith(PLANTED), ALL.every(hasMoved)]).toEqual([[], true])
})

test('after a rotation, the first record of a quiet topic gets a new data key', async () => {
  const before = newVersion()
  for (const topic of ['nightly', 'busy']) {
    putKey(topic, [before])
    await create(topic, topic)
    await client.write(topic, 0, ['old'])
  }
  const keyIds = (topic: string): number => new Set(sealedIn(topic).map(({ keyId }) => keyId)).size
  putKey('nightly', [newVersion(), before])
  await waitUntil(() => copyOf('nightly', 1).some((key) => key.wrappedMs > key.createdMs), 'it is rotated')
  // A later rotation of another topic shows that enough time has passed.
  putKey('busy', [newVersion(), before])
  await waitUntil(() => client.write('busy', 0, ['new']).then(() => keyIds('busy') > 1), 'a new key seals')
  await client.write('nightly', 0, ['new'])
  expect(keyIds('nightly')).toBe(2)
})

test('a broker reports a master key that it cannot use, also as a follower with the data key in memory', async () => {
  const version = newVersion()
  putKey('watched', [version])
  services.vaultKeys.set('watched', 1)
  await create('watched', 'watched')
  await create('served', 'vault:watched', {}, [1])
  for (const topic of ['watched', 'served']) await client.write(topic, 0, ['a'])
  const reasonOf = (id: number, name: string): string | undefined =>
    decodeBroker(valueAt(brokerKey(id))!).missingKeys?.find(({ master }) => master === name)?.reason
  const count = (): string | undefined =>
    /^kafka_storage_topics_without_key (.*)/m.exec(cluster.server(3).metrics.text())?.[1]
  expect(count()).toBe('0')
  rmSync(keyFile(3, 'watched'))
  await waitUntil(() => reasonOf(3, 'watched') !== undefined, 'broker 3 reports the file')
  expect([reasonOf(3, 'watched'), reasonOf(2, 'watched'), count()]).toEqual([
    expect.stringMatching(/does not exist.*A new key cannot open the records/),
    undefined,
    '1',
  ])
  putKey('watched', [version])
  services.outage = [403, { errors: ['permission denied'] }]
  await waitUntil(() => reasonOf(1, 'vault:watched')?.includes('permission denied') === true, 'Vault refuses')
  expect([await client.readAll('served', 0), reasonOf(2, 'vault:watched')]).toEqual([['a'], undefined])
  services.outage = undefined
  await waitUntil(
    () => ALL.every((id) => decodeBroker(valueAt(brokerKey(id))!).missingKeys === undefined),
    'the reports end',
  )
  expect(count()).toBe('0')
})

test('settings that cannot be read do not end the encryption', async () => {
  await create('garbled', 'main')
  await client.write('garbled', 0, ['a'])
  await cluster.stop()
  const { tree, revision } = cluster.quorum.backup()
  const key = topicConfigKey('garbled')
  cluster.restoreStopped({ revision, tree: new Map(tree).set(key, { ...tree.get(key)!, value: '{"con' }) })
  await cluster.start(...ALL)
  await client.write('garbled', 0, [PLANTED])
  expect(filesWith(PLANTED)).toEqual([])
})
