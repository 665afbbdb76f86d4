/**
 * The life of a cluster on AWS, by the manual: init, deploy, provision, changes, and destroy. moto stands in for AWS, and the hosts
 * have Debian 13 with cloud-init. A producer counts during the changes. The tests build on each other.
 */
import { rmSync } from 'node:fs'
import path from 'node:path'

import { newPrivateKey } from '../../../common/security/age.ts'
import { LOG_FOLDER } from '../../../provision/commands/host-layout.ts'
import { cloudImage } from '../../setup/cloud-image.ts'
import { etcd } from '../../setup/etcd.ts'
import { Ledger, type Login } from '../../support/ledger.ts'
import { ProvisionedHosts } from '../../support/provisioned-hosts.ts'
import { both, describeWith } from '../../support/requires.ts'
import { slowTest } from '../../support/slow-test.ts'
import { ROOT, runStep, StandInAws, standInTools } from '../../support/stand-in-aws.ts'
import { subnetOf } from '../../support/systemd-hosts.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { Operator } from '../journey/operator.ts'
import { Cloud, REGION } from './cloud.ts'

const TIMEOUT_MS = 1_200_000
const PAUSE_MS = 500
/** It is in the zone of node 2. moto never frees a fixed address, and this id is too high to get one. */
const NEW_NODE = 53
const newPath = tempFolder()

