import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { Cluster } from './cluster.ts'
import { Coordinator } from './coordinators.ts'
import { Operator } from './operator.ts'
import { LOG_DIRECTORIES } from './simulated-broker.ts'

const OFFSETS = '__consumer_offsets'
const LIMIT_MS = 120_000

test(
  'a coordinator with a batch that cannot be repaired hands over at once, and is not elected again',
  async () => {
    const cluster = new Cluster(1)
    const { world, quorum, client } = cluster
    cluster.settings['offsets.topic.num.partitions'] = '1'
    const group = new Coordinator({ ...cluster.ground, kind: 'group', key: 'g', lane: 'g' })
    const state = () => quorum.image.topics.get(OFFSETS)!.partitions[0]!

    /** Resolves with the time that it took. */
    async function commit(): Promise<number> {
      const startedMs = world.nowMs
      const topics = [
        { name: 't', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] },
      ]
      for (;;) {
        const answer = await group.ask(OffsetCommit, 8, { groupId: 'g', memberId: '', topics })
        if (answer?.topics[0]!.partitions[0]!.errorCode === 0) return world.nowMs - startedMs
        group.told('NOT_COORDINATOR')
        await world.sleep(100)
      }
    }

    async function run(): Promise<number[]> {
      await new Operator({ ...cluster.ground, nodes: cluster.nodes }).create({
        name: 't',
        partitions: 1,
        configs: {},
      })
      for (let count = 0; count < 5; count += 1) await commit()
      const damaged = cluster.broker(state().leader)
      damaged.stop()
      await cluster.poll(() => !damaged.isRunning)
      const files = LOG_DIRECTORIES.flatMap((directory) => damaged.disk.filesIn(`${directory}/${OFFSETS}-0`))
      damaged.disk.contentOf(files.find((file) => file.endsWith('.log'))!)![70]! ^= 1
      // The other replicas compact the batch away.
      await world.sleep(10_000)
      damaged.start()
      await cluster.recovered()
      const waitsMs: number[] = []
      for (const pauseMs of [0, 2_000, 2_000, 11_000]) {
        await world.sleep(pauseMs)
        const { leaderEpoch } = state()
        const topicPartitions = [{ topic: OFFSETS, partitions: [0] }]
        await client.send('e', 1, ElectLeaders, 2, { electionType: 0, topicPartitions, timeoutMs: 1_000 })
        waitsMs.push(await commit())
        expect(state().leaderEpoch).toBe(leaderEpoch + (pauseMs === 0 ? 2 : 0))
      }
      return waitsMs
    }

    await cluster.start()
    try {
      const waitsMs = await world.until(run(), LIMIT_MS, 'the group commits')
      expect(waitsMs.filter((ms) => ms > 1_000)).toEqual([])
    } finally {
      for (const broker of cluster.brokers) broker.kill()
    }
  },
  LIMIT_MS,
)
