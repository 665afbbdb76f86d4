/**
 * Prevents an outage when the instance type changes. AWS can change the type only while an instance is stopped, and Terraform
 * would stop all instances with the old type at once. So a plan of the whole stack fails while more than one of these runs. A
 * plan with `-target` skips this check, because no machine depends on it (docs/runbooks/aws.md).
 */
import { Fn, Op, TerraformSelf } from 'cdktf'
import { Construct } from 'constructs'
import { DataAwsInstances } from '@cdktf/provider-aws/lib/data-aws-instances/index.js'
import type { StackSettings } from './settings.ts'

export class OneAtATime extends Construct {
  constructor(scope: Construct, { cluster, instanceType, nodes }: StackSettings) {
    super(scope, 'one-at-a-time')
    const ours = { name: 'tag:Name', values: nodes.map(({ name }) => name) }
    const asWanted = new DataAwsInstances(this, 'as-wanted', {
      filter: [ours, { name: 'instance-type', values: [instanceType] }],
    })
    const running = Fn.lengthOf(TerraformSelf.getAny('ids'))
    new DataAwsInstances(this, 'running', {
      filter: [ours],
      lifecycle: {
        postcondition: [
          {
            condition: Op.lte(Op.sub(running, Fn.lengthOf(asWanted.ids)), 1),
            errorMessage: `this would stop several nodes of ${cluster} at once, to make them ${instanceType}: change one after the other, as docs/runbooks/aws.md says ("Change the instance type")`,
          },
        ],
      },
    })
  }
}
