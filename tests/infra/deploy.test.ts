/**
 * The cdktf command line, Terraform and the AWS provider make and destroy the machines of a cluster, with moto's server in place
 * of AWS. moto makes no real machines and has no placement groups. tests/stacks/ checks in the synthesized JSON what moto cannot
 * show.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { execa } from 'execa'
import { stringify } from 'yaml'
import { readClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { inventoryOf, readInventory } from '../../provision/cluster-file/inventory.ts'
import { moveState } from '../../stacks/state-move.ts'
import { planWarnings, refuseDeletions } from '../../stacks/plan-guard.ts'
import { describeWith } from '../support/requires.ts'
import { machinesNode, ROOT, runStep, StandInAws, standInTools } from '../support/stand-in-aws.ts'
import type { XmlValue } from '../support/xml.ts'
import { slowTest } from '../support/slow-test.ts'

const DEPLOY_TIMEOUT_MS = 600_000
const PLAN_TIMEOUT_MS = 120_000
const CDKTF = path.join(ROOT, 'node_modules/cdktf-cli/bundle/bin/cdktf')
/** The private key does not exist. EC2 checks only the format of a public key. */
const PUBLIC_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKWXQ+938FiXmOzdNjdREgPXXP+N7qkG0jMN4428BRpJ'
const REGION = 'eu-central-1'

/** `aws` has more keys for the section aws. They override the keys below. */
const clusterYaml = ({ name = 'demo', aws = {} }: { name?: string; aws?: object } = {}): string =>
  stringify({
    name,
    nodes: [{ id: 1 }, { id: 2 }, { id: 3 }],
    ssh: { identityFile: './id_ed25519' },
    aws: {
      region: REGION,
      sshFrom: ['203.0.113.0/24'],
      clientsFrom: ['10.20.0.0/16', '198.51.100.0/24'],
      dataVolume: { sizeGiB: 100, iops: 3000, throughputMiBps: 125 },
      // moto has neither of these.
      placementGroup: false,
      snapshots: { keep: 0 },
      tags: { Owner: 'tests' },
      ...aws,
    },
  })

const BUCKET = 'state-of-tests'
const STATE = `${BUCKET}/brokerkit/demo/terraform.tfstate`
/** moto has no host names for buckets. */
const REMOTE = { state: { bucket: BUCKET, pathStyle: true } }

interface PlannedChange {
  readonly address: string
  readonly type: string
  readonly change: {
    readonly actions: readonly string[]
    readonly before: Readonly<Record<string, unknown>>
    readonly after: Readonly<Record<string, unknown>>
  }
}

