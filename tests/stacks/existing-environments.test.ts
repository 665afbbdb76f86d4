/** A deploy with a new release destroys, changes or replaces no resource of machines that an older release made. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { awsClusterFile, synthesize } from '../support/synthesized-stack.ts'

/**
 * The resources that an older release synthesized from this cluster file. They lack preconditions, which are not part of the
 * state.
 */
const RECORDED = path.resolve(import.meta.dirname, '../fixtures/aws-resources-5d4c42a.json')
const RULES = 'aws_vpc_security_group_ingress_rule'
const RECORDS = 'terraform_data'
const HOST_KEY = /ssh-ed25519 [A-Za-z0-9+/=]+(?! me@here)/g

/** What newer releases leave as it is. */
const LEFT_ALONE = new Set([
  'vpc',
  'vpc_security_group_ids',
  'permissions_boundary',
  'root_block_device[0].kms_key_id',
])

function withoutLaterRules(key: string, value: unknown): unknown {
  if (key === 'precondition') return undefined
  if (key === 'ignore_changes') return (value as string[]).filter((name) => !LEFT_ALONE.has(name))
  const isNew = key === 'lifecycle' && (value as { ignore_changes?: string[] }).ignore_changes?.length === 0
  return isNew ? undefined : value
}

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'brokerkit-stacks-'))
})
afterEach(() => rm(folder, { recursive: true, force: true }))

// For Terraform, a resource with a new address is a new resource. Terraform would destroy the old one and make the new one.
test('every resource keeps its address and arguments, with default settings', async () => {
  const { text } = await synthesize(awsClusterFile(''), folder)
  const placed = text.replaceAll(folder, 'FOLDER').replaceAll(HOST_KEY, 'HOSTKEY')
  const { resource } = JSON.parse(placed, withoutLaterRules) as {
    resource: Record<string, Record<string, { from_port?: number }>>
  }
  // New are only the rules for the brokers' own port, the consoles and extra brokers, and records in the state.
  const rules = Object.entries(resource[RULES]!).filter(
    ([, { from_port: port = 0 }]) => port !== 9091 && port !== 9405 && port < 10_000,
  )
  const records = Object.entries(resource[RECORDS]!).filter(
    ([name]) =>
      !/^(brokers-per-node|records_may_need_kms_key|in_use_|own_tags|names_vpc)|_instance-key_/.test(name),
  )
  expect({ ...resource, [RULES]: Object.fromEntries(rules), [RECORDS]: Object.fromEntries(records) }).toEqual(
    JSON.parse(await readFile(RECORDED, 'utf8')),
  )
})
