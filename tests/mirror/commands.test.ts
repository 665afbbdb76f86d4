import { deleteGroup } from '../../client/admin/groups.ts'
import { alterShareGroupOffsets, listShareGroupOffsets } from '../../client/admin/share-groups.ts'
import { createPartitions, deleteTopics } from '../../client/admin/topic-changes.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import { Producer } from '../../client/producer/producer.ts'
import { captured, KafkaStreams, StreamsBuilder } from '../../streams/api.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import { followTool } from './advice.ts'
import { COMPACTED, type Side, useTwoClusters } from './two-clusters.ts'

const twoClusters = useTwoClusters()
const folder = tempFolder()

test('check says what the copy needs and what stays behind, and changes nothing', async () => {
  const two = await twoClusters()
  await two.source.create('orders', { 'min.insync.replicas': '1' }, 2)
  await two.source.write('orders', 'x'.repeat(5000))
  for (const name of ['other', '_schemas']) await two.source.create(name)
  await two.source.commit('shop', 'orders', 1)
  two.options = { ...two.options, topics: ['orders', 'ordres'], intervalMs: 1000 }
  const report = await two.run('check')
  expect(report).toMatchObject({
    topics: [
      { name: '_schemas', bytes: 0 },
      { name: 'orders', partitions: 2 },
    ],
    groups: 1,
    problems: [],
  })
  expect(Math.round(report.neededBytes / 1000)).toBe(10)
  expect(report.hours).toBeGreaterThan(0)
  expect(report.staysBehind.join()).toMatch(/these topics: other\..*min.insync.replicas of orders/)
  expect(report.remarks).toEqual(['The source shows no topic for the regular expression ordres.'])
  expect((await two.target.client.metadata(null)).topics).toEqual([])
  await expect(two.run('pause', { topics: ['*'] })).rejects.toThrow('* is not a valid regular expression')
  await expect(two.run('cut-over', { topics: ['order'] })).rejects.toThrow(
    'Its topics are: _schemas, orders.',
  )
})

test('check and fail-over name a share group, whose position the advice sets', async () => {
  const two = await twoClusters()
  await two.source.create('jobs')
  await two.source.write('jobs', 'done')
  await two.source.commit('shop', 'jobs', 1)
  const finishedMs = Date.now()
  await waitUntil(() => Date.now() > finishedMs, 'the next millisecond')
  await two.source.write('jobs', 'waiting')
  await alterShareGroupOffsets(two.source.client, 'mail', [{ topic: 'jobs', partition: 0, startOffset: 1 }])
  const NAMED = /positions and settings of these share groups: mail\./
  expect((await two.run('check')).staysBehind[0]).toMatch(NAMED)
  two.start()
  await two.copied('jobs')
  await two.until(({ groups }) => groups.copiedAtMs !== null)
  expect((await two.run('cut-over', { dryRun: true })).remarks.join()).toMatch(NAMED)
  await two.source.brokers.stop()
  const remark = (await two.run('fail-over')).remarks.find((one) => NAMED.test(one))!
  const typed = remark
    .replace('GROUP', 'mail')
    .replace('TOPIC', 'jobs')
    .replace('TIME', new Date(finishedMs + 1).toISOString())
  await followTool(two.target, typed, 'kafka-share-groups')
  expect(await listShareGroupOffsets(two.target.client, 'mail')).toMatchObject([{ startOffset: 1, lag: 1 }])
})

test('check names an advertised address that it cannot reach', async () => {
  const two = await twoClusters({ 'advertised.listeners': 'PLAINTEXT://127.0.0.1:1' })
  const [problem] = (await two.run('check')).problems
  expect(problem!.what).toBe('The mirror cannot read the source. Nothing listens at 127.0.0.1:1.')
})

