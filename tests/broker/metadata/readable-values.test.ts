/** Which metadata are in force while a value in the quorum cannot be read, and which changes may overwrite it. */
import { alterSettings } from '../../../broker/metadata/alter-settings.ts'
import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import { Controller } from '../../../broker/metadata/controller.ts'
import type { ImageDelta, PartitionImage } from '../../../broker/metadata/image.ts'
import { encodeConfigs } from '../../../broker/metadata/json-values.ts'
import * as keys from '../../../broker/metadata/keys.ts'
import type { Change } from '../../../broker/metadata/store.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { MemoryQuorum } from '../../support/memory-quorum.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { waitUntil } from '../../support/wait-until.ts'

const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }
const TOPIC = keys.topicKey('t')
const STATE = keys.partitionStateKey('t', 0)
const SETTINGS = keys.topicConfigKey('t')
const KEPT = {
  'cleanup.policy': 'delete',
  'retention.ms': '-1',
  'retention.bytes': '-1',
  'unclean.leader.election.enable': 'false',
}

let quorum: MemoryQuorum

/** Writes to the quorum without conditions, and waits until the first broker has the changes. */
async function write(...changes: Change[]): Promise<void> {
  quorum.commit({ conditions: [], changes })
  await first.metadata.waitFor(({ revision }) => revision >= quorum.revision, 1_000)
}

const torn = (key: string): Change => ({ key, value: quorum.value(key)!.slice(0, -1) })
/** The value as a later release might write it, with another form of `field`. */
const newer = (key: string, field: string): Change => {
  const value = JSON.parse(quorum.value(key)!) as Record<string, unknown>
  return { key, value: JSON.stringify({ ...value, [field]: { of: value[field] } }) }
}

async function startBroker(id: number) {
  const log = recordingLogger()
  const clock = new ManualClock()
  const metadata = new ClusterMetadata({ store: quorum.store(), clock, logger: log.logger })
  await metadata.open(1_000)
  await metadata.register({ id, endpoints: [endpoint], rack: null }, 6_000)
  const deltas: ImageDelta[] = []
  metadata.subscribe((_image, delta) => deltas.push(delta))
  const partition = (): PartitionImage => metadata.image.topics.get('t')!.partitions[0]!
  const configs = () => Object.fromEntries(metadata.image.topics.get('t')!.configs)
  return { metadata, clock, log, logger: log.logger, deltas, partition, configs }
}

let first: Awaited<ReturnType<typeof startBroker>>

beforeEach(async () => {
  quorum = new MemoryQuorum()
  first = await startBroker(1)
  await first.metadata.createTopic({
    name: 't',
    assignment: [[1, 2]],
    configs: new Map([['retention.ms', '5']]),
  })
})

