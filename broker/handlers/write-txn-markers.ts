/**
 * WriteTxnMarkers: writes the markers that end transactions to partitions that this broker leads, with acks=all. If a
 * coordinator did not get the response, it repeats the request. The marker is then written again, which changes
 * nothing.
 *
 * Offsets that were committed in the transaction count, or are dropped, when the marker is in their partition of
 * `__consumer_offsets`. v2 adds transactionVersion (KIP-890).
 */
import { OFFSETS_TOPIC } from '../coordinator/group-coordinator.ts'
import type { WriteTxnMarkers } from '../../common/protocol/apis/write-txn-markers.ts'
import { encodeEndMarker } from '../../common/protocol/control-records.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import { inTurns } from '../../common/runtime/event-loop.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { auditChanges } from './support/audit-summaries.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach, ANSWERS_PER_TURN } from './support/long-lists.ts'
import { takesMarker } from './support/mirror-guard.ts'
import { demandOnCluster, hasOnCluster } from './support/rights.ts'

type Marker = RequestOf<typeof WriteTxnMarkers>['markers'][number]

interface PartitionResult {
  readonly partitionIndex: number
  errorCode: number
}

/** How long the in-sync replicas may take. Coordinators wait longer. */
const TIMEOUT_MS = 10_000

export const writeTxnMarkers: Handler<typeof WriteTxnMarkers> = async (request, context) => {
  // Administrators use this request to abort a hanging transaction.
  if (!hasOnCluster(context, 'alter')) demandOnCluster(context, 'clusterAction')
  const writes: { marker: Marker; topic: string; result: PartitionResult }[] = []
  const markers = await inTurns(request.markers, ANSWERS_PER_TURN, (marker) => ({
    producerId: marker.producerId,
    topics: marker.topics.map(({ name, partitionIndexes }) => {
      const partitions = partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: 0 }))
      for (const result of partitions) writes.push({ marker, topic: name, result })
      return { name, partitions }
    }),
  }))
  await answerEach(context, writes, async ({ marker, topic, result }) => {
    const partition = result.partitionIndex
    try {
      await writeMarker(topic, partition, marker, context)
    } catch (error) {
      result.errorCode = toKafkaError(error, context.logger, { topic, partition }).code
    }
  })
  return { markers }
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
  if (!takesMarker(partition, producerId)) return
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
  markers: lazyMap(request.markers, ({ producerId, topics }) => ({
    producerId,
    topics: lazyMap(topics, ({ name, partitionIndexes }) => ({
      name,
      partitions: lazyMap(partitionIndexes, (partitionIndex) => ({ partitionIndex, errorCode: error.code })),
    })),
  })),
})
