/**
 * Makes daily snapshots of the data volumes. AWS's Data Lifecycle Manager takes and deletes them. Its role may take snapshots
 * of this cluster's volumes, and delete snapshots with the cluster's tag. Only the manager can use this role, and only for
 * policies of this account.
 */
import { Construct } from 'constructs'
import { DataAwsCallerIdentity } from '@cdktf/provider-aws/lib/data-aws-caller-identity/index.js'
import { DlmLifecyclePolicy } from '@cdktf/provider-aws/lib/dlm-lifecycle-policy/index.js'
import { IamRolePolicy } from '@cdktf/provider-aws/lib/iam-role-policy/index.js'
import { IamRole } from '@cdktf/provider-aws/lib/iam-role/index.js'
import { SNAPSHOT_TAG } from './data-volume.ts'
import { boundaryOf, policy } from './node-role.ts'
import type { StackSettings } from './settings.ts'

export class Snapshots extends Construct {
  constructor(scope: Construct, settings: StackSettings, partition: string) {
    super(scope, 'snapshots')
    const { cluster, snapshots, region } = settings
    const tag = { [SNAPSHOT_TAG]: cluster }
    const accountId = new DataAwsCallerIdentity(this, 'account').accountId
    const role = new IamRole(this, 'role', {
      namePrefix: `${cluster}-snaps-`,
      description: `Daily snapshots of the cluster ${cluster}`,
      assumeRolePolicy: policy([trust(`arn:${partition}:dlm:${region}:${accountId}:policy/*`, accountId)]),
      ...boundaryOf(settings),
    })
    new IamRolePolicy(this, 'permissions', {
      name: 'snapshots',
      role: role.id,
      policy: policy(permissions(`arn:${partition}:ec2:${region}`, cluster)),
    })
    new DlmLifecyclePolicy(this, 'daily', {
      description: `Daily snapshots of the cluster ${cluster}`,
      executionRoleArn: role.arn,
      state: 'ENABLED',
      policyDetails: {
        resourceTypes: ['VOLUME'],
        targetTags: tag,
        schedule: [
          {
            name: 'daily',
            createRule: { interval: 24, intervalUnit: 'HOURS', times: [snapshots.at] },
            retainRule: { count: snapshots.keep },
            copyTags: true,
          },
        ],
      },
    })
  }
}

function trust(sourceArn: string, accountId: string): object {
  return {
    Effect: 'Allow',
    Principal: { Service: 'dlm.amazonaws.com' },
    Action: 'sts:AssumeRole',
    Condition: { StringEquals: { 'aws:SourceAccount': accountId }, ArnLike: { 'aws:SourceArn': sourceArn } },
  }
}

/**
 * `prefix` is the first part of the ARNs of EC2's resources in this region. It has no account, because the ARNs of snapshots
 * have none.
 */
function permissions(prefix: string, cluster: string): object[] {
  const ofCluster = { StringEquals: { [`aws:ResourceTag/${SNAPSHOT_TAG}`]: cluster } }
  const snapshots = `${prefix}::snapshot/*`
  return [
    {
      Effect: 'Allow',
      Action: ['ec2:DescribeInstances', 'ec2:DescribeSnapshots', 'ec2:DescribeVolumes'],
      Resource: '*',
    },
    { Effect: 'Allow', Action: 'ec2:CreateSnapshot', Resource: `${prefix}:*:volume/*`, Condition: ofCluster },
    { Effect: 'Allow', Action: ['ec2:CreateSnapshot', 'ec2:CreateTags'], Resource: snapshots },
    { Effect: 'Allow', Action: 'ec2:DeleteSnapshot', Resource: snapshots, Condition: ofCluster },
  ]
}
