import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import {
  ClusterFileError,
  parseClusterFile,
  readClusterFiles,
  type ClusterFile,
} from '../../../provision/cluster-file/cluster-file.ts'
import { clusterFolder } from '../../../provision/cluster-file/inventory.ts'
import { resolveTarget } from '../../../provision/verbs/target.ts'

const FILE = `name: shop
nodes:
  - { id: 1, address: 10.0.0.1 }
  - { id: 2, address: 10.0.0.2 }
  - { id: 3, address: 10.0.0.3 }
ssh: { user: admin, port: 2222 }
broker:
  settings: { num.partitions: 3, log.retention.hours: 72 }
environments:
  staging:
    nodes: [{ id: 1, address: 10.9.0.1 }]
    broker: { settings: { log.retention.hours: 1 } }
  production:
    name: shop
    ssh: { port: 22 }
  trial:
`
const parsed = (environment?: string, text = FILE): ClusterFile =>
  parseClusterFile(text, '/somewhere/cluster.yaml', environment)

function mistakes(text: string, environment?: string): string[] {
  try {
    parsed(environment, text)
  } catch (error) {
    if (error instanceof ClusterFileError) return error.message.split('\n')
    throw error
  }
  return []
}

test('an environment merges its mappings with the shared part, and replaces lists and values', () => {
  const { nodes, ssh, broker, environment } = parsed('staging')
  expect(environment).toBe('staging')
  expect(nodes).toEqual([{ id: 1, address: '10.9.0.1' }])
  expect(ssh).toMatchObject({ user: 'admin', port: 2222 })
  expect(broker.settings).toEqual({ 'num.partitions': '3', 'log.retention.hours': '1' })
  expect(parsed('production').ssh).toMatchObject({ user: 'admin' })
})

test('each environment has its own cluster name and folder', () => {
  expect(['staging', 'production', 'trial'].map((environment) => parsed(environment).name)).toEqual([
    'shop-staging',
    'shop',
    'shop-trial',
  ])
  expect(clusterFolder(parsed('staging'))).toBe('/somewhere/.brokerkit/shop-staging')
})

test('cluster.yaml is refused without --environment if it has environments', () => {
  expect(mistakes(FILE)).toEqual([
    'cluster.yaml:9:1: environments: choose one with --environment: staging, production, trial',
  ])
})

test.each([
  ['stagin', 'cluster.yaml:9:1: environments: there is no stagin; did you mean staging?'],
  ['nightly', 'cluster.yaml:9:1: environments: there is no nightly; staging, production, trial'],
])('an unknown environment is refused: %s', (environment, message) => {
  expect(mistakes(FILE, environment)).toEqual([message])
})

test('--environment is refused if cluster.yaml has no environments', () => {
  const text = FILE.slice(0, FILE.indexOf('environments'))
  expect(mistakes(text, 'staging')).toEqual([
    'cluster.yaml:1:1: the file: has no environments, and staging was asked for; leave --environment out',
  ])
})

describe('a mistake is reported at the place where it was written', () => {
  const changed = (from: string, to: string): string[] => mistakes(FILE.replace(from, to), 'staging')

  test('in the environment: a value in a list', () => {
    expect(changed('10.9.0.1', '10.9.0.x')).toEqual([
      'cluster.yaml:11:31: nodes[0].address: 10.9.0.x is not an IP address, on which the quorum can listen',
    ])
  })

  test('in the environment: an unknown key', () => {
    expect(changed('    broker: { settings', '    broker: { setings')).toEqual([
      'cluster.yaml:12:15: broker.setings: unknown key; did you mean settings?',
    ])
  })

  test('in the environment: a section that is not a mapping', () => {
    expect(changed('broker: { settings: { log.retention.hours: 1 } }', 'broker: none')).toEqual([
      'cluster.yaml:12:13: broker: "none" is not a mapping',
    ])
  })

  test('in the shared part: a value that the environment does not override', () => {
    expect(changed('port: 2222', 'port: 70000')).toEqual([
      'cluster.yaml:6:27: ssh.port: must be <= 65535 (the port of sshd, 1 to 65535; default: the one in ~/.ssh/config, or 22)',
    ])
    expect(changed('num.partitions: 3', 'num.partition: 3')).toEqual([
      'cluster.yaml:8:30: broker.settings["num.partition"]: is unknown; did you mean num.partitions?',
    ])
  })
})

test.each([
  ['environments: []', /^cluster\.yaml:4:1: environments: is not a mapping of environments/],
  ['environments: {}', /^cluster\.yaml:4:1: environments: is not a mapping of environments/],
  ['environments: { Up: }', /^cluster\.yaml:4:17: environments\.Up: is not a valid name/],
  [
    'environments: { a: 1 }',
    /^cluster\.yaml:4:17: environments\.a: is not a mapping of the keys that differ/,
  ],
  [
    'environments: { a: { environments: {} } }',
    /^cluster\.yaml:4:22: .* an environment cannot have this key/,
  ],
  [
    'environments: { a: { name: x }, b: { name: x } }',
    /^cluster\.yaml:4:33: environments\.b: has the name x, and so does a; each needs its own/,
  ],
])('an invalid section is refused: %s', (section, message) => {
  const text = `name: shop\nnodes:\n  - { id: 1, address: 10.0.0.1 }\n${section}\n`
  expect(mistakes(text, 'a')).toEqual([expect.stringMatching(message)])
})

test('reading one environment does not affect another one', () => {
  parsed('staging')
  expect(parsed('trial').nodes).toHaveLength(3)
})

test('the schema lets an environment override every part of the file, and requires none', async () => {
  interface Part {
    readonly properties: Readonly<Record<string, object>>
    readonly required?: unknown
  }
  const text = await readFile(path.resolve('provision/cluster-file.schema.json'), 'utf8')
  const { properties } = JSON.parse(text) as {
    properties: Record<string, object> & { environments: { additionalProperties: Part } }
  }
  const { environments, ...parts } = properties
  const override = environments.additionalProperties
  expect(Object.keys(override.properties)).toEqual(Object.keys(parts))
  expect(override.required).toBeUndefined()
  for (const part of Object.values(override.properties)) expect(Object.keys(part)).toEqual(['$ref'])
})

describe('a cluster.yaml with environments', () => {
  let folder: string
  beforeEach(async () => {
    folder = await mkdtemp(path.join(os.tmpdir(), 'brokerkit-environments-'))
    await writeFile(path.join(folder, 'cluster.yaml'), FILE)
  })
  afterEach(() => rm(folder, { recursive: true, force: true }))

  test('gives the stacks all environments', async () => {
    const files = await readClusterFiles(path.join(folder, 'cluster.yaml'))
    expect(files.map(({ name, environment }) => [name, environment])).toEqual([
      ['shop-staging', 'staging'],
      ['shop', 'production'],
      ['shop-trial', 'trial'],
    ])
  })

  test('gives provisioning the environment that --environment names', async () => {
    const target = await resolveTarget({ environment: 'staging' }, folder)
    expect(target?.inventory).toMatchObject({ cluster: 'shop-staging', nodes: [{ name: 'shop-staging-1' }] })
    await expect(resolveTarget({}, folder)).rejects.toThrow('choose one with --environment')
  })
})
