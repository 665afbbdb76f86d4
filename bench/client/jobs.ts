/** How long one consumer takes for slow jobs on many partitions, with our client and with KafkaJS. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import kafkajs from 'kafkajs'

import { Cluster, Consumer } from '../../client/api.ts'
import { startBroker } from '../../tests/support/start-broker.ts'
import { goal } from '../goals.ts'
import { markdownTable } from '../markdown.ts'
import { median } from '../measures.ts'
import type { ClusterPart } from '../parts.ts'
import { withTopics } from '../topics.ts'

const [JOBS, JOB_MS, PARTITIONS, TRIALS] = [600, 50, 12, 9]
const TOPIC = 'jobs'

/** Starts a member of a new group. Resolves with the function that closes it. */
type Start = (address: string, work: () => Promise<void>) => Promise<() => Promise<unknown>>

const CLIENTS: Record<string, Start> = {
  async ours(address, work) {
    const cluster = new Cluster({ bootstrap: [address] })
    const consumer = new Consumer(cluster, { groupId: randomUUID() })
    consumer.subscribe(TOPIC)
    const running = consumer.run(work, { concurrency: PARTITIONS, signal: new AbortController().signal })
    return () => Promise.all([consumer.close(), running]).finally(() => cluster.close())
  },
  async kafkajs(address, work) {
    const kafka = new kafkajs.Kafka({ brokers: [address], logLevel: kafkajs.logLevel.NOTHING })
    const consumer = kafka.consumer({ groupId: randomUUID(), maxWaitTimeInMs: 500 })
    await consumer.subscribe({ topic: TOPIC, fromBeginning: true })
    await consumer.run({ partitionsConsumedConcurrently: PARTITIONS, eachMessage: work })
    return () => consumer.disconnect()
  },
}

export const JOBS_PART: ClusterPart = {
  name: 'jobs',
  doc: 'slow jobs on many partitions: our consumer beside kafkajs',
  async run({ trials = TRIALS, report }) {
    const broker = await startBroker({ overrides: { 'group.initial.rebalance.delay.ms': '0' } })
    const seconds: Record<string, number[]> = { ours: [], kafkajs: [] }
    try {
      await fill(broker.address)
      // The first round makes the broker create its topic of offsets, and does not count.
      for (let trial = 0; trial <= trials; trial += 1)
        for (const name of trial % 2 === 0 ? ['ours', 'kafkajs'] : ['kafkajs', 'ours']) {
          const taken = await secondsOf(CLIENTS[name]!, broker.address)
          if (trial > 0) seconds[name]!.push(taken)
          report(`${name}: ${taken.toFixed(3)} s`)
        }
    } finally {
      await broker.stop()
    }
    const rows = Object.entries(seconds).map(([name, all]) => [
      name,
      ...[median(all), Math.min(...all), Math.max(...all)].map((value) => value.toFixed(2)),
    ])
    return {
      text:
        `Seconds from the creation of a consumer to the end of the last of ${JOBS} jobs. Each job waits ${JOB_MS} ms, and all ${PARTITIONS} ` +
        `partitions are handled at the same time, so the least possible is ${(JOBS * JOB_MS) / PARTITIONS / 1000} s. The clients take turns, ${trials} times each.\n\n` +
        markdownTable([['client', 'median', 'fastest', 'slowest'], ...rows]),
      goals: [goal('jobs, ours / kafkajs', median(seconds['ours']!) / median(seconds['kafkajs']!), '≤', 1)],
      values: seconds,
    }
  },
}

function fill(address: string): Promise<void> {
  return withTopics(address, async (client) => {
    await client.createTopic(TOPIC, { partitions: PARTITIONS, replicationFactor: 1 })
    await client.waitUntilServed(TOPIC)
    const values = Array.from({ length: JOBS / PARTITIONS }, () => 'job')
    for (let partition = 0; partition < PARTITIONS; partition += 1)
      await client.write(TOPIC, partition, values)
  })
}

async function secondsOf(start: Start, address: string): Promise<number> {
  const [startedMs, done] = [performance.now(), Promise.withResolvers<number>()]
  let left = JOBS
  const close = await start(address, async () => {
    await sleep(JOB_MS)
    if ((left -= 1) === 0) done.resolve(performance.now())
  })
  const endedMs = await done.promise
  await close()
  return (endedMs - startedMs) / 1000
}