await describeWith(standInTools, 'the stack on a stand-in for AWS', (tools) => {
  let folder: string
  let aws: StandInAws
  let clusterFile: string
  /** The stacks for which `terraform init` has run. It takes seconds, so each stack needs it only once. */
  const initialized = new Set<string>()

  beforeAll(async () => {
    folder = await mkdtemp(path.join(os.tmpdir(), 'brokerkit-infra-'))
    clusterFile = path.join(folder, 'cluster.yaml')
    await writeFile(clusterFile, clusterYaml())
    await writeFile(path.join(folder, 'id_ed25519.pub'), `${PUBLIC_KEY}\n`)
    aws = await StandInAws.start(tools, folder)
  }, 120_000)

  afterAll(async () => {
    await aws?.stop()
    await rm(folder, { recursive: true, force: true })
  })

  /** Runs the cdktf command line with the given Node. */
  async function cdktf(node: string, args: readonly string[], timeoutMs: number): Promise<string> {
    return runStep([node, CDKTF, ...args, '--output', path.join(folder, 'out')], {
      cwd: ROOT,
      env: { ...aws.environment, CLUSTER_FILE: clusterFile },
      timeoutMs,
    })
  }

  /** Writes the stack's JSON, with the program that the cdktf command line runs. */
  async function synthesize(): Promise<void> {
    await runStep([process.execPath, '--disable-warning=DEP0044', path.join(ROOT, 'stacks/main.ts')], {
      cwd: ROOT,
      env: { ...aws.environment, CLUSTER_FILE: clusterFile, CDKTF_OUTDIR: path.join(folder, 'out') },
      timeoutMs: PLAN_TIMEOUT_MS,
    })
  }

  /** What Terraform would change in the deployed cluster. `more` has further arguments for Terraform. */
  async function plannedChanges(...more: readonly string[]): Promise<PlannedChange[]> {
    await synthesize()
    return (await plan('demo', ...more)).filter(({ change }) => !change.actions.includes('no-op'))
  }

  /** What Terraform would make for another cluster with this instance type. */
  async function planOfAnother(instanceType: string, cluster = 'another'): Promise<PlannedChange[]> {
    const deployed = clusterFile
    clusterFile = path.join(folder, `${cluster}.yaml`)
    await writeFile(clusterFile, clusterYaml({ name: cluster, aws: { instanceType } }))
    try {
      await synthesize()
      return await plan(cluster)
    } finally {
      clusterFile = deployed
    }
  }

  async function plan(cluster: string, ...more: readonly string[]): Promise<PlannedChange[]> {
    const options = {
      cwd: path.join(folder, 'out/stacks', cluster),
      env: aws.environment,
      timeoutMs: PLAN_TIMEOUT_MS,
    }
    const file = path.join(folder, 'plan')
    const { path: program } = tools.terraform
    if (!initialized.has(cluster)) {
      await runStep([program, 'init', '-input=false', '-reconfigure'], options)
      initialized.add(cluster)
    }
    await runStep([program, 'plan', '-input=false', '-no-color', `-out=${file}`, ...more], options)
    const shown = JSON.parse(await runStep([program, 'show', '-json', file], options)) as {
      resource_changes: PlannedChange[]
    }
    return shown.resource_changes
  }

  /** The addresses of all resources in the stack that was synthesized last. */
  async function addresses(): Promise<string[]> {
    const text = await readFile(path.join(folder, 'out/stacks/demo/cdk.tf.json'), 'utf8')
    const { resource } = JSON.parse(text) as { resource: Readonly<Record<string, object>> }
    return Object.entries(resource).flatMap(([type, those]) =>
      Object.keys(those).map((name) => `${type}.${name}`),
    )
  }

  /** The reason why a plan is refused, in one line. Terraform breaks the lines of its messages. */
  async function refusal(planning: Promise<unknown>): Promise<string> {
    return planning.then(
      () => 'nothing was refused',
      (error: unknown) => (error as Error).message.replaceAll(/[\s│]+/g, ' '),
    )
  }

  /** The addresses of resources that would be made, destroyed or replaced. */
  function madeOrDestroyed(changes: readonly PlannedChange[]): string[] {
    return changes
      .filter(({ change: { actions } }) => actions.includes('create') || actions.includes('delete'))
      .map(({ address }) => address)
  }

  test(
    "deploys with the machine's own Node, and outputs an inventory",
    async () => {
      const outputs = path.join(folder, 'outputs.json')
      const args = ['deploy', '--auto-approve', '--skip-provider-lock', '--outputs-file', outputs]
      await cdktf(await machinesNode(), args, DEPLOY_TIMEOUT_MS)
      await aws.serveProvider(path.join(folder, 'out/stacks/demo'))
      const inventory = await readInventory(outputs)
      expect(inventory.cluster).toBe('demo')
      expect(inventory.nodes.map(({ id, address, hostName }) => [id, address, hostName])).toEqual([
        [1, '10.20.0.11', 'demo-1.demo.internal'],
        [2, '10.20.1.12', 'demo-2.demo.internal'],
        [3, '10.20.2.13', 'demo-3.demo.internal'],
      ])
      for (const node of inventory.nodes) {
        const hostKey = await readFile(
          path.join(folder, '.brokerkit/demo/host-keys', `${node.name}.pub`),
          'utf8',
        )
        expect(node.hostKeys).toEqual([hostKey.trim()])
        expect(node.dataDevice).toMatch(/^\/dev\/disk\/by-id\/nvme-Amazon_Elastic_Block_Store_vol[0-9a-f]+$/)
      }
      // Provisioning finds these hosts with only the cluster file.
      expect(await inventoryOf(await readClusterFile(clusterFile))).toEqual(inventory)
    },
    DEPLOY_TIMEOUT_MS + 20_000,
  )

  test("three instances of 8 vCPUs run Canonical's Ubuntu 22.04, one in each zone, with IMDSv2 only", async () => {
    const reservations = await aws.ec2(REGION, 'DescribeInstances', 'reservationSet')
    const instances = reservations.flatMap(({ instancesSet }) => instancesSet as Record<string, XmlValue>[])
    expect(instances).toHaveLength(3)
    const zones = instances.map(({ placement }) => (placement as Record<string, string>)['availabilityZone'])
    expect(new Set(zones)).toEqual(new Set(['eu-central-1a', 'eu-central-1b', 'eu-central-1c']))
    for (const instance of instances) {
      expect(instance).toMatchObject({
        instanceType: 'c7i.2xlarge',
        imageId: 'ami-0a22040000000002',
        keyName: 'demo',
        metadataOptions: { httpTokens: 'required', httpEndpoint: 'enabled', httpPutResponseHopLimit: '1' },
        instanceState: { name: 'running' },
      })
      expect(instance['tagSet']).toContainEqual({ key: 'Owner', value: 'tests' })
      expect(instance['tagSet']).toContainEqual({ key: 'Cluster', value: 'demo' })
    }
  })

  test('each node has an elastic address, which is in the inventory', async () => {
    const addresses = await aws.ec2(REGION, 'DescribeAddresses', 'addressesSet')
    const { nodes } = await inventoryOf(await readClusterFile(clusterFile))
    expect(new Set(addresses.map(({ publicIp }) => publicIp))).toEqual(
      new Set(nodes.map(({ sshHost }) => sshHost)),
    )
    expect(addresses).toHaveLength(3)
    expect(addresses.every(({ instanceId }) => instanceId !== '')).toBe(true)
  })

  test('all volumes are encrypted gp3, and data volumes have the configured size and speed', async () => {
    const volumes = await aws.ec2(REGION, 'DescribeVolumes', 'volumeSet')
    expect(volumes).toHaveLength(6)
    for (const volume of volumes) expect(volume).toMatchObject({ volumeType: 'gp3', encrypted: 'true' })
    const data = volumes.filter(({ size }) => size === '100')
    expect(data).toHaveLength(3)
    for (const volume of data)
      expect(volume).toMatchObject({ iops: '3000', throughput: '125', status: 'in-use' })
  })

  test('only the named ranges reach SSH and Kafka, and only nodes reach the quorum', async () => {
    const rules = await aws.ec2(REGION, 'DescribeSecurityGroupRules', 'securityGroupRuleSet')
    const groups = await aws.ec2(REGION, 'DescribeSecurityGroups', 'securityGroupInfo')
    const { groupId } = groups.find(({ groupName }) => groupName === 'demo')!
    const admitted = rules
      .filter((rule) => rule['groupId'] === groupId && rule['isEgress'] === 'false')
      .map(({ fromPort, toPort, cidrIpv4, referencedGroupInfo }) => {
        const source = referencedGroupInfo as Record<string, string> | undefined
        const from = source?.['groupId'] === groupId ? 'the nodes' : (cidrIpv4 as string)
        return `${fromPort as string} ${toPort as string} ${from}`
      })
    expect(admitted.toSorted((a, b) => a.localeCompare(b))).toEqual([
      // Eight vCPUs run four brokers.
      ...[10, 11, 12].flatMap((thousands) => [
        `${thousands}091 ${thousands}092 the nodes`,
        `${thousands}092 ${thousands}092 10.20.0.0/16`,
        `${thousands}092 ${thousands}092 198.51.100.0/24`,
      ]),
      '22 22 203.0.113.0/24',
      '2379 2380 the nodes',
      '9091 9091 the nodes',
      '9092 9092 10.20.0.0/16',
      '9092 9092 198.51.100.0/24',
      '9092 9093 the nodes',
      '9405 9405 the nodes',
    ])
  })

  test("Terraform's state holds no private host key", async () => {
    const state = await readFile(path.join(folder, '.brokerkit/demo/terraform.tfstate'), 'utf8')
    const privateKey = await readFile(path.join(folder, '.brokerkit/demo/host-keys/demo-1'), 'utf8')
    expect(state).not.toContain('PRIVATE KEY')
    expect(state).not.toContain(privateKey.split('\n')[2])
  })

  slowTest(
    'a new SSH key replaces only the key pair, and no machine',
    async () => {
      const keyFile = path.join(folder, 'new-key')
      await execa('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', keyFile])
      await writeFile(clusterFile, clusterYaml({ aws: { publicKeyFile: `${keyFile}.pub` } }))
      const changes = await plannedChanges()
      expect(
        changes.filter(({ change }) => change.actions.includes('delete')).map(({ type }) => type),
      ).toEqual(['aws_key_pair'])
      const planned = { resource_changes: changes }
      expect(() => refuseDeletions(planned, {})).not.toThrow()
      expect(planWarnings(planned)).toEqual([expect.stringContaining('#change-the-ssh-key')])
    },
    2 * PLAN_TIMEOUT_MS,
  )

  slowTest(
    'a new instance type stops one node at a time, and replaces no node or data',
    async () => {
      const before = await inventoryOf(await readClusterFile(clusterFile))
      await rm(path.join(folder, '.brokerkit/demo/host-keys'), { recursive: true })
      const changed = {
        instanceType: 'c7i.4xlarge',
        dataVolume: { sizeGiB: 200, iops: 4000, throughputMiBps: 250 },
        rootVolume: { sizeGiB: 50 },
      }
      await writeFile(clusterFile, clusterYaml({ aws: changed }))
      expect(await refusal(plannedChanges())).toMatch(
        /would stop several nodes of demo at once, to make them c7i\.4xlarge: change one after the other/,
      )
      const machines = (await addresses()).filter((address) => address.startsWith('aws_instance.'))
      const alone = await plannedChanges(`-target=${machines[2]!}`)
      // A machine goes into the zone of its data volume, so that volume is part of the plan.
      expect(alone.map(({ address }) => address.replace(/_\w{8}$/, '')).toSorted()).toEqual([
        'aws_ebs_volume.demo-3_data',
        'aws_instance.demo-3_instance',
      ])
      const changes = await plannedChanges(...(await addresses()).map((address) => `-target=${address}`))
      const ofType = (type: string) =>
        changes.filter((change) => change.type === type).map(({ change }) => change)
      expect(madeOrDestroyed(changes)).toEqual([])
      expect(ofType('aws_ebs_volume').map(({ after: { size, iops } }) => [size, iops])).toEqual(
        Array.from({ length: 3 }, () => [200, 4000]),
      )
      expect(ofType('aws_instance').map(({ after }) => after['instance_type'])).toEqual(
        Array.from({ length: 3 }, () => 'c7i.4xlarge'),
      )
      expect(ofType('terraform_data')).toEqual([])
      // Changed user data would stop and start an instance.
      for (const { before, after } of ofType('aws_instance')) {
        expect(after['user_data']).toBe(before['user_data'])
      }
      expect(await inventoryOf(await readClusterFile(clusterFile))).toEqual(before)
    },
    5 * PLAN_TIMEOUT_MS,
  )

  slowTest(
    'a plan refuses another processor architecture for existing nodes, and the destruction of their data',
    async () => {
      await writeFile(clusterFile, clusterYaml({ aws: { instanceType: 'c8g.2xlarge' } }))
      expect(await refusal(plannedChanges())).toMatch(
        /c8g\.2xlarge has a different CPU architecture from the one that demo-1 was made for/,
      )
      await writeFile(clusterFile, clusterYaml())
      await synthesize()
      expect(await refusal(plan('demo', '-destroy'))).toMatch(
        /aws_ebs_volume\.demo-1_data_\w+ has lifecycle\.prevent_destroy set/,
      )
    },
    4 * PLAN_TIMEOUT_MS,
  )

  slowTest(
    'a new cluster gets the image for its processor architecture',
    async () => {
      const changes = await planOfAnother('c8g.2xlarge')
      const images = changes
        .filter(({ type }) => type === 'aws_instance')
        .map(({ change }) => change.after['ami'])
      expect(images).toEqual(Array.from({ length: 3 }, () => 'ami-0a22040000000003'))
    },
    4 * PLAN_TIMEOUT_MS,
  )

  slowTest(
    'move-state moves the state to S3, and the next plan makes and destroys nothing',
    async () => {
      const before = await inventoryOf(await readClusterFile(clusterFile))
      await aws.s3Put(BUCKET)
      await writeFile(clusterFile, clusterYaml({ aws: REMOTE }))
      expect(await refusal(synthesize())).toMatch(
        /would create every machine a second time.* npm run move-state/,
      )
      await moveState(await readClusterFile(clusterFile), aws.environment)
      await rm(path.join(folder, '.brokerkit/demo'), { recursive: true })
      expect(await inventoryOf(await readClusterFile(clusterFile), aws.environment)).toEqual(before)
      initialized.delete('demo')
      expect(madeOrDestroyed(await plannedChanges())).toEqual([])
      expect(await aws.s3Get(STATE)).toContain('demo-1.demo.internal')
      await writeFile(clusterFile, clusterYaml())
      expect(await refusal(synthesize())).toMatch(/was in S3, and cluster\.yaml no longer has aws\.state/)
      await writeFile(clusterFile, clusterYaml({ aws: REMOTE }))
    },
    4 * PLAN_TIMEOUT_MS,
  )

  slowTest(
    'a plan fails while the state is locked, and names the owner of the lock',
    async () => {
      const lock = { ID: 'a1b2', Operation: 'OperationTypeApply', Who: 'ann@desk', Version: '1.11.4' }
      await aws.s3Put(`${STATE}.tflock`, JSON.stringify(lock))
      expect(await refusal(plan('demo'))).toMatch(/Error acquiring the state lock.* Who: ann@desk/)
      await aws.s3Delete(`${STATE}.tflock`)
    },
    2 * PLAN_TIMEOUT_MS,
  )

  slowTest(
    'destroys everything except snapshots of the data, if dataVolume.protect is false',
    async () => {
      const data = await aws.ec2(REGION, 'DescribeVolumes', 'volumeSet')
      const dataVolume = { sizeGiB: 100, iops: 3000, throughputMiBps: 125, protect: false }
      await writeFile(clusterFile, clusterYaml({ aws: { ...REMOTE, dataVolume } }))
      await cdktf(process.execPath, ['destroy', '--auto-approve', '--skip-provider-lock'], DEPLOY_TIMEOUT_MS)
      const reservations = await aws.ec2(REGION, 'DescribeInstances', 'reservationSet')
      const instances = reservations.flatMap(({ instancesSet }) => instancesSet as Record<string, XmlValue>[])
      expect(instances.map(({ instanceState }) => (instanceState as { name: string }).name)).toEqual(
        instances.map(() => 'terminated'),
      )
      expect(await aws.ec2(REGION, 'DescribeVolumes', 'volumeSet')).toEqual([])
      expect(await aws.ec2(REGION, 'DescribeAddresses', 'addressesSet')).toEqual([])
      const snapshots = await aws.ec2(REGION, 'DescribeSnapshots', 'snapshotSet')
      const kept = new Set(snapshots.map(({ volumeId }) => volumeId))
      const lost = data.filter(({ size, volumeId }) => size === '100' && !kept.has(volumeId))
      expect(lost).toEqual([])
      await expect(
        readClusterFile(clusterFile).then((file) => inventoryOf(file, aws.environment)),
      ).rejects.toThrow(/the state in S3 .* has the stack been deployed\?/)
    },
    DEPLOY_TIMEOUT_MS + 60_000,
  )
})