test('cut-over names writers, readers and open transactions; afterwards the first write is stored', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.write('orders', 'a')
  await source.write('busy', 'a')
  two.start()
  const open = await source.begin('till-7', 'orders', 'b')
  const consumer = new Consumer(source.client, { groupId: 'packing', autoCommit: true })
  consumer.subscribe(['orders'])
  await consumer.poll()
  await two.copied('orders')
  const writer = { isOn: true }
  const writing = (async () => {
    while (writer.isOn) await source.write('busy', 'x')
  })()
  two.options = { ...two.options, intervalMs: 500 }
  const refused = await two.run('cut-over')
  expect(refused.isDone).toBe(false)
  expect(refused.problems.map(({ what }) => what)).toEqual([
    expect.stringMatching(/^busy has just received \d+ records? at the source, from producer \d+/),
    'orders-0 has an open transaction at the source, from producer 2 (transactional id till-7).',
    'The group packing reads at the source, with brokerkit on 127.0.0.1.',
  ])
  two.options = { ...two.options, intervalMs: 50 }
  await open.commit()
  await source.read('orders')
  await consumer.close({ commit: false })
  await source.commit('packing', 'orders', 2)
  expect(await two.run('cut-over', { topics: ['orders'], dryRun: true })).toMatchObject({
    isDone: false,
    problems: [],
  })
  expect(await two.run('cut-over', { topics: ['orders'] })).toMatchObject({
    isDone: true,
    groups: ['packing'],
    doubtfulGroups: [],
    problems: [],
  })
  writer.isOn = false
  await writing
  expect(await target.offsetOf('packing')).toBe(2)
  // This producer has the id and the sequence of the source's first producer.
  await target.write('orders', 'here')
  expect(await target.read('orders')).toEqual(['0 a', '1 b', '3 here'])
  await expect(target.write('busy', 'x')).rejects.toThrow('busy is mirrored from another cluster')
  expect(await two.run('cut-over', { topics: ['orders'] })).toMatchObject({ isDone: true, problems: [] })
  expect((await two.run('verify')).problems).toEqual([])
  await source.write('orders', 'late')
  expect((await two.problem('late-writes')).what).toContain('offsets 3 to 3 of partition 0')
})

test('cut-over refuses a topic that is behind', async () => {
  const two = await twoClusters()
  await two.source.write('orders', 'a')
  two.start()
  await two.copied('orders')
  await two.run('pause')
  await two.source.write('orders', 'b')
  expect((await two.run('status')).topics).toMatchObject([{ state: 'paused', lag: 1, isFirstCopy: false }])
  const { problems } = await two.run('cut-over')
  expect(problems.at(-1)).toMatchObject({ kind: 'behind', remedy: expect.stringContaining('mirror resume') })
})

test('fail-over aborts open transactions, and names the lag and a group that is ahead of its output', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.write('input', 'a', 'b')
  await source.write('output', 'A')
  for (const group of ['idle', 'copier']) await source.commit(group, 'input', 1)
  two.start()
  await two.until(
    ({ groups, remarks }) =>
      groups.copiedAtMs !== null && groups.count === 2 && groups.late.length + remarks.length === 0,
  )
  await two.run('pause', { topics: ['output'] })
  await source.write('output', 'B')
  await source.commit('copier', 'input', 2)
  await source.begin('one', 'input', 'open')
  await waitUntil(async () => (await target.offsetOf('copier')) === 2, 'the offset arrives')
  await two.copied('input')
  await two.until(({ topics }) => topics[1]!.lag === 1)
  await source.brokers.stop()
  const report = await two.run('fail-over')
  expect(report).toMatchObject({
    isDone: true,
    topics: [
      { name: 'input', lag: 0 },
      { name: 'output', lag: 1 },
    ],
    aborted: [{ topic: 'input', partition: 0, producerId: 3, firstOffset: 2 }],
    doubtfulGroups: [{ group: 'copier', why: expect.stringContaining('ahead of its output') }],
  })
  await target.write('input', 'here', 'too')
  expect(await target.read('input')).toEqual(['0 a', '1 b', '4 here', '5 too'])
  const back = '--execute --group copier --topic input --shift-by -1'
  await followTool(target, report.doubtfulGroups[0]!.why, 'kafka-consumer-groups', back)
  expect(await target.offsetOf('copier')).toBe(1)
  await source.brokers.start(1)
  expect(await two.run('fail-over')).toMatchObject({
    isDone: true,
    aborted: report.aborted,
    doubtfulGroups: report.doubtfulGroups,
  })
  await two.until(({ problems }) =>
    problems.some(({ kind, topic }) => kind === 'late-writes' && topic === 'output'),
  )
})

