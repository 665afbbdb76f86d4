/** Lets nodes without public addresses reach KMS. The stack's own VPC gives them no other way out. */
import { Construct } from 'constructs'
import { SecurityGroup } from '@cdktf/provider-aws/lib/security-group/index.js'
import { VpcEndpoint } from '@cdktf/provider-aws/lib/vpc-endpoint/index.js'
import { VpcSecurityGroupIngressRule } from '@cdktf/provider-aws/lib/vpc-security-group-ingress-rule/index.js'
import { hasNoWayOut } from '../provision/cluster-file/way-out.ts'
import type { Network } from './network.ts'
import type { StackSettings } from './settings.ts'

const HTTPS_PORT = 443

/** An existing network is the operator's. It may have an endpoint already, and a second one could not have the same name. */
export function needsKmsEndpoint(settings: StackSettings): boolean {
  return settings.kmsKeys.length > 0 && hasNoWayOut(settings)
}

export class KmsEndpoint extends Construct {
  constructor(scope: Construct, { cluster, region }: StackSettings, network: Network, nodesGroupId: string) {
    super(scope, 'kms-endpoint')
    const { vpcId, subnets } = network
    const tags = { Name: `${cluster}-kms` }
    const group = new SecurityGroup(this, 'group', {
      name: tags.Name,
      description: `KMS for the nodes of the cluster ${cluster}`,
      vpcId,
      tags,
    })
    new VpcSecurityGroupIngressRule(this, 'nodes', {
      securityGroupId: group.id,
      ipProtocol: 'tcp',
      fromPort: HTTPS_PORT,
      toPort: HTTPS_PORT,
      referencedSecurityGroupId: nodesGroupId,
    })
    new VpcEndpoint(this, 'endpoint', {
      vpcId,
      serviceName: `com.amazonaws.${region}.kms`,
      vpcEndpointType: 'Interface',
      subnetIds: subnets.map(({ id }) => id),
      securityGroupIds: [group.id],
      // The usual name of KMS then leads here, so brokers need no setting.
      privateDnsEnabled: true,
      tags,
      // Others may attach further groups.
      lifecycle: { ignoreChanges: ['security_group_ids'] },
    })
  }
}
