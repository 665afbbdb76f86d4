/**
 * Makes the volume with a node's data. The volume outlives its instance, can grow and get faster in place, and is never
 * destroyed by accident (docs/design/aws.md). Terraform identifies it by its path in the tree of constructs, so this path must
 * never change.
 */
import type { Construct } from 'constructs'
import { EbsVolume } from '@cdktf/provider-aws/lib/ebs-volume/index.js'
import { VolumeAttachment } from '@cdktf/provider-aws/lib/volume-attachment/index.js'
import type { StackSettings } from './settings.ts'

/** The daily snapshots find the data volumes by this tag. Its value is the cluster's name. */
export const SNAPSHOT_TAG = 'Snapshots'

export function makeDataVolume(
  node: Construct,
  name: string,
  availabilityZone: string,
  { dataVolume, cluster }: Pick<StackSettings, 'dataVolume' | 'cluster'>,
  kmsKeyId: string | undefined,
): EbsVolume {
  return new EbsVolume(node, 'data', {
    availabilityZone,
    type: 'gp3',
    size: dataVolume.sizeGiB,
    iops: dataVolume.iops,
    throughput: dataVolume.throughputMiBps,
    encrypted: true,
    ...(kmsKeyId !== undefined && { kmsKeyId }),
    finalSnapshot: dataVolume.protect,
    tags: { Name: `${name}-data`, [SNAPSHOT_TAG]: cluster },
    lifecycle: {
      preventDestroy: dataVolume.protect,
      // AWS can change these only by making a new volume.
      ignoreChanges: ['availability_zone', 'encrypted', 'kms_key_id', 'snapshot_id'],
    },
  })
}

/** Attaches the volume to an instance. If `condition` is false, the plan fails with `errorMessage`. */
export function attach(
  node: Construct,
  instanceId: string,
  volume: EbsVolume,
  precondition: { readonly condition: string; readonly errorMessage: string },
): void {
  new VolumeAttachment(node, 'attachment', {
    deviceName: '/dev/sdf',
    instanceId,
    volumeId: volume.id,
    stopInstanceBeforeDetaching: true,
    lifecycle: { precondition: [precondition] },
  })
}
