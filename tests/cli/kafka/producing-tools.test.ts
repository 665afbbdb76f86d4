/** What the recordings of the three producing tools cannot show: our options, odd input, Ctrl+C and bounded memory. */
import { PassThrough, Readable } from 'node:stream'

import { JsonFormat } from '../../../cli/kafka/kafka-console-producer/json-format.ts'
import { Lines } from '../../../cli/kafka/kafka-console-producer/lines.ts'
import { Tally } from '../../../cli/kafka/kafka-producer-perf-test/tally.ts'
import { createTopics } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/cluster.ts'
import { Producer } from '../../../client/producer/producer.ts'
import type { RawHit } from '../../../console/messages/reader/batches.ts'
import { LINES } from '../../../console/messages/reader/lines.ts'
import { readBack, valuesOf } from '../../client/producer/read-back.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { type Output, runOurs, type ToolContext } from '../harness/in-process.ts'

let broker: BrokerProcess
let cluster: Cluster

beforeAll(async () => {
  broker = await startBroker()
  cluster = new Cluster({ bootstrap: [broker.address] })
}, 120_000)
afterAll(async () => {
  cluster.close()
  await broker.stop()
})

function run(tool: string, options: string, context?: ToolContext): Promise<Output> {
  return runOurs(`kafka-${tool} --bootstrap-server ${broker.address} ${options}`, context)
}

describe('kafka-console-producer', () => {
  const produce = (options: string, context: ToolContext): Promise<Output> =>
    run('console-producer', `--request-timeout-ms 60000 ${options}`, context)

  test('finds the same lines wherever the chunks of its input end', () => {
    const input = Buffer.from('a\r\n\r\rbb\n\ntoo long\r\n\0c')
    for (let first = 0; first <= input.length; first++)
      for (let second = first; second <= input.length; second++) {
        const lines = new Lines(4)
        const chunks = [input.subarray(0, first), input.subarray(first, second), input.subarray(second)]
        const found = [...chunks.flatMap((chunk) => lines.push(chunk)), ...lines.end()]
        const texts = found.map((line) =>
          'longBytes' in line ? line.longBytes : line.length > 4 ? line.length : String(line),
        )
        expect(texts).toEqual(['a', '', '', 'bb', '', 8, '\0c'])
      }
  })

  test('takes --broker-list, and keeps bytes that are no UTF-8', async () => {
    const value = Buffer.from([0xe4, 0, 0xff])
    const { code, stderr } = await runOurs(
      `kafka-console-producer --broker-list ${broker.address} --topic "bytes"`,
      { stdin: value },
    )
    expect([code, stderr]).toEqual([
      0,
      expect.stringContaining('--broker-list is called --bootstrap-server now.'),
    ])
    expect(await readBack(cluster, 'bytes')).toMatchObject([{ value }])
  })

  test("imports the console consumer's JSON with keys, headers, timestamps and partitions", async () => {
    await createTopics(
      cluster,
      ['exported', 'imported'].map((name) => ({ name, partitions: 3 })),
    )
    const odd = Buffer.from([0xe4, 0, 0xff])
    const timestamp = Date.now() - 60_000
    const producer = new Producer(cluster)
    await producer.sendAll(
      [
        {
          partition: 2,
          key: 'a\nb',
          value: '{"base64":"text"}',
          headers: [
            { key: 'h', value: odd },
            { key: 'h', value: null },
          ],
        },
        { partition: 1, key: odd, value: null },
        { partition: 1, key: null, value: '' },
      ].map((record, index) => ({ ...record, topic: 'exported', timestamp: timestamp + index })),
    )
    await producer.close()
    const linesOf = async (topic: string): Promise<string[]> =>
      (await run('console-consumer', `--topic ${topic} --from-beginning --exit-at-end --output json`)).stdout
        .trim()
        .split('\n')
        .sort()
    const exported = await linesOf('exported')
    const stdin = Buffer.from(`\uFEFF${exported.join('\r\n')}\r\n\r\n`)
    expect((await produce('--topic imported --input json --keep-partitions', { stdin })).code).toBe(0)
    expect(await linesOf('imported')).toEqual(exported.map((line) => line.replace('exported', 'imported')))
    expect(exported).toHaveLength(3)
  })

  test("imports the web UI's export, and leaves out aborted records and gaps with a warning", async () => {
    const hit = {
      partition: 0,
      offset: 0,
      timestamp: Date.now() - 5000,
      key: Buffer.from([0xff]),
      value: Buffer.from('ä'),
      headers: [],
    }
    const hits = [
      { ...hit, transaction: 'aborted' },
      { error: 'Offsets 1 to 2 are missing.' },
      { ...hit, transaction: 'committed' },
    ] as unknown as RawHit[]
    const stdin = Buffer.from(hits.flatMap((one) => [...LINES.jsonl.of(one)]).join(''))
    const { code, stderr } = await produce('--topic from-page --input json --fail-on-error', { stdin })
    expect([code, stderr.match(/Line \d is left out/g)]).toEqual([
      1,
      ['Line 1 is left out', 'Line 2 is left out'],
    ])
    expect(await readBack(cluster, 'from-page')).toMatchObject([
      { key: hit.key, value: hit.value, timestamp: hit.timestamp },
    ])
  })

  test.each([
    ['plain text', 'it is not JSON'],
    ['{"value":"grün"}', 'it is not UTF-8'],
    ['{"id":1}', 'it has no field "value"'],
    ['{"value":{"id":1}}', '"value" must be a string'],
    ['{"valueSchemaId":1,"value":{"id":1}}', 'Add --schema'],
    ['{"value":"","timestamp":"yesterday"}', '"timestamp" is missing or not valid'],
  ])('--input json refuses %s', async (line, reason) => {
    const { code, stderr } = await produce('--topic refused --input json', {
      stdin: Buffer.from(line, 'latin1'),
    })
    expect([code, stderr]).toEqual([1, expect.stringContaining(reason)])
  })

  test("gives a schema's encoder every digit of a long", () => {
    const format = new JsonFormat('longs', false, () => {})
    format.encoders = { value: (text) => text }
    const value = '{"id":9007199254740993,"price":1.10}'
    expect(String(format.recordOf(Buffer.from(`{"valueSchemaId":1,"value":${value}}`), 1)!.value)).toBe(value)
  })

  test('reports a line without an end in sight, goes on, and exits with 1', async () => {
    const filler = Buffer.alloc(1024 * 1024, 'x')
    const stdin = Readable.from([Buffer.from('a\n'), ...Array<Buffer>(1024).fill(filler), Buffer.from('\nb')])
    const { code, stderr } = await produce('--topic long', { stdin })
    expect(stderr).toMatch('RecordTooLargeException: Line 2 has 1073741824 bytes')
    expect(stderr).toMatch('1 of 3 records were not delivered to topic long.')
    expect([code, await valuesOf(cluster, 'long')]).toEqual([1, ['a', 'b']])
  })

  test('reads no faster than the broker writes', async () => {
    await produce('--topic paced', { stdin: 'first' })
    let read = 0
    const lines = function* (): Generator<Buffer> {
      for (; read < 300; read++) yield Buffer.from(`${'x'.repeat(1000)}\n`)
    }
    broker.pause()
    const running = produce('--topic paced --max-memory-bytes 20000', {
      stdin: Readable.from(lines(), { highWaterMark: 1 }),
    })
    await waitUntil(() => read > 0, 'the tool reads')
    const readMeanwhile = read
    broker.resume()
    expect(await running).toMatchObject({ code: 0, stderr: '' })
    expect([readMeanwhile < 30, (await valuesOf(cluster, 'paced')).length]).toEqual([true, 301])
  })

  test('delivers what it has read when Ctrl+C ends it', async () => {
    const [stdin, stop] = [new PassThrough(), new AbortController()]
    const running = produce('--topic stopped --timeout 3600000', { stdin, signal: stop.signal })
    stdin.write('whole\nhalf')
    const exists = async (): Promise<boolean> =>
      (await cluster.metadata(['stopped'])).topics[0]!.errorCode === 0
    await waitUntil(exists, 'the tool has read the line')
    stop.abort()
    expect(await running).toMatchObject({ code: 0 })
    expect(await valuesOf(cluster, 'stopped')).toEqual(['whole'])
  })

  test('names a wrong setting', async () => {
    expect(await produce('--topic t --compression-codec brotli', {})).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('It must be one of none, gzip, snappy, lz4, zstd.') as string,
    })
  })
})

