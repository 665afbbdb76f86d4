import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import {
  encodePartitionState,
  encodeTopic,
  partitionStateKey,
  topicConfigKey,
  topicKey,
} from '../../../broker/metadata/keys.ts'
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { MemoryQuorum } from '../../support/memory-quorum.ts'
import { type OneBrokerParts, openParts, type PartsOptions } from '../../support/one-broker-parts.ts'
import { batchOfTexts } from '../../support/records.ts'
import { waitUntil } from '../../support/wait-until.ts'

let directory: string
let parts: OneBrokerParts

beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'replica-manager-'))
  parts = await openParts({ directory })
})

afterEach(async () => {
  await parts.close()
  await rm(directory, { recursive: true, force: true })
})

async function reopen(options: PartsOptions = {}): Promise<void> {
  await parts.close()
  parts = await openParts({ directory, ...options })
}

async function append(topic: string, texts: string[]): Promise<void> {
  await parts.partition(topic).append(batchOfTexts(texts), { acks: -1, timeoutMs: 1000 })
}

function errorOf(action: () => unknown): string {
  try {
    action()
    return 'nothing was thrown'
  } catch (error) {
    return error instanceof KafkaError ? error.error : String(error)
  }
}

const logOf = (topic: string): string => path.join(directory, 'logs', `${topic}-0`)

/** Returns the names of the logs that were set aside. */
const strays = (): string[] =>
  readdirSync(path.join(directory, 'logs')).filter((name) => name.endsWith('-stray'))

test('leads the partitions that the quorum assigns to it, and checks the leader epoch of requests', async () => {
  await parts.createTopic('orders')
  const { leaderEpoch } = parts.replicas.leader('orders', 0)
  expect(errorOf(() => parts.replicas.leader('orders', 0, leaderEpoch))).toBe('nothing was thrown')
  expect(errorOf(() => parts.replicas.leader('orders', 0, leaderEpoch + 1))).toBe('UNKNOWN_LEADER_EPOCH')
  expect(errorOf(() => parts.replicas.leader('orders', 1))).toBe('UNKNOWN_TOPIC_OR_PARTITION')
  expect(errorOf(() => parts.replicas.leader('nothing', 0))).toBe('UNKNOWN_TOPIC_OR_PARTITION')

  const state = parts.metadata.image.topics.get('orders')!.partitions[0]!
  await parts.metadata.changePartition('orders', state, { ...state, leaderEpoch: leaderEpoch + 1 })
  await waitUntil(
    () => parts.partition('orders').leaderEpoch === leaderEpoch + 1,
    'the new epoch is taken over',
  )
  expect(errorOf(() => parts.replicas.leader('orders', 0, leaderEpoch))).toBe('FENCED_LEADER_EPOCH')
})

test('notices a new state to which a restored quorum has given the revision of the old one', async () => {
  const quorum = new MemoryQuorum()
  await parts.close()
  parts = await openParts({ directory: path.join(directory, 'restored'), store: quorum.store() })
  const old = (await parts.createTopic('orders')).partitions[0]!
  const { revision, tree } = quorum.backup()
  const key = partitionStateKey('orders', 0)
  const value = encodePartitionState({ leader: 1, leaderEpoch: 1, isr: [1] }, 1)
  quorum.restore({ revision, tree: new Map(tree).set(key, { ...tree.get(key)!, value }) })
  expect(await parts.metadata.changePartition('orders', old, old)).toBe(false)
  await waitUntil(() => parts.partition('orders').leaderEpoch === 1, 'the new epoch is taken over')
})

