/** Lets nodes without public addresses reach KMS. The stack's own VPC gives them no other way out. */
import type { Construct } from 'constructs'
import { hasNoWayOut } from '../provision/cluster-file/way-out.ts'
import type { Network } from './network.ts'
import { ServiceEndpoint } from './service-endpoint.ts'
import type { StackSettings } from './settings.ts'

/** An existing network is the operator's. It may have an endpoint already, and a second one could not have the same name. */
export function needsKmsEndpoint(settings: StackSettings): boolean {
  return settings.kmsKeys.length > 0 && hasNoWayOut(settings)
}

export class KmsEndpoint extends ServiceEndpoint {
  constructor(scope: Construct, settings: StackSettings, network: Network, nodesGroupId: string) {
    super(scope, 'kms', settings, network, nodesGroupId)
  }
}
