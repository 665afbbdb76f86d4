/** A captured table equals its topic, or the application says that it does not. */
import {
  alterConfigs,
  alterGroupOffsets,
  createPartitions,
  deleteRecords,
  deleteTopics,
  Producer,
} from '../../../client/api.ts'
import { TRUNCATED } from '../../../common/change-headers.ts'
import { cleanupOf } from '../../../streams/runtime/cleanup.ts'
import { captured, type KafkaStreams } from '../../../streams/api.ts'
import { runOurs } from '../../cli/harness/in-process.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { built, numbers, Scene } from './scene.ts'

const scene = new Scene()
const WHOLE = { 'cleanup.policy': 'compact,delete', 'retention.ms': '-1' }

function change(id: number, after: object | null, type = 'int32') {
  return {
    key: JSON.stringify({ schema: { type: 'struct', fields: [{ type, field: 'id' }] }, payload: { id } }),
    value: JSON.stringify({ schema: { type: 'struct' }, payload: { op: after ? 'u' : 'd', after } }),
  }
}

const copyOf = (topic: string) => built((b) => b.table(topic, captured({ store: 'rows' })))
const resetOf = (topic: string) =>
  `kafka-streams-application-reset --bootstrap-server ${scene.cluster.settings.bootstrap[0]} --application-id ${scene.name} --input-topics ${topic}`

test('a join by foreign key and a sum work with any partitions and key types, and print no warning', async () => {
  const [orders, customers] = [
    await scene.topic('orders', 3, WHOLE),
    await scene.topic('customers', 2, WHOLE),
  ]
  const out = await scene.topic('out')
  const topology = built((b) =>
    b
      .table(orders, captured<{ customer: number; cents: number }>({ store: 'orders' }))
      .leftJoin(
        b.table(customers, captured<{ country: string }>({ store: 'customers' })),
        ({ cents }, customer) => ({ cents, country: customer?.country ?? 'none' }),
        { by: (order) => order.customer, store: 'joined' },
      )
      .groupBy(({ country }) => country)
      .aggregate(
        () => 0,
        (sum, { cents }) => sum + cents,
        (sum, { cents }) => sum - cents,
        'sums',
      )
      .toStream()
      .to(out),
  )
  await scene.write(
    orders,
    numbers(100).map((id) => change(id, { customer: id % 10, cents: 2 })),
  )
  await scene.write(
    customers,
    numbers(10).map((id) => change(id, { country: 'fr' }, 'int64')),
  )
  const sums = (await scene.start({}, topology)).store<string, number>('sums')
  await waitUntil(() => sums.get('fr') === 200, 'all orders are joined')
  await scene.write(customers, [change(0, null, 'int64'), change(1, { country: 'de' }, 'int64')])
  await scene.write(orders, [change(1, null)])
  await waitUntil(
    () => ['fr', 'de', 'none'].map((key) => sums.get(key)).join() === '160,18,20',
    'the sums follow',
  )
  expect(scene.warnings).toEqual([])
})

test('foreign keys that came before the first key of their table stop the application, and match after a reset', async () => {
  const [orders, rates] = [await scene.topic('orders', 2, WHOLE), await scene.topic('rates', 2, WHOLE)]
  const topology = () =>
    built((b) =>
      b
        .table(orders, captured({ store: 'orders' }))
        .leftJoin(b.table(rates, captured({ store: 'rates' })), (_order, rate) => rate !== null, {
          by: (order) => order['rate'],
          store: 'joined',
        }),
    )
  await scene.write(orders, [change(1, { rate: '1' })])
  const first = await scene.start({}, topology())
  await waitUntil(() => first.store('joined').get(1) === false, 'the order has no rate')
  const id = { field: 'id', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } }
  const key = JSON.stringify({ schema: { type: 'struct', fields: [id] }, payload: { id: 'ZA==' } })
  await scene.write(rates, [{ ...change(1, {}), key }])
  await first.close()
  const failure = await scene.failureOf({}, topology())
  expect(failure).toContain("foreign key '1' in a table that writes this number as '1.00'")
  await scene.follow(failure)
  const joined = (await scene.start({}, topology())).store('joined')
  await waitUntil(() => joined.get(1) === true, 'the order has its rate')
})

