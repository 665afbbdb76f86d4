/** Kafka's kafka-dump-log reads the files of both sides. Only leader epochs and producer ids may differ. */
import { globSync } from 'node:fs'

import {
  alterConfigs,
  deleteRecords,
  EARLIEST,
  listOffsets,
  Producer,
  type ProducerOptions,
  type ProducerRecord,
} from '../../../client/api.ts'
import { COPIED_PRODUCERS } from '../../../common/mirror.ts'
import { runKafkaTool } from '../../support/kafka-tools-runner.ts'
import { endsOf, Move, type Release } from '../../support/moving-in.ts'

const TOPICS = ['compacted', 'plain', 'stamped', 'trimmed']
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
const TRANSACTIONS = 30
const BATCH = 10
/** In the middle of the third batch. */
const LOG_START = 25

export async function expectSameLog(release: Release): Promise<void> {
  await using move = await Move.start(release, {
    source: { overrides: { 'log.cleaner.backoff.ms': '100' } },
    target: { brokers: 1 },
  })
  const dump = (logDir: string, topic: string) => batchesIn(release, `${logDir}/${topic}-0`)
  await fill(move)
  await move.until(
    () =>
      dump(move.kafka.logDir, 'compacted').then(
        (batches) => !batches.join().includes('| offset: 0 '),
        () => false,
      ),
    'Kafka has compacted the topic',
  )
  // Neither side may compact further.
  const changes = [{ name: 'min.compaction.lag.ms', operation: 'set', value: '86400000' } as const]
  await alterConfigs(move.there, [{ type: 'topic', name: 'compacted', changes }])
  await transact(move, TRANSACTIONS, TRANSACTIONS + 3)
  if (release.withZooKeeper) {
    await move.create({ name: 'ancient', configs: { 'message.format.version': '0.10.2' } })
    await write(move, 'ancient', { idempotent: false })
  }

  await move.startMirror()
  await move.copied(...TOPICS, 'emptied')
  if (release.withZooKeeper) {
    expect(await move.problem('bad-batch')).toMatchObject({
      topic: 'ancient',
      what: expect.stringContaining('format 1'),
    })
    expect(await endsOf(move.here, 'ancient')).toEqual([0])
  }
  await write(move, 'plain', { idempotent: false })
  await move.copied('plain')
  const topics = [...TOPICS, 'emptied']
  expect((await move.command('verify', { topics })).problems).toEqual([])
  await move.cutOver(topics)
  const starts = ['trimmed', 'emptied'].map((topic) => ({ topic, partition: 0, timestamp: EARLIEST }))
  expect(await listOffsets(move.here, starts)).toMatchObject([{ offset: LOG_START }, { offset: BATCH }])

  await move.ours.shutdown(1)
  let all = ''
  for (const topic of TOPICS) {
    const theirs = (await dump(move.kafka.logDir, topic)).slice(
      topic === 'trimmed' ? Math.floor(LOG_START / BATCH) : 0,
    )
    const expected = theirs.map((batch) =>
      batch.replace(/(?<=producerId: )\d+/, (id) => String(Number(id) + COPIED_PRODUCERS)),
    )
    expect(await dump(move.ours.broker(1).logDir, topic)).toEqual(expected)
    all += expected.join()
  }
  for (const text of [
    'endTxnMarker: ABORT',
    'endTxnMarker: COMMIT',
    'LogAppendTime',
    'crc: ',
    'payload: ',
    'isvalid: true',
    ...CODECS,
  ])
    expect(all).toContain(text)
  expect(all).not.toContain('isvalid: false')
}

async function fill(move: Move): Promise<void> {
  const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0' }
  await move.create(
    { name: 'compacted', configs: compacted },
    { name: 'stamped', configs: { 'message.timestamp.type': 'LogAppendTime' } },
    ...['plain', 'trimmed', 'emptied'].map((name) => ({ name })),
  )
  await transact(move, 0, TRANSACTIONS)
  for (const compression of CODECS) {
    await write(move, 'plain', { compression, idempotent: false })
    for (const topic of ['stamped', 'trimmed']) await write(move, topic, { compression })
  }
  await write(move, 'emptied', {})
  await deleteRecords(move.there, [
    { topic: 'trimmed', partition: 0, offset: LOG_START },
    { topic: 'emptied', partition: 0, offset: BATCH },
  ])
}

/** Each third transaction is aborted. The records are a minute old, so the first marker begins a new segment. */
async function transact({ there }: Move, from: number, upTo: number): Promise<void> {
  const producer = new Producer(there, { transactionalId: 'books', compression: 'gzip' })
  await producer.init()
  for (let round = from; round < upTo; round++) {
    await producer.begin()
    await producer.sendAll(recordsOf('compacted', round))
    await (round % 3 === 1 ? producer.abort() : producer.commit())
  }
  await producer.close()
}

async function write({ there }: Move, topic: string, options: ProducerOptions): Promise<void> {
  const producer = new Producer(there, { ...options, lingerMs: 20 })
  await producer.sendAll(recordsOf(topic, 0))
  await producer.close()
}

/** In even rounds, one key never comes again. So compaction shortens some batches, and removes others. */
function recordsOf(topic: string, round: number): ProducerRecord[] {
  return Array.from({ length: BATCH }, (_, index) => ({
    topic,
    key: index === 4 && round % 2 === 0 ? `only-${round}` : `key-${index}`,
    value: index === 7 ? null : `value ${index} of round ${round}`,
    headers: topic === 'ancient' ? {} : { round: String(round) },
    timestamp: Date.now() - 60_000 + index,
  }))
}

/** The tool's lines for each batch. A checksum covers the producer id, so only batches without one keep it. */
async function batchesIn({ tools }: Release, directory: string): Promise<string[]> {
  const files = globSync(`${directory}/*.log`).sort().join()
  const said = await runKafkaTool(tools, 'kafka-dump-log', ['--files', files, '--print-data-log'])
  return (said.match(/^baseOffset: .*(\n\| .*)*/gm) ?? [])
    .map((batch) => batch.replaceAll(/ (partitionLeaderEpoch|position): \d+/g, ''))
    .map((batch) => (batch.includes('producerId: -1') ? batch : batch.replace(/ crc: \d+/, '')))
}
