/** The plans are made from the addresses of a synthesized stack. tests/hosts/deployed/ has Terraform's own plans. */
import { mkdirSync } from 'node:fs'
import path from 'node:path'

import { execa } from 'execa'

import { parseClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { foreignTags, keeping, outsideWarnings } from '../../stacks/outside-changes.ts'
import {
  instanceAddress,
  planWarnings,
  refuseDeletions,
  type DeployRequest,
  type Plan,
  type ResourceChange,
} from '../../stacks/plan-guard.ts'
import { readSettings, zoneWarnings } from '../../stacks/settings.ts'
import { awsClusterFile, synthesize } from '../support/synthesized-stack.ts'
import { tempFolder } from '../support/temp-folder.ts'

const folder = tempFolder()('stack')
mkdirSync(folder)
const { resource } = JSON.parse((await synthesize(awsClusterFile(''), folder)).text) as {
  resource: Record<string, Record<string, object>>
}
const ALL = Object.entries(resource).flatMap(([type, named]) =>
  Object.entries(named).map(([name, before]) => ({
    type,
    address: `${type}.${name}`,
    change: { actions: ['delete'], before },
  })),
)

function deleting(pattern: RegExp, request: DeployRequest = {}): () => void {
  const changes = ALL.filter(({ address }) => pattern.test(address))
  expect(changes).not.toEqual([])
  return () => refuseDeletions({ resource_changes: changes }, request)
}

test.each([
  [/demo-2/, 'demo-2', 'remove-node --node 2'],
  [/aws_instance.demo-2/, 'demo-2', 'replace-node --node 2'],
  [/route53/, 'dns', 'enabled: false'],
  [/aws_vpc\.|aws_subnet|aws_route\./, 'network', 'machines cannot move'],
  [/aws_eip/, 'addresses', 'publicAddresses'],
  [/firewall_quorum/, 'firewall', 'set-brokers'],
  [/instance_profile/, 'role', 'copy the policies'],
])('deleting %s needs --allow-delete %s', (pattern, part, advice) => {
  expect(deleting(pattern, { allowDelete: ['demo-1'] })).toThrow(
    new RegExp(`${advice}[^]*--allow-delete ${part}$`, 'm'),
  )
  expect(deleting(pattern, { allowDelete: ['typo'] })).toThrow('typo matches nothing')
  expect(deleting(pattern, { allowDelete: [part] })).not.toThrow()
})

test('a plan that replaces the network gives no advice about its firewall rules', () => {
  const pattern = /aws_vpc\.|firewall_quorum/
  expect(deleting(pattern, {})).toThrow('machines cannot move')
  expect(deleting(pattern, {})).not.toThrow('set-brokers')
  expect(deleting(pattern, { allowDelete: ['network'] })).toThrow('set-brokers')
})

const volumesOf = (...sizes: (number | null)[]): Plan => ({
  resource_changes: sizes.map((size, index) => ({
    type: 'aws_ebs_volume',
    address: `aws_ebs_volume.demo-${index + 1}_data`,
    change: { actions: [size ? 'update' : 'create'], before: size ? { size } : null, after: { size: 100 } },
  })),
})

test('a plan that finds no volume, as in another region or account, needs --allow-delete cluster', () => {
  expect(() => refuseDeletions(volumesOf(null, null, null), {})).toThrow('Check aws.region')
  expect(() => refuseDeletions(volumesOf(null, null, null), { allowDelete: ['cluster'] })).not.toThrow()
  expect(() => refuseDeletions(volumesOf(100, null, 50), {})).not.toThrow()
})

test('a smaller volume is refused before the other changes', () => {
  expect(() => refuseDeletions(volumesOf(100, 500), {})).toThrow('demo-2 has 500 GiB and cannot shrink')
})

test('so is a smaller root volume, unless the machine is replaced', () => {
  const planOf = (before: number, ...actions: string[]): Plan => {
    const withSize = (volume_size: number) => ({ root_block_device: [{ volume_size }] })
    const change = { actions, before: withSize(before), after: withSize(30) }
    return { resource_changes: [{ type: 'aws_instance', address: 'aws_instance.demo-1_instance', change }] }
  }
  expect(() => refuseDeletions(planOf(40, 'update'), {})).toThrow('aws.rootVolume.sizeGiB is 30, but')
  expect(() => refuseDeletions(planOf(20, 'update'), {})).not.toThrow()
  expect(() => refuseDeletions(planOf(40, 'delete', 'create'), { replace: 'demo-1' })).not.toThrow()
})

test('another SSH key gets a warning, because running machines keep theirs', () => {
  const warningsFor = (pattern: RegExp): string[] =>
    planWarnings({ resource_changes: ALL.filter(({ address }) => pattern.test(address)) })
  expect(warningsFor(/key_pair/)).toEqual([expect.stringContaining('keep the former key')])
  expect(warningsFor(/alarm/)).toEqual([])
})

test('a second --replace is refused', async () => {
  const program = path.resolve(import.meta.dirname, '../../stacks/deploy.ts')
  const words = ['--replace', 'demo-1', '--replace', 'demo-2', '--help']
  const { exitCode, stderr } = await execa(process.execPath, [program, ...words], { reject: false })
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining('Replace one machine at a time')])
})

