/** Runs the examples of docs/migrate-from-kafkajs.md beside the real KafkaJS. tests/install/tracing.test.ts has the last one. */
import { setTimeout as sleep } from 'node:timers/promises'

import { execa } from 'execa'
import kafkajs from 'kafkajs'

import { Producer } from '../../client/api.ts'
import { Manual } from '../promises/behaviour/manuals.ts'
import { ROOT } from '../promises/behaviour/trial.ts'
import { writeAborted } from '../support/aborted-records.ts'
import { waitUntil } from '../support/wait-until.ts'
import { Scene } from './consumer/scene.ts'
import { numbers } from './producer/scene.ts'

const page = new Manual(ROOT, 'migrate-from-kafkajs')
const [THEIRS, OURS, LEGACY] = ['eachMessage', 'new Consumer(', 'LegacyPartitioner'].map((text) =>
  page.take(text),
) as [string, string, string]
const scene = new Scene()

function start(code: string) {
  const input = code.replace('localhost:9092', scene.brokers.bootstrap[0]!)
  const child = execa(process.execPath, ['--input-type=module'], { input, cwd: ROOT, reject: false })
  let output = ''
  child.stdout.on('data', (chunk) => (output += chunk))
  return { child, values: () => Array.from(output.matchAll(/^Packing (\w+)\n/gm), ([, value]) => value!) }
}

test('every example has a test', () => expect(page.rest()).toEqual([expect.stringContaining('tracedSend')]))

test('a rolling deploy from KafkaJS and back loses no record, and shows no aborted one', async () => {
  await scene.create('orders', [], [], [], [])
  const [producer, stop, written] = [new Producer(scene.cluster), new AbortController(), [] as string[]]
  const writing = (async () => {
    for (let index = 0; !stop.signal.aborted; index++) {
      await producer.send({ topic: 'orders', partition: index % 4, value: String(index) })
      written.push(String(index))
      if (index % 50 === 0) await writeAborted(scene.cluster, { topic: 'orders', value: 'aborted' })
      await sleep(20)
    }
  })()
  const instances: ReturnType<typeof start>[] = []
  const seen = (): string[] => instances.flatMap(({ values }) => values())
  try {
    // The older member leads the group, so each client assigns partitions to the other.
    for (const code of [THEIRS, OURS, THEIRS]) {
      const [older, newer] = [instances.at(-1), start(code)]
      instances.push(newer)
      const partitions = (): number => new Set(newer.values().map((value) => Number(value) % 4)).size
      await waitUntil(() => partitions() >= 2, 'the new instance has its share', 60_000)
      older?.child.kill()
      if (older !== undefined) expect(await older.child).toMatchObject({ exitCode: 0 })
      await waitUntil(() => partitions() === 4, 'the new instance has all partitions', 60_000)
    }
    stop.abort()
    await writing
    await waitUntil(() => new Set(written).isSubsetOf(new Set(seen())), 'every record is handled')
  } finally {
    stop.abort()
    for (const { child } of instances) child.kill('SIGKILL')
    await writing
    await producer.close()
  }
  expect(seen()).not.toContain('aborted')
  // Each instance has gone on from the offsets of the one before.
  expect(seen().filter((value) => Number(value) < 4)).toHaveLength(4)
  expect((await instances[1]!.child).stderr).toBe('')
}, 300_000)

test('a member reads no topic that a KafkaJS leader has assigned without its subscription', async () => {
  const [shared, other] = [await scene.topic(['a'], ['a']), await scene.topic([], [])]
  const kafka = new kafkajs.Kafka({
    brokers: [...scene.brokers.bootstrap],
    logLevel: kafkajs.logLevel.NOTHING,
  })
  const leader = kafka.consumer({ groupId: shared, heartbeatInterval: 100, maxWaitTimeInMs: 100 })
  try {
    await leader.subscribe({ topics: [shared, other] })
    await leader.run({ eachMessage: async () => {} })
    const member = scene.member(shared, { groupId: shared })
    await member.has(1)
    expect([member.partitions[0], scene.warnings[0]]).toEqual([
      expect.stringContaining(shared),
      expect.stringContaining(`partitions of ${other} to this consumer`),
    ])
  } finally {
    await leader.disconnect()
  }
})

test.each([
  [
    'DefaultPartitioner',
    "import { Producer } from 'brokerkit/client'; const producer = new Producer(cluster)",
  ],
  ['LegacyPartitioner', LEGACY],
] as const)('keys stay in the partitions of %s', async (name, code) => {
  const topic = await scene.topic(...numbers(7).map(() => []))
  const keys = numbers(200).map((number) => `customer ä ${number}`)
  const { child } = start(`import { Cluster } from 'brokerkit/client'
    const cluster = new Cluster({ bootstrap: ['localhost:9092'] })
    ${code}
    const sent = [...${JSON.stringify(keys)}, null].map((key) => producer.send({ topic: '${topic}', key, value: '' }))
    console.log((await Promise.all(sent)).slice(0, -1).map(({ partition }) => partition).join())
    cluster.close()`)
  const theirs = kafkajs.Partitioners[name]()
  const partitionMetadata = numbers(7).map((_, partitionId) => ({ partitionId, leader: 1 })) as never
  expect((await child).stdout).toBe(
    keys.map((key) => theirs({ topic, partitionMetadata, message: { key, value: '' } })).join(),
  )
})
