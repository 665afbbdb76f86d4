/**
 * Decides for how many brokers on each node the firewall opens ports (`broker.processes`). With `auto`, this is the highest number that
 * provisioning allows on this instance type. A running cluster keeps its brokers when the type or its memory
 * shrinks. So the state has a record of the number, and `auto` may not fall below it (docs/design/aws.md).
 */
import { DataResource, Fn, Op, TerraformOutput, TerraformSelf, Token } from 'cdktf'
import { Construct } from 'constructs'
import type { DataAwsEc2InstanceType } from '@cdktf/provider-aws/lib/data-aws-ec2-instance-type/index.js'
import { CORES_PER_BROKER } from '../broker/config/node-brokers.ts'
import { BROKERS_OUTPUT } from '../provision/cluster-file/inventory.ts'
import type { StackSettings } from './settings.ts'

export class BrokersPerNode extends Construct {
  /** The highest number that is possible with any instance type. */
  readonly most: number
  /** A number, or with `auto` an expression that Terraform computes during the plan. */
  readonly count: number

  constructor(scope: Construct, { processes }: StackSettings, { defaultVcpus }: DataAwsEc2InstanceType) {
    super(scope, 'brokers-per-node')
    const { most, isAutomatic } = processes
    const ofType = Fn.max([1, Fn.floor(Token.asNumber(Op.div(defaultVcpus, CORES_PER_BROKER)))])
    this.most = most
    this.count = isAutomatic ? Fn.min([most, ofType]) : most
    new DataResource(this, 'record', {
      input: { count: this.count },
      ...(isAutomatic && { lifecycle: { ignoreChanges: ['input'], postcondition: [this.keepsOpen()] } }),
    })
    new TerraformOutput(scope, BROKERS_OUTPUT, { value: this.count, staticId: true })
  }

  private keepsOpen(): { readonly condition: string; readonly errorMessage: string } {
    return {
      condition: Op.lte(TerraformSelf.getAny('output.count'), this.count) as unknown as string,
      errorMessage:
        'broker.processes: auto now means fewer brokers on a node than before, so this would close the ports of brokers that may run: write the number that the nodes run (npm run provision -- status) as broker.processes into the cluster file',
    }
  }
}