describe('a topic', () => {
  test.each([
    ['torn', () => torn(TOPIC)],
    ['without its id', () => ({ key: TOPIC, value: '{"partitions":{"0":[1,2]}}' })],
    ['of a later release', () => newer(TOPIC, 'partitions')],
  ])('whose value is %s stays as it was, and can only be deleted', async (_what, damage) => {
    const before = first.metadata.image.topics.get('t')!
    await write(damage())
    const topic = first.metadata.image.topics.get('t')!
    expect(topic).toEqual({ ...before, unreadableAt: quorum.revision })
    expect(first.deltas.some(({ deletedTopics }) => deletedTopics)).toBe(false)
    await expect(first.metadata.addPartitions(topic, [[1]])).rejects.toThrow('POLICY_VIOLATION')
    await first.metadata.deleteTopic('t', topic.id)
    expect(quorum.value(TOPIC)).toBeUndefined()
    expect(first.deltas.at(-1)?.deletedTopics).toEqual(new Map([[topic.id, 't']]))
  })

  test('whose value cannot be read also has the replicas that a later state names', async () => {
    const state = { leader: 3, leaderEpoch: 1, isr: [3, 1], eligible: new Map([[4, 1]]) }
    await write(newer(TOPIC, 'partitions'), { key: STATE, value: keys.encodePartitionState(state, 1) })
    expect(first.partition().replicas).toEqual([1, 2, 3, 4])
  })

  test('whose value is repaired removes a replica that joined meanwhile by a reassignment', async () => {
    const right = quorum.value(TOPIC)!
    const { replicas } = first.partition()
    const state = keys.encodePartitionState({ leader: 4, leaderEpoch: 1, isr: [4] }, 1)
    await write(torn(TOPIC), { key: STATE, value: state })
    await write({ key: TOPIC, value: right })
    expect(first.partition()).toMatchObject({ replicas: [...replicas, 4], removingReplicas: [4] })
  })

  test('whose value cannot be read is missing on a new broker, but does not count as deleted', async () => {
    const right = quorum.value(TOPIC)!
    await write(torn(TOPIC))
    const { metadata } = await startBroker(2)
    expect(metadata.image.topics.has('t')).toBe(false)
    expect([...metadata.image.unreadableTopics]).toEqual(['t'])
    const created = metadata.createTopic({ name: 't', assignment: [[1]], configs: new Map() })
    await expect(created).rejects.toThrow('TOPIC_ALREADY_EXISTS')
    await write({ key: TOPIC, value: right })
    expect(metadata.image.topics.get('t')?.partitions).toHaveLength(1)
    expect(metadata.image.unreadableTopics.size).toBe(0)
  })

  test('that was deleted does not come back through an unreadable value', async () => {
    const { id } = first.metadata.image.topics.get('t')!
    await write({ key: TOPIC, value: null })
    await write({ key: TOPIC, value: '{' })
    expect(first.metadata.image.topics.has('t')).toBe(false)
    expect(first.deltas.flatMap(({ deletedTopics }) => [...(deletedTopics?.keys() ?? [])])).toEqual([id])
  })

  test('does not count as deleted when its id changes, or when the quorum is restored without it', async () => {
    const other = keys.encodeTopic({ id: 'another', assignment: [[1]] })
    await write({ key: TOPIC, value: other })
    expect(first.metadata.image.topics.get('t')?.id).toBe('another')
    quorum.restore({ revision: quorum.revision + 1, tree: new Map() })
    expect(first.metadata.image.topics.size).toBe(0)
    expect(first.deltas.some(({ deletedTopics }) => deletedTopics)).toBe(false)
  })
})

describe('settings', () => {
  test.each([
    ['torn', () => torn(SETTINGS)],
    [
      'wrong in one place',
      () => ({ key: SETTINGS, value: '{"config":{"retention.ms":"long","segment.ms":"9"}}' }),
    ],
    ['of a later release', () => newer(SETTINGS, 'config')],
  ])('that are %s leave the previous ones in force', async (_what, damage) => {
    await write(damage())
    expect(first.configs()).toEqual({ 'retention.ms': '5' })
    expect(first.log.lines.at(-1)).toMatchObject({ level: 'error', fields: { key: SETTINGS } })
  })

  test('that a new broker cannot read are replaced by ones that delete no records', async () => {
    await write({ key: SETTINGS, value: '{"config":{"retention.ms":"long","min.insync.replicas":"2"}}' })
    expect((await startBroker(2)).configs()).toEqual({ 'min.insync.replicas': '2', ...KEPT })
    await write(torn(SETTINGS))
    expect((await startBroker(3)).configs()).toEqual(KEPT)
  })

  test('with an invalid value can only be changed by a correction of that value', async () => {
    await write({ key: SETTINGS, value: '{"config":{"retention.ms":"long"}}' })
    const set = (key: string, value: string): Promise<void> =>
      alterSettings(first.metadata, SETTINGS, (current) => new Map(current).set(key, value))
    await expect(set('segment.ms', '9')).rejects.toThrow(
      'INVALID_CONFIG: retention.ms=long: must be a whole number',
    )
    await set('retention.ms', '7')
    expect(first.configs()).toEqual({ 'retention.ms': '7' })
    await write(torn(SETTINGS))
    await expect(set('retention.ms', '8')).rejects.toThrow('POLICY_VIOLATION')
  })

  test('of brokers, groups and clients also stay in force', async () => {
    const [cluster, group, quota] = [keys.brokerConfigKey(''), keys.groupConfigKey('g'), '/config/clients/c']
    const config = (key: string, value: string): string => encodeConfigs(new Map([[key, value]]))
    await write({ key: cluster, value: config('log.retention.ms', '-1') })
    await write({ key: group, value: config('consumer.session.timeout.ms', '9000') })
    await write({ key: quota, value: config('producer_byte_rate', '100') })
    const { image } = first.metadata
    await write({ key: cluster, value: config('log.retention.ms', 'never') })
    await write({ key: group, value: config('consumer.session.timeout.ms', 'long') }, torn(quota))
    const { brokerConfigs, groupConfigs, clientQuotas } = first.metadata.image
    expect([brokerConfigs, groupConfigs, clientQuotas]).toEqual([
      image.brokerConfigs,
      image.groupConfigs,
      image.clientQuotas,
    ])
  })
})

