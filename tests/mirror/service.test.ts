import { listGroupOffsets } from '../../client/admin/groups.ts'
import { createPartitions, deleteTopics } from '../../client/admin/topic-changes.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { MirrorStore } from '../../mirror/store.ts'
import { waitUntil } from '../support/wait-until.ts'
import { followMirror, followTool } from './advice.ts'
import { COMPACTED, DAY_MS, type Settings, type TwoClusters, useTwoClusters } from './two-clusters.ts'

const twoClusters = useTwoClusters()

/** The mirror copies offset 1 and stops. Then the source comes back without that offset. */
async function loseCopiedRecord(two: TwoClusters, topic: string): Promise<void> {
  const { source } = two
  await source.write(topic, 'a')
  const goBack = source.remember(topic)
  await source.write(topic, 'lost')
  two.start()
  await two.copied(topic)
  await two.stop()
  await goBack()
}

test('records keep their offsets and transactions, and each log begins where it does at the source', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.write('orders', 'gone', 'a')
  await (await source.begin('one', 'orders', 'aborted')).abort()
  await (await source.begin('one', 'orders', 'committed')).commit()
  await source.deleteBefore('orders', 1)
  await source.write('emptied', 'a', 'b', 'c')
  await source.deleteBefore('emptied', 3)
  two.start()
  await waitUntil(async () => String(await target.bounds('orders')) === '1,6', 'orders is copied')
  expect(await target.read('orders')).toEqual(['1 a', '4 committed'])
  await waitUntil(async () => String(await target.bounds('emptied')) === '3,3', 'the empty log is copied')
  await source.write('emptied', 'd')
  await createPartitions(source.client, [{ name: 'orders', count: 3 }])
  await two.copied('emptied')
  expect(await target.read('emptied')).toEqual(['3 d'])
  await waitUntil(
    async () => (await target.client.metadata(['orders'])).topics[0]!.partitions.length === 3,
    'it grows',
  )
  expect(await two.run('verify')).toEqual({
    otherStarts: [],
    topics: [
      { name: 'emptied', records: 1, lag: 0 },
      { name: 'orders', records: 3, lag: 0 },
    ],
    problems: [],
    remarks: [],
  })
})

test("a topic keeps the retention of the source's brokers, and a setting of the operator wins", async () => {
  const two = await twoClusters(
    { 'log.retention.hours': '720' },
    { 'log.retention.hours': '1', 'log.retention.bytes': '9' },
  )
  await two.source.create('orders', { 'min.insync.replicas': '1', 'max.message.bytes': '2000' })
  await two.target.create('orders', { 'max.message.bytes': '5000' })
  two.start()
  const { remarks } = await two.until((status) => status.remarks.length > 0)
  expect(remarks).toEqual(['orders keeps max.message.bytes=5000, which was set here. The source has 2000.'])
  const settings = await two.target.settings('orders')
  expect(settings).toMatchObject({
    'retention.ms': String(30 * DAY_MS),
    'retention.bytes': '-1',
    'max.message.bytes': '5000',
  })
  expect(Object.keys(settings)).not.toContain('min.insync.replicas')
})

test('mistakes at the source follow a day later, and a deleted topic stays', async () => {
  const two = await twoClusters()
  const { source, target } = two
  for (const topic of ['shorter', 'purged', 'deleted']) await source.write(topic, 'a', 'b')
  two.start()
  for (const topic of ['shorter', 'purged', 'deleted']) await two.copied(topic)
  await source.set('shorter', {
    'retention.ms': '3600000',
    'retention.bytes': '1',
    'cleanup.policy': 'compact',
    'max.message.bytes': '777',
  })
  await source.deleteBefore('purged', 1)
  await deleteTopics(source.client, ['deleted'])
  await two.until(({ held }) => held.length === 4)
  await waitUntil(
    async () => (await target.settings('shorter'))['max.message.bytes'] === '777',
    'a harmless change arrives',
  )
  expect(await target.settings('shorter')).toMatchObject({
    'retention.ms': String(7 * DAY_MS),
    'cleanup.policy': '',
  })
  expect(await target.read('purged')).toEqual(['0 a', '1 b'])
  await source.set('shorter', { 'retention.bytes': null })
  await two.until(({ held }) => held.length === 3)
  two.laterMs = DAY_MS
  await two.until(({ held }) => held.length === 0)
  await waitUntil(
    async () => (await target.settings('shorter'))['retention.ms'] === '3600000',
    'the retention follows',
  )
  expect(await target.read('purged')).toEqual(['1 b'])
  expect(await two.problem('deleted')).toMatchObject({ topic: 'deleted' })
  expect((await two.run('resume', { topics: ['deleted'], recopy: true })).topics).toEqual([])
  expect(await target.read('deleted')).toEqual(['0 a', '1 b'])
})