test('a padded key stops a join, also at its next start, and the advice helps', async () => {
  const [orders, shops] = [await scene.topic('orders', 2, WHOLE), await scene.topic('shops', 3, WHOLE)]
  const topology = (fix = (code: string) => code) =>
    built((b) =>
      b
        .table(orders, captured({ store: 'orders' }))
        .join(b.table(shops, captured({ store: 'shops' })), () => true, {
          by: (order) => fix(order['shop'] as string),
          store: 'joined',
        }),
    )
  const shop = (id: string) => ({ ...change(1, {}), key: JSON.stringify({ schema: {}, payload: { id } }) })
  await scene.write(shops, ['ab   ', 'abcde'].map(shop))
  await scene.write(orders, [change(1, { shop: 'ab' })])
  expect(await scene.failureOf({}, topology())).toContain('.trimEnd().padEnd(5)')
  await scene.follow(await scene.failureOf({}, topology()))
  const joined = (
    await scene.start(
      {},
      topology((code) => code.trimEnd().padEnd(5)),
    )
  ).store('joined')
  await waitUntil(() => joined.get(1) === true, 'the order has its shop')
})

test('a key whose type has changed stops a join, which matches after the advised refill and reset', async () => {
  const [orders, rates] = [await scene.topic('orders', 2, WHOLE), await scene.topic('rates', 1, WHOLE)]
  const topology = () =>
    built((b) =>
      b
        .table(orders, captured({ store: 'orders' }))
        .join(b.table(rates, captured({ store: 'rates' })), () => true, {
          by: (order) => order['rate'],
          store: 'joined',
        }),
    )
  const id = { field: 'id', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } }
  const rate = (base64: string) => ({
    ...change(1, {}),
    key: JSON.stringify({ schema: { type: 'struct', fields: [id] }, payload: { id: base64 } }),
  })
  const [one, two] = [rate('ZA=='), rate('AMg=')]
  await scene.write(rates, [change(2, {}), one])
  await scene.write(orders, [change(1, { rate: 1 }), change(2, { rate: 2 })])
  const failure = await scene.failureOf({}, topology())
  expect(failure).toContain('emptied=true')
  // What the connector does for that request.
  await deleteRecords(scene.cluster, [{ topic: rates, partition: 0, offset: -1 }])
  await scene.write(rates, [one, two])
  await scene.follow(failure)
  const joined = (await scene.start({}, topology())).store('joined')
  await waitUntil(() => joined.get(1) === true && joined.get(2) === true, 'the orders have their rates')
})

test('a row that lacks a value stops the application, and its advice needs no reset', async () => {
  const topic = await scene.topic('in', 1, WHOLE)
  await scene.write(topic, [change(1, { text: '__debezium_unavailable_value' })])
  const [, onError] = /Column text .*Start once with onError: '(skip)'/.exec(
    await scene.failureOf({}, copyOf(topic)),
  )!
  const rows = (await scene.start({ onError: onError as 'skip' }, copyOf(topic))).store<
    number,
    { text: string }
  >('rows')
  await scene.write(topic, [change(1, { text: 'read again' })])
  await waitUntil(() => rows.get(1)?.text === 'read again', 'the table has the row')
  expect([...rows.all()]).toHaveLength(1)
})

