/**
 * Decides who can reach the nodes. SSH, clients, browsers and Prometheus are allowed from the ranges in cluster.yaml. The quorum,
 * replication and the consoles' questions are allowed only between the nodes, by rules in which the security group refers to itself. The nodes may connect to anything.
 * Each port of an extra broker is open exactly like the matching port of the first broker.
 */
import { Op, Token, conditional } from 'cdktf'
import { Construct } from 'constructs'
import { SecurityGroup } from '@cdktf/provider-aws/lib/security-group/index.js'
import { VpcSecurityGroupEgressRule } from '@cdktf/provider-aws/lib/vpc-security-group-egress-rule/index.js'
import { VpcSecurityGroupIngressRule } from '@cdktf/provider-aws/lib/vpc-security-group-ingress-rule/index.js'
import { BROKER_STEP } from '../common/broker-ids.ts'
import { isSecurityGroup } from '../provision/cluster-file/cidr.ts'
import { BROKERS_PORT } from '../provision/commands/host-layout.ts'
import type { BrokersPerNode } from './brokers-per-node.ts'
import type { StackSettings } from './settings.ts'

const SSH_PORT = 22
const CLIENT_PORT = 9092
/** Brokers without security replicate over the clients' listener. `self-test` uses the second port. */
const REPLICATION_PORTS = { fromPort: 9092, toPort: 9093 }
/** The ports for etcd's clients and for its members. */
const QUORUM_PORTS = { fromPort: 2379, toPort: 2380 }

export class Firewall extends Construct {
  readonly groupId: string

  constructor(scope: Construct, settings: StackSettings, vpcId: string, brokers: BrokersPerNode) {
    super(scope, 'firewall')
    const tags = { Name: settings.cluster }
    const group = new SecurityGroup(this, 'nodes', {
      name: settings.cluster,
      description: `The nodes of the cluster ${settings.cluster}`,
      vpcId,
      tags,
    })
    this.groupId = group.id
    this.admit('ssh', SSH_PORT, settings.sshFrom)
    this.admit('clients', CLIENT_PORT, settings.clientsFrom)
    for (const port of settings.listenerPorts) this.admit(`clients-${port}`, port, settings.clientsFrom)
    this.admitNodes('brokers', { fromPort: BROKERS_PORT, toPort: BROKERS_PORT })
    this.admitNodes('replication', REPLICATION_PORTS)
    this.admitNodes('quorum', QUORUM_PORTS)
    for (const { name, port, from } of settings.companionRules) {
      if (from === 'nodes') this.admitNodes(name, { fromPort: port, toPort: port })
      else this.admit(name, port, from)
    }
    this.admit('metrics', settings.metricsPort, settings.metricsFrom)
    for (let index = 1; index < brokers.most; index++) this.admitToExtraBroker(index, settings, brokers.count)
    new VpcSecurityGroupEgressRule(this, 'out', {
      securityGroupId: group.id,
      ipProtocol: '-1',
      cidrIpv4: '0.0.0.0/0',
    })
  }

  /** Terraform makes these rules only if a node has more than `index` brokers. */
  private admitToExtraBroker(index: number, settings: StackSettings, brokers: number): void {
    const shift = index * BROKER_STEP
    const count = Token.asNumber(conditional(Op.gt(brokers, index), 1, 0))
    for (const port of [CLIENT_PORT, ...settings.listenerPorts])
      this.admit(`clients-${port}-broker-${index}`, port + shift, settings.clientsFrom, count)
    this.admit(`metrics-broker-${index}`, settings.metricsPort + shift, settings.metricsFrom, count)
    this.admitNodes(
      `brokers-${index}`,
      { fromPort: BROKERS_PORT + shift, toPort: CLIENT_PORT + shift },
      count,
    )
  }

  /** Makes one rule for each range or security group, and names it after that. So a change of one does not touch the others. */
  private admit(service: string, port: number, ranges: readonly string[], count?: number): void {
    for (const range of new Set(ranges)) {
      new VpcSecurityGroupIngressRule(this, `${service}-${range.replace('/', '-')}`, {
        securityGroupId: this.groupId,
        description: service,
        ipProtocol: 'tcp',
        fromPort: port,
        toPort: port,
        ...(isSecurityGroup(range) ? { referencedSecurityGroupId: range } : { cidrIpv4: range }),
        ...(count !== undefined && { count }),
      })
    }
  }

  private admitNodes(service: string, ports: { fromPort: number; toPort: number }, count?: number): void {
    new VpcSecurityGroupIngressRule(this, service, {
      securityGroupId: this.groupId,
      description: `${service} among the nodes`,
      ipProtocol: 'tcp',
      ...ports,
      referencedSecurityGroupId: this.groupId,
      ...(count !== undefined && { count }),
    })
  }
}