test('offsets come without their epoch, and a group that has run here keeps its own', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.write('orders', 'a', 'b', 'c')
  for (const group of ['copied', 'moved', 'excluded']) await source.commit(group, 'orders', 2)
  two.start({ excludeGroups: ['ex.*'] })
  await waitUntil(
    async () => (await target.offsetOf('moved')) === 2 && (await target.offsetOf('copied')) === 2,
    'the offsets arrive',
  )
  expect(await listGroupOffsets(target.client, 'copied')).toMatchObject([
    { offset: 2, leaderEpoch: null, metadata: 'm' },
  ])
  await target.commit('moved', 'orders', 3)
  await target.brokers.stop()
  await target.brokers.start(1)
  await source.commit('copied', 'orders', 1)
  await waitUntil(async () => (await target.offsetOf('copied')) === 1, 'a reset arrives')
  const { groups } = await two.until((status) =>
    status.groups.late.some(({ group, why }) => group === 'moved' && why.includes('--delete')),
  )
  expect([await target.offsetOf('moved'), await target.offsetOf('excluded')]).toEqual([3, undefined])
  await followTool(target, groups.late.find(({ group }) => group === 'moved')!.why, 'kafka-consumer-groups')
  await waitUntil(async () => (await target.offsetOf('moved')) === 2, 'the remedy works')
})

test('a topic with records here, or a topic that was made again, stops only itself', async () => {
  const two = await twoClusters()
  const { source, target } = two
  for (const topic of ['taken', 'again', 'fine']) await source.write(topic, 'a')
  await target.write('taken', 'own')
  expect((await two.run('check')).problems).toMatchObject([{ kind: 'occupied', topic: 'taken' }])
  two.start()
  await two.copied('again')
  await target.set('again', { 'backup.enable': 'false' })
  await deleteTopics(source.client, ['again'])
  await source.create('again')
  await source.client.metadata(['again'])
  await source.write('again', 'x', 'y')
  expect((await two.problem('made-again')).remedy).toContain('mirror resume --recopy --topics again')
  expect(await two.problem('occupied')).toMatchObject({ topic: 'taken' })
  await source.write('fine', 'b')
  await two.copied('fine')
  expect([await target.read('again'), await target.read('taken')]).toEqual([['0 a'], ['0 own']])
  expect((await two.run('resume', { topics: ['.*'], recopy: true })).problems).toMatchObject([
    { topic: 'taken' },
  ])
  await two.run('resume', { topics: ['again'], recopy: true })
  await two.copied('again')
  await target.client.metadata(['again'])
  expect(await target.read('again')).toEqual(['0 x', '1 y'])
  expect(await target.settings('again')).toMatchObject({ 'backup.enable': 'false' })
  await followTool(target, (await two.problem('occupied')).remedy, 'kafka-topics')
  await two.until(
    ({ problems, topics }) => problems.length === 0 && topics.every(({ state }) => state === 'copying'),
  )
  await two.copied('taken')
  expect(await target.read('taken')).toEqual(['0 a'])
})

test('a topic with too many partitions here is copied after the advised deletion', async () => {
  const two = await twoClusters()
  await two.source.write('wide', 'a')
  await two.target.create('wide', {}, 2)
  const [problem] = (await two.run('check')).problems
  expect(problem!.what).toContain('2 partitions here')
  await followTool(two.target, problem!.remedy, 'kafka-topics')
  two.start()
  await two.copied('wide')
  expect(await two.target.read('wide')).toEqual(['0 a'])
})

test('the copy of a deleted topic is used or deleted as advised, and other topics go on', async () => {
  const two = await twoClusters()
  const topics = ['used', 'unused', 'other']
  for (const topic of topics) await two.source.write(topic, 'a')
  two.start()
  for (const topic of topics) await two.copied(topic)
  await deleteTopics(two.source.client, ['used', 'unused'])
  const { problems } = await two.until(
    (status) => status.problems.filter(({ kind }) => kind === 'deleted').length === 2,
  )
  const remedyOf = (name: string): string => problems.find(({ topic }) => topic === name)!.remedy
  await followMirror(two, remedyOf('used'), 'fail-over')
  await followTool(two.target, remedyOf('unused'), 'kafka-topics')
  await two.until((status) => status.problems.length === 0)
  await two.target.write('used', 'here')
  expect(await two.target.read('used')).toEqual(['0 a', '1 here'])
  await two.source.write('other', 'b')
  await two.copied('other')
})

