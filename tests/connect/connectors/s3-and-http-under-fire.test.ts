/** Both sinks in a real worker, while processes are killed and destinations are away. */
import { mkdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'

import { Cluster, Consumer, createTopics, Producer } from '../../../client/api.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { seaweedfs } from '../../setup/seaweedfs.ts'
import { describeWith } from '../../support/requires.ts'
import { S3_CREDENTIALS, type S3Server, startS3Server } from '../../support/seaweedfs.ts'
import { slowTest } from '../../support/slow-test.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { startWorkerProcess, type WorkerProcess } from '../support/worker-process.ts'
import { type Receiver, startReceiver } from './http/receiver.ts'

const folder = tempFolder()
const SINKS = ['s3', 'http']
const KEYS = 50
const WAIT_MS = 180_000

const idsIn = (text: string): number[] => Array.from(text.matchAll(/"id":(\d+)/g), ([, id]) => Number(id))
const memoryMiB = (pid: number): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024

await describeWith(seaweedfs, 'the S3 sink and the HTTP sink in a worker', (program) => {
  const home = folder('worker')
  let store: S3Server, broker: BrokerProcess, cluster: Cluster, receiver: Receiver, worker: WorkerProcess
  let topic = ''
  let objects: Map<string, number[]>
  let posted: Set<number>

  beforeAll(async () => {
    mkdirSync(home)
    ;[store, broker, receiver] = await Promise.all([
      startS3Server(program, folder('s3')),
      startBroker({ overrides: { 'group.initial.rebalance.delay.ms': '0' } }),
      startReceiver(),
    ])
    await store.createBucket('lake')
    cluster = new Cluster({ bootstrap: [broker.address] })
  }, WAIT_MS)
  beforeEach(async () => {
    ;[topic, objects, posted] = [`${topic}t`, new Map(), new Set()]
    receiver.answer = take
    await createTopics(cluster, [{ name: topic, partitions: 4 }])
  })
  afterEach(() => worker.stop())
  afterAll(async () => {
    receiver.stop()
    cluster.close()
    await Promise.all([store.stop(), broker.stop()])
  })

  function take({ body }: { body: string }): number {
    receiver.requests.length = 0
    for (const id of idsIn(body)) posted.add(id)
    return 200
  }

  async function stored(): Promise<number[]> {
    for (const name of await store.keys('lake', `topics/${topic}/`))
      if (!objects.has(name)) objects.set(name, idsIn(String(gunzipSync(await store.read('lake', name)))))
    return [...objects.values()].flat()
  }

  async function start(more: Properties = {}): Promise<void> {
    worker = await startWorkerProcess('standalone', home, {
      'bootstrap.servers': broker.address,
      'offset.flush.interval.ms': '2000',
    })
    await putSinks(more)
  }

  async function putSinks(more: Properties): Promise<void> {
    const both = { topics: topic, 'tasks.max': '2', ...more }
    await worker.rest.put(`s3-${topic}`, {
      'connector.class': 'io.confluent.connect.s3.S3SinkConnector',
      'store.url': store.url,
      'aws.access.key.id': S3_CREDENTIALS.accessKeyId,
      'aws.secret.access.key': S3_CREDENTIALS.secretAccessKey,
      's3.bucket.name': 'lake',
      'format.class': 'JsonFormat',
      's3.compression.type': 'gzip',
      'partitioner.class': 'FieldPartitioner',
      'partition.field.name': 'shop',
      'flush.size': '1700',
      'rotate.schedule.interval.ms': '300',
      ...both,
    })
    await worker.rest.put(`http-${topic}`, {
      'connector.class': 'io.confluent.connect.http.HttpSinkConnector',
      'http.api.url': receiver.url,
      'request.body.format': 'json',
      'batch.max.size': '100',
      'concurrency.limit': '3',
      'retry.backoff.ms': '10',
      ...both,
    })
  }

  async function produce(from: number, to: number, note = ''): Promise<void> {
    const producer = new Producer(cluster)
    const ids = Array.from({ length: to - from }, (_, at) => from + at)
    await producer.sendAll(
      ids.map((id) => ({ topic, key: String(id % KEYS), value: JSON.stringify({ id, shop: id % 3, note }) })),
    )
    await producer.close()
  }

  const pids = (): number[] => SINKS.map((sink) => worker.pidOf(`${sink}-${topic}`)!)
  const arrival = (count: number): Promise<void> =>
    waitUntil(
      async () => posted.size >= count && new Set(await stored()).size >= count,
      `${count} records have arrived`,
      WAIT_MS,
    ).catch((cause) => {
      throw new Error(
        `HTTP has ${posted.size}, and S3 ${[...objects.values()].flat().length}.\n${worker.output().slice(-1500)}`,
        { cause },
      )
    })

  test('after kill -9, S3 has each of 100,000 records once, and HTTP all in the order of their keys', async () => {
    const victims = ['tasks', 'worker', 'tasks']
    const step = 100_000 / (victims.length + 1)
    let requests = 0
    receiver.answer = (request) => ((requests += 1) % 20 === 0 ? 429 : take(request))
    await start()
    for (const [round, victim] of victims.entries()) {
      await produce(round * step, (round + 1) * step)
      await arrival((round + 0.2) * step)
      if (victim === 'tasks') for (const pid of pids()) process.kill(pid, 'SIGKILL')
      else await worker.stop('SIGKILL').then(() => start())
    }
    await produce(100_000 - step, 100_000)
    await arrival(100_000)
    await worker.stop()
    objects.clear()
    const ids = await stored()
    expect([ids.length, new Set(ids).size, posted.size]).toEqual([100_000, 100_000, 100_000])
    for (const ofKey of Map.groupBy(posted, (id) => id % KEYS).values())
      expect(ofKey).toEqual(ofKey.toSorted((a, b) => a - b))
  }, 300_000)

  test('a task that a refusal fails does not repeat the records before it, and a dead letter frees it', async () => {
    const sent: number[] = []
    receiver.answer = ({ body }) => (sent.push(...idsIn(body)) && sent.at(-1) === 2 ? 422 : 200)
    const producer = new Producer(cluster)
    await producer.sendAll(
      [0, 1, 2, 3].map((id) => ({ topic, partition: 0, value: JSON.stringify({ id, shop: 0 }) })),
    )
    await producer.close()
    const single = { 'batch.max.size': '1', 'tasks.max': '1' }
    await start(single)
    await waitUntil(() => sent.length >= 4, 'the task has started again', WAIT_MS)
    expect(sent.slice(0, 4)).toEqual([0, 1, 2, 2])
    await putSinks({
      ...single,
      'errors.tolerance': 'all',
      'errors.deadletterqueue.topic.name': 'refused',
      'errors.deadletterqueue.topic.replication.factor': '1',
    })
    await waitUntil(() => sent.includes(3), 'the last record has arrived', WAIT_MS)
    const consumer = new Consumer(cluster, { autoOffsetReset: 'earliest' })
    consumer.assign([{ topic: 'refused', partition: 0 }])
    const letters = await consumer.poll({ timeoutMs: WAIT_MS })
    await consumer.close()
    expect(letters.flatMap(({ value }) => idsIn(String(value)))).toEqual([2])
  }, 300_000)

  slowTest(
    'memory does not grow while the destinations are silent, and nothing is skipped',
    async () => {
      await start({
        'errors.tolerance': 'all',
        'tasks.max': '1',
        'http.request.timeout.ms': '5000',
        'max.retries': '100',
        's3.timeout.ms': '200000',
      })
      const note = 'x'.repeat(3000)
      await produce(0, 20_000, note)
      await arrival(20_000)
      const processes = [worker.pid, ...pids()]
      const before = processes.map(memoryMiB)
      store.pause()
      receiver.answer = () => {}
      for (let from = 20_000; from < 100_000; from += 10_000) {
        await produce(from, from + 10_000, note)
        // A sink without a bound would need this time to read the records.
        await sleep(1000)
      }
      const after = processes.map(memoryMiB)
      // 230 MiB are waiting.
      for (const [index, now] of after.entries()) expect(now - before[index]!).toBeLessThan(60)
      receiver.answer = take
      await store.stop()
      await store.start()
      await arrival(100_000)
      expect((await stored()).length).toBe(100_000)
    },
    300_000,
  )
})