test('an event after a TRUNCATE stops a table that has earlier rows, until its token is accepted', async () => {
  const [topic, empty] = [await scene.topic('in', 1, WHOLE), await scene.topic('empty', 1, WHOLE)]
  const later = [2, 3].map((id) => ({ ...change(id, {}), headers: [{ key: TRUNCATED, value: '77' }] }))
  await scene.write(topic, [change(1, {}), ...later])
  await scene.write(empty, later)
  const topology = built((b) =>
    [topic, empty].map((one, at) => b.table(one, captured({ store: `rows${at}` }))),
  )
  const [, token] = /was truncated.*add (\w+) to accept.warnings/s.exec(await scene.failureOf({}, topology))!
  const streams = await scene.start({ 'accept.warnings': token! }, topology)
  const sizes = () => [0, 1].map((at) => [...streams.store(`rows${at}`).all()].length)
  await waitUntil(() => sizes().join() === '3,2', 'the tables have all rows')
  expect(scene.warnings).toEqual([])
})

const tableOf = (kind: string, topic: string) =>
  kind === 'captured'
    ? copyOf(topic)
    : built((b) =>
        kind === 'plain' ? b.table(topic, { store: 'rows' }) : b.globalTable(topic, { store: 'rows' }),
      )

test.each(['plain', 'global'])(
  'an event after a TRUNCATE stops a %s table, until the topic is emptied',
  async (kind) => {
    const topic = await scene.topic('in', 1, WHOLE)
    await insert(topic, 1)
    const first = await scene.start({}, tableOf(kind, topic))
    await waitUntil(() => [...first.store('rows').all()].length === 1, 'the table has the row')
    await first.close()
    await scene.write(topic, [{ ...change(2, {}), headers: [{ key: TRUNCATED, value: '77' }] }])
    expect(await scene.failureOf({}, tableOf(kind, topic))).toMatch('was truncated')
    await cut(topic, 2)
    await insert(topic, 3)
    if (kind === 'plain') expect((await runOurs(resetOf(topic))).code).toBe(0)
    const rows = (await scene.start({}, tableOf(kind, topic))).store<string>('rows')
    await waitUntil(
      () => Array.from(rows.all(), ({ key }) => key).join() === change(3, {}).key,
      'only the new row is left',
    )
  },
)

test.each(['captured', 'plain', 'global'])(
  'the announcement of a TRUNCATE stops a %s table until its token is accepted, and no step gets it',
  async (kind) => {
    const topic = await scene.topic('in', 1, WHOLE)
    const notice = {
      ...change(2, {}),
      value: null,
      headers: [{ key: '__brokerkit.truncation', value: '77' }],
    }
    await scene.write(topic, [change(1, {}), change(2, {}), notice])
    const topology = tableOf(kind, topic)
    const [, token] = /was truncated.*add (\w+) to accept.warnings/s.exec(
      await scene.failureOf({}, topology),
    )!
    await scene.write(topic, [{ ...change(3, {}), headers: [{ key: TRUNCATED, value: '77' }] }])
    const streams = await scene.start({ 'accept.warnings': token! }, topology)
    await waitUntil(() => [...streams.store('rows').all()].length === 3, 'the table has all rows')
    expect(scene.warnings).toEqual([])
  },
)

const insert = (topic: string, ...ids: number[]) =>
  scene.write(
    topic,
    ids.map((id) => change(id, { id })),
  )
const cut = (topic: string, offset: number) => deleteRecords(scene.cluster, [{ topic, partition: 0, offset }])

/** Starts a copy, and waits until it has exactly these rows. */
async function copied(topic: string, ...ids: number[]): Promise<KafkaStreams> {
  const streams = await scene.start({}, copyOf(topic))
  const keys = () => Array.from(streams.store<number>('rows').all(), ({ key }) => key)
  await waitUntil(() => keys().join() === ids.join(), `the table has the rows ${ids.join()}`)
  return streams
}

