/**
 * Drains leaders before a planned change replaces them. A leader is drained when its in-sync replicas have all records
 * that it has acknowledged with acks=1, and it acknowledges no others (docs/design/replication.md).
 */
import { errorName } from '../../common/protocol/errors.ts'
import { type DecodedResponse, defineApi, type RequestToSend, t } from '../../common/protocol/schema.ts'
import { type Decision, isCurrent } from './controller-decisions.ts'
import type { MetadataImage } from './image.ts'

/** How soon to ask again about a leader that is not drained yet. */
export const DRAIN_POLL_MS = 100
const REQUEST_TIMEOUT_MS = 2_000

/** Only our brokers send this request. The leader answers at once, for each partition in the order of the request. */
export const DrainLeaders = defineApi({
  key: 20_001,
  name: 'DrainLeaders',
  versions: '0',
  flexible: '0+',
  request: { partitions: t.array({ topic: t.string, index: t.int32, leaderEpoch: t.int32 }) },
  response: { errorCode: t.int16, partitions: t.array({ isDrained: t.boolean }) },
})

/** The parts of a broker that are used here. */
export interface DrainParts {
  readonly brokerId: number
  readonly replicas: { drain(topic: string, index: number, leaderEpoch: number): boolean }
  readonly quickChannels: {
    request(
      brokerId: number,
      api: typeof DrainLeaders,
      version: number,
      request: RequestToSend<typeof DrainLeaders>,
      timeoutMs: number,
    ): Promise<DecodedResponse<typeof DrainLeaders>>
  }
}

/** Asks each leader that `decisions` replace. Resolves to the decisions that must wait, with the reason. Never rejects. */
export async function drainLeaders(
  image: MetadataImage,
  decisions: readonly Decision[],
  parts: DrainParts,
): Promise<ReadonlyMap<Decision, string>> {
  const moves = decisions.filter(({ expected, next }) => {
    const leader = image.brokers.get(expected.leader)
    return next.leader !== expected.leader && leader !== undefined && isCurrent(leader, expected)
  })
  const waiting = new Map<Decision, string>()
  const byLeader = Map.groupBy(moves, ({ expected }) => expected.leader)
  await Promise.all(
    Array.from(byLeader, async ([leader, led]) => {
      let reason = `the followers of broker ${leader} still lack records that it has acknowledged with acks=1`
      const drained = await ask(leader, led, parts).catch((error: Error) => {
        reason = `broker ${leader} does not confirm that its followers have all acknowledged records (${error.message})`
        return []
      })
      for (const [at, decision] of led.entries()) if (!drained[at]) waiting.set(decision, reason)
    }),
  )
  return waiting
}

async function ask(leader: number, led: readonly Decision[], parts: DrainParts): Promise<boolean[]> {
  const partitions = led.map(({ topic, expected: { index, leaderEpoch } }) => ({ topic, index, leaderEpoch }))
  if (leader === parts.brokerId)
    return partitions.map(({ topic, index, leaderEpoch }) => parts.replicas.drain(topic, index, leaderEpoch))
  const answer = await parts.quickChannels.request(
    leader,
    DrainLeaders,
    0,
    { partitions },
    REQUEST_TIMEOUT_MS,
  )
  if (answer.errorCode !== 0) throw new Error(errorName(answer.errorCode))
  return answer.partitions.map(({ isDrained }) => isDrained)
}