test('reports every change of its role in a partition', async () => {
  const changes: string[] = []
  const stop = parts.replicas.onLeadership(({ topic, role, leaderEpoch }) =>
    changes.push(`${topic}: ${role} in epoch ${leaderEpoch}`),
  )
  const topic = await parts.createTopic('orders')
  const state = topic.partitions[0]!
  await parts.metadata.changePartition('orders', state, { leader: -1, leaderEpoch: 1, isr: [1] })
  await waitUntil(() => changes.length === 2, 'the loss of the leadership is told')
  expect(errorOf(() => parts.replicas.leader('orders', 0))).toBe('NOT_LEADER_OR_FOLLOWER')
  await parts.metadata.deleteTopic('orders', topic.id)
  await waitUntil(() => changes.length === 3, 'the deletion is told')
  stop()
  expect(changes).toEqual([
    'orders: leader in epoch 0',
    'orders: follower in epoch 1',
    'orders: none in epoch 1',
  ])
})

test('removes the log of a deleted topic, and gives a new topic of that name an empty log', async () => {
  await reopen({ settings: { 'log.segment.delete.delay.ms': '0' } })
  const topic = await parts.createTopic('orders')
  await append('orders', ['old'])
  await parts.metadata.deleteTopic('orders', topic.id)
  await parts.createTopic('orders')
  expect(parts.partition('orders').log.logEndOffset).toBe(0)
  expect(parts.partition('orders').topicId).not.toBe(topic.id)
  const logs = (): string[] =>
    readdirSync(path.join(directory, 'logs')).filter((name) => name.startsWith('orders-'))
  await waitUntil(() => logs().length === 1, 'the old log is removed')
  expect(logs()).toEqual(['orders-0'])
})

test('does not serve the old log of a topic that was deleted and created again in one step', async () => {
  const { id } = await parts.createTopic('orders')
  const answers = new Set<string>()
  const stop = parts.metadata.subscribe(({ topics }) => {
    if (topics.get('orders')?.id !== id) answers.add(errorOf(() => parts.replicas.leader('orders', 0)))
  })
  // A busy broker sees the deletion and the new topic in one step.
  const value = encodeTopic({ id: newUuid(), assignment: [[1]] })
  await parts.metadata.commit([], [{ key: topicKey('orders'), value }])
  stop()
  expect([...answers]).toEqual(['NOT_LEADER_OR_FOLLOWER'])
})

describe('sets a log aside instead of deleting it if', () => {
  test.each([
    ['its topic has another id', (id: string) => ({ id: `${id.slice(1)}A`, assignment: [[1]] })],
    ['its topic has fewer partitions', (id: string) => ({ id, assignment: [] })],
  ])('%s', async (_why, written) => {
    const { id } = await parts.createTopic('orders')
    await append('orders', ['precious'])
    await parts.metadata.commit([], [{ key: topicKey('orders'), value: encodeTopic(written(id)) }])
    await waitUntil(() => strays().length === 1, 'it is set aside')
    const kept = path.join(directory, 'logs', strays()[0]!, '00000000000000000000.log')
    expect(readFileSync(kept).includes('precious')).toBe(true)
  })
})

test('goes on serving the only in-sync replica if the assignment names other brokers', async () => {
  const { id } = await parts.createTopic('orders', 1, { 'min.insync.replicas': '1' })
  await append('orders', ['precious'])
  await parts.metadata.commit(
    [],
    [{ key: topicKey('orders'), value: encodeTopic({ id, assignment: [[2]] }) }],
  )
  await waitUntil(() => parts.partition('orders').state!.replicas.includes(2), 'the assignment is applied')
  await append('orders', ['more'])
  expect([parts.replicas.leader('orders', 0).highWatermark, strays()]).toEqual([2, []])
})

