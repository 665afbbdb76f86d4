import { MarkerSender } from '../../../../broker/coordinator/transactions/marker-sender.ts'
import type { MarkerOutcome } from '../../../../broker/coordinator/transactions/marker-job.ts'
import { ImageSource, topicImage } from '../../../support/image-source.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { MarkerLeaders } from '../../../support/marker-leaders.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'
import { waitUntil } from '../../../support/wait-until.ts'

/** Broker 1 leads "one", broker 2 leads "two"; each has three partitions. */
function scene() {
  const metadata = new ImageSource()
  metadata.setBrokers(1, 2)
  metadata.setTopics(topicImage('one', 'one-id', 3, 1), topicImage('two', 'two-id', 3, 2))
  const leaders = new MarkerLeaders()
  const clock = new ManualClock()
  const { logger, lines } = recordingLogger()
  const { channels } = leaders
  const sender = new MarkerSender({ metadata, channels, clock, logger })
  const stop = new AbortController()
  const send = (
    producerId: number,
    partitions: readonly string[],
    committed = true,
  ): Promise<MarkerOutcome> =>
    sender.send(
      {
        transactionalId: `tx-${producerId}`,
        producerId,
        producerEpoch: 1,
        committed,
        coordinatorEpoch: 5,
        version: 2,
      },
      partitions.map((each) => {
        const [topic, partition] = each.split('-')
        return { topic: topic!, partition: Number(partition) }
      }),
      stop.signal,
    )
  /** Advances the clock until the outcome is known. */
  const finish = async (outcome: Promise<MarkerOutcome>): Promise<MarkerOutcome> => {
    let done = false
    void outcome.then(() => (done = true))
    await waitUntil(() => {
      clock.advance(1000)
      return done
    }, 'the markers are written')
    return await outcome
  }
  return { metadata, leaders, clock, lines, send, stop, finish }
}

test('sends each leader its markers, those of several transactions in one request', async () => {
  const { leaders, send } = scene()
  const outcomes = [send(7, ['one-0', 'two-0', 'one-1']), send(8, ['one-0'], false)]
  expect(await Promise.all(outcomes)).toEqual(['written', 'written'])
  expect(leaders.requests).toEqual(['1: commit 7.1 one-0,one-1; abort 8.1 one-0', '2: commit 7.1 two-0'])
})

test('markers that arrive during a request go together in the next one', async () => {
  const { leaders, send } = scene()
  const { promise, resolve } = Promise.withResolvers<void>()
  leaders.gate = promise
  const first = send(1, ['one-0'])
  await waitUntil(() => leaders.requests.length === 1, 'the first is on its way')
  const others = [send(2, ['one-0']), send(3, ['one-1'])]
  resolve()
  expect(await Promise.all([first, ...others])).toEqual(['written', 'written', 'written'])
  expect(leaders.requests.slice(1)).toEqual(['1: commit 2.1 one-0; commit 3.1 one-1'])
})

test('large transactions go in several requests, because leaders refuse very long ones', async () => {
  const { metadata, leaders, send } = scene()
  metadata.setTopics(topicImage('one', 'one-id', 6000, 1))
  const partitions = Array.from({ length: 6000 }, (_, index) => `one-${index}`)
  await Promise.all([1, 2, 3].map((producerId) => send(producerId, partitions)))
  expect(leaders.requests.map((request) => request.split('; ').length)).toEqual([2, 1])
})

test('a transaction without partitions needs no markers', async () => {
  const { leaders, send } = scene()
  expect(await send(7, [])).toBe('written')
  expect(leaders.requests).toEqual([])
})

test('skips a deleted topic, but waits for one whose metadata cannot be read', async () => {
  const { metadata, leaders, send, finish } = scene()
  const { image } = metadata
  metadata.image = { ...image, topics: new Map(), unreadableTopics: new Set(['two']) }
  expect(await send(7, ['one-0'])).toBe('written')
  const outcome = send(8, ['two-0'])
  await new Promise(setImmediate)
  expect(leaders.requests).toEqual([])
  metadata.image = image
  expect(await finish(outcome)).toBe('written')
  expect(leaders.requests).toEqual(['2: commit 8.1 two-0'])
})