describe('kafka-producer-perf-test', () => {
  test('keeps to --throughput, shows progress, and prints JSON', async () => {
    const options =
      '--topic perf --num-records 21 --record-size 10 --throughput 100 --reporting-interval 1 --warmup-records 1'
    const { stdout, stderr } = await run('producer-perf-test', `${options} --print-metrics --output json`)
    const result = JSON.parse(stdout) as { recordsPerSecond: number }
    expect(result).toMatchObject({
      records: 21,
      failedRecords: 0,
      steadyState: { records: 20 },
      metrics: { 'record-send-total': 21 },
    })
    expect(result.recordsPerSecond).toBeLessThan(110)
    expect(stderr).toMatch(
      /In steady state.\n\d+ records sent, [\d.]+ records\/sec \(0.\d\d MB\/sec\), [\d.]+ ms avg latency/,
    )
  })

  test('computes its figures from every record', () => {
    const tally = new Tally(0)
    for (let latencyMs = 1000; latencyMs > 0; latencyMs--) tally.add(1024 * 1024, latencyMs)
    expect(tally.result(2000)).toEqual({
      records: 1000,
      recordsPerSecond: 500,
      mibPerSecond: 500,
      averageLatencyMs: 500.5,
      maxLatencyMs: 1000,
      latencyPercentilesMs: { 50: 501, 95: 951, 99: 991, 99.9: 1000 },
    })
  })
})

test('kafka-verifiable-producer goes on until Ctrl+C, and then accounts for every record', async () => {
  const stop = new AbortController()
  const onStdout = (text: string): void => void (text.includes('producer_send_success') && stop.abort())
  const { stdout } = await run('verifiable-producer', '--topic verified --throughput 50', {
    signal: stop.signal,
    onStdout,
  })
  const events = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { name: string; value?: string })
  const acked = events.filter(({ name }) => name === 'producer_send_success').map(({ value }) => value)
  expect(events.at(-1)).toMatchObject({ name: 'tool_data', sent: events.length - 3, acked: acked.length })
  expect(await valuesOf(cluster, 'verified')).toEqual(acked)
})
