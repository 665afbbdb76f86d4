/** Lets a coordinator ask the leaders of partitions for offsets. */
import { ListOffsets } from '../../../common/protocol/apis/list-offsets.ts'
import type { DecodedResponse, RequestOf } from '../../../common/protocol/schema.ts'
import type { RequestContext } from '../context.ts'

export type Question = Partial<RequestOf<typeof ListOffsets>['topics'][number]['partitions'][number]> & {
  readonly name: string
  readonly partitionIndex: number
  readonly timestamp: number
}
export type LeaderAnswer = DecodedResponse<typeof ListOffsets>['topics'][number]['partitions'][number]

const LIST_OFFSETS_VERSION = 7
const LEADER_TIMEOUT_MS = 2000

/** The result gives undefined for a partition whose leader has not answered, or has answered with an error. */
export async function askLeaders(
  questions: readonly Question[],
  { metadata, quickChannels }: RequestContext,
  readCommitted = false,
): Promise<(name: string, index: number) => LeaderAnswer | undefined> {
  const answers = new Map<string, LeaderAnswer>()
  const byLeader = Map.groupBy(
    new Map(questions.map((each) => [`${each.name}-${each.partitionIndex}`, each])).values(),
    ({ name, partitionIndex }) => metadata.image.topics.get(name)?.partitions[partitionIndex]?.leader ?? -1,
  )
  await Promise.allSettled(
    Array.from(byLeader, async ([leader, led]) => {
      const topics = Array.from(
        Map.groupBy(led, ({ name }) => name),
        ([name, partitions]) => ({ name, partitions }),
      )
      const request = { replicaId: -1, isolationLevel: Number(readCommitted), topics }
      const response = await quickChannels.request(
        leader,
        ListOffsets,
        LIST_OFFSETS_VERSION,
        request,
        LEADER_TIMEOUT_MS,
      )
      for (const { name, partitions } of response.topics)
        for (const answer of partitions)
          if (answer.errorCode === 0) answers.set(`${name}-${answer.partitionIndex}`, answer)
    }),
  )
  return (name, index) => answers.get(`${name}-${index}`)
}
