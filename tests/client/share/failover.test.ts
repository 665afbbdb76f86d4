/** Three brokers, which the tests kill and freeze. */
import { once } from 'node:events'

import { waitUntil } from '../../support/wait-until.ts'
import { numbers } from '../producer/scene.ts'
import { Scene } from './scene.ts'

const scene = new Scene(3)
const TIMEOUT_MS = 180_000

async function leaderOf(topic: string): Promise<number> {
  return (await scene.cluster.metadata([topic])).topics[0]!.partitions[0]!.leaderId
}

test(
  'a frozen leader does not stop the work on other partitions',
  async () => {
    const queue = await scene.queue([], {}, { assignment: [[1], [2], [3]] })
    const done = new Set<number>()
    const seen: string[] = []
    void scene
      .consumer(queue)
      .work(queue, ({ partition, value }) => done.add(partition) && seen.push(String(value)))
    await scene.write(queue, numbers(30))
    await scene.drained(queue)
    expect(done.size).toBe(3)
    const coordinator = await leaderOf('__consumer_offsets')
    const frozen = (coordinator % 3) + 1
    await scene.brokers.pause(frozen)
    try {
      await scene.write(queue, ['late'], coordinator - 1)
      await waitUntil(() => seen.includes('late'), 'the record of another broker is handled')
    } finally {
      scene.brokers.resume(frozen)
    }
  },
  TIMEOUT_MS,
)

test(
  'after the death of a leader, its handlers are aborted, and only unconfirmed records come again',
  async () => {
    await waitUntil(async () => (await scene.cluster.metadata([])).brokers.length === 3, 'all brokers run')
    const queue = await scene.queue(['a', 'b', 'held'], {}, { replicationFactor: 3 })
    const [seen, confirmed]: [string[], number[]] = [[], []]
    const consumer = scene.consumer(queue, {
      onAcknowledged: ({ offsets, error }) => confirmed.push(...(error ? [] : offsets)),
    })
    void consumer.work(queue, { concurrency: 3 }, async ({ value }, { signal }) => {
      if (seen.push(String(value)) === 3) await once(signal, 'abort')
    })
    await waitUntil(async () => {
      const { topics } = await scene.cluster.metadata([queue, '__consumer_offsets'])
      return confirmed.length === 2 && topics.every(({ partitions }) => partitions[0]?.isrNodes.length === 3)
    }, 'two records are accepted, and all replicas are in sync')
    await scene.brokers.kill(await leaderOf(queue))
    await waitUntil(() => confirmed.length === 3, 'the third record is accepted')
    expect(seen).toEqual(['a', 'b', 'held', 'held'])
    expect(scene.warnings).toEqual([expect.stringContaining(`lost offset 2 of ${queue}-0`)])
  },
  TIMEOUT_MS,
)
