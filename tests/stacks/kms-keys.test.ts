/** The JSON that is synthesized for KMS keys. tests/infra/kms-keys.test.ts deploys it. */
import { mkdirSync } from 'node:fs'
import { awsClusterFile, synthesize, type Synthesized } from '../support/synthesized-stack.ts'
import { tempFolder } from '../support/temp-folder.ts'

const newPath = tempFolder()

function stackWith(aws: string, rest = ''): Promise<Synthesized> {
  const folder = newPath('stack')
  mkdirSync(folder)
  return synthesize(awsClusterFile(aws, rest), folder)
}

test("the operator's own role is not changed: its policy is an output", async () => {
  const { resources, stack } = await stackWith('instanceProfile: mine, kmsKeys: [alias/orders]')
  expect(resources('aws_iam_role_policy').map(({ name }) => name)).not.toContain('topic-keys')
  expect(stack.output['kms_policy']?.value).toContain('alias/orders')
})

test.each([
  ['publicAddresses: false, kmsKeys: [alias/a]', 1],
  ['publicAddresses: false', 0],
  ['kmsKeys: [alias/a]', 0],
  ['publicAddresses: false, kmsKeys: [alias/a], vpcId: vpc-0123456789abcdef0', 0],
])("only nodes without a way out of the stack's VPC get an endpoint: %s", async (aws, count) => {
  const endpoint = { service_name: 'com.amazonaws.eu-central-1.kms', private_dns_enabled: true }
  expect((await stackWith(aws)).resources('aws_vpc_endpoint')).toMatchObject(count === 0 ? [] : [endpoint])
})

test.each(['orders', 'alias/', 'arn:aws:kms:eu-west-1:111122223333:key/orders'])(
  'the key %s is refused',
  async (key) => {
    const topics = `topics: { orders: { settings: { encryption.key: 'aws-kms:${key}' } } }`
    await expect(stackWith('', topics)).rejects.toThrow(`${key} is not a valid AWS KMS key`)
  },
)