test('a source that has lost copied records stops the partition, also if its log is as long as before', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await loseCopiedRecord(two, 'orders')
  await source.write('orders', 'other')
  expect(await two.run('cut-over')).toMatchObject({ isDone: false, problems: [{ kind: 'diverged' }] })
  expect((await two.run('verify')).problems).toMatchObject([{ kind: 'diverged', partition: 0 }])
  await source.write('orders', 'more')
  two.start()
  expect((await two.problem('diverged')).what).toContain('orders-0 differs from the source at offset 1')
  await two.stop()
  await source.deleteBefore('orders', 2)
  two.start()
  await two.problem('diverged')
  expect(await target.read('orders')).toEqual(['0 a', '1 lost'])
})

test('retention that overtakes the copy stops it until the operator accepts that one loss', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.write('orders', 'a')
  await source.write('app-repartition', 'a')
  const producer = await source.begin('one', 'orders', 'aborted')
  two.start()
  const overtake = async (topic: string, work?: () => Promise<unknown>): Promise<void> => {
    await two.copied(topic)
    await two.run('pause')
    await two.stop()
    await work?.()
    await source.write(topic, 'missed')
    await source.deleteBefore(topic, -1)
    await source.write(topic, 'next')
    await two.run('resume')
    two.start()
  }
  await overtake('orders', () => producer.abort().then(() => source.read('orders')))
  expect((await two.problem('overtaken')).what).toContain('the offsets 2 to 3 of orders-0')
  await two.run('resume', { acceptLoss: true })
  await two.copied('orders')
  expect(await target.read('orders')).toEqual(['0 a', '4 next'])
  await overtake('app-repartition')
  await two.copied('app-repartition')
  await overtake('orders')
  expect((await two.problem('overtaken')).what).toContain('the offsets 5 to 5')
})

test('a pause that outlasts a tombstone stops a compacted topic, and verify finds the key that stayed', async () => {
  const two = await twoClusters()
  const { source } = two
  await source.create('users', { ...COMPACTED, 'delete.retention.ms': '1' })
  await source.write('users', 'anna=1')
  two.start()
  await two.copied('users')
  await two.stop()
  await source.write('users', 'anna=')
  await source.compactAway('null')
  two.start()
  await followMirror(two, (await two.problem('missed-tombstones')).remedy, 'resume --accept-loss')
  await two.copied('users')
  expect((await two.run('verify')).problems[0]!.what).toContain(
    'Only one cluster has the record at offset 0 of users-0',
  )
})

test('verify accepts logs that were compacted differently', async () => {
  const two = await twoClusters({}, { 'log.cleaner.enable': 'false' })
  const { source } = two
  await source.create('users', COMPACTED)
  await source.write('users', 'anna=1', 'ben=1', 'cleo=1')
  const producer = await source.begin('one', 'users', 'aborted')
  two.start()
  await two.copied('users')
  await producer.abort()
  await waitUntil(async () => {
    await source.write('users', 'anna=2', 'cleo=')
    return (await source.read('users'))[0] === '1 ben=1'
  }, 'the source has compacted')
  await two.copied('users')
  expect((await two.target.read('users'))[0]).toBe('0 anna=1')
  expect((await two.run('verify')).problems).toEqual([])
})

test('a mirror of itself copies nothing', async () => {
  const two = await twoClusters()
  await two.target.create('orders')
  two.start({ source: two.options.target })
  expect((await two.problem('wrong-source')).what).toContain('cannot be its own mirror')
  await two.target.write('orders', 'a')
})

test('a retention that the source takes back deletes nothing here, and --keep refuses other changes', async () => {
  const two = await twoClusters()
  const { source, target } = two
  const topics = ['back', 'kept', 'paused', 'followed']
  for (const topic of topics) await source.write(topic, 'a', 'b')
  two.start()
  for (const topic of topics) await two.copied(topic)
  for (const topic of topics) await source.deleteBefore(topic, 1)
  await two.until(({ held }) => held.length === 4)
  await source.set('back', { 'cleanup.policy': 'compact' })
  await two.until(({ held }) =>
    held.filter(({ topic }) => topic === 'back').every(({ what }) => what.includes('no cleanup at all')),
  )
  await source.set('back', { 'cleanup.policy': null })
  await source.set('kept', { 'retention.ms': '1000' })
  await two.until(
    ({ held }) =>
      held.every(({ topic }) => topic !== 'back') && held.some(({ what }) => what.includes('=1000')),
  )
  expect((await two.run('resume', { topics: ['kept'], keep: true })).remarks[0]).toContain('will not follow')
  await two.run('pause', { topics: ['paused'] })
  two.laterMs = DAY_MS
  await two.run('resume')
  const { held } = await two.until((status) => status.held.every(({ topic }) => topic !== 'followed'))
  expect(held).toMatchObject([{ topic: 'paused' }])
  expect(await Promise.all(topics.map(async (topic) => (await target.bounds(topic))[0]))).toEqual([
    0, 0, 0, 1,
  ])
  for (const topic of topics)
    expect(await target.settings(topic)).toMatchObject({
      'cleanup.policy': 'delete',
      'retention.ms': String(7 * DAY_MS),
    })
})

