/**
 * `npm run deploy` in an account in which other teams change things too, with moto in the place of AWS. The tests build on each
 * other.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { stringify } from 'yaml'
import { readClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { inventoryOf } from '../../provision/cluster-file/inventory.ts'
import { describeWith } from '../support/requires.ts'
import { slowTest } from '../support/slow-test.ts'
import { ROOT, runStep, StandInAws, standInTools } from '../support/stand-in-aws.ts'
import { PUBLIC_KEY } from '../support/synthesized-stack.ts'
import { tempFolder } from '../support/temp-folder.ts'

const TIMEOUT_MS = 600_000
const REGION = 'eu-central-1'
const BOUNDARY = 'arn:aws:iam::123456789012:policy/boundary'
const folder = tempFolder()('cluster')
const stateFile = path.join(folder, '.brokerkit/demo/terraform.tfstate')

/** The fields that are read here, of whichever type has them. */
interface Resource {
  readonly id: string
  readonly vpc_id: string
  readonly primary_network_interface_id: string
  readonly root_block_device: readonly { readonly volume_id: string }[]
}

/** `address` is the beginning of a resource's address in Terraform's state. */
function deployed(address: string): Resource {
  const { resources } = JSON.parse(readFileSync(stateFile, 'utf8')) as {
    resources: { type: string; name: string; instances: { attributes: Resource }[] }[]
  }
  return resources.find(({ type, name }) => `${type}.${name}`.startsWith(address))!.instances[0]!.attributes
}

const adviceIn = (refusal: string): string => /repeat the deploy with: ([\w ,-]+)/.exec(refusal)![1]!

/** moto never frees a fixed address. The id 302 is too high to get one, so its machine can be replaced. */
const ids = [1, 302, 3]
let section: object = {
  region: REGION,
  sshFrom: ['203.0.113.0/24'],
  clientsFrom: ['10.20.0.0/16', '10.99.0.0/16'],
  // moto has neither of these.
  placementGroup: false,
  snapshots: { keep: 0 },
}

/** Changes keys of the section aws. */
function edit(keys: object): void {
  section = { ...section, ...keys }
  const nodes = ids.map((id) => ({ id }))
  const file = { name: 'demo', nodes, ssh: { identityFile: 'id' }, broker: { processes: 2 }, aws: section }
  writeFileSync(path.join(folder, 'cluster.yaml'), stringify(file))
}

