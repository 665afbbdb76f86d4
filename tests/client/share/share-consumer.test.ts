import { jest } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

import {
  type Acknowledged,
  ClientProperties,
  ClosedError,
  Cluster,
  Consumer,
  describeShareGroup,
  listShareGroupOffsets,
  Producer,
  Reject,
  Retry,
  ShareConsumer,
  shareConsumerOptionsOf,
  type ShareRecord,
} from '../../../client/api.ts'
import { ShareSession } from '../../../client/share/session.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { numbers } from '../producer/scene.ts'
import { delivery, Scene, SHORT_LOCKS } from './scene.ts'

const scene = new Scene()
const EXPLICIT = { acknowledgement: 'explicit' } as const

async function polled(consumer: ShareConsumer): Promise<string[]> {
  return (await consumer.poll()).map(delivery)
}

describe('poll', () => {
  test('with implicit, the next poll or a commit accepts the records, and close alone releases them', async () => {
    const queue = await scene.queue(['a', 'b'])
    const outcomes: Acknowledged[] = []
    const first = scene.subscriber(queue, {
      acknowledgement: 'implicit',
      onAcknowledged: (outcome) => outcomes.push(outcome),
    })
    expect(await polled(first)).toEqual(['a#1', 'b#1'])
    await scene.write(queue, ['c'])
    expect(await polled(first)).toEqual(['c#1'])
    await first.close()
    expect(outcomes).toEqual([{ topic: queue, partition: 0, offsets: [0, 1] }])
    expect((await describeShareGroup(scene.cluster, queue)).members).toEqual([])

    const second = scene.subscriber(queue)
    expect(await second.poll()).toMatchObject([{ offset: 2, key: Buffer.from('c') }])
    await second.commit()
    await scene.drained(queue)
    expect(scene.warnings).toEqual([])
  })

  test('by default, the poll after an error accepts no job, and a commit does', async () => {
    const queue = await scene.queue(['a', 'b'])
    const failing = scene.subscriber(queue)
    expect(await polled(failing)).toEqual(['a#1', 'b#1'])
    await expect(failing.poll({ timeoutMs: 0 })).rejects.toThrow(
      `The last poll, from offset 0 of ${queue}-0 on, is not accepted. Call "await queue.commit()"`,
    )
    await failing.close()

    const advised = scene.subscriber(queue)
    expect((await advised.poll()).map(({ offset }) => offset)).toEqual([0, 1])
    await advised.commit()
    await scene.write(queue, ['c'])
    expect(await polled(advised)).toEqual(['c#1'])
    await advised.commit()
    await scene.drained(queue)
  })

  test('only a released record comes again, and a renewed one stays with its member', async () => {
    const queue = await scene.queue(['accept', 'release', 'reject', 'renew'])
    const consumer = scene.subscriber(queue, EXPLICIT)
    const records = await consumer.poll()
    await expect(consumer.poll()).rejects.toThrow(`It is missing for offset 0 of ${queue}-0`)
    for (const record of records) consumer.acknowledge(record, String(record.value) as 'accept')
    const [renewed] = await consumer.poll()
    expect(delivery(renewed!)).toBe('renew#1')
    expect(() => consumer.acknowledge(records[0]!)).toThrow('a record that the last poll has returned')
    consumer.acknowledge(renewed!)
    const again = await consumer.poll()
    expect(again.map(delivery)).toEqual(['release#2'])
    consumer.acknowledge(again[0]!)
    await consumer.close()
    await scene.drained(queue)
  })

  test('a record limit cuts a batch, and the rest goes to another member', async () => {
    const queue = await scene.queue(numbers(5))
    const limited = scene.subscriber(queue, { acquireMode: 'record_limit', maxPollRecords: 2 })
    expect(await polled(limited)).toEqual(['0#1', '1#1'])
    expect(await polled(scene.subscriber(queue))).toEqual(['2#1', '3#1', '4#1'])
  })

  test('commit fails for a record whose lock has expired', async () => {
    const queue = await scene.queue(['a'], SHORT_LOCKS)
    const slow = scene.subscriber(queue)
    await slow.poll()
    expect(await polled(scene.subscriber(queue))).toEqual(['a#2'])
    await expect(slow.commit()).rejects.toMatchObject({
      error: 'INVALID_RECORD_STATE',
      message: expect.stringContaining(`lost offset 0 of ${queue}-0`),
    })
  })

  test.each([
    ['read_committed', ['kept#1']],
    ['read_uncommitted', ['aborted#1', 'kept#1']],
  ])('the markers of transactions do not hold up a group with %s', async (level, expected) => {
    const topic = await scene.queue([], { 'share.isolation.level': level })
    const producer = new Producer(scene.cluster, { transactionalId: topic })
    for (const value of ['aborted', 'kept'])
      await producer
        .transaction(async () => {
          await producer.send({ topic, value })
          if (value === 'aborted') throw new RangeError('planned')
        })
        .catch((error: unknown) => expect(error).toEqual(new RangeError('planned')))
    await producer.close()
    const seen: string[] = []
    void scene.consumer(topic).work(topic, (record) => seen.push(delivery(record)))
    await scene.drained(topic)
    expect([seen, scene.warnings]).toEqual([expected, []])
  })

  test('it returns nothing when its time is up, at its signal, and at close', async () => {
    const consumer = scene.subscriber(await scene.queue([]))
    expect(await consumer.poll({ timeoutMs: 10 })).toEqual([])
    expect(await consumer.poll({ signal: AbortSignal.timeout(10) })).toEqual([])
    const last = consumer.poll()
    await expect(consumer.poll()).rejects.toThrow('Another poll')
    await consumer.close()
    expect(await last).toEqual([])
  })

  test("a consumer group's id is refused", async () => {
    const queue = await scene.queue([])
    const other = new Consumer(scene.cluster, { groupId: queue })
    await other.commit([{ topic: queue, partition: 0, offset: 0 }])
    await other.close()
    await expect(scene.subscriber(queue).poll()).rejects.toThrow('not a share group. Choose another groupId.')
  })
})

