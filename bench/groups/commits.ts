/** Measures how many offset commits per second the members of one group achieve. Each member has its own connection. */
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { decode, type Frame, frame, LoadConnection } from '../load-connection.ts'
import { measureRate, type Rate, type RateSpan } from './rates.ts'
import { joinedMembers } from './rebalances.ts'

const COMMIT_VERSION = 9

export interface CommitLoad extends RateSpan {
  readonly address: string
  readonly groupId: string
  readonly topic: string
  /** Number of partitions in each commit. */
  readonly partitions: number
  readonly connections: number
}

export async function measureCommits(load: CommitLoad): Promise<Rate> {
  const { address, groupId, topic, partitions } = load
  const connections = await LoadConnection.openMany(address, load.connections)
  try {
    const members = await joinedMembers(connections, groupId, topic)
    const workers = connections.map((connection, index) => {
      const { memberId, generationId } = members[index]!
      return committer(connection, commitOf({ groupId, memberId, generationId }, topic, partitions))
    })
    return await measureRate(workers, load)
  } finally {
    for (const connection of connections) connection.close()
  }
}

export function commitOf(
  member: { groupId: string; memberId: string; generationId: number },
  topic: string,
  partitions: number,
): Frame<typeof OffsetCommit> {
  const { groupId, memberId, generationId } = member
  return frame(OffsetCommit, COMMIT_VERSION, {
    groupId,
    memberId,
    generationIdOrMemberEpoch: generationId,
    topics: [
      {
        name: topic,
        partitions: Array.from({ length: partitions }, (_, partitionIndex) => ({
          partitionIndex,
          committedOffset: 1_000_000 + partitionIndex,
          committedMetadata: '',
        })),
      },
    ],
  })
}

/** Sends the same commit each time. Checks a response for errors only if it differs from the previous one. */
function committer(connection: LoadConnection, commit: Frame<typeof OffsetCommit>): () => Promise<void> {
  let expected: Buffer | undefined
  return async () => {
    const answer = await connection.exchange(commit)
    if (expected?.equals(answer) === true) return
    checkCommitted(commit, answer)
    expected = answer
  }
}

/** Throws if the response has an error for a partition. */
export function checkCommitted(commit: Frame<typeof OffsetCommit>, answer: Buffer): void {
  const errors = decode(commit, answer).topics.flatMap(({ partitions }) =>
    partitions.map(({ errorCode }) => errorCode),
  )
  const refused = errors.find((errorCode) => errorCode !== 0)
  if (refused !== undefined) throw new Error(`OffsetCommit was answered with ${errorName(refused)}`)
}