/** Runs the advised confirmation. The table then has these rows, and a restart prints no warning. */
async function confirm(topic: string, problem: string, ...ids: number[]): Promise<void> {
  const failure = await scene.failureOf({}, copyOf(topic))
  expect(failure).toMatch(problem)
  const [, before, command] = /^([^]*?)(kafka-consumer-groups .*)/.exec(failure)!
  expect(before).not.toMatch(/application-reset|emptied=true/)
  expect((await runOurs(command!)).code).toBe(0)
  await (await copied(topic, ...ids)).close()
  expect(scene.warnings.splice(0)).toHaveLength(1)
  await (await copied(topic, ...ids)).close()
  expect(scene.warnings).toEqual([])
}

test('a table keeps its rows after a TRUNCATE, and reads JSON without schemas, by the first advice', async () => {
  const topic = await scene.topic('in', 1, { 'retention.ms': '-1' })
  await scene.write(topic, [
    { key: '{"id":1}', value: '{"op":"c","after":{}}' },
    { key: null, value: '{"op":"t"}' },
    { key: '{"id":2}', value: '{"op":"c","after":{}}' },
  ])
  const [, option] = /Pass { (\w+): true }/.exec(await scene.failureOf({}, copyOf(topic)))!
  const topology = built((b) => b.table(topic, captured({ store: 'rows', [option!]: true })))
  const [, onError] = /was truncated.*?onError: '(skip)'/.exec(await scene.failureOf({}, topology))!
  const rows = (await scene.start({ onError: onError as 'skip' }, topology)).store('rows')
  await waitUntil(() => [...rows.all()].length === 2, 'the table has both rows')
  expect(scene.warnings.join()).toContain('was truncated')
})

test('the advice of a reset keeps all rows of a compacted topic from then on', async () => {
  const topic = await scene.topic('in', 1, { 'cleanup.policy': 'compact,delete' })
  const rows = ['a', 'b'].map((key) => ({ key, value: 'v' }))
  async function copy(): Promise<void> {
    await scene.write(topic, rows)
    const streams = await scene.start(
      {},
      built((b) => b.table(topic, { store: 'rows' })),
    )
    await waitUntil(() => [...streams.store('rows').all()].length === 2, 'the table has both rows')
    await streams.close()
  }
  await copy()
  await cut(topic, 1)
  const { stderr } = await runOurs(resetOf(topic))
  expect(stderr).toContain('Let its producer write all rows again')
  await scene.follow(stderr, 'kafka-configs')
  expect((await runOurs(resetOf(topic))).code).toBe(0)
  await copy()
})

test('an emptied topic stops its table, also at the next start, until a reset', async () => {
  const topic = await scene.topic('in', 1, WHOLE)
  await insert(topic, 1, 2)
  const failure = (await copied(topic, 1, 2)).ended.catch(String)
  await cut(topic, 2)
  await insert(topic, 3)
  const advice = new RegExp(`was emptied.*${resetOf(topic)}$`, 's')
  expect(await failure).toMatch(advice)
  const again = await scene.failureOf({}, copyOf(topic))
  expect(again).toMatch(advice)
  expect(await runOurs(/kafka-streams-application-reset .*/.exec(again)![0])).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('empty its output topics'),
  })
  scene.stateDir = scene.newPath('state')
  await copied(topic, 3)
  expect(scene.warnings).toEqual([expect.stringContaining('If you have only turned retention off')])
})

test('retention does not harm a table that exists, but a reset and a new table are refused', async () => {
  const topic = await scene.topic('in')
  await insert(topic, 1, 2)
  await (await copied(topic, 1, 2)).close()
  await cut(topic, 1)
  const { code, stderr } = await runOurs(resetOf(topic))
  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(/\.in has lost its beginning.*emptied=true.*--accept-data-loss/s),
  ])
  await (await copied(topic, 1, 2)).close()
  expect(scene.warnings).toEqual([])
  expect(await scene.failureOf({ 'application.id': 'late' }, copyOf(topic))).toMatch('has lost its beginning')

  await scene.start(
    { 'application.id': 'plain' },
    built((b) => b.table(topic, { store: 'rows' })),
  )
  expect((await runOurs(`${resetOf(topic)} --accept-data-loss`)).code).toBe(0)
  await (await copied(topic, 2)).close()
  expect(scene.warnings.filter((one) => one.includes('has lost its beginning'))).toHaveLength(2)

  await insert(topic, 3, 4)
  await cut(topic, 3)
  expect(await scene.failureOf({}, copyOf(topic))).toMatch(
    'has lost changes that the application had not read',
  )
  expect((await runOurs(/kafka-configs .*/.exec(stderr)![0])).code).toBe(0)
  expect((await runOurs(resetOf(topic))).code).toBe(0)
})