await describeWith(standInTools, "in a company's account", (tools) => {
  let aws: StandInAws
  let foreignGroup: string
  let volumeKey: string

  function run(flags: string): Promise<string> {
    const line = `npm run deploy -- ${flags} --skip-provider-lock --no-color --output`
    const env = { ...aws.environment, CLUSTER_FILE: path.join(folder, 'cluster.yaml') }
    return runStep([...line.split(/ +/), path.join(folder, 'out')], { cwd: ROOT, env, timeoutMs: TIMEOUT_MS })
  }
  const deploy = (flags = ''): Promise<string> => run(`--auto-approve ${flags}`)
  const ec2 = (action: string, fields: Record<string, string>) => aws.callEc2(REGION, action, fields)

  const tag = (id: string, key: string, value: string) =>
    ec2('CreateTags', { 'ResourceId.1': id, 'Tag.1.Key': key, 'Tag.1.Value': value })

  async function tagsOf(id: string): Promise<Record<string, string>> {
    const { tagSet } = await ec2('DescribeTags', { 'Filter.1.Name': 'resource-id', 'Filter.1.Value.1': id })
    return Object.fromEntries((tagSet as Record<string, string>[]).map(({ key, value }) => [key!, value!]))
  }

  /** The ports that are open to a range or a security group. */
  async function admitted(source: string): Promise<number[]> {
    return (await aws.ec2(REGION, 'DescribeSecurityGroupRules', 'securityGroupRuleSet'))
      .filter(({ cidrIpv4, referencedGroupInfo }) =>
        JSON.stringify([cidrIpv4, referencedGroupInfo]).includes(source),
      )
      .map(({ fromPort }) => Number(fromPort))
      .toSorted((a, b) => a - b)
  }

  async function volumesWithKey(): Promise<string[]> {
    const volumes = await aws.ec2(REGION, 'DescribeVolumes', 'volumeSet')
    const encrypted = volumes.filter(({ kmsKeyId }) => kmsKeyId === volumeKey)
    const tags = await Promise.all(encrypted.map(({ volumeId }) => tagsOf(volumeId as string)))
    return tags.map(({ Name }) => Name!).toSorted()
  }

  async function boundary(): Promise<string> {
    return JSON.stringify(await aws.callIam('GetRole', { RoleName: deployed('aws_iam_role.role').id }))
  }

  beforeAll(async () => {
    mkdirSync(folder)
    writeFileSync(path.join(folder, 'id.pub'), PUBLIC_KEY)
    edit({ tags: { Owner: 'ann', Project: 'old' } })
    aws = await StandInAws.start(tools, folder)
    await deploy()
    await aws.serveProvider(path.join(folder, 'out/stacks/demo'))
  }, TIMEOUT_MS)
  afterAll(() => aws?.stop())

  test(
    'a deploy of the unchanged file keeps an association, a boundary, a security group and tags',
    async () => {
      const machine = deployed('aws_instance.demo-302')
      const nodes = deployed('aws_security_group.firewall')
      const { vpcId } = (await ec2('CreateVpc', { CidrBlock: '10.99.0.0/16' }))['vpc'] as { vpcId: string }
      const association = `<VPC><VPCRegion>${REGION}</VPCRegion><VPCId>${vpcId}</VPCId></VPC>`
      const zone = `hostedzone/${deployed('aws_route53_zone').id}`
      await aws.callRoute53(
        `${zone}/associatevpc`,
        `<AssociateVPCWithHostedZoneRequest>${association}</AssociateVPCWithHostedZoneRequest>`,
      )
      const role = { RoleName: deployed('aws_iam_role.role').id }
      await aws.callIam('PutRolePermissionsBoundary', { ...role, PermissionsBoundary: BOUNDARY })
      const group = { GroupName: 'scanner', GroupDescription: 'scanner', VpcId: nodes.vpc_id }
      foreignGroup = (await ec2('CreateSecurityGroup', group))['groupId'] as string
      const nic = machine.primary_network_interface_id
      const groups = { 'SecurityGroupId.1': nodes.id, 'SecurityGroupId.2': foreignGroup }
      await ec2('ModifyNetworkInterfaceAttribute', { NetworkInterfaceId: nic, ...groups })
      const tagged = [
        machine.id,
        machine.root_block_device[0]!.volume_id,
        deployed('aws_ebs_volume').id,
        nodes.id,
      ]
      for (const [index, id] of tagged.entries()) await tag(id, `Cost center ${index}`, 'finance')

      const output = await deploy()

      expect({
        zone: JSON.stringify(await aws.callRoute53(zone)),
        role: await boundary(),
        nic: JSON.stringify(await ec2('DescribeNetworkInterfaces', { 'NetworkInterfaceId.1': nic })),
        tags: await Promise.all(tagged.map((id) => tagsOf(id))),
      }).toMatchObject({
        zone: expect.stringContaining(vpcId),
        role: expect.stringContaining(BOUNDARY),
        nic: expect.stringContaining(foreignGroup),
        tags: tagged.map((_, index) => ({ [`Cost center ${index}`]: 'finance' })),
      })
      expect(output).toMatch(/ 0 added, \d+ changed, 0 destroyed/)
      expect(output).not.toContain('Warning: This deploy')
    },
    TIMEOUT_MS,
  )

  slowTest(
    'aws.tags still changes and removes its own tags, and what cannot be kept is named first',
    async () => {
      const machine = deployed('aws_instance.demo-302').id
      await tag(deployed('aws_vpc').id, 'Name', 'renamed')
      edit({ tags: { Owner: 'bob' } })
      const output = await deploy()
      expect(await tagsOf(machine)).toEqual({
        Name: 'demo-302',
        Cluster: 'demo',
        ManagedBy: 'brokerkit',
        Owner: 'bob',
        'Cost center 0': 'finance',
      })
      expect(output).toMatch(/undoes changes[^]*aws_vpc\..*: the tag Name is "renamed"[^]*Modifying/)
    },
    TIMEOUT_MS,
  )

  slowTest(
    '--plan shows a guarded change with its refusal, and changes nothing',
    async () => {
      const state = readFileSync(stateFile, 'utf8')
      edit({ privateDns: { enabled: false } })
      const output = await run('--plan').finally(() => edit({ privateDns: { enabled: true } }))
      expect(output).toMatch(/aws_route53_zone\.\S+ will be destroyed[^]*would refuse[^]*--allow-delete dns/)
      expect(output).toContain('and with it the associations with vpc-')
      expect(output).not.toMatch(/- "Cost center|terraform apply/)
      expect(readFileSync(stateFile, 'utf8')).toBe(state)
      expect(existsSync(path.join(folder, 'out/stacks/demo/plan'))).toBe(false)
    },
    TIMEOUT_MS,
  )

  slowTest(
    'an outdated file does not cut off clients, and the flag in the refusal does',
    async () => {
      edit({ clientsFrom: ['10.20.0.0/16'] })
      const refusal = await deploy().catch((error: Error) => error.message)
      expect(refusal).toContain('close port 9092 to 10.99.0.0/16')
      expect(await admitted('10.99.0.0/16')).toEqual([9092, 10092])
      await deploy(adviceIn(refusal))
      expect(await admitted('10.99.0.0/16')).toEqual([])
    },
    TIMEOUT_MS,
  )

  slowTest(
    "the keys for an account's rules apply to a running cluster, and replace nothing",
    async () => {
      const key = (await aws.callKms(REGION, 'CreateKey')) as { KeyMetadata: { Arn: string } }
      volumeKey = key.KeyMetadata.Arn
      await aws.callKms(REGION, 'CreateAlias', { AliasName: 'alias/volumes', TargetKeyId: volumeKey })
      ids.push(4)
      edit({
        clientsFrom: ['10.20.0.0/16', foreignGroup],
        sshFrom: [],
        sessionManager: true,
        volumeKmsKey: 'alias/volumes',
        permissionsBoundary: `${BOUNDARY}-of-ours`,
      })
      const output = await deploy()
      expect(output).not.toMatch(/must be replaced|will be replaced/)
      expect(await boundary()).toContain(`${BOUNDARY}-of-ours`)
      expect(await volumesWithKey()).toEqual(['demo-4-data', 'demo-4-root'])
      expect(output).toMatch(/keep their former key.*demo-1-data.*demo-302-root/)
      expect(await admitted('203.0.113.0/24')).toEqual([])
      const { nodes } = await inventoryOf(await readClusterFile(path.join(folder, 'cluster.yaml')))
      expect(nodes[0]!.sshHost).toBe(deployed('aws_instance.demo-1').id)
      expect(await admitted(foreignGroup)).toEqual([9092, 10092])
    },
    TIMEOUT_MS,
  )

  slowTest(
    '--replace is refused while another machine is stopped, and passes after the command in the refusal',
    async () => {
      const before = deployed('aws_instance.demo-302').id
      await ec2('StopInstances', { 'InstanceId.1': deployed('aws_instance.demo-3_').id })
      const refusal = await deploy('--replace demo-302').catch((error: Error) => error.message)
      const [, region, id] = /aws ec2 start-instances --region (\S+) --instance-ids ([\w-]+)/.exec(refusal)!
      await aws.callEc2(region!, 'StartInstances', { 'InstanceId.1': id! })
      const output = await deploy('--replace demo-302')
      expect(output).toContain(
        `the security group ${foreignGroup}, the tag Cost center 0, the tag Cost center 1.`,
      )
      expect(deployed('aws_instance.demo-302').id).not.toBe(before)
      expect(await volumesWithKey()).toEqual(['demo-302-root', 'demo-4-data', 'demo-4-root'])
    },
    TIMEOUT_MS,
  )
})
