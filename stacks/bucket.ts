/** Makes the bucket for the backup, the nodes' rights in it, and their way to it (docs/bucket.md). */
import { Aspects, dependable, Fn, TerraformOutput, TerraformResource } from 'cdktf'
import { Construct } from 'constructs'
import { DataAwsCallerIdentity } from '@cdktf/provider-aws/lib/data-aws-caller-identity/index.js'
import { IamRolePolicy } from '@cdktf/provider-aws/lib/iam-role-policy/index.js'
import { S3BucketLifecycleConfiguration } from '@cdktf/provider-aws/lib/s3-bucket-lifecycle-configuration/index.js'
import { S3BucketPolicy } from '@cdktf/provider-aws/lib/s3-bucket-policy/index.js'
import { S3BucketPublicAccessBlock } from '@cdktf/provider-aws/lib/s3-bucket-public-access-block/index.js'
import { S3BucketServerSideEncryptionConfigurationA } from '@cdktf/provider-aws/lib/s3-bucket-server-side-encryption-configuration/index.js'
import { S3BucketVersioningA } from '@cdktf/provider-aws/lib/s3-bucket-versioning/index.js'
import { S3Bucket } from '@cdktf/provider-aws/lib/s3-bucket/index.js'
import { VpcEndpoint } from '@cdktf/provider-aws/lib/vpc-endpoint/index.js'
import type { Network } from './network.ts'
import { policy } from './node-role.ts'
import type { BucketOnAws, StackSettings } from './settings.ts'

const POLICY_OUTPUT = 'bucket_policy'
const OLD_VERSIONS_DAYS = 7

interface BucketContext {
  readonly network: Network
  readonly partition: string
  /** Undefined if the nodes have the operator's own instance profile. The policy is then only an output. */
  readonly roleId: string | undefined
}

export class Bucket extends Construct {
  /** Only if the stack makes the bucket. */
  readonly url: string | undefined

  constructor(scope: Construct, settings: StackSettings, { network, partition, roleId }: BucketContext) {
    super(scope, 'bucket')
    const { existing, prefix, region, usesRole } = settings.bucket!
    const name = existing ?? this.make(settings)
    this.url = existing === undefined ? `s3://${name}/${prefix}` : undefined
    // The routes of an existing network are the operator's. An endpoint leads only to its own region.
    if (network.routeTableId !== undefined && region === settings.region) {
      new VpcEndpoint(this, 'endpoint', {
        vpcId: network.vpcId,
        serviceName: `com.amazonaws.${region}.s3`,
        vpcEndpointType: 'Gateway',
        routeTableIds: [network.routeTableId],
        tags: { Name: `${settings.cluster}-s3` },
      })
    }
    if (!usesRole) return
    const document = rightsIn(`arn:${partition}:s3:::${name}`, settings.bucket!)
    if (roleId === undefined) new TerraformOutput(scope, POLICY_OUTPUT, { value: document, staticId: true })
    else new IamRolePolicy(this, 'rights', { name: 'bucket', role: roleId, policy: document })
  }

  /** The name is not random. So a stack that has lost its state fails, instead of making an empty bucket beside the backup. */
  private make({ cluster, region }: StackSettings): string {
    const { accountId } = new DataAwsCallerIdentity(this, 'account')
    const made = kept(
      new S3Bucket(this, 'bucket', {
        bucket: `brokerkit-${cluster}-${Fn.substr(Fn.sha256(Fn.join('-', [accountId, region])), 0, 12)}`,
        lifecycle: { preventDestroy: true },
      }),
    )
    makeFirst(made)
    const { id: bucket, arn } = made
    const closed = kept(
      new S3BucketPublicAccessBlock(this, 'private', {
        bucket,
        blockPublicAcls: true,
        blockPublicPolicy: true,
        ignorePublicAcls: true,
        restrictPublicBuckets: true,
      }),
    )
    kept(
      new S3BucketServerSideEncryptionConfigurationA(this, 'encryption', {
        bucket,
        rule: [{ applyServerSideEncryptionByDefault: { sseAlgorithm: 'AES256' } }],
      }),
    )
    const versioned = kept(
      new S3BucketVersioningA(this, 'versions', {
        bucket,
        versioningConfiguration: { status: 'Enabled' },
      }),
    )
    // Only brokers know which current objects may go.
    kept(
      new S3BucketLifecycleConfiguration(this, 'expiry', {
        bucket,
        rule: [
          {
            id: 'old-versions',
            status: 'Enabled',
            filter: [{ prefix: '' }],
            noncurrentVersionExpiration: [{ noncurrentDays: OLD_VERSIONS_DAYS }],
            expiration: [{ expiredObjectDeleteMarker: true }],
          },
        ],
        dependsOn: [versioned],
      }),
    )
    kept(
      new S3BucketPolicy(this, 'tls', {
        bucket,
        policy: policy([
          {
            Effect: 'Deny',
            Principal: '*',
            Action: 's3:*',
            Resource: [arn, `${arn}/*`],
            Condition: { Bool: { 'aws:SecureTransport': 'false' } },
          },
        ]),
        // S3 refuses these two changes at the same time.
        dependsOn: [closed],
      }),
    )
    return made.bucket
  }
}

/**
 * A plan cannot see that a former stack has left the bucket. The deploy then fails before it makes machines, or the guards that
 * would refuse a corrected cluster.yaml.
 */
function makeFirst(bucket: S3Bucket): void {
  Aspects.of(bucket.cdktfStack).add({
    visit(part) {
      if (part instanceof TerraformResource && part !== bucket)
        part.dependsOn = [...(part.dependsOn ?? []), dependable(bucket)]
    },
  })
}

/** A command in docs/bucket.md finds the bucket and its settings by this name. The first reference to a part fixes its name. */
function kept<Part extends TerraformResource>(part: Part): Part {
  part.overrideLogicalId('backup')
  return part
}

/** No right concerns versions. So whatever a node deletes or overwrites stays for a week. */
function rightsIn(arn: string, { prefix, region, kmsKey }: BucketOnAws): string {
  const throughS3 = {
    Effect: 'Allow',
    Action: ['kms:GenerateDataKey', 'kms:Decrypt'],
    Resource: kmsKey,
    Condition: { StringEquals: { 'kms:ViaService': `s3.${region}.amazonaws.com` } },
  }
  return policy([
    {
      Effect: 'Allow',
      Action: ['s3:GetObject', 's3:PutObject', 's3:DeleteObject'],
      Resource: `${arn}/${prefix}/*`,
    },
    // Without this right, S3 answers 403 for a missing key. A read has no s3:prefix that a condition could rely on.
    { Effect: 'Allow', Action: 's3:ListBucket', Resource: arn },
    ...(kmsKey === undefined ? [] : [throughS3]),
  ])
}