test('after a rehearsal, the mirror takes no new topic and reports no false success', async () => {
  const two = await twoClusters()
  const { source, target } = two
  await source.write('a.b', 'a')
  await source.commit('deleted', 'a.b', 1)
  two.start()
  await waitUntil(async () => (await target.offsetOf('deleted')) === 1, 'the offset arrives')
  expect((await createPartitions(target.client, [{ name: 'a.b', count: 2 }]))[0]!.error?.error).toBe(
    'POLICY_VIOLATION',
  )
  await target.set('a.b', { 'mirror.state': 'closing' })
  await two.problem('unfinished')
  await deleteGroup(source.client, 'deleted')
  expect(await two.run('cut-over')).toMatchObject({
    isDone: true,
    remarks: [expect.stringContaining('gone too: deleted')],
  })
  expect(await target.offsetOf('deleted')).toBeUndefined()
  for (const side of [target, source]) await side.create('later')
  expect(await two.problem('late-writes')).toMatchObject({ topic: 'later' })
  await target.write('later', 'own')
  const again = { topics: ['a.b'], recopy: true }
  expect((await two.run('resume', again)).problems[0]!.remedy).toContain(String.raw`--delete --topic 'a\.b'`)
  await deleteTopics(target.client, ['a.b'])
  for (const name of ['cut-over', 'verify', 'status'] as const)
    expect((await two.run(name, { topics: ['a.b'] })).problems).toMatchObject([{ kind: 'behind' }])
  await two.run('resume', again)
  await two.copied('a.b')
  await target.commit('moved', 'a.b', 1)
  expect((await two.run('resume', again)).remarks[0]).toContain('moved loses its offsets here')
})

test('a group is in doubt if the source no longer shows a topic that may be its output', async () => {
  const two = await twoClusters()
  for (const topic of ['input', 'output']) await two.source.write(topic, 'a')
  two.start()
  await two.copied('output')
  await deleteTopics(two.source.client, ['output'])
  await two.source.commit('copier', 'input', 1)
  await two.until(({ remarks }) => remarks.join().includes('would leave 1 group in doubt'))
  expect((await two.run('fail-over')).doubtfulGroups[0]).toMatchObject({
    group: 'copier',
    why: expect.stringContaining('output-0'),
  })
})

test('a group is in doubt if its input was cut over before its output had arrived', async () => {
  const two = await twoClusters()
  for (const topic of ['input', 'output']) await two.source.write(topic, 'a')
  two.start()
  for (const topic of ['input', 'output']) await two.copied(topic)
  await two.stop()
  await two.source.write('output', 'b')
  await two.source.commit('copier', 'input', 1)
  expect(await two.run('cut-over', { topics: ['input'] })).toMatchObject({ isDone: true })
  expect((await two.run('fail-over')).doubtfulGroups).toMatchObject([{ group: 'copier' }])
})

test.each([0, 1])(
  'a captured table whose compacted topic starts at %i moves without a rebuild or a lasting warning',
  async (first) => {
    const two = await twoClusters()
    const stateDir = folder('state')
    async function insert({ client }: Side, id: number): Promise<void> {
      const producer = new Producer(client)
      await producer.send({ topic: 'rows', key: `{"id":${id}}`, value: '{"op":"c","after":{}}' })
      await producer.close()
    }
    async function warningsAt(side: Side, count: number): Promise<string[]> {
      const [builder, warnings] = [new StreamsBuilder(), [] as string[]]
      builder
        .table('rows', captured({ store: 'rows', schemaless: true }))
        .groupBy(() => 'all')
        .count('counts')
      const streams = new KafkaStreams(builder.build(), {
        'application.id': 'shop',
        'bootstrap.servers': side.brokers.address(1),
        'state.dir': stateDir,
        onWarning: (message) => message.startsWith('Stopping.') || warnings.push(message),
      })
      await insert(side, count)
      await using stack = new AsyncDisposableStack()
      stack.defer(() => streams.close())
      await streams.start()
      await waitUntil(() => streams.store('counts').get('all') === count, 'all rows are counted')
      return warnings
    }
    await two.source.create('rows', {
      ...COMPACTED,
      'cleanup.policy': 'compact,delete',
      'retention.ms': '-1',
    })
    await waitUntil(async () => {
      await insert(two.source, 1)
      return parseInt((await two.source.read('rows'))[0]!) > 2
    }, 'compaction has removed the first records')
    await two.source.deleteBefore('rows', first)
    await warningsAt(two.source, 2)
    two.start()
    await two.copied('rows')
    await waitUntil(async () => (await two.run('cut-over')).isDone, 'the cut-over is done')
    expect(await warningsAt(two.target, 3)).toEqual(
      Array(2).fill(expect.stringContaining('is restored from the beginning')),
    )
    expect(await warningsAt(two.target, 4)).toEqual([])
  },
)
