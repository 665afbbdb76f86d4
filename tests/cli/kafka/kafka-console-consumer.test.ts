/** What Kafka's tools cannot show of the tools that read: our own options, old flags, signals, pipes and bad input. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { PassThrough, Readable, Writable } from 'node:stream'
import { text } from 'node:stream/consumers'

import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { parseTime } from '../../../cli/kafka/kafka-console-consumer/times.ts'
import { runTool } from '../../../cli/run.ts'
import { Scene } from '../../client/consumer/scene.ts'
import { freePorts } from '../../support/free-ports.ts'
import { batchOfTexts } from '../../support/records.ts'
import { TransactionalProducer } from '../../support/transactional-producer.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { runOurs, wordsOf } from '../harness/in-process.ts'

const scene = new Scene()
const MAIN = path.resolve(import.meta.dirname, '../../../cli/main.ts')

const at = (): string => `--bootstrap-server ${scene.brokers.address(1)}`
const run = (args: string) => runOurs(`kafka-console-consumer ${at()} ${args}`)

async function lines(args: string): Promise<string[]> {
  const { stdout, stderr, code } = await run(args)
  expect({ code, stderr }).toEqual({
    code: 0,
    stderr: expect.stringMatching(/^Processed a total of \d+ messages\n$/),
  })
  return stdout.split('\n').slice(0, -1)
}

async function committed(groupId: string, topic: string): Promise<number | undefined> {
  return (await scene.consumer({ groupId }).committed([{ topic, partition: 0 }]))[0]?.offset
}

test('--timeout-ms ends with the exit code 0 only if a broker has answered', async () => {
  const options = `--topic ${await scene.topic([])} --timeout-ms`
  expect((await run(`${options} 1000`)).code).toBe(0)
  const nobody = `127.0.0.1:${await freePorts(1)}`
  expect((await runOurs(`kafka-console-consumer --bootstrap-server ${nobody} ${options} 100`)).code).toBe(1)
})

describe('our own options', () => {
  test('--exit-at-end reads what exists, also of empty partitions and for a group', async () => {
    const topic = await scene.topic(['a', 'b'], [], ['c'])
    expect((await lines(`--topic ${topic} --exit-at-end`)).sort()).toEqual(['a', 'b', 'c'])
    expect(await lines(`--topic ${topic} --exit-at-end --partition 0 --offset 1`)).toEqual(['b'])
    expect(await lines(`--include "(${topic})+" --exit-at-end --group drain`)).toHaveLength(3)
    expect(await lines(`--topic ${topic} --exit-at-end --group drain`)).toEqual([])
  })

  test('an export waits for an open transaction, and has only committed records', async () => {
    const topic = await scene.topic(['a'])
    const producer = new TransactionalProducer(scene.wire, topic)
    await producer.init()
    await producer.produce(topic, 0, ['aborted'])
    await scene.wire.write(topic, 0, ['behind'])
    const args = `--topic ${topic} --exit-at-end`
    expect(await lines(`${args} --tail 5`)).toEqual(['a'])
    expect(await lines(`${args} --isolation-level read_uncommitted`)).toEqual(['a', 'aborted', 'behind'])
    const child = spawn(process.execPath, [MAIN, ...wordsOf(`kafka-console-consumer ${at()} ${args}`)])
    const printed = text(child.stdout)
    expect(String(await once(child.stderr, 'data'))).toContain(
      `Waiting for an open transaction in ${topic}-0.`,
    )
    await producer.end(false)
    expect(await printed).toBe('a\nbehind\n')
  })

  test('--tail counts records, not offsets, and then follows', async () => {
    const topic = await scene.topic(['a', 'b'], ['only', 'last'])
    const producer = new TransactionalProducer(scene.wire, topic)
    await producer.init()
    for (const value of ['c', 'aborted', 'aborted']) {
      await producer.produce(topic, 0, [value])
      await producer.end(value === 'c')
    }
    const tail = async (args: string) => (await lines(`--topic ${topic} --exit-at-end --tail ${args}`)).sort()
    expect(await tail('1 --isolation-level read_uncommitted')).toEqual(['aborted', 'last'])
    expect(await tail('2')).toEqual(['b', 'c', 'last', 'only'])
    expect(await tail('100 --partition 1')).toEqual(['last', 'only'])
    expect(await tail('0')).toEqual([])
    const onStdout = (printed: string): void =>
      void (printed === 'last\n' && scene.wire.write(topic, 1, ['new']))
    const { stdout } = await runOurs(
      `kafka-console-consumer ${at()} --topic ${topic} --partition 1 --tail 1 --max-messages 2`,
      { onStdout },
    )
    expect(stdout).toBe('last\nnew\n')
  })

  test('--from-time and --to-time choose a stretch', async () => {
    const topic = await scene.topic([])
    const nowMs = Date.now()
    for (const hours of [5, 3, 1])
      await scene.writeBatch(topic, batchOfTexts([`${hours}h`], { timestamp: nowMs - hours * 3_600_000 }))
    expect(await lines(`--topic ${topic} --from-time 4h --to-time 2h`)).toEqual(['3h'])
    expect(await lines(`--topic ${topic} --to-time ${nowMs - 3_600_000}`)).toEqual(['5h', '3h'])
    expect(await lines(`--topic ${topic} --to-time 2h --tail 1`)).toEqual(['3h'])
    expect(
      await lines(`--topic ${topic} --from-time ${new Date(nowMs).toISOString()} --exit-at-end`),
    ).toEqual([])
  })

  test('times are local unless they have a zone', () => {
    expect(parseTime('t', '2026-03-01')).toBe(new Date(2026, 2, 1).getTime())
    expect(parseTime('t', '2026-03-01 14:30:05.5')).toBe(new Date(2026, 2, 1, 14, 30, 5, 500).getTime())
    expect(parseTime('t', '2026-03-01T14:30+01:00')).toBe(Date.UTC(2026, 2, 1, 13, 30))
    expect(parseTime('t', '1d1h1m1s', 100_000_000)).toBe(100_000_000 - 90_061_000)
  })

  test('--grep counts and commits only up to the last printed record, and no pattern takes long', async () => {
    const topic = await scene.topic(['apple', `${'a'.repeat(5000)}!`, 'Banana', 'cherry'])
    expect(await lines(`--topic ${topic} --exit-at-end --grep "^(a+)+$|(?i)banana"`)).toEqual(['Banana'])
    expect(await lines(`--topic ${topic} --from-beginning --grep nan --max-messages 1 --group grep`)).toEqual(
      ['Banana'],
    )
    expect(await committed('grep', topic)).toBe(3)
  })

  test('--output json has a line for each record, and loses no bytes', async () => {
    const topic = await scene.topic([])
    const headers = [{ key: 'h', value: Buffer.from('a\nb') }]
    await scene.writeBatch(
      topic,
      encodeBatch([{ timestamp: 5, key: null, value: Buffer.from([0xff, 0]), headers }]),
    )
    const [line] = await lines(`--topic ${topic} --exit-at-end --output json`)
    expect(JSON.parse(line!)).toEqual({
      topic,
      partition: 0,
      offset: 0,
      timestamp: 5,
      timestampType: 'CreateTime',
      leaderEpoch: 0,
      key: null,
      value: { base64: '/wA=' },
      headers: [{ key: 'h', value: 'a\nb' }],
    })
    expect(
      await lines(`--topic ${topic} --exit-at-end --output json --value-deserializer ShortDeserializer`),
    ).toEqual([expect.stringContaining('"value":"-256"')])
  })

  test.each([
    ['--topic absent --tail 1', 'Topic absent does not exist.'],
    ['--include absent.* --exit-at-end', 'No topic matches --include.'],
    ['--topic t --tail -1', '--tail must be a number from 0'],
    ['--topic t --tail 1 --group g', 'Options group and tail cannot be specified together.'],
    ['--topic t --tail 1 --from-beginning', 'can\'t be used with option "[from-beginning]"'],
    ['--topic t --from-time 1h --to-time 2h', '--from-time is later than --to-time.'],
    ['--topic t --from-time 1772375400', '--from-time "1772375400" is not a time.'],
    ['--topic t --to-time 2026-02-30', '--to-time "2026-02-30" is not a time.'],
    ['--topic t --grep (', '( is an invalid regex.'],
    ['--topic t --output json --formatter NoOpMessageFormatter', 'can\'t be used with option "[formatter]"'],
    ['--topic ""', '--topic is empty.'],
  ])('%s fails with a clear message', async (args, message) => {
    expect(await run(args)).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining(message) })
  })
})

test('old flags and class names work', async () => {
  const topic = await scene.topic(['a'])
  const old = `--whitelist ${topic} --new-consumer --formatter kafka.tools.DefaultMessageFormatter --group old`
  const env = { BROKERKIT_BOOTSTRAP_SERVERS: scene.brokers.address(1) }
  const line = `kafka-console-consumer --zookeeper 127.0.0.1:2181 ${old} --from-beginning --max-messages 1`
  expect(await runOurs(line, { env })).toMatchObject({ stdout: 'a\n', code: 0 })
  const formatter = 'kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter'
  expect(await lines(`--topic __consumer_offsets --exit-at-end --formatter ${formatter}`)).toContainEqual(
    expect.stringMatching(
      `^\\[old,${topic},0]::OffsetAndMetadata\\(offset=1, leaderEpoch=Optional\\[0], metadata=, commitTimestamp=\\d+, expireTimestamp=None\\)$`,
    ),
  )
})

test('a slow reader of stdout slows the tool, and a group commits only what the reader has taken', async () => {
  const topic = await scene.topic(['a', 'b', 'c'])
  const writes: ((error?: Error) => void)[] = []
  const stdout = new Writable({ write: (_chunk, _encoding, done) => void writes.push(done) }).on(
    'error',
    () => {},
  )
  const args = `${at()} --topic ${topic} --from-beginning --group slow --command-property max.poll.records=1`
  const streams = {
    stdin: Readable.from([]),
    stdout,
    stderr: new PassThrough(),
    env: {},
    stopSignal: () => new AbortController().signal,
  }
  const ended = runTool('kafka-console-consumer', wordsOf(args), streams)
  await waitUntil(() => writes.length === 1, 'the first record is printed')
  writes[0]!()
  await waitUntil(() => writes.length === 2, 'the second record is printed')
  expect(stdout.writableLength).toBe('b\n'.length)
  writes[1]!(new Error('EPIPE'))
  expect(await ended).toBe(0)
  expect(await committed('slow', topic)).toBe(1)
})

describe('as a process', () => {
  const start = (args: string) =>
    spawn(process.execPath, [MAIN, 'kafka-console-consumer', ...wordsOf(`${at()} ${args}`)])

  test('Ctrl+C commits, and prints the count', async () => {
    const topic = await scene.topic(['a', 'b'])
    const child = start(`--topic ${topic} --from-beginning --group interrupted`)
    await once(child.stdout, 'data')
    child.kill('SIGINT')
    expect(await Promise.all([text(child.stderr), once(child, 'exit')])).toEqual([
      'Processed a total of 2 messages\n',
      [130, null],
    ])
    expect(await committed('interrupted', topic)).toBe(2)
  })

  test('| head -1 ends it quietly', async () => {
    const topic = await scene.topic(Array<string>(9000).fill('x'.repeat(100)))
    const child = start(`--topic ${topic} --from-beginning`)
    await once(child.stdout, 'data')
    child.stdout.destroy()
    expect(await Promise.all([text(child.stderr), once(child, 'exit')])).toEqual(['', [0, null]])
  })
})

describe('the tools that measure', () => {
  test('kafka-consumer-perf-test has JSON, rows for intervals, metrics and date formats', async () => {
    const topic = await scene.topic(['ab', 'cd'])
    const perf = (args: string) =>
      runOurs(`kafka-consumer-perf-test ${at()} --topic ${topic} --num-records 2 ${args}`)
    expect(JSON.parse((await perf('--output json')).stdout)).toMatchObject({ records: 2, bytes: 4 })
    const { stdout } = await perf(
      `--show-detailed-stats --reporting-interval 1 --print-metrics --date-format "EEE dd MMM yy'T'hh a Z"`,
    )
    expect(stdout).toMatch(
      /^[A-Z][a-z]{2} \d\d [A-Z][a-z]{2} \d\dT\d\d [AP]M [+-]\d{4}, 0, 0\.0000, [\d.]+, 2(, [\d.]+){5}$/m,
    )
    expect(stdout).toMatch(/records-consumed-total:\{client-id=perf-consumer-client\} +: 2\.000/)
    expect(await perf('--date-format q')).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining("Illegal pattern character 'q'"),
    })
  })

  test('kafka-e2e-latency has JSON', async () => {
    const { stdout } = await runOurs(
      `kafka-e2e-latency ${at()} --topic ${await scene.topic([], [])} --num-records 5 --producer-acks all --record-size 0 --output json`,
    )
    const { records, p50Ms, p999Ms } = JSON.parse(stdout) as Record<string, number>
    expect([records, p50Ms! > 0, p999Ms! >= p50Ms!]).toEqual([5, true, true])
  })
})
