/** The comparison at the end of a cut-over refuses what would harm an application, and nothing else. */
import { alterGroupOffsets, deleteGroup, listGroupOffsets } from '../../client/admin/groups.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import { Producer } from '../../client/producer/producer.ts'
import { neededTopics } from '../../mirror/application-topics.ts'
import type { Command } from '../../mirror/commands/reports.ts'
import { waitUntil } from '../support/wait-until.ts'
import { followMirror, followTool } from './advice.ts'
import { COMPACTED, DAY_MS, type Side, type TwoClusters, useTwoClusters } from './two-clusters.ts'

const twoClusters = useTwoClusters()
const DONE = { isDone: true, problems: [] }
const OF_WORKERS = '--execute --group workers --topic jobs'
const QUICK_RETENTION = { 'log.retention.check.interval.ms': '50' }

/** The dry run and the cut-over must refuse alike. */
async function refusals(two: TwoClusters, more: Omit<Command, 'name'> = {}): Promise<string[]> {
  const { problems } = await two.run('cut-over', { ...more, dryRun: true })
  expect(await two.run('cut-over', more)).toMatchObject({ isDone: false, problems })
  return problems.map(({ what, remedy }) => `${what} ${remedy}`)
}

async function join({ client }: Side, groupId: string, topic: string): Promise<Consumer> {
  const consumer = new Consumer(client, { groupId, autoCommit: false })
  consumer.subscribe([topic])
  await waitUntil(
    () => consumer.poll({ timeoutMs: 20 }).then(() => consumer.assignment().length > 0),
    `${groupId} has joined`,
  )
  return consumer
}

const offsetsOf = async ({ client }: Side, group: string): Promise<string[]> =>
  (await listGroupOffsets(client, group))
    .map(({ topic, partition, offset }) => `${topic}-${partition} ${offset}`)
    .sort()

const untilOffsets = ({ target }: TwoClusters, group: string, count: number): Promise<void> =>
  waitUntil(async () => (await offsetsOf(target, group)).length === count, `${group} has its offsets`)

test('the topics of Streams, Quix, Spring and Connect are recognized', () => {
  const own = [
    'changelog__visits--orders--default',
    'repartition__visits--orders--user',
    'orders-dlt',
    'orders.DLT',
    'orders-retry',
    'orders-retry-1000',
    'totals-j-subscription-response-topic',
    'totals-n-changelog',
    'totals-n-repartition',
    'connect-offsets',
  ]
  const others = [
    'orders-totals',
    'totals-output',
    'totals-v2-n-changelog',
    'changelog__visits-2--x--default',
    'mails-dlt',
  ]
  const needed = neededTopics(new Set(['orders', 'connect-configs']), [...own, ...others], {
    offsets: new Map(
      ['totals', 'visits'].map((group) => [
        group,
        [{ topic: 'orders', partition: 0, offset: 1, metadata: '' }],
      ]),
    ),
    listing: ['totals', 'totals-v2', 'visits'].map((groupId) => ({
      groupId,
      protocolType: '',
      hasMembers: false,
    })),
  })
  expect(needed.filter(({ isCertain }) => isCertain).map(({ topic }) => topic)).toEqual(own)
})

test('an application moves only with its own topics', async () => {
  const two = await twoClusters()
  for (const name of ['orders', 'orders-dlt', 'totals-n-changelog', 'totals-old-changelog'])
    await two.source.create(name)
  await two.source.commit('totals', 'orders', 0)
  two.start({ topics: ['orders.*'], excludeTopics: ['totals-old-changelog'] })
  await two.copied('orders')
  await two.stop()
  expect((await two.run('check')).staysBehind.join()).toContain(
    'totals keeps its state in totals-n-changelog',
  )
  expect(await refusals(two, { topics: ['orders'] })).toEqual([
    expect.stringContaining('mirror start --topics totals-n-changelog'),
    expect.stringMatching(/orders-dlt.*Add it to --topics/),
  ])
  two.start({ topics: ['.*'] })
  await two.copied('totals-n-changelog')
  await two.stop()
  const running = await join(two.source, 'totals', 'orders')
  expect(await refusals(two, { topics: ['totals-.*'] })).toEqual([
    expect.stringContaining('count records twice'),
  ])
  await running.close()
  const report = await two.run('cut-over', { topics: ['orders', 'totals-.*'], acceptTopics: ['orders-dlt'] })
  expect(report).toMatchObject(DONE)
  expect(report.remarks.join()).toMatch(/totals-old-changelog.*Accepted: The consumers of orders/)
})