describe('a topic whose metadata cannot be read', () => {
  let value: string

  /** Damages the metadata while this broker does not watch it, as if the broker was down. */
  async function damageUnseen(): Promise<void> {
    const { id } = parts.metadata.image.topics.get('orders')!
    value = encodeTopic({ id, assignment: [[1]] })
    await parts.replicas.close()
    await parts.metadata.commit([], [{ key: topicKey('orders'), value: value.slice(0, -1) }])
  }

  const mend = (): Promise<unknown> => parts.metadata.commit([], [{ key: topicKey('orders'), value }])

  test('is still served by a broker that knew it before', async () => {
    await parts.createTopic('orders')
    await parts.metadata.commit([], [{ key: topicKey('orders'), value: '{' }])
    await append('orders', ['a'])
    expect(parts.partition('orders').log.logEndOffset).toBe(1)
  })

  test('gets the replicas that it was given meanwhile, when its metadata can be read again', async () => {
    const { id } = await parts.createTopic('orders')
    await parts.metadata.commit([], [{ key: topicKey('orders'), value: '{' }])
    value = encodeTopic({ id, assignment: [[1, 2]] })
    await mend()
    await waitUntil(() => parts.partition('orders').state?.replicas.length === 2, 'the leader knows both')
    expect([...parts.partition('orders').followerLags()]).toEqual([[2, 0]])
  })

  test('is kept by a broker that starts then, and served when its metadata can be read again', async () => {
    await parts.createTopic('others')
    await parts.createTopic('orders')
    await append('orders', ['precious'])
    await damageUnseen()
    await reopen({ withController: true })
    await waitUntil(() => parts.replicas.partition('others', 0)?.isLeader === true, 'the other one is led')
    expect(errorOf(() => parts.replicas.leader('orders', 0))).toBe('UNKNOWN_TOPIC_OR_PARTITION')
    expect(existsSync(logOf('orders'))).toBe(true)
    await mend()
    await waitUntil(() => parts.replicas.partition('orders', 0)?.isLeader === true, 'it is led')
    expect(parts.partition('orders').log.logEndOffset).toBe(1)
  })

  test('gets no new log while an offline log directory may have its log', async () => {
    const dirs = ['logs', 'failing'].map((name) => path.join(directory, name))
    const settings = { 'log.dirs': dirs.join(',') }
    await reopen({ settings })
    await parts.createTopic('others')
    await parts.createTopic('orders')
    expect(parts.partition('orders').log.directory).toBe(path.join(dirs[1]!, 'orders-0'))
    await damageUnseen()
    await parts.close()
    renameSync(dirs[1]!, `${dirs[1]}.away`)
    writeFileSync(dirs[1]!, 'no directory')
    parts = await openParts({ directory, settings, withController: true })
    await mend()
    expect(errorOf(() => parts.replicas.leader('orders', 0))).toBe('KAFKA_STORAGE_ERROR')
    await waitUntil(
      () => parts.metadata.image.brokers.get(1)?.offlineReplicas.size === 1,
      'the others are told that it is offline',
    )
    expect(existsSync(logOf('orders'))).toBe(false)
  })
})

test('reports a replica that was lost with its disk, even if the partition state cannot be read', async () => {
  await parts.createTopic('orders')
  await append('orders', ['precious'])
  const { leader, leaderEpoch, isr, stateRevision } =
    parts.metadata.image.topics.get('orders')!.partitions[0]!
  const key = partitionStateKey('orders', 0)
  await parts.replicas.close()
  await parts.metadata.commit([], [{ key, value: '{"leader":{"id":1}}' }])
  await parts.close()
  rmSync(path.join(directory, 'logs'), { recursive: true })
  parts = await openParts({ directory, withController: true })
  const isMissed = (): boolean => parts.metadata.image.brokers.get(1)?.missingReplicas.size === 1
  expect(isMissed()).toBe(true)
  const state = { leader, leaderEpoch, isr, isrRevision: stateRevision }
  await parts.metadata.commit([], [{ key, value: encodePartitionState(state, 1) }])
  await waitUntil(
    () => parts.metadata.image.topics.get('orders')?.partitions[0]?.leader === -1,
    'the controller has looked for a leader',
  )
  expect(isMissed()).toBe(true)
  expect(existsSync(logOf('orders'))).toBe(false)
})

