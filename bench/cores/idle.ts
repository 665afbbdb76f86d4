/** Measures what the four brokers of a node use while no client asks them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Metadata } from '../../broker/protocol/apis/metadata.ts'
import { Produce } from '../../broker/protocol/apis/produce.ts'
import { errorName } from '../../broker/protocol/errors.ts'
import { batchOfTexts } from '../../tests/support/records.ts'
import type { PartOptions } from '../parts.ts'
import { withTopics } from '../topics.ts'
import { type Server, startServer } from './servers.ts'

export const IDLE_PARTITIONS = 4000
const TOPIC = 'idle'
const TIMEOUT_MS = 120_000
/** V8 collects the whole heap some seconds after the last work. The time until then does not count. */
const SPAN = { settleMs: 12_000, measuredMs: 15_000 }
const QUICK_SPAN = { settleMs: 2000, measuredMs: 4000 }

export interface Idle {
  /** Processor time in % of a core, without a topic and with IDLE_PARTITIONS. */
  readonly emptyPercent: number
  readonly filledPercent: number
  readonly residentMiB: number
}

export async function measureIdle(options: PartOptions): Promise<Idle> {
  const server = await startServer(4, options)
  const { settleMs, measuredMs } = options.quick ? QUICK_SPAN : SPAN
  const percent = async (): Promise<number> => {
    await sleep(settleMs)
    const before = server.cpuSeconds()
    await sleep(measuredMs)
    return (100 * (server.cpuSeconds() - before) * 1000) / measuredMs
  }
  try {
    options.report('idle, without topics')
    const emptyPercent = await percent()
    options.report(`idle, with ${IDLE_PARTITIONS} partitions`)
    await fill(server)
    const residentMiB = server.residentBytes() / 2 ** 20
    return { emptyPercent, filledPercent: await percent(), residentMiB }
  } finally {
    await server.stop()
  }
}

/** Creates the partitions, and writes a record to each. */
function fill({ address }: Server): Promise<void> {
  return withTopics(address, async (client) => {
    await client.createTopic(TOPIC, { partitions: IDLE_PARTITIONS, replicationFactor: 1 })
    await client.waitForIsr(TOPIC, 1, TIMEOUT_MS)
    await client.waitUntilServed(TOPIC, TIMEOUT_MS)
    const { brokers, topics } = await client.sendToAny(Metadata, 12, { topics: [{ name: TOPIC }] })
    const records = batchOfTexts(['a record'])
    for (const { nodeId, host, port } of brokers) {
      const led = topics[0]!.partitions.filter(({ leaderId }) => leaderId === nodeId)
      const topicData = [
        { name: TOPIC, partitionData: led.map((one) => ({ index: one.partitionIndex, records })) },
      ]
      const request = { acks: 1, timeoutMs: TIMEOUT_MS, topicData }
      const { responses } = await client.send(`${host}:${port}`, Produce, 9, request)
      const failed = responses[0]!.partitionResponses.find(({ errorCode }) => errorCode !== 0)
      if (failed !== undefined) throw new Error(`broker ${nodeId} answered ${errorName(failed.errorCode)}`)
    }
  })
}