describe('work', () => {
  test('returning accepts, throwing releases, and Reject rejects', async () => {
    const queue = await scene.queue(['good', 'flaky', 'bad'])
    const seen: string[] = []
    const consumer = scene.consumer(queue)
    const working = consumer.work(queue, { concurrency: 3 }, (record) => {
      seen.push(delivery(record))
      if (seen.at(-1) === 'flaky#1') throw new Error('no route')
      if (seen.at(-1) === 'bad#1') throw new Reject('It is no JSON.')
    })
    await scene.drained(queue)
    await Promise.all([consumer.close(), working])
    expect(seen).toEqual(['good#1', 'flaky#1', 'bad#1', 'flaky#2'])
    expect(scene.warnings).toEqual([
      expect.stringMatching(/failed at offset 1 of .*delivery 1.*released.*no route/),
      `The handler has rejected offset 2 of ${queue}-0. It is no JSON.`,
    ])
  })

  test('Retry sets the time of the next delivery, without a warning', async () => {
    const queue = await scene.queue(['a'], { 'share.retry.backoff.ms': '600000' })
    const times: number[] = []
    void scene.consumer(queue).work(queue, () => {
      if (times.push(performance.now()) === 1) throw new Retry({ afterMs: 300 })
    })
    await scene.drained(queue)
    expect([times.length, times[1]! - times[0]! >= 300, scene.warnings]).toEqual([2, true, []])
    expect(() => new Retry({ afterMs: Number.NaN })).toThrow('Write new Retry({ afterMs })')
  })

  test('a job that hangs and ignores its signal does not keep its place', async () => {
    const queue = await scene.queue(['hangs', 'good'], { 'share.delivery.count.limit': '2' })
    const seen: string[] = []
    void scene.consumer(queue).work(queue, { maxWorkMs: 100 }, (record) => {
      seen.push(delivery(record))
      return String(record.value) === 'hangs' && new Promise(() => {})
    })
    await scene.drained(queue)
    expect(seen.toSorted()).toEqual(['good#1', 'hangs#1', 'hangs#2'])
    expect(scene.warnings.at(-1)).toContain('Another job takes its place')
  })

  test.each(['gives up at once', 'is abandoned', 'is killed'])(
    'a deploy does not count as a delivery if the handler %s',
    async (how) => {
      const queue = await scene.queue(['long'], { 'share.retry.backoff.ms': '600000' })
      const [deploy, started] = [new AbortController(), Promise.withResolvers<void>()]
      const cluster = new Cluster({ bootstrap: scene.brokers.bootstrap })
      const options = { signal: deploy.signal, stopTimeoutMs: how === 'is abandoned' ? 0 : 600_000 }
      const sent = jest.spyOn(ShareSession.prototype, 'acknowledge')
      const working = scene.consumer(queue, {}, cluster).work(queue, options, async (_, { stopping }) => {
        started.resolve()
        await (how === 'gives up at once' ? sleep(600_000, 0, { signal: stopping }) : new Promise(() => {}))
      })
      await started.promise
      deploy.abort()
      await waitUntil(() => sent.mock.results.length > 0, 'the broker is told')
      await sent.mock.results[0]!.value
      sent.mockRestore()
      if (how === 'is killed') cluster.close()
      await Promise.allSettled([working])
      cluster.close()
      expect(await polled(scene.subscriber(queue))).toEqual(['long#1'])
    },
  )

  test('it acquires records only for handlers that can start', async () => {
    const queue = await scene.queue(numbers(5))
    const [started, ends]: [string[], (() => void)[]] = [[], []]
    void scene.consumer(queue).work(queue, { concurrency: 2 }, (record) => {
      started.push(delivery(record))
      return new Promise<void>((end) => ends.push(end))
    })
    await waitUntil(() => started.length === 2, 'two handlers run')
    ends[1]!()
    await waitUntil(() => started.length === 3, 'the third handler runs')
    expect(await polled(scene.subscriber(queue))).toEqual(['3#1', '4#1'])
    expect(started).toEqual(['0#1', '1#1', '2#1'])
    for (const end of ends) end()
  })

  test('it renews the lock of a slow handler, although a fetch may wait longer than the lock lasts', async () => {
    const queue = await scene.queue(['slow'], SHORT_LOCKS)
    const seen: string[] = []
    void scene.consumer(queue, { fetchMaxWaitMs: 5000 }).work(queue, { concurrency: 5 }, async (record) => {
      seen.push(delivery(record))
      await sleep(2200)
    })
    await scene.drained(queue)
    expect([seen, scene.warnings]).toEqual([['slow#1'], []])
  })

  test.each([
    ['maxWorkMs is over', {}, 50, 'raise maxWorkMs'],
    ['the lock is lost', { ...SHORT_LOCKS, 'share.renew.acknowledge.enable': 'false' }, 9000, 'has expired'],
  ])(
    'the signal is aborted when %s, and returning then accepts nothing',
    async (_, settings, maxWorkMs, why) => {
      const queue = await scene.queue(['a'], settings)
      const seen: string[] = []
      void scene.consumer(queue).work(queue, { maxWorkMs }, async (record, { signal }) => {
        if (seen.push(delivery(record)) === 1) await once(signal, 'abort')
      })
      await scene.drained(queue)
      expect(seen).toEqual(['a#1', 'a#2'])
      expect(scene.warnings.at(-1)).toContain(why)
    },
  )

  test('a worker that was frozen does not start a job that another has finished meanwhile', async () => {
    const queue = await scene.queue([], SHORT_LOCKS)
    const seen: string[] = []
    void scene
      .consumer(queue, { fetchMaxWaitMs: 20_000 })
      .work(queue, (record) => seen.push(delivery(record)))
    await scene.drained(queue)
    // These calls freeze this process.
    const { host, port } = scene.cluster.brokers[0]!
    const run = (tool: string, ...more: string[]): string =>
      String(
        execFileSync(`bin/${tool}.sh`, ['--bootstrap-server', `${host}:${port}`, '--topic', queue, ...more], {
          input: 'a\n',
          stdio: 'pipe',
        }),
      )
    run('kafka-console-producer')
    expect(run('kafka-console-share-consumer', '--group', queue, '--max-messages', '1')).toBe('a\n')
    await waitUntil(() => seen.length + scene.warnings.length > 0, 'the worker has read its response')
    expect([seen, scene.warnings]).toEqual([[], [expect.stringContaining('has lost offset 0')]])
  })

  test('a stop finishes the records in hand, and takes no others', async () => {
    const queue = await scene.queue(['a', 'b'])
    const stop = new AbortController()
    await scene.consumer(queue).work(queue, { signal: stop.signal }, async (_, { signal }) => {
      stop.abort()
      await sleep(50, undefined, { signal })
    })
    expect(await polled(scene.subscriber(queue))).toEqual(['b#1'])
  })

  test('a handler may close its consumer', async () => {
    const queue = await scene.queue(['a'])
    const consumer = scene.consumer(queue)
    await consumer.work(queue, () => consumer.close())
    expect(await listShareGroupOffsets(scene.cluster, queue)).toMatchObject([{ lag: 0 }])
  })

  test('a stop fails if a handler does not end in time, and its record comes again', async () => {
    const queue = await scene.queue(['a'])
    const stop = new AbortController()
    let given: AbortSignal | undefined
    const working = scene
      .consumer(queue)
      .work(queue, { signal: stop.signal, stopTimeoutMs: 10 }, (_, { signal }) => {
        given = signal
        stop.abort()
        return new Promise(() => {})
      })
    await expect(working).rejects.toThrow(`the handler of offset 0 of ${queue}-0 has not ended within 10 ms`)
    expect(given!.aborted).toBe(true)
    expect(await scene.subscriber(queue).poll()).toMatchObject([{ offset: 0 }])
  })

  test('it fails if its cluster is closed', async () => {
    const queue = await scene.queue(['a'])
    const cluster = new Cluster({ bootstrap: scene.cluster.settings.bootstrap })
    const working = scene.consumer(queue, {}, cluster).work(queue, () => cluster.close())
    await expect(working).rejects.toBeInstanceOf(ClosedError)
  })

  test('three members do each of many jobs once', async () => {
    const queue = await scene.queue([], {}, { partitions: 2 })
    const done: string[][] = [[], [], []]
    for (const own of done)
      void scene.consumer(queue).work(queue, { concurrency: 10 }, async (record) => {
        await sleep(record.offset % 5)
        own.push(delivery(record))
      })
    await scene.write(queue, numbers(600))
    await waitUntil(() => done.flat().length >= 600, 'all jobs are done')
    await scene.drained(queue)
    expect(done.flat().sort()).toEqual(
      numbers(600)
        .map((job) => `${job}#1`)
        .sort(),
    )
  })
})

