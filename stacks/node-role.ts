/**
 * Makes the role of the nodes. By itself it allows nothing. With `sessionManager`, it allows what that agent needs to let a
 * person log in. kms-keys.ts adds the keys of topics, and bucket.ts the bucket.
 */
import { Fn } from 'cdktf'
import { Construct } from 'constructs'
import { IamInstanceProfile } from '@cdktf/provider-aws/lib/iam-instance-profile/index.js'
import { IamRolePolicy } from '@cdktf/provider-aws/lib/iam-role-policy/index.js'
import { IamRole, type IamRoleConfig } from '@cdktf/provider-aws/lib/iam-role/index.js'
import type { StackSettings } from './settings.ts'

/** From AWS's page "Add Session Manager permissions to an existing IAM role", without the permissions that write logs to S3. */
const SESSION_ACTIONS = [
  'ssm:UpdateInstanceInformation',
  'ssmmessages:CreateControlChannel',
  'ssmmessages:CreateDataChannel',
  'ssmmessages:OpenControlChannel',
  'ssmmessages:OpenDataChannel',
]

export class NodeRole extends Construct {
  readonly roleId: string
  readonly profileName: string

  constructor(scope: Construct, settings: StackSettings) {
    super(scope, 'role')
    const { cluster, sessionManager } = settings
    // Names in IAM belong to the account, not to the region. So a cluster with the same name in another region may use them
    // already.
    const namePrefix = `${cluster}-nodes-`
    const role = new IamRole(this, 'nodes', {
      namePrefix,
      description: `The nodes of the cluster ${cluster}`,
      assumeRolePolicy: policy([
        { Effect: 'Allow', Principal: { Service: 'ec2.amazonaws.com' }, Action: 'sts:AssumeRole' },
      ]),
      ...boundaryOf(settings),
    })
    if (sessionManager) {
      new IamRolePolicy(this, 'sessions', {
        name: 'session-manager',
        role: role.id,
        policy: policy([{ Effect: 'Allow', Action: SESSION_ACTIONS, Resource: '*' }]),
      })
    }
    this.roleId = role.id
    this.profileName = new IamInstanceProfile(this, 'profile', { namePrefix, role: role.name }).name
  }
}

/** Without the key, a role keeps the boundary that others, or an earlier cluster.yaml, have given it. */
export function boundaryOf({ permissionsBoundary }: StackSettings): Partial<IamRoleConfig> {
  return permissionsBoundary === undefined
    ? { lifecycle: { ignoreChanges: ['permissions_boundary'] } }
    : { permissionsBoundary }
}

/** Makes a policy document from these statements. */
export function policy(statements: readonly object[]): string {
  return Fn.jsonencode({ Version: '2012-10-17', Statement: statements })
}
