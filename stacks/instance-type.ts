/**
 * Checks whether a node can run on the instance type in cluster.yaml. Terraform asks AWS during the plan. So an unsuitable type
 * is refused before anything is made, and the message names a suitable one (docs/design/aws.md).
 */
import { Fn, Op, TerraformSelf } from 'cdktf'
import type { Construct } from 'constructs'
import { DataAwsEc2InstanceType } from '@cdktf/provider-aws/lib/data-aws-ec2-instance-type/index.js'
import { DataAwsEc2InstanceTypeOfferings } from '@cdktf/provider-aws/lib/data-aws-ec2-instance-type-offerings/index.js'
import { SYSTEM_MEMORY_MIB, memoryText } from '../provision/cluster-file/companions/memory.ts'
import type { StackSettings } from './settings.ts'

type TypeSettings = Pick<
  StackSettings,
  'instanceType' | 'region' | 'accept' | 'memoryMiB' | 'memoryParts' | 'alarms'
>

const WANTED_VCPUS = 8
/** The architectures for which Node, etcd and the broker's native parts are built. */
export const ARCHITECTURES = ['x86_64', 'arm64']

/** The smallest type with at least 8 vCPUs, if the node needs less than `below` GiB of memory. */
const LADDER = [
  { below: 16, family: 'c', size: '2xlarge' },
  { below: 32, family: 'm', size: '2xlarge' },
  { below: 64, family: 'r', size: '2xlarge' },
  { below: Infinity, family: 'r', size: '16xlarge' },
]
/** Has 2 vCPUs. */
const SMALL = { below: 8, family: 'm', size: 'large' }

/** Returns the availability zones that offer the type. The plan fails if there are none. */
export function askWhereOffered(scope: Construct, settings: TypeSettings): DataAwsEc2InstanceTypeOfferings {
  const { instanceType, region } = settings
  return new DataAwsEc2InstanceTypeOfferings(scope, 'offerings', {
    locationType: 'availability-zone',
    filter: [{ name: 'instance-type', values: [instanceType] }],
    lifecycle: {
      postcondition: [
        {
          condition: Op.gte(Fn.lengthOf(TerraformSelf.getAny('locations')), 1),
          errorMessage: `${region} has no ${instanceType}: choose another aws.instanceType, such as ${typesThatWork(settings)}`,
        },
      ],
    },
  })
}

/** Returns what AWS knows about the type. `offerings` must have found it. */
export function askWhatItIs(
  scope: Construct,
  settings: TypeSettings,
  offerings: DataAwsEc2InstanceTypeOfferings,
): DataAwsEc2InstanceType {
  const { instanceType } = settings
  return new DataAwsEc2InstanceType(scope, 'instance-type', {
    instanceType,
    // AWS's own error for a type that the region does not have names no other type. So check the offerings first.
    dependsOn: [offerings],
    lifecycle: {
      postcondition: demands(settings).map(({ condition, why, or = '' }) => ({
        condition,
        errorMessage: `${instanceType} ${why}: choose another aws.instanceType, such as ${typesThatWork(settings)}${or}`,
      })),
    },
  })
}

interface Demand {
  readonly condition: unknown
  /** What is wrong with a type that does not meet the condition. */
  readonly why: string
  /** What the user can do instead of choosing another type. */
  readonly or?: string
}

function demands(settings: TypeSettings): Demand[] {
  const { accept, memoryMiB, alarms } = settings
  const type = (attribute: string): unknown => TerraformSelf.getAny(attribute)
  const known = Fn.setintersection(type('supported_architectures') as string[], [ARCHITECTURES])
  const all: (Demand | false)[] = [
    {
      condition: Op.gte(Fn.lengthOf(known), 1),
      why: `has a CPU that is neither ${ARCHITECTURES.join(' nor ')}`,
    },
    {
      // If volumes are not NVMe devices, the host cannot tell which device is which volume.
      condition: Op.eq(type('ebs_nvme_support'), 'required'),
      why: "is not built on AWS's Nitro system, without which the data volume cannot be identified",
    },
    !accept.includes('cores') && {
      condition: Op.gte(type('default_vcpus'), WANTED_VCPUS),
      why: `has fewer than ${WANTED_VCPUS} vCPUs`,
      or: ', or accept: [cores] in the cluster file',
    },
    !accept.includes('memory') && {
      // The kernel keeps some memory, so exactly enough is too little.
      condition: Op.gt(type('memory_size'), memoryMiB + SYSTEM_MEMORY_MIB),
      why: `has too little memory: ${memoryText(settings)}`,
      or: ', or lower broker.memoryMiB',
    },
    alarms.recover && {
      // CloudWatch refuses an alarm that would recover such an instance.
      condition: type('auto_recovery_supported'),
      why: 'has disks of its own, which nothing uses and with which EC2 does not move an instance off failed hardware',
      or: ', or alarms: { recover: false }',
    },
  ]
  return all.filter((demand) => demand !== false)
}

/** Names suitable types for error messages. There are two generations, because each region has at least one of them. */
export function typesThatWork({ instanceType, accept, memoryMiB }: TypeSettings): string {
  const gibibytes = (memoryMiB + SYSTEM_MEMORY_MIB) / 1024
  const ladder = accept.includes('cores') ? [SMALL, ...LADDER] : LADDER
  const { family, size } = ladder.find(({ below }) => gibibytes < below)!
  // Types with AWS's own arm64 processors have a "g" after the generation.
  const generations = /^[a-z]+\dg/.test(instanceType) ? ['7g', '6g'] : ['7i', '6i']
  return generations
    .map((generation) => `${family}${generation}.${size}`)
    .filter((type) => type !== instanceType)
    .join(' or ')
}
