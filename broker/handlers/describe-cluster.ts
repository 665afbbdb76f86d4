/**
 * DescribeCluster: returns the cluster id, the controller and the brokers (KIP-700). From v1 on clients may ask for
 * the endpoints of controllers, which do not exist here.
 */
import type { DescribeCluster } from '../../common/protocol/apis/describe-cluster.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { brokersOf, controllerOf } from './support/cluster-view.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { authorizedOnCluster, NOT_ASKED } from './support/rights.ts'

const BROKERS = 1
const CONTROLLERS = 2

export const describeCluster: Handler<typeof DescribeCluster> = (request, context) => {
  checkEndpointType(request.endpointType)
  const { image } = context.metadata
  const brokers = brokersOf(image.brokers.values(), context)
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    endpointType: BROKERS,
    clusterId: context.clusterId,
    controllerId: controllerOf(image, brokers),
    brokers: brokers.map(({ id, host, port, rack }) => ({ brokerId: id, host, port, rack, isFenced: false })),
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
      ? authorizedOnCluster(context)
      : NOT_ASKED,
  }
}

function checkEndpointType(endpointType: number): void {
  if (endpointType === BROKERS) return
  if (endpointType === CONTROLLERS) {
    throw new KafkaError(
      'MISMATCHED_ENDPOINT_TYPE',
      'this is a broker, and controllers have no endpoints of their own',
    )
  }
  throw new KafkaError('UNSUPPORTED_ENDPOINT_TYPE', `endpoint type ${endpointType}: 1 is the only one`)
}

export const describeClusterFailed: ErrorResponse<typeof DescribeCluster> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  errorMessage: error.text,
  clusterId: '',
  brokers: [],
})