describe('a new instance type for demo-1', () => {
  const of = (address: string, actions: string[], before: object | null, type = 'b') => ({
    type: address.split('.')[0]!,
    address,
    change: { actions, before, after: { instance_type: type } },
  })
  const resized = of('aws_instance.demo-1_instance', ['update'], {
    instance_type: 'a',
    instance_state: 'running',
  })
  const second = (actions: string[], before: object | null) =>
    of('aws_instance.demo-2_instance', actions, before)
  const record = of('terraform_data.demo-2_architecture', ['no-op'], {})

  test.each([
    ['is replaced', [second(['delete', 'create'], { instance_type: 'b' })]],
    ['was terminated', [second(['create'], null), record]],
    ['is stopped', [second(['no-op'], { instance_type: 'b', instance_state: 'stopped' })]],
  ])('is refused if demo-2 %s', (_, others) => {
    const plan = { resource_changes: [resized, ...others] }
    expect(() => refuseDeletions(plan, { replace: 'demo-2' })).toThrow(/stop demo-1 .* while demo-2 is down/)
    expect(() => refuseDeletions(plan, { replace: 'demo-2', acceptUnavailable: true })).not.toThrow()
  })

  test.each([
    ['runs', [second(['no-op'], { instance_type: 'b', instance_state: 'running' })]],
    ['is a new node', [second(['create'], null)]],
  ])('goes on if demo-2 %s', (_, others) => {
    expect(() => refuseDeletions({ resource_changes: [resized, ...others] }, {})).not.toThrow()
  })

  test('a new machine for an existing node comes with the next step', () => {
    const created = second(['create'], null)
    expect(planWarnings({ resource_changes: [created, record] })).toEqual([
      expect.stringContaining('replace-node --node 2'),
    ])
    expect(planWarnings({ resource_changes: [created] })).toEqual([])
  })

  test('goes on with its own replacement, or if all machines are stopped', () => {
    const replaced = of(resized.address, ['delete', 'create'], resized.change.before)
    expect(() => refuseDeletions({ resource_changes: [replaced] }, { replace: 'demo-1' })).not.toThrow()
    const stopped = { instance_type: 'a', instance_state: 'stopped' }
    const all = [of(resized.address, ['update'], stopped), second(['update'], stopped)]
    expect(() => refuseDeletions({ resource_changes: all }, {})).not.toThrow()
  })
})

test('ranges of SSH, alarms, snapshots and records may go', () => {
  expect(deleting(/firewall_ssh|alarm|dlm|terraform_data|key_pair/)).not.toThrow()
})

test('--replace allows a new machine for that node, but not the loss of its volume', () => {
  expect(deleting(/demo-2_(instance|attachment)/, { replace: 'demo-2' })).not.toThrow()
  expect(deleting(/demo-2/, { replace: 'demo-2' })).toThrow('--allow-delete demo-2')
  const addresses = ALL.map(({ address }) => address)
  expect(instanceAddress('demo-3', addresses)).toBe('aws_instance.demo-3_instance_B8830D46')
  expect(() => instanceAddress('3', addresses)).toThrow('The machines are demo-1, demo-2, demo-3')
})

