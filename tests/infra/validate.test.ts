/**
 * `terraform validate` checks all stacks in one run against the AWS provider's own schema. That includes resources that moto
 * cannot make.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { terraform } from '../setup/terraform.ts'
import { describeWith } from '../support/requires.ts'
import { runStep, terraformSettings } from '../support/stand-in-aws.ts'
import { awsClusterFile, synthesize } from '../support/synthesized-stack.ts'

const TIMEOUT_MS = 120_000
const NODES = '{ id: 1 }, { id: 2, address: 10.0.0.4 }, { id: 3 }'

/** Each stack becomes a module. */
const STACKS: Readonly<Record<string, string>> = {
  defaults: awsClusterFile(''),
  all: awsClusterFile(
    `sessionManager: true, vpcId: vpc-0123456789abcdef0, tags: { Owner: me },
     alarms: { notify: ['arn:aws:sns:eu-central-1:123456789012:oncall'] }`,
    'accept: [cores]',
  ),
  given: awsClusterFile(
    `subnetIds: [subnet-0123456789abcdef0, subnet-0123456789abcdef1], imageId: ami-0123456789abcdef0, keyName: mine,
     instanceProfile: mine, publicAddresses: false, privateDns: { zone: corp.internal, zoneId: Z0123 },
     placementGroup: false, snapshots: { keep: 0 }, state: { bucket: ours }, dataVolume: { protect: false }`,
    '',
    NODES,
  ),
  kms: awsClusterFile(
    `ubuntu: 24.04, publicAddresses: false, kmsKeys: [alias/orders, mrk-${'0'.repeat(32)}]`,
  ),
  plain: awsClusterFile('privateDns: { enabled: false }, alarms: { recover: false }', '', '{ id: 1 }'),
}

await describeWith(terraform, 'Terraform finds nothing wrong', (tool) => {
  test(
    `in the stacks ${Object.keys(STACKS).join(', ')}`,
    async () => {
      const folder = await mkdtemp(path.join(os.tmpdir(), 'brokerkit-validate-'))
      try {
        const modules = Object.keys(STACKS)
        for (const name of modules) {
          const { text } = await synthesize(STACKS[name]!, folder)
          await mkdir(path.join(folder, name))
          await writeFile(path.join(folder, name, 'cdk.tf.json'), text)
        }
        const module = Object.fromEntries(modules.map((name) => [name, { source: `./${name}` }]))
        await writeFile(path.join(folder, 'main.tf.json'), JSON.stringify({ module }))
        const options = {
          cwd: folder,
          env: {
            ...process.env,
            CHECKPOINT_DISABLE: '1',
            GOGC: '400',
            TF_CLI_CONFIG_FILE: await terraformSettings({ terraform: tool }, folder),
          },
          timeoutMs: TIMEOUT_MS,
        }
        await runStep([tool.path, 'init', '-input=false', '-backend=false'], options)
        const said = await runStep([tool.path, 'validate', '-json'], options)
        expect(JSON.parse(said)).toMatchObject({ valid: true, error_count: 0 })
      } finally {
        await rm(folder, { recursive: true, force: true })
      }
    },
    3 * TIMEOUT_MS,
  )
})
