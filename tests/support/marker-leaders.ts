/**
 * The leaders of partitions as a marker sender sees them. They record the markers that they get, and answer
 * as the test says.
 */
import type { BrokerChannels } from '../../broker/coordinator/broker-channels.ts'
import type { WriteTxnMarkers } from '../../common/protocol/apis/write-txn-markers.ts'
import { errorCode, type ErrorName } from '../../common/protocol/errors.ts'
import type { AnyApi, DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'

type Request = RequestToSend<typeof WriteTxnMarkers>

/** Returns the error of a partition's marker. Throws where the broker is not reached. */
export type AnswerMarker = (brokerId: number, partition: string) => ErrorName

export class MarkerLeaders {
  /** One line for each request: `1: commit 7.0 t-0,t-1; abort 8.3 u-0`. */
  readonly requests: string[] = []
  /** The markers that were accepted: `commit 7.0 t-0`. */
  readonly written: string[] = []
  answer: AnswerMarker = () => 'NONE'
  /** Each request waits for this promise. */
  gate: Promise<void> = Promise.resolve()

  readonly channels: Pick<BrokerChannels, 'request'> = {
    request: async <A extends AnyApi>(
      brokerId: number,
      _api: A,
      _version: number,
      request: RequestToSend<A>,
    ): Promise<DecodedResponse<A>> =>
      (await this.#take(brokerId, request as unknown as Request)) as DecodedResponse<A>,
  }

  async #take(brokerId: number, { markers }: Request): Promise<DecodedResponse<typeof WriteTxnMarkers>> {
    this.requests.push(`${brokerId}: ${markers.map(describeMarker).join('; ')}`)
    await this.gate
    return {
      markers: markers.map((marker) => ({
        producerId: marker.producerId,
        topics: marker.topics.map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => {
            const partition = `${name}-${partitionIndex}`
            const error = this.answer(brokerId, partition)
            if (error === 'NONE') this.written.push(`${outcomeOf(marker)} ${partition}`)
            return { partitionIndex, errorCode: errorCode(error) }
          }),
        })),
      })),
    }
  }
}

type Marker = Request['markers'][number]

function outcomeOf({ transactionResult, producerId, producerEpoch }: Marker): string {
  return `${transactionResult ? 'commit' : 'abort'} ${producerId}.${producerEpoch}`
}

function describeMarker(marker: Marker): string {
  const partitions = marker.topics.flatMap(({ name, partitionIndexes }) =>
    partitionIndexes.map((index) => `${name}-${index}`),
  )
  return `${outcomeOf(marker)} ${partitions.join(',')}`
}