test.each([
  [[1], []],
  [[1, 3, 5], []],
  [[1, 2, 3, 4, 5], []],
  [[1, 3, 4], [/^nodes 1, 4 share.* 5 in an empty zone/]],
  [[1, 2, 3, 4], [/^nodes 1, 4 share.* 5 beside node 2/]],
])('the zones of nodes %j', async (ids, warnings) => {
  const text = awsClusterFile('', '', ids.map((id) => `{ id: ${id} }`).join())
  const settings = await readSettings(parseClusterFile(text, path.join(folder, 'cluster.yaml')))
  expect(zoneWarnings(settings)).toEqual(warnings.map((one) => expect.stringMatching(one)))
})

function changeOf(
  address: string,
  actions: string,
  before: object | null,
  after: object | null = before,
): ResourceChange {
  return { type: address.split('.')[0]!, address, change: { actions: actions.split(' '), before, after } }
}

describe('what others have attached', () => {
  const MACHINE = 'aws_instance.demo-2_instance'
  const group = changeOf('aws_security_group.firewall_nodes', 'no-op', { id: 'sg-own', vpc_id: 'vpc-own' })
  const warningsOf = (...changes: ResourceChange[]): string[] =>
    outsideWarnings({ resource_changes: [group, ...changes] })
  const undone = (stored: object, present: object, planned: object): string[] =>
    outsideWarnings({
      resource_drift: [changeOf(MACHINE, 'update', stored, present)],
      resource_changes: [changeOf(MACHINE, 'update', present, planned)],
    }).flatMap((warning) => warning.match(/(?<=instance: ).*/g) ?? [])
  const tagged = (tags: object, defaults = {}) => ({ tags, tags_all: { ...defaults, ...tags } })

  test('a tag is foreign unless this deploy or the last one sets it', () => {
    const present = {
      ...tagged({ Name: 'a', Cost: '1', Former: '2' }),
      root_block_device: [tagged({ Backup: '' })],
    }
    const resource_changes = [
      changeOf(MACHINE, 'update', present, tagged({ Name: 'a' })),
      changeOf(
        'terraform_data.own_tags',
        'update',
        { input: { names: ['Former'] } },
        { input: { names: [] } },
      ),
    ]
    expect(foreignTags({ resource_changes })).toEqual(['Backup', 'Cost'])
  })

  test("Terraform evaluates nothing in a tag's name", () => {
    expect(keeping(['${file("x")}', 'a\nb'])).toBe('-var=foreign_tags=["$${file(\\"x\\")}","a\\nb"]')
  })

  test('an update that undoes a change from outside names it', () => {
    expect(undone({ profile: 'ours' }, { profile: 'theirs' }, { profile: 'ours' })).toEqual([
      'profile is "theirs"',
    ])
    expect(undone({ actions: ['a'] }, { actions: ['a', 'b'] }, { actions: ['a'] })).toEqual([
      'actions is ["a","b"]',
    ])
    const ours = tagged({}, { Owner: 'ann' })
    expect(undone(ours, tagged({ Owner: 'bob', Cost: '1' }), ours)).toEqual(['the tag Owner is "bob"'])
  })

  test('a change of cluster.yaml, a change that stays, and a value that is not known yet are no reason to warn', () => {
    const root = (volume_size: number, iops: number) => ({ root_block_device: [{ volume_size, iops }] })
    expect(undone(root(30, 3000), root(30, 4000), root(50, 4000))).toEqual([])
    expect(
      undone(tagged({}, { Owner: 'ann' }), tagged({ Owner: 'ann' }), tagged({}, { Owner: 'bob' })),
    ).toEqual([])
    expect(undone({ public_ip: '' }, { public_ip: '203.0.113.1' }, {})).toEqual([])
  })

  test('a new machine loses groups and tags', () => {
    const present = { vpc_security_group_ids: ['sg-own', 'sg-scan'], ...tagged({ Name: 'a', Cost: '1' }) }
    expect(warningsOf(changeOf(MACHINE, 'delete create', present, tagged({ Name: 'a' })))).toEqual([
      expect.stringMatching(/new machine of demo-2 .*: the security group sg-scan, the tag Cost\. /),
    ])
    expect(warningsOf(changeOf(MACHINE, 'no-op', present))).toEqual([])
    expect(warningsOf(changeOf(MACHINE, 'delete', present, null))).toEqual([])
  })

  test("a machine without the cluster's group gets the command that adds it to the others", () => {
    const present = {
      id: 'i-2',
      arn: 'arn:aws:ec2:eu-west-1:1:instance/i-2',
      vpc_security_group_ids: ['sg-scan'],
    }
    expect(warningsOf(changeOf(MACHINE, 'no-op', present))).toEqual([
      expect.stringMatching(/--region eu-west-1 --instance-id i-2 --groups sg-own sg-scan$/),
    ])
  })

  test('a deleted zone loses its associations', () => {
    const zone = (actions: string, ...ids: string[]) =>
      changeOf('aws_route53_zone.names_zone', actions, {
        name: 'demo.internal',
        vpc: ids.map((vpc_id) => ({ vpc_id })),
      })
    expect(warningsOf(zone('delete create', 'vpc-own', 'vpc-shop'))).toEqual([
      expect.stringContaining('associations with vpc-shop.'),
    ])
    expect(warningsOf(zone('delete', 'vpc-own'), zone('no-op', 'vpc-own', 'vpc-shop'))).toEqual([])
  })
})

