/**
 * Chooses the image that the nodes boot: the one in cluster.yaml, or Canonical's newest image of `aws.ubuntu` for the
 * processor of the instance type.
 */
import { Fn, Op, TerraformSelf } from 'cdktf'
import type { Construct } from 'constructs'
import { DataAwsAmi } from '@cdktf/provider-aws/lib/data-aws-ami/index.js'
import { DataAwsAmiIds } from '@cdktf/provider-aws/lib/data-aws-ami-ids/index.js'
import type { DataAwsEc2InstanceType } from '@cdktf/provider-aws/lib/data-aws-ec2-instance-type/index.js'
import { ARCHITECTURES } from './instance-type.ts'
import type { StackSettings } from './settings.ts'

type ImageSettings = Pick<StackSettings, 'imageId' | 'instanceType' | 'region'>

/** The AWS accounts in which Canonical publishes Ubuntu's official images. China and GovCloud have their own accounts. */
const CANONICAL = '099720109477'
const CANONICAL_ELSEWHERE: Readonly<Record<string, string>> = {
  'cn-': '837727238323',
  'us-gov-': '513442679011',
}

export function chooseImage(
  scope: Construct,
  { imageId, instanceType, region, ubuntu }: ImageSettings & Pick<StackSettings, 'ubuntu'>,
  { supportedArchitectures }: DataAwsEc2InstanceType,
): string {
  if (imageId !== undefined) {
    refuseForOthers(scope, { imageId, instanceType, region }, supportedArchitectures)
    return imageId
  }
  return new DataAwsAmi(scope, 'ubuntu', {
    owners: [canonicalIn(region)],
    mostRecent: true,
    filter: [
      { name: 'name', values: [`ubuntu/images/hvm-ssd*/ubuntu-${ubuntu}-*-server-*`] },
      { name: 'architecture', values: supportedArchitectures },
      { name: 'virtualization-type', values: ['hvm'] },
      { name: 'root-device-type', values: ['ebs'] },
    ],
  }).id
}

function canonicalIn(region: string): string {
  const elsewhere = Object.entries(CANONICAL_ELSEWHERE).find(([prefix]) => region.startsWith(prefix))
  return elsewhere?.[1] ?? CANONICAL
}

/**
 * Fails the plan if the image is for another processor. It searches only for that case. So a deleted image is no error for
 * nodes that were made from it.
 */
function refuseForOthers(
  scope: Construct,
  { imageId, instanceType, region }: ImageSettings & { readonly imageId: string },
  architectures: string[],
): void {
  new DataAwsAmiIds(scope, 'image-for-others', {
    owners: ['self', 'aws-marketplace', canonicalIn(region)],
    filter: [
      { name: 'image-id', values: [imageId] },
      { name: 'architecture', values: Fn.setsubtract(ARCHITECTURES, architectures) },
    ],
    lifecycle: {
      postcondition: [
        {
          condition: Op.lt(Fn.lengthOf(TerraformSelf.getAny('ids')), 1),
          errorMessage: `${imageId} is made for a different CPU architecture from that of ${instanceType}: choose another aws.imageId or aws.instanceType`,
        },
      ],
    },
  })
}
