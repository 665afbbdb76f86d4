/**
 * Provides subnets for the nodes in up to three availability zones. The stack makes them in a new or an existing VPC, or uses
 * existing subnets.
 */
import { Fn, Op, TerraformSelf } from 'cdktf'
import { Construct } from 'constructs'
import { DataAwsAvailabilityZones } from '@cdktf/provider-aws/lib/data-aws-availability-zones/index.js'
import type { DataAwsEc2InstanceTypeOfferings } from '@cdktf/provider-aws/lib/data-aws-ec2-instance-type-offerings/index.js'
import { DataAwsSubnet } from '@cdktf/provider-aws/lib/data-aws-subnet/index.js'
import { InternetGateway } from '@cdktf/provider-aws/lib/internet-gateway/index.js'
import { RouteTableAssociation } from '@cdktf/provider-aws/lib/route-table-association/index.js'
import { RouteTable } from '@cdktf/provider-aws/lib/route-table/index.js'
import { Route } from '@cdktf/provider-aws/lib/route/index.js'
import { Subnet } from '@cdktf/provider-aws/lib/subnet/index.js'
import { Vpc } from '@cdktf/provider-aws/lib/vpc/index.js'
import { askWhereOffered, typesThatWork } from './instance-type.ts'
import type { StackSettings } from './settings.ts'

/** A new or an existing subnet. Both have these fields. */
export type NodeSubnet = Pick<Subnet | DataAwsSubnet, 'id' | 'availabilityZone'>

export class Network extends Construct {
  readonly vpcId: string
  /** Only in the stack's own VPC. */
  readonly routeTableId: string | undefined
  readonly subnets: readonly NodeSubnet[]
  /** The availability zones that offer the instance type. */
  readonly offerings: DataAwsEc2InstanceTypeOfferings

  constructor(scope: Construct, settings: StackSettings) {
    super(scope, 'network')
    this.offerings = askWhereOffered(this, settings)
    if (settings.subnetIds !== undefined) {
      const given = this.givenSubnets(settings.subnetIds)
      this.subnets = given
      this.vpcId = given[0]!.vpcId
      return
    }
    const own = settings.vpcId === undefined ? this.makeVpc(settings) : undefined
    this.vpcId = own?.vpcId ?? settings.vpcId!
    this.routeTableId = own?.routeTableId
    this.subnets = this.makeSubnets(settings, this.vpcId)
    for (const [zone, { id }] of own === undefined ? [] : this.subnets.entries()) {
      new RouteTableAssociation(this, `routes-${zone}`, { subnetId: id, routeTableId: own!.routeTableId })
    }
  }

  /** Makes a VPC with a route to the internet. */
  private makeVpc({ cluster, vpcCidr }: StackSettings): { vpcId: string; routeTableId: string } {
    const tags = { Name: cluster }
    const vpc = new Vpc(this, 'vpc', { cidrBlock: vpcCidr, enableDnsHostnames: true, tags })
    const gateway = new InternetGateway(this, 'gateway', { vpcId: vpc.id, tags })
    const routes = new RouteTable(this, 'routes', { vpcId: vpc.id, tags })
    new Route(this, 'internet', {
      routeTableId: routes.id,
      destinationCidrBlock: '0.0.0.0/0',
      gatewayId: gateway.id,
    })
    return { vpcId: vpc.id, routeTableId: routes.id }
  }

  private makeSubnets(settings: StackSettings, vpcId: string): Subnet[] {
    const { instanceType, region, cluster } = settings
    const zones = this.openZones()
    const wanted = settings.subnets.length
    return settings.subnets.map(
      (cidrBlock, zone) =>
        new Subnet(this, `subnet-${zone}`, {
          vpcId,
          cidrBlock,
          availabilityZone: Fn.element(zones, zone) as string,
          tags: { Name: `${cluster}-${zone}` },
          lifecycle: {
            // AWS opens and closes zones. A change in the list must not move existing subnets.
            ignoreChanges: ['availability_zone'],
            precondition: [
              {
                condition: Op.gte(Fn.lengthOf(zones), wanted),
                errorMessage: `${instanceType} is offered in too few availability zones of ${region} (${wanted} are needed): choose another aws.instanceType, such as ${typesThatWork(settings)}, or another aws.region`,
              },
            ],
          },
        }),
    )
  }

  private givenSubnets(ids: readonly string[]): DataAwsSubnet[] {
    const [firstId, ...otherIds] = ids
    const first = new DataAwsSubnet(this, 'subnet-0', { id: firstId! })
    const others = otherIds.map(
      (id, index) =>
        new DataAwsSubnet(this, `subnet-${index + 1}`, {
          id,
          lifecycle: {
            postcondition: [
              {
                condition: Op.eq(TerraformSelf.getString('vpc_id'), first.vpcId),
                errorMessage: `aws.subnetIds: ${id} is not in the same VPC as ${firstId}`,
              },
            ],
          },
        }),
    )
    return [first, ...others]
  }

  /** Returns the sorted names of the region's ordinary zones that offer the instance type. */
  private openZones(): string[] {
    const open = new DataAwsAvailabilityZones(this, 'zones', {
      state: 'available',
      filter: [{ name: 'opt-in-status', values: ['opt-in-not-required'] }],
    })
    return Fn.sort(Fn.setintersection(open.names, [this.offerings.locations]))
  }
}
