/** Sends requests to the coordinator of a group or a transaction. */
import { FindCoordinator } from '../../../common/protocol/apis/find-coordinator.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { WireClient } from '../../support/wire-client.ts'

const TYPES = { group: 0, transaction: 1 } as const
/** Errors that pass: the coordinator is being created, loads its log or completes a transaction. */
const NOT_YET: ReadonlySet<string> = new Set([
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
  'CONCURRENT_TRANSACTIONS',
])

/** `ask` returns an error code. It is called again until the coordinator is ready. */
export async function atCoordinator(
  client: WireClient,
  type: keyof typeof TYPES,
  key: string,
  ask: (address: string) => Promise<number>,
): Promise<void> {
  let error = ''
  await waitUntil(async () => {
    const request = { coordinatorKeys: [key], keyType: TYPES[type] }
    const { errorCode, host, port } = (await client.sendToAny(FindCoordinator, 4, request)).coordinators[0]!
    error = errorName(errorCode === 0 ? await ask(`${host}:${port}`) : errorCode)
    return !NOT_YET.has(error)
  }, `the coordinator of ${type} ${key} is ready`)
  if (error !== 'NONE') throw new Error(`${type} ${key}: ${error}`)
}
