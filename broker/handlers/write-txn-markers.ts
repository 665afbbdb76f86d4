/**
 * WriteTxnMarkers: writes the markers that end transactions to partitions that this broker leads, with acks=all. If a
 * coordinator did not get the response, it repeats the request. The marker is then written again, which changes
 * nothing.
 *
 * Offsets that were committed in the transaction count, or are dropped, when the marker is in their partition of
 * `__consumer_offsets`. v2 adds transactionVersion (KIP-890).
 */
import { OFFSETS_TOPIC } from '../coordinator/group-coordinator.ts'
import type { WriteTxnMarkers } from '../protocol/apis/write-txn-markers.ts'
import { encodeEndMarker } from '../protocol/control-records.ts'
import { KafkaError } from '../protocol/errors.ts'
import type { RequestOf } from '../protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { auditChanges } from './support/audit-summaries.ts'
import { answerPartition } from './support/each-partition.ts'
import { demandOnCluster, hasOnCluster } from './support/rights.ts'

type Marker = RequestOf<typeof WriteTxnMarkers>['markers'][number]

/** How long the in-sync replicas may take. Coordinators wait longer. */
const TIMEOUT_MS = 10_000

export const writeTxnMarkers: Handler<typeof WriteTxnMarkers> = async (request, context) => {
  // Administrators use this request to abort a hanging transaction.
  if (!hasOnCluster(context, 'alter')) demandOnCluster(context, 'clusterAction')
  return { markers: await Promise.all(request.markers.map((marker) => writeEverywhere(marker, context))) }
}

async function writeEverywhere(marker: Marker, context: RequestContext) {
  const topics = marker.topics.map(async ({ name, partitionIndexes }) => ({
    name,
    partitions: await Promise.all(
      partitionIndexes.map((partitionIndex) =>
        answerPartition(
          async () => {
            await writeMarker(name, partitionIndex, marker, context)
            return { partitionIndex, errorCode: 0 }
          },
          ({ code }) => ({ partitionIndex, errorCode: code }),
          context.logger,
          { topic: name, partition: partitionIndex },
        ),
      ),
    ),
  }))
  return { producerId: marker.producerId, topics: await Promise.all(topics) }
}

async function writeMarker(
  topic: string,
  index: number,
  marker: Marker,
  context: RequestContext,
): Promise<void> {
  const { producerId, producerEpoch, coordinatorEpoch, transactionResult, transactionVersion } = marker
  const partition = context.replicas.leader(topic, index)
  if (producerId < 0 || producerEpoch < 0) {
    throw new KafkaError('INVALID_REQUEST', `there is no producer ${producerId} of epoch ${producerEpoch}`)
  }
  const batch = encodeEndMarker({
    producerId,
    producerEpoch,
    coordinatorEpoch,
    isAborted: !transactionResult,
    timestamp: context.clock.now(),
  })
  await partition.append(batch, {
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    origin: 'coordinator',
    transactionVersion,
  })
  if (topic === OFFSETS_TOPIC) {
    context.groups.endTransaction(index, producerId, producerEpoch, transactionResult)
  }
  if (mayBeCoordinator(context)) return
  const transaction = transactionResult ? 'committed' : 'aborted'
  auditChanges(context, 'WriteTxnMarkers', [{ topic, partition: index, producerId, transaction }])
}

/** The markers of coordinators are no administrative changes. Without a login, any client may be a coordinator. */
function mayBeCoordinator(context: RequestContext): boolean {
  const { listener, config, identity } = context
  const comesLikeBroker = listener === config.interBrokerListener || identity.provenBy === 'nothing'
  return comesLikeBroker && hasOnCluster(context, 'clusterAction')
}

export const writeTxnMarkersFailed: ErrorResponse<typeof WriteTxnMarkers> = (request, error) => ({
  markers: request.markers.map(({ producerId, topics }) => ({
    producerId,
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: error.code })),
    })),
  })),
})
