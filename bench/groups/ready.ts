/** Waits until a broker serves groups. */
import { partitionOfKey } from '../../common/protocol/java-hash.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { waitUntil } from '../../tests/support/wait-until.ts'
import { LoadConnection } from '../load-connection.ts'

/** Number of partitions of `__consumer_offsets`, which is the default of both servers. */
export const OFFSETS_PARTITIONS = 50
const FIND_VERSION = 4
const FETCH_VERSION = 8
const TIMEOUT_MS = 120_000

/** Returns the first of the groups `name(0)`, `name(1)`, … for each partition of `__consumer_offsets`. */
export function groupsInEachPartition(name: (index: number) => string): string[] {
  const groups = new Map<number, string>()
  for (let index = 0; groups.size < OFFSETS_PARTITIONS; index += 1) {
    const partition = partitionOfKey(name(index), OFFSETS_PARTITIONS)
    if (!groups.has(partition)) groups.set(partition, name(index))
  }
  return [...groups.values()]
}

/** Resolves when the only broker serves these groups. Creates `__consumer_offsets` if it does not exist. */
export async function groupsAreServed(address: string, groups: readonly string[]): Promise<void> {
  const connection = await LoadConnection.open(address)
  const waiting = [...groups]
  let error = ''
  try {
    await waitUntil(
      async () => {
        for (let group = waiting.at(-1); group !== undefined; group = waiting.at(-1)) {
          error = await stateOf(connection, group)
          if (error !== 'NONE') return false
          waiting.pop()
        }
        return true
      },
      'groups are served',
      TIMEOUT_MS,
    )
  } catch (failure) {
    throw new Error(`${String(failure)}; ${waiting.at(-1)}: ${error}`, { cause: failure })
  } finally {
    connection.close()
  }
}

async function stateOf(connection: LoadConnection, groupId: string): Promise<string> {
  const { groups } = await connection.ask(OffsetFetch, FETCH_VERSION, { groups: [{ groupId, topics: [] }] })
  const error = errorName(groups[0]!.errorCode)
  if (error === 'NOT_COORDINATOR')
    await connection.ask(FindCoordinator, FIND_VERSION, { coordinatorKeys: [groupId] })
  return error
}
