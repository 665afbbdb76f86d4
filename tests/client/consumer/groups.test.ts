import { createPartitions } from '../../../client/admin/topic-changes.ts'
import type { ConsumerOptions } from '../../../client/consumer/options.ts'
import { cooperativeStickyAssignor, roundRobinAssignor } from '../../../client/consumer/group/assignors.ts'
import { CommitFailedError } from '../../../client/consumer/group/offsets.ts'
import { Producer } from '../../../client/producer/producer.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Scene, take, takeValues } from './scene.ts'

const scene = new Scene()

const KINDS: Readonly<Record<string, ConsumerOptions>> = {
  eager: {},
  cooperative: { assignors: [cooperativeStickyAssignor] },
  'KIP-848': { groupProtocol: 'consumer' },
}

async function committed(groupId: string, topic: string): Promise<number | undefined> {
  return (await scene.consumer({ groupId }).committed([{ topic, partition: 0 }]))[0]?.offset
}

describe.each(Object.entries(KINDS))('%s members', (kind, ofKind) => {
  const newGroup = (options: ConsumerOptions = {}) => ({ ...ofKind, groupId: scene.name(), ...options })

  test('share the partitions, and hand them over without a repeated record', async () => {
    const [topic, group] = [await scene.topic(['a'], ['b'], ['c'], ['d']), newGroup()]
    const first = scene.member(topic, group)
    await waitUntil(() => first.values.length === 4, 'the first member reads all')
    const second = scene.member(topic, group)
    await Promise.all([second.has(2), first.has(2)])
    expect(new Set([...first.partitions, ...second.partitions]).size).toBe(4)
    const moved = second.events[0]!.replace('assigned', 'revoked')
    expect(first.events.slice(0, 2)).toEqual([
      'assigned 0,1,2,3',
      kind === 'eager' ? 'revoked 0,1,2,3' : moved,
    ])

    await first.consumer.close()
    await second.has(4)
    for (const partition of [0, 1, 2, 3]) await scene.wire.write(topic, partition, ['new'])
    await waitUntil(() => second.values.length >= 4, 'the second member reads the new records')
    expect(second.values).toEqual(['new', 'new', 'new', 'new'])
    expect(scene.warnings).toEqual([])
  })

  test('commit by themselves only what the application has got and come back from', async () => {
    const [topic, group] = [await scene.topic(['a', 'b', 'c', 'd']), newGroup({ autoCommitIntervalMs: 0 })]
    const consumer = scene.consumer(group)
    consumer.subscribe(topic)
    await take(consumer, 1)
    expect((await committed(group.groupId, topic)) ?? 0).toBe(0)
    await take(consumer, 1)
    await waitUntil(
      async () => (await committed(group.groupId, topic)) === 1,
      'the first record is committed',
    )
    await consumer.close({ commit: true })
    expect(await committed(group.groupId, topic)).toBe(2)

    const failing = scene.consumer(group)
    failing.subscribe(topic)
    expect(await takeValues(failing, 1)).toEqual(['c'])
    await failing.close({ commit: false })
    expect(await committed(group.groupId, topic)).toBe(2)
  })

  test('can seek and commit in their listeners, and the poll throws their errors', async () => {
    const [topic, group] = [await scene.topic(['a', 'b', 'c']), newGroup({ autoCommit: false })]
    const [consumer, partition] = [scene.consumer(group), { topic, partition: 0 }]
    consumer.subscribe(topic, {
      async onAssigned(partitions) {
        if (partitions.length === 0) return
        consumer.seek(partition, (await consumer.position(partition)) + 1)
        throw new Error('from the listener')
      },
      onRevoked: () => consumer.commit([{ ...partition, offset: 2, metadata: 'note' }]),
    })
    await expect(consumer.poll()).rejects.toThrow('from the listener')
    expect(await takeValues(consumer, 1)).toEqual(['b'])
    expect(consumer.groupMetadata()).toMatchObject({ groupId: group.groupId, groupInstanceId: null })
    await consumer.unsubscribe()
    expect(await consumer.committed([partition])).toEqual([
      { ...partition, offset: 2, leaderEpoch: -1, metadata: 'note' },
    ])
    consumer.subscribe(topic)
    expect(await takeValues(consumer, 1)).toEqual(['c'])
  })

  test('commit without an error while others come and go', async () => {
    const [topic, group] = [await scene.topic(['a'], ['b'], ['c']), newGroup({ autoCommit: false })]
    const consumer = scene.consumer(group)
    consumer.subscribe(topic)
    await take(consumer, 3)
    const isDone = new AbortController()
    const others = (async () => {
      for (let round = 0; round < 3; round += 1) {
        const other = scene.member(topic, group)
        await waitUntil(() => other.partitions.length > 0, 'the other member has a partition')
        await other.consumer.close()
      }
    })().finally(() => isDone.abort())
    while (!isDone.signal.aborted) {
      await consumer.poll({ timeoutMs: 5 })
      await expect(consumer.commit()).resolves.toBeUndefined()
    }
    await others
  })

  test('that poll too rarely lose their partitions, cannot commit, and join again', async () => {
    const [topic, group] = [await scene.topic(['a', 'b']), newGroup()]
    const slow = scene.consumer({ ...group, maxPollIntervalMs: 500 })
    const lost: unknown[] = []
    slow.subscribe(topic, { onLost: (partitions) => lost.push(...partitions) })
    await take(slow, 1)
    const before = slow.groupMetadata()
    await waitUntil(() => scene.warnings.length > 0, 'the member leaves')
    expect(scene.warnings[0]).toContain('has not polled for 500 ms')
    await expect(slow.commit()).rejects.toThrow(CommitFailedError)
    expect(slow.groupMetadata()).toEqual(before)
    const other = scene.member(topic, { ...group, autoCommit: false })
    await other.reads('a')
    await other.consumer.close()
    expect(await takeValues(slow, 2)).toEqual(['a', 'b'])
    expect(lost).toEqual([{ topic, partition: 0 }])
  })

  test('that are static get their partitions back, and the others notice nothing', async () => {
    const [topic, group] = [await scene.topic([], []), newGroup()]
    const [one, two] = ['one', 'two'].map((groupInstanceId) =>
      scene.member(topic, { ...group, groupInstanceId }),
    )
    await waitUntil(
      () => one!.partitions.length === 1 && two!.partitions.length === 1,
      'each has a partition',
    )
    const [partitions, events] = [one!.partitions, [...two!.events]]
    await one!.consumer.close()
    const back = scene.member(topic, { ...group, groupInstanceId: 'one' })
    await back.has(1)
    expect([back.partitions, two!.events]).toEqual([partitions, events])

    const twin = scene.member(topic, { ...group, groupInstanceId: 'one' })
    expect(await Promise.race([back.ended, twin.ended])).toMatchObject({
      error: kind === 'KIP-848' ? 'UNRELEASED_INSTANCE_ID' : 'FENCED_INSTANCE_ID',
    })
  })

  test('that are static get the topics and partitions that are new when they return', async () => {
    const [one, two] = [await scene.topic([]), await scene.topic(['other topic'])]
    const options = { ...newGroup(), groupInstanceId: 'one' }
    const first = scene.member(one, options)
    await first.has(1)
    await first.consumer.close()
    const second = scene.member([one, two], options)
    await second.reads('other topic')
    await second.consumer.close()
    await createPartitions(scene.cluster, [{ name: one, count: 2 }])
    await scene.wire.write(one, 1, ['grown'])
    await scene.cluster.metadata([one])
    const third = scene.member([one, two], options)
    await third.reads('grown')
    expect(third.partitions).toHaveLength(3)
  })

  test('follow a pattern while topics appear, grow, go and come again', async () => {
    const prefix = `${scene.name()}-`
    const member = scene.member(new RegExp(`^${prefix}`, 'g'), newGroup({ metadataMaxAgeMs: 50 }))
    await scene.create(`${prefix}a`, ['a0', 'a1'])
    await scene.create(`${prefix}b`, ['b'])
    await Promise.all([member.reads('a1'), member.reads('b')])
    await createPartitions(scene.cluster, [{ name: `${prefix}b`, count: 2 }])
    await scene.wire.write(`${prefix}b`, 1, ['grown'])
    await member.reads('grown')
    await scene.wire.deleteTopic(`${prefix}a`)
    await scene.create(`${prefix}a`, ['again0', 'again1', 'again2'])
    await member.reads('again2')
    await scene.wire.deleteTopic(`${prefix}b`)
    await member.has(1)
    expect(member.values.sort()).toEqual(['a0', 'a1', 'again0', 'again1', 'again2', 'b', 'grown'])
  })

  test('commit in a transaction, and are fenced once they have left', async () => {
    const [topic, group] = [await scene.topic(['a', 'b']), newGroup({ autoCommit: false })]
    const consumer = scene.consumer(group)
    const producer = new Producer(scene.cluster, { transactionalId: group.groupId })
    consumer.subscribe(topic)
    await take(consumer, 1)
    await producer.transaction(() => producer.sendOffsets(consumer.positions(), consumer.groupMetadata()))
    await take(consumer, 1)
    const [positions, former] = [consumer.positions(), consumer.groupMetadata()]
    await consumer.close()
    await expect(producer.transaction(() => producer.sendOffsets(positions, former))).rejects.toThrow(
      /MEMBER|GENERATION/,
    )
    await producer.close()
    expect(await committed(group.groupId, topic)).toBe(1)
  })

  test('change their topics', async () => {
    const [first, second] = [await scene.topic(['a']), await scene.topic(['b'])]
    const member = scene.member(first, newGroup())
    await member.reads('a')
    member.consumer.subscribe([second])
    await member.reads('b')
    expect(member.partitions).toEqual([`${second}-0`])
  })
})

test('a member without an assignor in common with its group gets an error that says so', async () => {
  const [topic, groupId] = [await scene.topic([]), scene.name()]
  await scene.member(topic, { groupId }).has(1)
  expect(String(await scene.member(topic, { groupId, assignors: [roundRobinAssignor] }).ended)).toContain(
    'must have an assignor in common',
  )
})

test('a consumer with partitions of its own choice commits only while the group has no members', async () => {
  const [topic, groupId] = [await scene.topic(['a', 'b']), scene.name()]
  const consumer = scene.consumer({ groupId, autoCommit: false })
  consumer.assign([{ topic, partition: 0 }])
  await take(consumer, 1)
  await Promise.all([5, 7, 1].map((offset) => consumer.commit([{ topic, partition: 0, offset }])))
  await expect(consumer.commit([{ topic: 'absent', partition: 0, offset: 1 }])).rejects.toThrow(
    'absent-0, because it does not exist',
  )
  const member = scene.member(topic, { groupId })
  await member.reads('b')
  expect(member.values).toEqual(['b'])
  await expect(consumer.commit()).rejects.toThrow(`Group ${groupId} has members`)
})
