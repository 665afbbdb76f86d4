/** Brokers that are registered and do nothing else, for tests whose metadata must have some. */
import type { ClusterMetadata } from '../../broker/metadata/cluster-metadata.ts'
import type { Endpoint } from '../../broker/metadata/image.ts'
import { brokerKey, encodeBroker } from '../../broker/metadata/keys.ts'

/** Registers these ids. An id that is registered already gets a new registration. */
export async function registerFakes(metadata: ClusterMetadata, ...ids: readonly number[]): Promise<void> {
  await removeFakes(metadata, ...ids)
  // Has no address, because other brokers would look it up and connect to it again and again.
  const value = encodedBroker()
  await metadata.commit(
    [],
    ids.map((id) => ({ key: brokerKey(id), value })),
  )
}

export async function removeFakes(metadata: ClusterMetadata, ...ids: readonly number[]): Promise<void> {
  await metadata.commit(
    [],
    ids.map((id) => ({ key: brokerKey(id), value: null })),
  )
}

/** A registration without details, except that the broker may be short of disk space, or may share a node. */
export function encodedBroker(isShort = false, node?: number, endpoints: readonly Endpoint[] = []): string {
  return encodeBroker({
    endpoints,
    rack: null,
    ...(node !== undefined && { node }),
    shuttingDown: false,
    ...(isShort && { shortOfSpace: true }),
    offlineReplicas: new Map(),
    missingReplicas: new Map(),
    completeSince: undefined,
    timestampMs: 0,
  })
}
