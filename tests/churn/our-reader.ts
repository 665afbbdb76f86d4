/** Our own consumer as a member of a group. */
import { Cluster } from '../../client/cluster.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import type { ConsumerOptions } from '../../client/consumer/options.ts'
import { Ownership, type StartReader } from '../support/group-readers.ts'

export function ourReader(kind: ConsumerOptions): StartReader {
  return async ({ bootstrap, topic, clientId = 'reader', heartbeatIntervalMs = 200, ...options }) => {
    const cluster = new Cluster({ bootstrap, clientId })
    const consumer = new Consumer(cluster, {
      autoCommit: true,
      autoCommitIntervalMs: 500,
      heartbeatIntervalMs,
      ...options,
      ...kind,
    })
    const ownership = new Ownership()
    consumer.subscribe(topic, {
      onAssigned: () => ownership.set(consumer.assignment().map(({ partition }) => partition)),
      onRevoked: (revoked) =>
        ownership.set(
          ownership.partitions.filter((kept) => !revoked.some(({ partition }) => partition === kept)),
        ),
    })
    const values: string[] = []
    let failure: Error | undefined
    const read = async (): Promise<void> => {
      for await (const { value } of consumer) values.push(String(value))
    }
    read().catch((error: unknown) => (failure = error as Error))
    return {
      assigned: () => ownership.partitions,
      ownership: ownership.changes,
      values,
      failure: () => failure,
      async stop() {
        await consumer.close()
        cluster.close()
      },
    }
  }
}
