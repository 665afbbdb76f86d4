/**
 * Stores a million committed offsets, and waits after a restart until the broker serves them. There are many groups,
 * each with an offset for every partition of a topic. They are spread over all partitions of `__consumer_offsets`.
 */
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { checkCommitted, commitOf } from './commits.ts'
import { LoadConnection } from '../load-connection.ts'
import { groupsAreServed, groupsInEachPartition } from './ready.ts'

const FETCH_VERSION = 8
const WRITERS = 4

export interface StoredOffsets {
  readonly topic: string
  /** Number of partitions of the topic. Each group commits an offset for all of them. */
  readonly partitions: number
  readonly groups: number
}

/** Commits the offsets of every group. */
export async function storeOffsets(
  address: string,
  { topic, partitions, groups }: StoredOffsets,
): Promise<void> {
  const connections = await LoadConnection.openMany(address, WRITERS)
  let next = 0
  const write = async (connection: LoadConnection): Promise<void> => {
    while (next < groups) {
      const member = { groupId: nameOf(next), memberId: '', generationId: -1 }
      next += 1
      const commit = commitOf(member, topic, partitions)
      checkCommitted(commit, await connection.exchange(commit))
    }
  }
  try {
    await Promise.all(connections.map(write))
  } finally {
    for (const connection of connections) connection.close()
  }
}

/** Resolves when the broker has loaded every partition of `__consumer_offsets`. */
export async function offsetsAreLoaded(address: string): Promise<void> {
  await groupsAreServed(address, groupsInEachPartition(nameOf))
}

/** Throws if an offset is missing. */
export async function checkOffsets(
  address: string,
  { topic, partitions, groups }: StoredOffsets,
): Promise<void> {
  const connection = await LoadConnection.open(address)
  try {
    for (let index = 0; index < groups; index += 1) {
      const answer = await connection.ask(OffsetFetch, FETCH_VERSION, {
        groups: [{ groupId: nameOf(index), topics: null }],
      })
      const stored = answer.groups[0]!.topics.find(({ name }) => name === topic)?.partitions.length ?? 0
      if (stored !== partitions) {
        throw new Error(`${nameOf(index)} has ${stored} offsets in the place of ${partitions}`)
      }
    }
  } finally {
    connection.close()
  }
}

function nameOf(index: number): string {
  return `stored-${index}`
}