test('no accepted loss lets a transaction miss its marker', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.create('users', { ...COMPACTED, 'delete.retention.ms': '1' })
  const producer = await source.begin('one', 'users', 'aborted')
  two.start()
  await two.copied('users')
  await two.stop()
  await producer.abort()
  await source.write('users', 'ben=0')
  await source.compactAway('ben=0')
  await two.run('resume', { acceptLoss: true })
  two.start()
  const { remedy } = await two.problem('missed-tombstones')
  expect(remedy).toContain('may also miss its marker')
  expect((await target.bounds('users'))[1]).toBeLessThan(3)
  await source.set('users', { 'delete.retention.ms': null })
  await followMirror(two, remedy, 'resume --recopy')
  await two.copied('users')
  expect((await target.read('users')).at(-1)).toBe((await source.read('users')).at(-1))
  expect((await target.read('users')).join()).not.toContain('aborted')
})

test('a loss at the source is found although compaction has removed the batch that differs', async () => {
  const two = await twoClusters()
  const { source } = two
  await source.create('users', COMPACTED)
  await loseCopiedRecord(two, 'users')
  await source.write('users', 'ben=0')
  await source.compactAway('ben=0')
  two.start()
  expect(await two.problem('diverged')).toMatchObject({ topic: 'users' })
})

test('a delete.retention.ms that is raised too late hides no missed tombstone', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.create('users', { ...COMPACTED, 'delete.retention.ms': '1' })
  await source.write('users', 'anna=1')
  two.start()
  await two.copied('users')
  await two.run('pause')
  await source.write('users', 'anna=')
  await source.compactAway('null')
  await source.set('users', { 'delete.retention.ms': String(DAY_MS) })
  await waitUntil(
    async () => (await target.settings('users'))['delete.retention.ms'] !== '1',
    'the setting arrives',
  )
  await two.run('resume')
  expect(await two.problem('missed-tombstones')).toMatchObject({ topic: 'users' })
})

/** While no mirror runs, the source compacts a tombstone away. It has the settings `before` and `after` around that time. */
async function missTombstone(before: Settings, after: Record<string, string | null>): Promise<TwoClusters> {
  const two = await twoClusters()
  const { source } = two
  await source.create('users', { ...COMPACTED, ...before })
  await source.write('users', 'anna=1')
  await source.write('users', 'cleo=1')
  two.start()
  // The status shows a measurement before it is stored.
  const store = new MirrorStore(two.target.client, systemClock)
  await waitUntil(
    () => store.refresh().then(() => store.get('survey')?.topics[0]?.partitions[0]?.isFirstCopy === false),
    'the end of the first copy is stored',
  )
  await two.stop()
  await source.set('users', { ...COMPACTED, 'delete.retention.ms': '1' })
  await source.write('users', 'anna=')
  await source.compactAway('null')
  await source.set('users', after)
  two.laterMs = 60_000
  // With this interval, the copier comes before the job that copies settings.
  two.start({ intervalMs: 1000 })
  return two
}

test.each([
  ['lowers delete.retention.ms', {}, {}],
  ['begins to compact', { 'cleanup.policy': 'delete' }, {}],
  ['compacts for a while', { 'cleanup.policy': 'delete' }, { 'cleanup.policy': 'delete' }],
])('a source that %s while no mirror runs hides no missed tombstone', async (_, before, after) => {
  const two = await missTombstone(before, after)
  expect(await two.problem('missed-tombstones')).toMatchObject({ topic: 'users' })
})

test('status and cut-over ask for verify if compaction was ahead of the copy, until verify finds no key that stayed', async () => {
  const two = await missTombstone({}, { 'delete.retention.ms': null })
  const asks = async (name: 'status' | 'cut-over'): Promise<boolean> =>
    (await two.run(name)).remarks.some((remark) => /users.*mirror verify/.test(remark))
  await two.copied('users')
  expect((await two.run('verify')).problems[0]!.what).toContain('the record at offset 0 of users-0')
  expect([await asks('status'), await asks('cut-over')]).toEqual([true, true])
  await two.target.write('users', 'anna=')
  expect((await two.run('verify')).problems).toEqual([])
  expect(await asks('status')).toBe(false)
})