describe('without a terminal', () => {
  /** cdktf answers --version before it does anything else. */
  const deploy = (flags: string[], env = {}) =>
    execa(process.execPath, [path.resolve('stacks/deploy.ts'), ...flags, '--version'], { reject: false, env })

  test('a deploy is refused at once, and the flags that the message names are not', async () => {
    const { exitCode, stderr } = await deploy([])
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('no terminal')])
    const flags = stderr.match(/--[a-z-]+/g)!
    expect(flags).toEqual(['--plan', '--auto-approve'])
    for (const flag of flags) expect(await deploy([flag])).toMatchObject({ exitCode: 0 })
  }, 120_000)

  test('--auto-approve=false is refused, and the variable of cdktf is not', async () => {
    expect(await deploy(['--auto-approve=false'])).toMatchObject({ exitCode: 1 })
    expect(await deploy([], { CDKTF_AUTO_APPROVE: 'true' })).toMatchObject({ exitCode: 0 })
  }, 120_000)
})

/** Expects a refusal, and that the flag at its end lets the plan pass. Returns the refusal. */
function refusalOf(changes: readonly ResourceChange[], request: DeployRequest = {}): string {
  const plan = { resource_changes: changes }
  try {
    refuseDeletions(plan, request)
  } catch (error) {
    const { message } = error as Error
    const [, flag, parts] = /repeat the deploy with: (\S+) ?(.*)$/.exec(message)!
    const more =
      flag === '--accept-unavailable' ? { acceptUnavailable: true } : { allowDelete: parts!.split(',') }
    refuseDeletions(plan, { ...request, ...more })
    return message
  }
  return 'passes'
}

describe('a change of who may connect', () => {
  async function rulesOf(clients: string, rest: string): Promise<Map<string, object>> {
    const { text } = await synthesize(awsClusterFile(`clientsFrom: [${clients}]`, rest), folder)
    const type = 'aws_vpc_security_group_ingress_rule'
    const rules = (JSON.parse(text) as { resource: typeof resource }).resource[type]!
    return new Map(Object.entries(rules).map(([name, rule]) => [`${type}.${name}`, rule]))
  }

  async function verdict(from: string, to: string, restBefore = 'schemas: true', restAfter = restBefore) {
    const [before, after] = [await rulesOf(from, restBefore), await rulesOf(to, restAfter)]
    const changes = [...new Set([...before.keys(), ...after.keys()])].map((address) => {
      const action = after.has(address) ? (before.has(address) ? 'no-op' : 'create') : 'delete'
      return changeOf(address, action, before.get(address) ?? null, after.get(address) ?? null)
    })
    return refusalOf(changes)
  }

  test.each([
    ['10.20.0.0/16, 10.99.0.0/16', '10.20.0.0/16', '10.99.0.0/16'],
    ['10.99.0.0/16', '', '10.99.0.0/16'],
    ['10.99.0.0/16', 'sg-0123456789abcdef0', '10.99.0.0/16'],
    ['sg-0123456789abcdef0, sg-01234567', 'sg-01234567, 10.0.0.0/8', 'sg-0123456789abcdef0'],
    ['10.99.0.0/16', '10.99.0.0/17, 10.99.192.0/18', '10.99.0.0/16'],
  ])('from [%s] to [%s] needs --allow-delete clients', async (from, to, lost) => {
    const refusal = await verdict(from, to)
    expect(refusal.match(/(?<=- close port 9092 to ).*/g)).toEqual([lost])
    expect(refusal).toMatch(/aws\.clientsFrom[^]*--allow-delete clients$/)
  })

  test.each([
    ['10.99.0.0/16', '10.0.0.0/8'],
    ['10.99.0.0/16', '10.99.128.0/17, 10.99.0.0/17'],
    ['10.0.0.0/8, 10.99.0.0/16', '10.0.0.0/8'],
  ])('from [%s] to [%s] passes, because the range is still covered', async (from, to) => {
    expect(await verdict(from, to)).toBe('passes')
  })

  test('fewer brokers and listeners still need only --allow-delete firewall', async () => {
    const before = 'broker: { processes: 2 }\nlisteners: { OTHER: { port: 9094 } }'
    const refusal = await verdict('10.20.0.0/16', '10.20.0.0/16', before, 'broker: { processes: 1 }')
    expect(refusal).toMatch(/--allow-delete firewall$/)
  })
})