describe('wrong calls', () => {
  const make = (options: object): ShareConsumer =>
    new ShareConsumer(scene.cluster, { groupId: 'g', ...options })
  const handler = (): void => {}

  test.each<[() => unknown, string]>([
    [() => make({ groupId: undefined }), "Write groupId: 'NAME'"],
    [() => make({ acquireMode: 'all' }), 'acquireMode is all. It must be batch_optimized or record_limit.'],
    [() => make({ autoOffsetReset: 'earliest' }), '--add-config share.auto.offset.reset=VALUE'],
    [() => make({ readCommitted: true }), '--add-config share.isolation.level=read_committed'],
    [() => make({ autoCommit: false }), "acknowledgement: 'explicit'"],
    [() => make({}).poll(), 'Call subscribe before poll'],
    [() => make({}).subscribe([]), 'not []'],
    [() => make({}).acknowledge({} as ShareRecord), "needs the option acknowledgement: 'explicit'"],
    [() => make(EXPLICIT).acknowledge({} as ShareRecord, 'ok' as never), 'The type is ok.'],
    [() => make({}).work('jobs', { concurrency: 0 }, handler), 'concurrency is 0.'],
    [() => make({}).work('jobs', { maxWorkMs: 0 }, handler), 'maxWorkMs is 0.'],
    [() => make({}).work('jobs', handler as never, {} as never), 'must be a function'],
  ])('%#: %s', async (call, message) => {
    await expect(Promise.resolve().then(call)).rejects.toThrow(message)
  })

  test("Java's settings are read", () => {
    const properties = new ClientProperties(
      Object.entries({ 'group.id': 'g', 'share.acknowledgement.mode': 'explicit', 'max.poll.records': '5' }),
    )
    expect(shareConsumerOptionsOf(properties)).toEqual({ groupId: 'g', ...EXPLICIT, maxPollRecords: 5 })
  })
})
