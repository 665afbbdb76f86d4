/**
 * Gives the nodes names in a private DNS zone of their VPC. Brokers advertise these names. Clients keep using a name, and its
 * record follows the node's address (docs/design/aws.md).
 */
import { DataResource } from 'cdktf'
import { Construct } from 'constructs'
import { Route53Record } from '@cdktf/provider-aws/lib/route53-record/index.js'
import { Route53Zone } from '@cdktf/provider-aws/lib/route53-zone/index.js'
import type { ZoneSettings } from './settings.ts'

/** How long a client may still use the old address of a node. */
const TTL_SECONDS = 30

export class PrivateNames extends Construct {
  private readonly zone: string
  private readonly zoneId: string

  constructor(scope: Construct, { zone, zoneId }: ZoneSettings, cluster: string, vpcId: string) {
    super(scope, 'names')
    this.zone = zone
    this.zoneId = zoneId ?? this.makeZone(cluster, vpcId)
  }

  /** Others may associate the zone with their VPCs. So Terraform ignores that list, and another VPC of the nodes gets a new zone. */
  private makeZone(cluster: string, vpcId: string): string {
    const record = new DataResource(this, 'vpc', { input: { vpcId } })
    return new Route53Zone(this, 'zone', {
      name: this.zone,
      comment: `The nodes of the cluster ${cluster}`,
      vpc: [{ vpcId }],
      tags: { Name: cluster },
      lifecycle: {
        ignoreChanges: ['vpc'],
        replaceTriggeredBy: [`${record.terraformResourceType}.${record.friendlyUniqueId}`],
      },
    }).zoneId
  }

  /** Makes the name of a node. The returned name is known once the record exists. */
  add(node: string, address: string): string {
    return new Route53Record(this, node, {
      zoneId: this.zoneId,
      name: `${node}.${this.zone}`,
      type: 'A',
      ttl: TTL_SECONDS,
      records: [address],
    }).fqdn
  }
}