test('applies the settings of a topic to its partitions', async () => {
  await parts.createTopic('orders', 1, { 'min.insync.replicas': '3' })
  expect(parts.partition('orders').topicConfig.get('min.insync.replicas')).toBe(3)
})

test('applies topic settings that change while the log is created', async () => {
  const { logs, metadata } = parts
  const create = logs.create.bind(logs)
  logs.create = async (...asked) => {
    const log = await create(...asked)
    const value = encodeConfigs(new Map([['min.insync.replicas', '3']]))
    await metadata.commit([], [{ key: topicConfigKey('orders'), value }])
    return log
  }
  await parts.createTopic('orders', 1, { 'min.insync.replicas': '2' })
  expect(parts.partition('orders').topicConfig.get('min.insync.replicas')).toBe(3)
})

test('registers again after it was removed from the quorum', async () => {
  const former = parts.metadata.image.brokers.get(1)!
  expect(await parts.metadata.removeBroker(former)).toBe(true)
  await waitUntil(
    () => (parts.metadata.image.brokers.get(1)?.epoch ?? 0) > former.epoch,
    'the broker is registered again',
  )
  expect(await parts.metadata.removeBroker(former)).toBe(false)
})

test('keeps the high watermark over a restart', async () => {
  await parts.createTopic('orders')
  await append('orders', ['a', 'b', 'c'])
  await reopen()
  expect(parts.logs.highWatermark('orders', 0)).toBe(3)
})

describe('logs of topics that the quorum does not know', () => {
  beforeEach(async () => {
    await parts.createTopic('orders')
    await append('orders', ['precious'])
  })

  /** Deletes the topic while this broker does not watch it, as if the broker was down. */
  async function deleteUnseen(): Promise<void> {
    await parts.replicas.close()
    const topic = parts.metadata.image.topics.get('orders')!
    await parts.metadata.deleteTopic('orders', topic.id)
    expect(existsSync(logOf('orders'))).toBe(true)
  }

  test('are set aside at the start, with all their records', async () => {
    await parts.createTopic('others')
    await deleteUnseen()
    await reopen({ settings: { 'log.segment.delete.delay.ms': '0' } })
    await waitUntil(() => !existsSync(logOf('orders')), 'the log is not in its place')
    expect(existsSync(logOf('others'))).toBe(true)
    expect(strays()).toEqual([expect.stringMatching(/^orders-0\.[0-9a-f]{32}-stray$/)])
    await reopen({ settings: { 'log.segment.delete.delay.ms': '0' } })
    const kept = path.join(directory, 'logs', strays()[0]!, '00000000000000000000.log')
    expect(readFileSync(kept).includes('precious')).toBe(true)
  })

  test('are set aside at the start if the topic was created again on this broker', async () => {
    await parts.createTopic('others')
    await deleteUnseen()
    await parts.metadata.createTopic({ name: 'orders', assignment: [[1]], configs: new Map() })
    await reopen({ withController: true })
    await waitUntil(() => parts.replicas.partition('orders', 0)?.isLeader === true, 'the new one is led')
    expect(parts.partition('orders').log.logEndOffset).toBe(0)
    expect(strays()).toHaveLength(1)
    await append('orders', ['new'])
    await reopen({ withController: true })
    await waitUntil(() => parts.replicas.partition('orders', 0)?.isLeader === true, 'it is led again')
    expect(parts.partition('orders').log.logEndOffset).toBe(1)
  })

  test('are kept if the quorum knows no topics at all', async () => {
    await reopen({ metadataFile: 'empty.db' })
    expect(parts.logs.get('orders', 0)?.logEndOffset).toBe(1)
    await parts.createTopic('others')
    expect(existsSync(logOf('orders'))).toBe(true)
  })

  test('are set aside when a new topic takes their name', async () => {
    await reopen({ metadataFile: 'empty.db' })
    await parts.createTopic('orders')
    expect(parts.partition('orders').log.logEndOffset).toBe(0)
    expect(strays()).toHaveLength(1)
  })
})