test('a reset advises no compaction for a stream, and its advice keeps all events', async () => {
  const topic = await scene.topic('in')
  await scene.write(
    topic,
    numbers(5).map((id) => ({ key: 'k', value: `${id}` })),
  )
  const counted = async (count: number): Promise<void> => {
    const streams = await scene.start(
      {},
      built((b) => b.stream(topic).groupByKey().count('counts')),
    )
    await waitUntil(() => streams.store<string, number>('counts').get('k') === count, `the count is ${count}`)
    await streams.close()
  }
  await counted(5)
  await cut(topic, 1)
  const { code, stderr } = await runOurs(resetOf(topic))
  expect([code, stderr]).toEqual([1, expect.not.stringMatching(/compact|emptied/)])
  expect((await runOurs(`${resetOf(topic)} ${/add (--[\w-]+)/.exec(stderr)![1]}`)).code).toBe(0)
  await counted(4)
})

test('a reset passes if the application began after the deletion, but not if only its offsets were moved there', async () => {
  const topic = await scene.topic('in')
  const counts = built((b) => b.stream(topic).groupByKey().count('counts'))
  async function resetAfterRun(options = ''): Promise<number> {
    await insert(topic, 1)
    const streams = await scene.start({}, counts)
    await waitUntil(() => streams.status().processed > 0, 'a record is counted')
    await streams.close()
    return (await runOurs(resetOf(topic) + options)).code
  }
  await insert(topic, 1, 1)
  await cut(topic, 1)
  for (const options of [' --dry-run', '', ' --dry-run']) expect(await resetAfterRun(options)).toBe(0)
  await cut(topic, 2)
  expect(await resetAfterRun()).toBe(1)
  await alterGroupOffsets(scene.cluster, scene.name, [{ topic, partition: 0, offset: 3 }])
  expect(await resetAfterRun()).toBe(1)
})

test('a reset allows the retention of a stream that only looks up a table', async () => {
  const [stream, table, out] = [await scene.topic('in'), await scene.topic('rows'), await scene.topic('out')]
  for (const topic of [table, stream]) await scene.write(topic, [{ key: 'k', value: 'v' }])
  const topology = built((b) =>
    b
      .stream(stream)
      .join(b.table(table, { store: 'rows' }))
      .to(out),
  )
  const streams = await scene.start({ 'max.task.idle.ms': 0 }, topology)
  await scene.read(out, 1)
  await streams.close()
  await cut(stream, 1)
  expect(await runOurs(resetOf(`${stream},${table}`))).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('will lack'),
  })
})

test('a table that was away for longer than its tombstones last stops at a gap in the offsets', async () => {
  const topic = await scene.topic('in', 1, WHOLE)
  await insert(topic, 1)
  await (await copied(topic, 1)).close()
  const changes = [{ name: 'delete.retention.ms', operation: 'set', value: '0' }] as const
  await alterConfigs(scene.cluster, [{ type: 'topic', name: topic, changes }])
  await insert(topic, 2)
  await (await copied(topic, 1, 2)).close()
  // To a reader, an aborted record looks like one that compaction has removed.
  const producer = new Producer(scene.cluster, { transactionalId: 'gap' })
  await producer.begin()
  await producer.sendAll([{ topic, ...change(1, null) }])
  await producer.abort()
  await producer.close()
  await insert(topic, 3)
  const failure = await scene.failureOf({}, copyOf(topic))
  expect(failure).toMatch(new RegExp(`may have missed deletes.*\n.*${resetOf(topic)}$`))
  await confirm(topic, 'may have missed deletes', 1, 2, 3)
})

