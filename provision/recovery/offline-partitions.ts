/** Reports the partitions that have no leader after `recover-meta` has set the records of a node aside. */
import { isBrokerOf } from '../../common/broker-ids.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { isCanaryFolder } from '../../common/canary.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { counted, listed } from '../../common/runtime/words.ts'
import { uncleanElection } from '../cluster/disruption.ts'
import { ProvisionError } from '../operator/provision-error.ts'

const ELECTION_TIMEOUT_MS = 10_000
const POLL_MS = 500

/** Throws ProvisionError unless all partitions of the node get a leader. Only a local cluster has `toolOptions`. */
export async function awaitLeaders(
  node: number,
  readImage: () => Promise<MetadataImage | undefined>,
  folders: readonly string[],
  toolOptions?: string,
): Promise<void> {
  const deadline = systemClock.monotonicMs() + ELECTION_TIMEOUT_MS
  for (;;) {
    const offline = [...((await readImage())?.topics.values() ?? [])].flatMap(({ name: topic, partitions }) =>
      partitions
        .filter(({ leader, replicas }) => leader < 0 && replicas.some((broker) => isBrokerOf(node, broker)))
        .map(({ index }) => ({ topic, index, name: `${topic}-${index}` }))
        .filter(({ name }) => !isCanaryFolder(name)),
    )
    const [first] = offline
    if (first === undefined) return
    if (systemClock.monotonicMs() > deadline)
      throw new ProvisionError(
        [
          `node ${node} runs again, but has ${counted(offline.length, 'partition')} without a leader: ${listed(
            offline.map(({ name }) => name),
            3,
          )}. No running node has all of their records.`,
          `What was on its disk is now in ${folders.join(', ')}.`,
          `To keep the records, start the other nodes that had them, or give node ${node} its own disk back.`,
          `Or give them up, one partition at a time: ${uncleanElection(first.topic, first.index, toolOptions)}`,
        ].join('\n'),
      )
    await systemClock.sleep(POLL_MS)
  }
}
