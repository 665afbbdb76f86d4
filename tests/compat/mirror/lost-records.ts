/** Compaction removes the last copied batch at the source. So no comparison shows whether the source has lost records. */
import { cpSync, rmSync } from 'node:fs'

import { Consumer, Producer } from '../../../client/api.ts'
import { endsOf, Move, type Release } from '../../support/moving-in.ts'

const TOPICS = ['kept', 'lost']
const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }

export async function expectLossFound(release: Release): Promise<void> {
  await using move = await Move.start(release, {
    source: { overrides: { 'log.cleaner.backoff.ms': '100' } },
    target: { brokers: 1 },
  })
  const [log, earlier] = [`${move.kafka.logDir}/lost-0`, `${move.folder}/earlier`]
  await move.create(...TOPICS.map((name) => ({ name, configs })))
  await write(move, 'anna')
  cpSync(log, earlier, { recursive: true })
  await write(move, 'cleo')
  await write(move, 'ben')
  const mirror = await move.startMirror()
  await move.copied(...TOPICS)
  await mirror.end('SIGTERM')

  await move.restartSource(() => {
    rmSync(log, { recursive: true })
    cpSync(earlier, log, { recursive: true })
  })
  for (const topic of TOPICS)
    await move.until(async () => {
      await write(move, 'ben')
      return (await offsetFrom(move, topic, 2)) > 2
    }, `Kafka has compacted ${topic}`)

  await move.startMirror()
  await move.copied('kept')
  if (release.withZooKeeper) {
    // This Kafka has kept its leader epoch.
    await move.copied('lost')
    expect((await move.command('status')).remarks).toEqual([
      expect.stringMatching(/kept, lost.*mirror verify/),
    ])
    expect((await move.command('verify')).problems).toMatchObject([{ kind: 'diverged', topic: 'lost' }])
  } else {
    expect(await move.problem('diverged')).toMatchObject({ topic: 'lost' })
    expect(await endsOf(move.here, 'lost')).toEqual([3])
  }
}

async function write({ there }: Move, key: string): Promise<void> {
  const producer = new Producer(there, { idempotent: false })
  await producer.sendAll(TOPICS.map((topic) => ({ topic, key, value: 'here' })))
  await producer.close()
}

async function offsetFrom({ there }: Move, topic: string, offset: number): Promise<number> {
  const consumer = new Consumer(there, { autoOffsetReset: 'latest', readCommitted: false })
  consumer.assign([{ topic, partition: 0, offset }])
  const [record] = await consumer.poll({ timeoutMs: 1000 })
  await consumer.close()
  return record?.offset ?? offset
}