test('a topic with more partitions, and one that was created again, stop their table until that is confirmed', async () => {
  const topic = await scene.topic('in', 1, WHOLE)
  await insert(topic, 1)
  await (await copied(topic, 1)).close()
  await createPartitions(scene.cluster, [{ name: topic, count: 2 }])
  await scene.write(topic, [{ ...change(2, { id: 2 }), partition: 1 }])
  await confirm(topic, 'has gained partitions', 1, 2)
  await deleteTopics(scene.cluster, [topic])
  await scene.topic('in', 1, WHOLE)
  await insert(topic, 3)
  await expect(confirm(topic, 'was created again', 1, 2, 3)).resolves.toBeUndefined()
})

test.each([
  ['was emptied', WHOLE, 1, [1, 2, 3]],
  ['was emptied', WHOLE, 2, [1, 3]],
  ['has lost changes', {}, 2, [1, 3]],
])('a table keeps its rows if the operator confirms "%s" (%j, %i)', async (problem, configs, first, ids) => {
  const topic = await scene.topic('in', 1, configs)
  await insert(topic, 1)
  await (await copied(topic, 1)).close()
  await insert(topic, 2, 3)
  await cut(topic, first)
  await confirm(topic, problem, ...ids)
  await insert(topic, 4)
  await cut(topic, 4)
  expect(await scene.failureOf({}, copyOf(topic))).toMatch(problem)
})

test('a new table on a topic without its beginning starts after a confirmation, or after a snapshot', async () => {
  const topic = await scene.topic('in')
  await insert(topic, 1, 2)
  await cut(topic, 1)
  await confirm(topic, 'has lost its beginning', 2)
  scene.name = `whole-${scene.name}`
  await runOurs(/kafka-configs .*/.exec(await scene.failureOf({}, copyOf(topic)))![0])
  await insert(topic, 1, 2)
  await copied(topic, 1, 2)
  expect(await cleanupOf(scene.cluster, topic)).toMatchObject({ isCompacted: false })
})

test('the advice for a table without a topic creates one that keeps all rows', async () => {
  const failure = await scene.failureOf({}, copyOf('empty'))
  expect((await runOurs(/kafka-topics .*/.exec(failure)![0])).code).toBe(0)
  expect(await cleanupOf(scene.cluster, 'empty')).toMatchObject({ isCompacted: true, hasRetention: false })
})

test('the tokens of lasting warnings end them, also if other keys cause them', async () => {
  const [own, foreign] = [await scene.topic('own', 1, WHOLE), await scene.topic('foreign', 1, WHOLE)]
  async function warningsFor(id: number, accepted: string): Promise<string[]> {
    for (const topic of [own, foreign]) await insert(topic, id)
    const topology = built((b) =>
      b
        .table(own, captured({ store: 'own' }))
        .leftJoin(b.table(foreign, captured({ store: 'foreign' })), () => 1, {
          by: () => `c${id}`,
          store: 'joined',
        })
        .toStream()
        .groupByKey()
        .count('updates'),
    )
    const streams = await scene.start({ 'accept.warnings': accepted, 'max.task.idle.ms': 0 }, topology)
    const stores = ['foreign', 'updates'].map((name) => streams.store(name))
    await waitUntil(() => stores.every((store) => store.get(id) !== undefined), 'both rows are processed')
    await streams.close()
    return scene.warnings.splice(0).flatMap((one) => /add (\w+) to accept.warnings/.exec(one)?.[1] ?? [])
  }
  const tokens = await warningsFor(1, '')
  expect(tokens).toHaveLength(2)
  expect(await warningsFor(2, tokens[0]!)).toEqual([tokens[1]])
  expect(await warningsFor(3, tokens.join(', '))).toEqual([])
})

