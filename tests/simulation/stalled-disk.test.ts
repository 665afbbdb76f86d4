/** Syncs hang or crawl for 25 s of simulated time, while a client with a timeout of 30 s writes to every partition. */
import { Produce } from '../../common/protocol/apis/produce.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { batchOfTexts } from '../support/records.ts'
import { Cluster } from './cluster.ts'
import { Operator } from './operator.ts'
import type { SimulatedDisk } from './simulated-disk.ts'

const FAULT_MS = 25_000
const CLIENT_TIMEOUT_MS = 30_000
const PAUSE_MS = 1_000
const TIMEOUT_MS = 120_000
const SYNCED = { 'flush.messages': '1' }

interface Scene {
  readonly nodes: readonly number[]
  readonly configs: Readonly<Record<string, string>>
  readonly fault?: Partial<SimulatedDisk>
  readonly partitions?: number
  readonly processes?: number
}

/** Resolves when all replicas are in sync again. */
async function play({ nodes, configs, fault = { isStalled: true }, partitions = 6, processes }: Scene) {
  const cluster = new Cluster(1, processes)
  const { world, client, quorum, brokers } = cluster
  const seen = { longestMs: 0, errors: new Set<string>(), elections: 0 }
  cluster.settings['replica.lag.time.max.ms'] = '30000'
  const states = () => quorum.image.topics.get('t')!.partitions

  async function write(index: number): Promise<void> {
    const topicData = [
      {
        name: 't',
        partitionData: [{ index, records: batchOfTexts(['x'], { timestamp: client.process.clock.now() }) }],
      },
    ]
    const request = { acks: -1, timeoutMs: CLIENT_TIMEOUT_MS, topicData }
    const startedMs = world.nowMs
    for (let code: number | undefined; code !== 0; await world.sleep(PAUSE_MS)) {
      const answer = await client.send(
        `${index}`,
        states()[index]!.leader,
        Produce,
        9,
        request,
        CLIENT_TIMEOUT_MS,
      )
      code = answer?.responses[0]!.partitionResponses[0]!.errorCode
      if (code) seen.errors.add(errorName(code))
      seen.longestMs = Math.max(seen.longestMs, world.nowMs - startedMs)
    }
  }

  async function run(): Promise<void> {
    await new Operator({ ...cluster.ground, nodes: cluster.nodes }).create({ name: 't', partitions, configs })
    await cluster.recovered()
    await Promise.all(states().map(({ index }) => write(index)))
    seen.longestMs = 0
    for (const { disk } of brokers.filter(({ node }) => nodes.includes(node))) {
      Object.assign(disk, fault)
      world.after(FAULT_MS, () => Object.assign(disk, { isStalled: false, slowMs: undefined }))
    }
    const endMs = world.nowMs + FAULT_MS
    await Promise.all(
      states().map(async ({ index }) => {
        await write(index)
        // The other partitions get one record, to keep the test short.
        if (index < 6) while (world.nowMs < endMs) await write(index)
      }),
    )
    await cluster.recovered()
    seen.elections = states().reduce((sum, { leaderEpoch }) => sum + leaderEpoch, 0)
  }

  await cluster.start()
  try {
    await world.until(run(), 4 * FAULT_MS, 'all replicas are in sync again')
  } finally {
    for (const broker of brokers) broker.kill()
  }
  expect(cluster.story.violations).toEqual([])
  return seen
}

test.each([
  ['more partitions than it changes at once', { partitions: 120 }],
  ['two brokers', { processes: 2 }],
])(
  'writers wait less than 5 s for a stalled node with %s',
  async (_, scene) => {
    const { longestMs } = await play({ nodes: [2], configs: SYNCED, ...scene })
    expect(longestMs).toBeLessThan(5_000)
  },
  TIMEOUT_MS,
)

test(
  'if all disks stall, writers wait for them and are not refused',
  async () => {
    const { longestMs, errors } = await play({ nodes: [1, 2, 3], configs: SYNCED })
    expect(longestMs).toBeLessThan(FAULT_MS + 1_500)
    expect([...errors].filter((error) => error !== 'NOT_LEADER_OR_FOLLOWER')).toEqual([])
  },
  TIMEOUT_MS,
)

test(
  'a stall for which no write waits changes nothing',
  async () => {
    const { longestMs, elections } = await play({
      nodes: [2],
      configs: { 'flush.messages': '9223372036854775807' },
    })
    expect(longestMs).toBeLessThan(1_000)
    expect(elections).toBe(0)
  },
  TIMEOUT_MS,
)

test(
  'a busy disk slows writers down, and causes no election',
  async () => {
    const { longestMs, elections } = await play({ nodes: [2], configs: SYNCED, fault: { slowMs: 8_000 } })
    expect(longestMs).toBeGreaterThan(5_000)
    expect(elections).toBe(0)
  },
  TIMEOUT_MS,
)