test('purged records come back only if the operator says so', async () => {
  const two = await twoClusters(QUICK_RETENTION)
  const { source, target } = two
  await source.create('mails', { 'retention.bytes': '1000000' })
  for (const topic of ['mails', 'orders']) await source.write(topic, 'a', 'b')
  two.start()
  for (const topic of ['mails', 'orders']) await two.copied(topic)
  await source.deleteBefore('orders', 1)
  await source.set('mails', { 'retention.ms': '1' })
  await two.until(({ remarks }) => remarks.join().includes('offsets 0 to 1 of mails-0'))
  expect(await refusals(two)).toHaveLength(2)
  await source.set('mails', { 'retention.ms': null })
  const refused = await refusals(two, { acceptTopics: ['orders'] })
  expect(refused).toEqual([expect.stringMatching(/offsets 0 to 1 of mails-0.*--trim-topics mails/)])
  expect((await two.run('verify')).otherStarts).toContain('mails-0')
  expect((await two.run('fail-over', { dryRun: true })).remarks.join()).toContain('offsets 0 to 1 of mails-0')
  const choice = { acceptTopics: ['orders'], trimTopics: ['mails'] }
  await two.run('cut-over', { ...choice, dryRun: true })
  expect(await target.bounds('mails')).toEqual([0, 2])
  expect(
    await followMirror(two, refused[0]!, '--trim-topics', 'cut-over --accept-topics orders'),
  ).toMatchObject({ ...DONE, trimmed: ['mails-0'] })
  expect([await target.read('mails'), await target.read('orders')]).toEqual([[], ['0 a', '1 b']])
  expect((await two.run('cut-over')).remarks.join()).not.toContain('records of mails')
})

test.each([
  ['--accept-topics', 'cut-over', ['1 b']],
  ['resume --recopy', '', ['0 a', '1 b']],
])('records that only the source still has are a difference, until %s', async (words, action, records) => {
  const two = await twoClusters()
  await two.source.write('orders', 'a', 'b')
  await two.source.commit('slow', 'orders', 0)
  two.start()
  await two.copied('orders')
  await two.target.deleteBefore('orders', 1)
  const refused = await refusals(two)
  expect(refused).toEqual([expect.stringMatching(/old records of orders-0 here.* have not read them: slow/)])
  expect((await followMirror(two, refused[0]!, words, action)).problems).toEqual([])
  await two.copied('orders')
  expect(await two.target.read('orders')).toEqual(records)
})

test('retention by time or size, compaction and the purging of Streams are no differences', async () => {
  const two = await twoClusters(QUICK_RETENTION)
  const { source, target } = two
  await source.create('sized', { 'retention.bytes': '1000000', 'segment.bytes': '1048576' })
  await source.create('users', COMPACTED)
  await source.write('users', 'ben=0')
  const emptied = ['expired-there', 'expired-here', 'app-n-repartition', 'app-windows-changelog']
  const producer = new Producer(source.client)
  for (const topic of emptied) {
    const ageMs = topic.startsWith('expired') ? 8 * DAY_MS : 0
    await producer.sendAll([ageMs, 0].map((age) => ({ topic, value: 'a', timestamp: Date.now() - age })))
    await source.commit('app', topic, 1)
  }
  await producer.close()
  two.start()
  for (const topic of emptied) {
    await two.copied(topic)
    await (topic === 'expired-here' ? target : source).deleteBefore(topic, 1)
  }
  for (let count = 0; count < 3; count++) {
    await source.write('sized', `key=${'x'.repeat(600_000)}`)
    await two.copied('sized')
  }
  await waitUntil(async () => (await source.bounds('sized'))[0] > 0, 'retention has deleted a segment')
  await source.compactAway('ben=0')
  await two.copied('users')
  expect(await two.run('cut-over')).toMatchObject(DONE)
})