describe('a stream of rows that a migration reads again', () => {
  const read = (id: number, isRepeat = true, source: object = { snapshot: 'incremental' }) => ({
    ...change(id, {}),
    value: JSON.stringify({
      schema: {},
      payload: { op: 'r', after: { id }, ts_ms: Date.now(), source },
    }),
    headers: isRepeat ? { '__brokerkit.repeated': 'true' } : {},
  })
  async function follow(topic: string, options = {}) {
    const ids: unknown[] = []
    await scene.start(
      {},
      built((b) => b.stream(topic, captured(options)).peek((_, id) => void ids.push(id))),
    )
    return async (last: number) => {
      await insert(topic, last)
      await waitUntil(() => ids.includes(last), 'the stream is at the end')
      return ids
    }
  }

  test.each([
    [0, {}, [1, 2]],
    [2, {}, [1, 2]],
    [1, {}, [2, 1]],
    [1, { store: 'keys' }, [2, 1]],
  ])('has each row once if the first %d records are gone, with %j', async (gone, options, ids) => {
    const topic = await scene.topic('in', 1, WHOLE)
    await scene.write(topic, [read(1, false), read(2, false), read(1), read(2)])
    await cut(topic, gone)
    const upTo = await follow(topic, options)
    expect(await upTo(3)).toEqual([...ids, 3])
    await scene.write(topic, [read(1), read(2), read(3)])
    expect(await upTo(4)).toEqual([...ids, 3, 4])
  })

  test('warns if it cannot tell without keys, and loses no row', async () => {
    const topic = await scene.topic('in', 1, { 'retention.ms': '-1' })
    const records = [read(1, false), read(2, false), read(1), read(2)]
    await scene.write(
      topic,
      records.map((record) => ({ ...record, key: null })),
    )
    await cut(topic, 1)
    expect(await (await follow(topic))(3)).toEqual([null, null, null, 3])
    expect(scene.warnings).toEqual([expect.stringContaining('may count them twice')])
  })

  const ofSnapshot = (lsn: number, ...ids: number[]) =>
    ids.map((id) => read(id, false, { snapshot: 'true', lsn }))

  test.each([
    ['a snapshot without a key for its chunks', () => ofSnapshot(9, 1, 2), 0],
    ['a requested snapshot or a new partition', () => [read(1, false), read(2, false)], 0],
    ['a replay after compaction', () => [read(1), read(2)], 1],
  ])('counts each row once after %s', async (_, again, gone) => {
    const topic = await scene.topic('in', 1, WHOLE)
    async function count(last: number): Promise<unknown> {
      const topology = built((b) =>
        b
          .stream(topic, captured())
          .groupBy((_, id) => String(id), { name: 'ids' })
          .count('counts'),
      )
      const streams = await scene.start({}, topology)
      const counts = streams.store<string, number>('counts')
      await waitUntil(() => counts.get(`${last}`) !== undefined, `row ${last} is counted`)
      const values = Array.from(counts.all(), ({ value }) => value)
      await streams.close()
      return values
    }
    await scene.write(topic, ofSnapshot(5, 1, 2))
    if (gone === 0) expect(await count(2)).toEqual([1, 1])
    await scene.write(topic, again())
    await insert(topic, 3)
    await cut(topic, gone)
    expect([await count(3), scene.warnings]).toEqual([[1, 1, 1], []])
  })

  test('has the new rows of a snapshot, and those that share a key', async () => {
    const topic = await scene.topic('in', 1, WHOLE)
    const shared = { ...read(1, false), headers: { '__brokerkit.shared.key': 'true' } }
    await scene.write(topic, [...ofSnapshot(5, 1, 1, 2), change(2, null), ...ofSnapshot(9, 1, 2, 3), shared])
    expect(await (await follow(topic))(4)).toEqual([1, 1, 2, 2, 2, 3, 1, 4])
  })

  test('continues by its advice after the topic has gained partitions', async () => {
    const topic = await scene.topic('in', 1, WHOLE)
    const topology = built((b) => b.stream(topic, captured()).peek(() => {}))
    await (await scene.start({}, topology)).close()
    await createPartitions(scene.cluster, [{ name: topic, count: 2 }])
    const [command] = /kafka-topics .*/.exec(await scene.failureOf({}, topology))!
    expect((await runOurs(command.replace('BROKER', scene.cluster.settings.bootstrap[0]!))).code).toBe(0)
    expect(await (await follow(topic))(1)).toEqual([1])
  })
})