describe('a new machine for demo-2', () => {
  const machine = (id: number, actions: string, instance_state = 'running') =>
    changeOf(`aws_instance.demo-${id}_instance`, actions, {
      id: `i-${id}`,
      arn: `arn:aws:ec2:eu-west-1:1:instance/i-${id}`,
      instance_state,
    })
  const replaced = machine(2, 'delete create')
  const REPLACE = { replace: 'demo-2' }

  test('is refused while demo-3 is stopped, with the command that starts it', () => {
    expect(refusalOf([replaced, machine(3, 'no-op', 'stopped')], REPLACE)).toMatch(
      /replace the machine of demo-2, while demo-3 is down[^]*aws ec2 start-instances --region eu-west-1 --instance-ids i-3\n/,
    )
    expect(refusalOf([replaced, machine(3, 'no-op')], REPLACE)).toBe('passes')
  })

  test('is refused while demo-3 is terminated, until a deploy without --replace has made it', () => {
    const third = [
      changeOf('aws_instance.demo-3_instance', 'create', null, {}),
      changeOf('aws_ebs_volume.demo-3_data', 'no-op', {}),
    ]
    expect(refusalOf([replaced, ...third], REPLACE)).toContain('without --replace')
    expect(refusalOf([machine(2, 'no-op'), ...third])).toBe('passes')
  })

  test('is refused together with another one that --allow-delete names', () => {
    expect(
      refusalOf([machine(1, 'delete create'), replaced], { allowDelete: ['demo-1', 'demo-2'] }),
    ).toContain('replace the machine of demo-1, while demo-2 is down or gets a new machine')
  })

  test('goes on if it is stopped itself, or if the stopped node leaves the cluster', () => {
    expect(refusalOf([machine(2, 'delete create', 'stopped'), machine(3, 'no-op', 'stopped')], REPLACE)).toBe(
      'passes',
    )
    const request = { ...REPLACE, allowDelete: ['demo-4'] }
    expect(refusalOf([replaced, machine(4, 'delete', 'stopped')], request)).toBe('passes')
  })
})

test('volumes that keep another key than aws.volumeKmsKey are named', () => {
  const resource_changes = [
    changeOf('aws_ebs_volume.demo-1_data', 'no-op', { kms_key_id: 'former' }),
    changeOf('aws_ebs_volume.demo-2_data', 'no-op', { kms_key_id: 'ours' }),
    changeOf('aws_ebs_volume.demo-3_data', 'create', null, {}),
    changeOf('aws_instance.demo-2_instance', 'no-op', { root_block_device: [{ kms_key_id: 'former' }] }),
  ]
  const resources = [{ address: 'data.aws_kms_key.volumeKmsKey', values: { arn: 'ours' } }]
  expect(planWarnings({ resource_changes, prior_state: { values: { root_module: { resources } } } })).toEqual(
    [expect.stringContaining(': demo-1-data, demo-2-root.')],
  )
  expect(planWarnings({ resource_changes })).toEqual([])
})