await describeWith(both(both(cloudImage, etcd), standInTools), 'on AWS', ([[image, quorum], tools]) => {
  let trial: ProvisionedHosts
  let aws: StandInAws
  let operator: Operator
  let cloud: Cloud
  let ledger: Ledger
  let range: string

  const inFolder = (name: string): string => path.join(operator.folder, name)
  const withNodes = (...ids: number[]): void => operator.edit({ nodes: ids.map((id) => ({ id })) })

  function run(line: string): Promise<string> {
    const flags = ['--auto-approve', '--skip-provider-lock', '--output', inFolder('out')]
    const env = { ...aws.environment, CLUSTER_FILE: inFolder('cluster.yaml') }
    return runStep([...line.trim().split(' '), ...flags], { cwd: ROOT, env, timeoutMs: TIMEOUT_MS })
  }

  async function deploy(flags = ''): Promise<void> {
    await run(`npm run deploy -- ${flags}`)
    await cloud.follow()
  }

  async function expectAllRecords(): Promise<void> {
    const read = 'kafka-console-consumer --topic orders --partition 0 --offset earliest --exit-at-end'
    expect(ledger.failures).toEqual([])
    expect((await trial.onHost(1, `runuser --login kafka --command '${read}'`)).split('\n')).toEqual(
      ledger.acknowledged,
    )
  }

  const change = (title: string, work: () => Promise<void>): void =>
    slowTest(
      title,
      async () => {
        ledger.startWriting(PAUSE_MS)
        try {
          await work()
        } finally {
          await ledger.stopWriting()
        }
        await expectAllRecords()
        await operator.run('plan')
      },
      TIMEOUT_MS,
    )

  beforeAll(async () => {
    const volumes = new Map([1, 2, 3, 4].map((id) => [id, 1]))
    trial = await ProvisionedHosts.start(image, quorum.path, { count: 4, volumes, stock: true })
    range = `${subnetOf(trial.host(1).address)}.0/24`
    operator = new Operator(newPath('shop'), trial.place().root!, await newPrivateKey())
    aws = await StandInAws.start(tools, operator.folder)
    cloud = new Cloud(aws, trial, inFolder('.brokerkit/demo/terraform.tfstate'))
  }, TIMEOUT_MS)

  afterAll(async () => {
    await Promise.allSettled([ledger?.close()])
    await Promise.all([trial?.stop(), aws?.stop()])
  }, TIMEOUT_MS)

  test(
    'init, deploy, cloud-init and provision make a cluster that keeps records',
    async () => {
      await operator.run(
        `init --aws ${REGION} --size small --ssh-from ${range} --ssh-key ${trial.machines.identityFile}`,
      )
      operator.edit({
        'aws/vpcCidr': range,
        'aws/clientsFrom': [range],
        'aws/publicAddresses': false,
        'aws/dataVolume/sizeGiB': 12,
        // moto has neither of these.
        'aws/placementGroup': false,
        'aws/snapshots/keep': 0,
        'broker/processes': 1,
        'quorum/etcd': { file: quorum.path },
        topics: { orders: { partitions: 1 } },
      })
      await deploy()
      // A container may lack the capability to grow ext4. platforms/dm-crypt.test.ts grows that.
      const format = (): Promise<string> =>
        trial.onHost(3, `mkfs.xfs ${trial.host(3).volume}`).catch(() => '')
      await waitUntil(async () => (await format()) !== '', 'node 3 has booted and has XFS', 120_000)
      const { firstUser } = await operator.json<{ firstUser: Login }>('apply')
      expect(await trial.onHost(2, 'hostname')).toBe('demo-2')
      const bootstrap = [1, 3].map((id) => `${trial.host(id).address}:9092`)
      ledger = await Ledger.open(bootstrap, 'orders', 0, firstUser, cloud.lookup)
      await ledger.write(100)
      await expectAllRecords()
    },
    TIMEOUT_MS,
  )

  change('an outdated or mistaken cluster.yaml is refused, also by a bare cdktf deploy', async () => {
    withNodes(1, 2, 6)
    operator.edit({ 'aws/vpcCidr': '10.30.0.0/16', 'aws/privateDns/enabled': false })
    try {
      await expect(deploy()).rejects.toThrow(/demo-3:[^]*network:[^]*dns:(?![^]*firewall:)/)
      await expect(run('npx cdktf deploy')).rejects.toThrow(/in_use_so_run_npm_run_deploy.*"node demo-3"/)
    } finally {
      withNodes(1, 2, 3)
      operator.edit({ 'aws/vpcCidr': range, 'aws/privateDns/enabled': true })
    }
  })

  change('brokers change from names to addresses', async () => {
    operator.edit({ 'aws/privateDns/enabled': false })
    await operator.run('apply')
    await deploy('--allow-delete dns')
    expect(await trial.onHost(1, 'cat /etc/hosts')).not.toContain('demo.internal')
  })

  change('the file system grows with its volume', async () => {
    operator.edit({ 'aws/dataVolume/sizeGiB': 16 })
    await deploy()
    await operator.run('apply')
    expect(Number(await trial.onHost(3, `findmnt -bno SIZE ${LOG_FOLDER}`))).toBeGreaterThan(15 * 2 ** 30)
  })

  change('a node is exchanged for one in the same zone', async () => {
    withNodes(1, 2, 3, NEW_NODE)
    await deploy()
    await operator.run(`add-node --node ${NEW_NODE}`)
    expect((await operator.attempt('doctor')).all).toContain(`zone ${REGION}b: nodes 2, ${NEW_NODE}`)
    const { all } = await operator.run('remove-node --node 2')
    await deploy(/npm run deploy -- (.*)/.exec(all)![1])
  })

  change(
    'a terminated instance comes back with its volume, from a checkout without the host keys',
    async () => {
      const { instanceId, host } = cloud.machines.get(`demo-${NEW_NODE}`)!
      await aws.callEc2(REGION, 'TerminateInstances', { 'InstanceId.1': instanceId })
      await host.powerOff()
      rmSync(inFolder('.brokerkit/demo/host-keys'), { recursive: true })
      await deploy()
      await operator.run(`replace-node --node ${NEW_NODE}`)
      // The other nodes learn its new address.
      await operator.run('apply')
    },
  )

  slowTest(
    '--replace gives one node a new machine, and destroy removes all',
    async () => {
      await ledger.close()
      await Promise.all(trial.hosts.map((host) => host.powerOff()))
      const output = await run(`npm run deploy -- --replace demo-${NEW_NODE}`)
      expect(output.match(/aws_(instance|ebs_volume)\.[^_]+(?=.*Creation complete)/g)).toEqual([
        `aws_instance.demo-${NEW_NODE}`,
      ])
      operator.edit({ 'aws/dataVolume/protect': false })
      await run('npx cdktf destroy')
      expect(await aws.ec2(REGION, 'DescribeVolumes', 'volumeSet')).toEqual([])
    },
    TIMEOUT_MS,
  )
})