describe('older events, if the connector does not name their values', () => {
  const TYPES: Record<string, object> = {
    fee: { default: 3 },
    due: { optional: true, default: 3 },
    note: { optional: true },
  }
  const event = (after: Record<string, unknown>, op = 'c') => {
    const fields = Object.keys(after).map((field) => ({ field, type: 'int32', ...TYPES[field] }))
    const schema = { type: 'struct', fields: [{ field: 'after', type: 'struct', fields }] }
    return { ...change(after['id'] as number, {}), value: JSON.stringify({ schema, payload: { op, after } }) }
  }

  test.each([
    ['a nullable column', {}, { note: 1 }, { note: null }, { note: null }],
    ['a default', {}, { fee: 1 }, {}, { fee: 3 }],
    ['a nullable column with a default', {}, { due: 1 }, {}, { due: 3 }],
    ['a rename', { a: 5, b: 6 }, { c: 1, b: 1, note: 1 }, { c: 5, note: null }, { c: 5, note: null }],
    ['a dropped column', { a: 5, b: 6 }, { b: 1, note: 1 }, { note: null }, { note: null }],
    ['a last column that may be renamed', { a: 5 }, { note: 1 }, {}, {}],
  ])('get only what is certain in a stream after %s', async (_, old, now, inStream, inTable) => {
    const [topic, seen] = [await scene.topic('in', 1, WHOLE), [] as unknown[]]
    await scene.write(topic, [event({ id: 1, ...old }), event({ id: 2, ...now })])
    await scene.start(
      {},
      built((b) => b.stream(topic, captured()).peek((row) => void seen.push(row))),
    )
    await waitUntil(() => seen.length === 2, 'the stream is at the end')
    const first = { id: 1, ...old, ...inStream }
    expect(seen[0]).toEqual(first)
    expect(scene.warnings.map((one) => /column (\w+) .* undefined in earlier rows/.exec(one)![1])).toEqual(
      Object.keys(now).filter((name) => !(name in first)),
    )
    const table = (await scene.start({ 'application.id': `${scene.name}-table` }, copyOf(topic))).store(
      'rows',
    )
    await waitUntil(() => table.get(2) !== undefined, 'the table is at the end')
    expect(table.get(1)).toEqual({ id: 1, ...old, ...inTable })
  })

  test('cause the warning also if a later row is in another partition, until its token is accepted', async () => {
    const topic = await scene.topic('in', 2, WHOLE)
    await scene.write(topic, [{ ...event({ id: 1 }), partition: 0, timestamp: Date.now() - 1000 }])
    await scene.write(topic, [{ ...event({ id: 2, fee: 1 }), partition: 1 }])
    async function warningsOf(id: string, accepted: string): Promise<string> {
      const topology = built((b) => b.stream(topic, captured()).peek(() => {}))
      const streams = await scene.start(
        { 'application.id': scene.name + id, 'accept.warnings': accepted },
        topology,
      )
      await waitUntil(() => streams.status().processed === 2, 'the stream is at the end')
      return scene.warnings.splice(0).join()
    }
    const [, token] = /column fee.*add (\w+) to accept.warnings/s.exec(await warningsOf('a', ''))!
    expect(await warningsOf('b', token!)).toBe('')
  })
})
