/** What the tools for groups, records and transactions do beyond Kafka's tools: our options, and bad input. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { listGroupOffsets } from '../../../client/admin/groups.ts'
import { Cluster } from '../../../client/cluster.ts'
import { Consumer } from '../../../client/consumer/consumer.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { type Output, runOurs } from '../harness/in-process.ts'
import { commit, fill, hangTransaction, joinClassic, openTransaction, STILL } from '../harness/scenes.ts'

let broker: BrokerProcess
let cluster: Cluster

const run = (tool: string, line: string): Promise<Output> =>
  runOurs(`kafka-${tool} --bootstrap-server ${broker.address} ${line}`)
const groups = (line: string): Promise<Output> => run('consumer-groups', line)
const json = async (tool: string, line: string): Promise<unknown> =>
  JSON.parse((await run(tool, `${line} --output json`)).stdout)
const offsetsOf = async (groupId: string): Promise<number[]> =>
  (await listGroupOffsets(cluster, groupId))
    .sort((a, b) => a.partition - b.partition)
    .map(({ offset }) => offset)

function fileWith(content: string | Buffer): string {
  const file = path.join(broker.folder, 'input')
  writeFileSync(file, content)
  return file
}

beforeAll(async () => {
  broker = await startBroker({
    overrides: {
      ...STILL,
      'group.initial.rebalance.delay.ms': '0',
      'transaction.partition.verification.enable': 'false',
    },
  })
  cluster = new Cluster({ bootstrap: [broker.address] })
  for (const topic of ['orders', 'mails', 'payments'])
    await run('topics', `--create --topic ${topic} --partitions 3`)
  await fill(cluster, 'orders', [10, 5, 2])
  await fill(cluster, 'mails', [4])
  await commit(cluster, 'billing', 'orders', [4, 3])
  await commit(cluster, 'billing', 'mails', [1, 50])
  await joinClassic(cluster, 'billing', { assignment: { orders: [0, 1, 2] } })
})
afterAll(async () => {
  cluster.close()
  await broker.stop()
})

describe('kafka-consumer-groups', () => {
  test('--total-lag sums each topic and the group; an offset beyond the end hides no lag', async () => {
    expect((await groups('--describe --group billing --total-lag')).stdout.split('\n')).toEqual([
      'GROUP    STATE   TOPIC    PARTITIONS  UNKNOWN  MAX-LAG  LAG',
      'billing  Stable  mails    2           0        3        3',
      'billing  Stable  orders   3           1        6        8',
      'billing  Stable  (total)  5           1        6        11',
      '',
    ])
  })

  test('--output json has the groups, their members and their lag', async () => {
    const listed = [{ groupId: 'billing', type: 'Classic', protocolType: 'consumer', state: 'Stable' }]
    expect(await json('consumer-groups', '--list --state stable')).toEqual(listed)
    expect(await json('groups', '--list --protocol consumer')).toEqual(listed)
    expect(await json('consumer-groups', '--describe --group billing')).toMatchObject([
      {
        coordinator: { nodeId: 1 },
        members: [{ assignment: [{ topic: 'orders', partition: 0 }, {}, {}] }],
        total: { lag: 11 },
        partitions: [
          { offset: 4, logEndOffset: 10, lag: 6 },
          {},
          { lag: null },
          { memberId: null },
          { lag: -50 },
        ],
      },
    ])
  })

  test.each(['classic', 'consumer'] as const)(
    'it shows a running consumer of the %s protocol',
    async (groupProtocol) => {
      const consumer = new Consumer(cluster, {
        groupId: groupProtocol,
        groupProtocol,
        autoCommit: true,
      })
      try {
        consumer.subscribe(['mails'])
        await consumer[Symbol.asyncIterator]().next()
        const { stdout } = await groups(`--describe --group ${groupProtocol} --members --verbose`)
        expect(stdout).toMatch(/ \/127\.0\.0\.1 +brokerkit +3 .* mails:0,1,2 /)
      } finally {
        await consumer.close()
      }
    },
  )

  test.each([
    '--describe --group missing --total-lag',
    '--describe --group missing --output json',
    '--delete --group billing --output json',
    '--delete-offsets --group billing --topic missing --output json',
    '--reset-offsets --group billing --all-topics --to-latest --execute --output json',
  ])('with an option of ours, a failure goes to stderr and exits with 1: %s', async (line) => {
    const { stdout, stderr, code } = await groups(line)
    expect({ stderr, code }).toEqual({ stderr: expect.stringMatching(/^Error: /), code: 1 })
    expect(stdout).not.toContain('Error:')
  })

  test('an export brings the offsets back, also after Windows has saved it', async () => {
    const both = `--reset-offsets --group 'a "b", c' --group plain`
    await commit(cluster, 'a "b", c', 'orders', [1, 2])
    await commit(cluster, 'plain', 'orders', [3])
    const { stdout } = await groups(`${both} --all-topics --to-current --dry-run --export`)
    await groups(`${both} --all-topics --to-latest --execute`)
    expect(await offsetsOf('plain')).toEqual([10])
    const file = fileWith(Buffer.from(`\uFEFF${stdout.replaceAll('\n', '\r\n')}`, 'utf16le'))
    await groups(`${both} --from-file ${file} --execute`)
    expect([await offsetsOf('a "b", c'), await offsetsOf('plain')]).toEqual([[1, 2], [3]])
  })

  test('a file may have the empty cells of a spreadsheet', async () => {
    await groups(
      `--reset-offsets --group sheet --from-file ${fileWith('orders,0,3,\n,,,\nsheet,orders,1,2,,\n')} --execute`,
    )
    expect(await offsetsOf('sheet')).toEqual([3, 2])
  })

  test('an export has no warning between its lines', async () => {
    const line = '--reset-offsets --group new --topic orders:0 --by-duration PT1M --dry-run --export'
    expect(await groups(line)).toMatchObject({
      stdout: 'orders,0,10\n\n',
      stderr: expect.stringContaining('Falling back'),
    })
  })

  test.each([
    ['first,orders,0,1\nsecond,orders,one,1', /Line 2 of .* must have the form group,topic,partition,offset/],
    ['first,orders,0,1\nsecond,orders,9,1', /"orders-9" do not exist/],
    ['second,orders,0,1\nfirst,missing,0,1', /The topic is missing\./],
  ])('one wrong line of a file resets no group: %j', async (text, message) => {
    const line = `--reset-offsets --group first --group second --from-file ${fileWith(text)} --execute`
    const { stdout, stderr } = await groups(line)
    expect(stdout + stderr).toMatch(message)
    expect([await offsetsOf('first'), await offsetsOf('second')]).toEqual([[], []])
  })

  test('a wrong time is answered with an example', async () => {
    const { stderr } = await groups(
      '--reset-offsets --group new --topic orders --to-datetime yesterday --dry-run',
    )
    expect(stderr).toContain('Write the time like this: ')
  })
})

test('kafka-get-offsets takes the flags of old releases, and prints JSON', async () => {
  const old = await runOurs(
    `kafka-get-offsets --broker-list ${broker.address} --topic mails --time -1 --offsets 1`,
  )
  expect(old.stdout).toBe('mails:0:4\nmails:1:0\nmails:2:0\n')
  expect(await json('get-offsets', '--topic-partitions orders:1')).toEqual([
    { topic: 'orders', partition: 1, offset: 5 },
  ])
})

describe('kafka-delete-records', () => {
  test('with --output json, a partition that fails makes the exit code 1', async () => {
    const partitions = ['orders', 'missing'].map((topic) => ({ topic, partition: 2, offset: 1 }))
    const file = fileWith(JSON.stringify({ partitions }))
    const { stdout, code } = await run('delete-records', `--offset-json-file ${file} --output json`)
    expect(code).toBe(1)
    expect(JSON.parse(stdout)).toContainEqual({ topic: 'orders', partition: 2, lowWatermark: 1, error: null })
    expect(JSON.parse(stdout)).toContainEqual(
      expect.objectContaining({ topic: 'missing', lowWatermark: null }),
    )
  })

  test.each([
    ['[]', 'the content must be an object, not []'],
    ['{"partitions": [{"topic": "orders", "partition": 0}]}', 'partitions[0] lacks the field "offset"'],
    [
      '{"partitions": [{"topic": "orders", "partition": "0"}]}',
      'partitions[0].partition must be a whole number, not "0"',
    ],
    [
      '{"partitions": [{"topic": "orders", "partition": 4294967296}]}',
      'partitions[0].partition must be between',
    ],
  ])('an error names the place in %s', async (text, message) => {
    expect(await run('delete-records', `--offset-json-file ${fileWith(text)}`)).toEqual({
      stdout: '',
      stderr: expect.stringContaining(message),
      code: 1,
    })
  })
})

describe('kafka-transactions', () => {
  test('--output json leads from a hanging transaction to its end, and leaves a living one alone', async () => {
    const producer = await openTransaction(cluster, 'living', 'payments', [0])
    await hangTransaction(cluster, 'payments', 777)
    const search = 'find-hanging --topic payments --max-transaction-timeout 0'
    expect(await json('transactions', search)).toMatchObject([
      { partition: 0, producerId: 777, transactionStartOffset: 1 },
    ])
    await run('transactions', 'abort --topic payments --partition 0 --start-offset 1')
    expect(await json('transactions', search)).toEqual([])
    expect(await json('transactions', 'list')).toMatchObject([
      { transactionalId: 'living', state: 'Ongoing' },
    ])
    await producer.commit()
    await producer.close()
  })

  test.each([
    ['', 'Name one of these commands: list, '],
    ['describe-producers --topic orders --partition 99999999999', 'option partition\nIt must be between'],
    ['list --topic orders', 'The command list does not take --topic.'],
    ['describe', 'Missing required argument --transactional-id'],
    [
      'describe --transactional-id nobody',
      'transactional-id `nobody`: The transactionalId could not be found.',
    ],
    [
      'describe-producers --topic orders --partition 9',
      'partition orders-9 on leader: This server does not host',
    ],
  ])('"%s" is refused', async (line, message) => {
    expect(await run('transactions', line)).toEqual({
      stdout: '',
      stderr: expect.stringContaining(message),
      code: 1,
    })
  })
})