test('readers that moved first keep their offsets, also if the source has deleted their group', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.create('orders', {}, 2)
  await source.write('orders', 'a', 'b')
  const groups = ['expired', 'running', 'back']
  for (const group of groups)
    await alterGroupOffsets(
      source.client,
      group,
      [1, 0].map((offset, partition) => ({ topic: 'orders', partition, offset })),
    )
  two.start()
  await two.copied('orders')
  for (const group of groups) {
    await untilOffsets(two, group, 2)
    await target.commit(group, 'orders', group === 'back' ? 0 : 2)
  }
  await deleteGroup(source.client, 'expired')
  const running = await join(target, 'running', 'orders')
  expect(await refusals(two)).toEqual([
    expect.stringMatching(/read further at the source.*--accept-groups back$/),
  ])
  expect(await two.run('cut-over', { acceptGroups: ['back'] })).toMatchObject(DONE)
  await running.close()
  for (const group of ['expired', 'running'])
    expect(await offsetsOf(target, group)).toEqual(['orders-0 2', 'orders-1 0'])
})

test('a group that was tried here, and reads on at the source, has not moved', async () => {
  const two = await twoClusters()
  await two.source.write('jobs', 'a', 'b', 'c')
  await two.source.commit('workers', 'jobs', 1)
  two.start()
  await untilOffsets(two, 'workers', 1)
  await two.target.commit('workers', 'jobs', 3)
  await two.until(({ groups }) => groups.late.length > 0)
  expect((await two.run('cut-over', { dryRun: true })).problems).toEqual([])
  await two.source.commit('workers', 'jobs', 2)
  const refused = await refusals(two)
  expect(refused).toEqual([expect.stringMatching(/skip records: jobs-0 is at 3 here and at 2 there/)])
  await followTool(two.target, refused[0]!, 'kafka-consumer-groups', `${OF_WORKERS} --to-offset 2`)
  expect(await two.run('cut-over')).toMatchObject(DONE)
})

test.each([
  ['read further at the source', 'target', 2, 0],
  ["beyond the source's end", 'source', 9, undefined],
] as const)('the reset that is advised for "%s" lets the cut-over pass', async (words, side, there, here) => {
  const two = await twoClusters()
  await two.source.write('jobs', 'a', 'b')
  await two.source.commit('workers', 'jobs', 1)
  two.start()
  await two.copied('jobs')
  await untilOffsets(two, 'workers', 1)
  await two.stop()
  if (here !== undefined) await two.target.commit('workers', 'jobs', here)
  await two.source.commit('workers', 'jobs', there)
  const [refusal] = await refusals(two)
  expect(refusal).toContain(words)
  await followTool(two[side], refusal!, 'kafka-consumer-groups', `${OF_WORKERS} --to-offset 2`)
  expect(await two.run('cut-over')).toMatchObject(DONE)
  expect(await two.target.offsetOf('workers')).toBe(2)
})

test('a group that moves in two waves gets the offsets of both, and a forgotten reader is reported', async () => {
  const two = await twoClusters()
  const { source, target } = two
  for (const topic of ['invoices', 'refunds']) {
    await source.write(topic, 'a', 'b', 'c')
    await source.commit('backend', topic, 1)
  }
  two.start()
  await untilOffsets(two, 'backend', 2)
  expect(await two.run('cut-over', { topics: ['invoices'] })).toMatchObject(DONE)
  const moved = await join(target, 'backend', 'invoices')
  await source.commit('backend', 'refunds', 2)
  expect(await refusals(two)).toEqual([
    expect.stringMatching(/backend has members here.*refunds-0 is at \d here and at 2 there/),
  ])
  await moved.close()
  expect(await two.run('cut-over')).toMatchObject({ ...DONE, doubtfulGroups: [] })
  expect(await offsetsOf(target, 'backend')).toEqual(['invoices-0 1', 'refunds-0 2'])
  expect((await two.run('status')).problems).toEqual([])

  const idle = await join(source, 'backend', 'invoices')
  expect((await two.run('status')).problems).toMatchObject([{ kind: 'late-reads', topic: 'invoices' }])
  await idle.close()
  await source.commit('backend', 'refunds', 3)
  await two.until(({ problems }) =>
    problems.some(({ kind, topic }) => kind === 'late-reads' && topic === 'refunds'),
  )
  await deleteGroup(source.client, 'backend')
  await two.until(({ problems }) => problems.length === 0)
})