test('retries only the markers that failed', async () => {
  const { leaders, send, finish } = scene()
  const failures = ['NOT_ENOUGH_REPLICAS', 'REQUEST_TIMED_OUT', 'UNKNOWN_SERVER_ERROR'] as const
  let attempts = 0
  leaders.answer = (_broker, partition) => (partition === 'one-0' ? (failures[attempts++] ?? 'NONE') : 'NONE')
  expect(await finish(send(7, ['one-0', 'one-1']))).toBe('written')
  expect(leaders.requests).toEqual(['1: commit 7.1 one-0,one-1', ...Array(3).fill('1: commit 7.1 one-0')])
})

test('retries a marker whose leader refuses it or cannot be reached, until a new leader takes it', async () => {
  const { metadata, leaders, clock, send, finish } = scene()
  leaders.answer = () => {
    if (leaders.requests.length === 1) return 'NOT_LEADER_OR_FOLLOWER'
    throw new Error('nobody is there')
  }
  const outcome = send(7, ['one-0'])
  await waitUntil(() => clock.pending > 0, 'the leader has refused the marker')
  clock.advance(1000)
  await waitUntil(() => clock.pending > 0, 'the leader could not be reached')
  metadata.setTopics(topicImage('one', 'one-id', 3, -1))
  clock.advance(1000)
  leaders.answer = () => 'NONE'
  metadata.setTopics(topicImage('one', 'one-id', 3, 2))
  expect(await finish(outcome)).toBe('written')
  expect(leaders.requests).toEqual(['1: commit 7.1 one-0', '1: commit 7.1 one-0', '2: commit 7.1 one-0'])
})

test('skips partitions that do not exist, or whose topic is deleted meanwhile', async () => {
  const { metadata, leaders, send, finish } = scene()
  expect(await send(7, ['gone-0', 'one-9'])).toBe('written')
  leaders.answer = () => 'UNKNOWN_TOPIC_OR_PARTITION'
  const outcome = send(8, ['one-0'])
  await waitUntil(() => leaders.requests.length === 1, 'the leader was asked')
  metadata.setTopics()
  expect(await finish(outcome)).toBe('written')
})

test('treats a partition with a later producer epoch as done, and logs a warning', async () => {
  const { leaders, lines, send } = scene()
  leaders.answer = (_broker, partition) => (partition === 'one-0' ? 'INVALID_PRODUCER_EPOCH' : 'NONE')
  expect(await send(7, ['one-0', 'one-1'])).toBe('written')
  expect(lines).toMatchObject([
    { level: 'warn', fields: { transactionalId: 'tx-7', topic: 'one', partition: 0 } },
  ])
})

test('stops as fenced if a leader has seen a later coordinator epoch', async () => {
  const { leaders, send } = scene()
  leaders.answer = (_broker, partition) => (partition === 'two-0' ? 'TRANSACTION_COORDINATOR_FENCED' : 'NONE')
  expect(await send(7, ['one-0', 'two-0'])).toBe('fenced')
})

test('sends no more markers after this broker has lost the coordinator role', async () => {
  const { leaders, clock, send, stop } = scene()
  leaders.answer = () => 'NOT_ENOUGH_REPLICAS'
  const outcome = send(7, ['one-0'])
  await waitUntil(() => clock.pending > 0, 'it is to be tried again')
  stop.abort()
  expect(await outcome).toBe('cancelled')
  clock.advance(10_000)
  expect(leaders.requests).toHaveLength(1)
  expect(await send(8, ['one-0'])).toBe('cancelled')
})

test('logs a partition that refuses its marker for a long time', async () => {
  const { leaders, lines, clock, send, finish } = scene()
  leaders.answer = () => 'NOT_ENOUGH_REPLICAS'
  const outcome = send(7, ['one-2'])
  await waitUntil(() => {
    clock.advance(1000)
    return lines.length === 1
  }, 'it was told')
  expect(lines).toMatchObject([
    {
      level: 'warn',
      fields: {
        transactionalId: 'tx-7',
        partitions: [{ topic: 'one', partition: 2 }],
        error: 'NOT_ENOUGH_REPLICAS',
      },
    },
  ])
  leaders.answer = () => 'NONE'
  expect(await finish(outcome)).toBe('written')
})
