/** Gives the nodes the use of the KMS keys that cluster.yaml names, and refuses a plan that takes a key away again. */
import { DataResource, Fn, TerraformIterator, TerraformOutput } from 'cdktf'
import { Construct } from 'constructs'
import { DataAwsCallerIdentity } from '@cdktf/provider-aws/lib/data-aws-caller-identity/index.js'
import { DataAwsKmsKey } from '@cdktf/provider-aws/lib/data-aws-kms-key/index.js'
import { IamRolePolicy } from '@cdktf/provider-aws/lib/iam-role-policy/index.js'
import { policy } from './node-role.ts'
import type { KmsKey, StackSettings } from './settings.ts'

/** Terraform shows this name when it refuses a plan. docs/runbooks/aws.md has it, too. */
const GUARD = 'records_may_need_kms_key'
const POLICY_OUTPUT = 'kms_policy'
/** Brokers bind each data key to its topic. So nodes cannot decrypt what other programs have encrypted with the same key. */
const OF_BROKERS = { 'kms:EncryptionContextKeys': 'topicId' }

export class KmsKeys extends Construct {
  /** `roleId` is undefined if the nodes have the operator's own instance profile. The policy is then only an output. */
  constructor(scope: Construct, settings: StackSettings, partition: string, roleId: string | undefined) {
    super(scope, 'kms')
    if (roleId !== undefined) this.guard(settings)
    if (settings.kmsKeys.length === 0) return
    const { accountId } = new DataAwsCallerIdentity(this, 'account')
    const own = { partition, region: settings.region, account: accountId }
    const document = policy(settings.kmsKeys.flatMap((key) => this.statementsFor(key, own)))
    if (roleId === undefined) new TerraformOutput(scope, POLICY_OUTPUT, { value: document, staticId: true })
    else new IamRolePolicy(this, 'policy', { name: 'topic-keys', role: roleId, policy: document })
  }

  private statementsFor({ kind, name, place }: KmsKey, own: NonNullable<KmsKey['place']>): object[] {
    const { partition, region, account } = place ?? own
    const arn = (where: string, id: string): string => `arn:${partition}:kms:${where}:${account}:key/${id}`
    // The replicas of a multi-Region key have one id.
    if (kind === 'key') return [allow(arn(name.startsWith('mrk-') ? '*' : region, name))]
    const byAlias = allow(arn(region, '*'), { 'kms:ResourceAliases': `alias/${name}` })
    if (place !== undefined) return [byAlias]
    // When the alias moves, its new key works at once. Brokers need the former key once more, to wrap their data keys again.
    const present = new DataAwsKmsKey(this, `alias-${name}`, { keyId: `alias/${name}` })
    return [byAlias, allow(present.arn)]
  }

  /**
   * Keeps one record for each key. `prevent_destroy` holds only while its resource is in the stack, so the resource is there
   * without any key, too. For the same reason, the bucket has its record here.
   */
  private guard({ kmsKeys, bucket, dataVolume }: StackSettings): void {
    const ofBucket = bucket?.usesRole ? [`bucket:${bucket.existing ?? 'own'}/${bucket.prefix}`] : []
    const keys = TerraformIterator.fromList(Fn.tolist([...kmsKeys.map(({ text }) => text), ...ofBucket]))
    new DataResource(this, 'guard', {
      forEach: keys,
      input: { key: keys.value as string },
      lifecycle: { preventDestroy: dataVolume.protect, ignoreChanges: ['input'] },
    }).overrideLogicalId(GUARD)
  }
}

function allow(resource: string, conditions: object = {}): object {
  return {
    Effect: 'Allow',
    Action: ['kms:Encrypt', 'kms:Decrypt'],
    Resource: resource,
    Condition: { 'ForAnyValue:StringEquals': { ...OF_BROKERS, ...conditions } },
  }
}