describe('the state of a partition', () => {
  test('that is torn leaves the previous state in force, and the next change repairs it', async () => {
    const before = first.partition()
    await write(torn(STATE))
    expect(first.partition()).toEqual({ ...before, stateRevision: quorum.revision })
    expect(await first.metadata.changePartition('t', first.partition(), { ...before, leaderEpoch: 1 })).toBe(
      true,
    )
    expect(keys.decodePartitionState(quorum.value(STATE)!)).toMatchObject({ leader: 1, leaderEpoch: 1 })
  })

  test('of a later release leaves the previous state in force, and is not overwritten', async () => {
    await first.metadata.createTopic({ name: 'u', assignment: [[1, 2]], configs: new Map() })
    const before = first.partition()
    await write(newer(STATE, 'isr'))
    const written = quorum.value(STATE)
    expect(first.partition()).toEqual({ ...before, unreadableAt: quorum.revision })
    // A leader that has not seen the new value yet tries a change.
    expect(await first.metadata.changePartition('t', before, { ...before, leaderEpoch: 1 })).toBe(false)
    // The leader's registration ends, so the controller elects new leaders for its partitions.
    const second = await startBroker(2)
    await first.metadata.removeBroker(second.metadata.image.brokers.get(1)!)
    const controller = new Controller({ brokerId: 2, ...second, config: { get: () => true as never } })
    controller.start()
    const epochOf = (topic: string) => second.metadata.image.topics.get(topic)?.partitions[0]?.leaderEpoch
    await waitUntil(() => epochOf('u') === 1, 'the other partition is elected')
    await controller.close()
    expect(quorum.value(STATE)).toBe(written)
  })
})

test('elects a new controller in a later epoch if the value of the old one cannot be read', async () => {
  await write({ key: keys.CONTROLLER_EPOCH_KEY, value: '7' })
  await write({ key: keys.CONTROLLER_EPOCH_KEY, value: '7}' }, { key: keys.CONTROLLER_KEY, value: '{' })
  const elected = new Controller({ brokerId: 1, ...first, config: { get: () => false as never } })
  elected.start()
  await waitUntil(() => elected.isActive, 'there is a controller')
  await elected.close()
  expect(first.metadata.image.controller).toMatchObject({ brokerId: 1, epoch: 8 })
})

test('an unreadable broker registration stays in force, and the broker can write it again', async () => {
  const before = first.metadata.image.brokers.get(1)!
  await write(torn(keys.brokerKey(1)))
  expect(first.metadata.image.brokers.get(1)).toEqual({ ...before, revision: quorum.revision })
  await first.metadata.registration!.requestShutdown()
  expect(first.metadata.image.brokers.get(1)).toMatchObject({ epoch: before.epoch, shuttingDown: true })
})
