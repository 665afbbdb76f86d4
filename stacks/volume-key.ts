/**
 * Finds the KMS key for new volumes. EC2 notices an unusable key only after it has accepted a new machine, and `--replace` has
 * then terminated the former one. So the plan asks KMS first.
 */
import { Op, TerraformSelf } from 'cdktf'
import type { Construct } from 'constructs'
import { DataAwsKmsKey } from '@cdktf/provider-aws/lib/data-aws-kms-key/index.js'
import { VOLUME_KEY } from './plan-guard.ts'

/** Returns the key's ARN. */
export function findVolumeKey(scope: Construct, keyId: string): string {
  const key = new DataAwsKmsKey(scope, VOLUME_KEY, {
    keyId,
    lifecycle: {
      postcondition: [
        {
          condition: Op.eq(TerraformSelf.getString('key_state'), 'Enabled'),
          errorMessage: `aws.volumeKmsKey: ${keyId} is not enabled, so volumes cannot use it: enable it in KMS, or name another key`,
        },
        {
          condition: Op.eq(TerraformSelf.getString('key_spec'), 'SYMMETRIC_DEFAULT'),
          errorMessage: `aws.volumeKmsKey: ${keyId} cannot encrypt volumes: name a symmetric key for encryption`,
        },
      ],
    },
  })
  key.overrideLogicalId(VOLUME_KEY)
  return key.arn
}
