import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { execa } from 'execa'
import { EXAMPLES } from '../../../docs/examples.ts'
import { parseClusterFile, readClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { clusterFileText } from '../../../provision/cluster-file/cluster-file-text.ts'
import { writeClusterFile, type Answers } from '../../../provision/cluster-file/write-cluster-file.ts'

const MAIN = path.resolve('provision/main.ts')
const NODES = '10.0.1.11,10.0.1.12,10.0.1.13'

let folder: string
let file: string
beforeEach(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), 'brokerkit-init-'))
  file = path.join(folder, 'cluster.yaml')
})
afterEach(() => rm(folder, { recursive: true, force: true }))

const addresses: Readonly<Record<string, string>> = { 'a.example.com': '10.0.2.1' }
const write = (answers: Answers) =>
  writeClusterFile(answers, {
    file,
    resolve: async (name) => {
      if (addresses[name] === undefined) throw new Error(`ENOTFOUND ${name}`)
      return addresses[name]
    },
  })

test('init writes a cluster.yaml for existing machines', async () => {
  await write({ name: 'shop', nodes: NODES, sshUser: 'admin', sshKey: '~/keys/id' })
  const { name, nodes, ssh } = await readClusterFile(file)
  expect(name).toBe('shop')
  expect(nodes).toEqual([
    { id: 1, address: '10.0.1.11' },
    { id: 2, address: '10.0.1.12' },
    { id: 3, address: '10.0.1.13' },
  ])
  expect(ssh).toMatchObject({ user: 'admin', identityFile: path.join(os.homedir(), 'keys/id') })
})

test('init resolves the names of machines, and keeps the names for clients', async () => {
  await write({ nodes: 'a.example.com' })
  expect((await readClusterFile(file)).nodes).toEqual([
    { id: 1, address: '10.0.2.1', hostName: 'a.example.com' },
  ])
})

test('init for AWS admits SSH only from inside the VPC, and says where to change it', async () => {
  await write({ aws: 'us-east-1' })
  const { name, aws } = await readClusterFile(file)
  expect(name).toBe('demo')
  expect(aws).toMatchObject({ region: 'us-east-1', sshFrom: [aws?.vpcCidr] })
  expect(await readFile(file, 'utf8')).toContain('CHANGE THIS to your own range')
})

test('init for AWS with Session Manager closes port 22', async () => {
  await write({ aws: 'us-east-1', sessionManager: true })
  expect((await readClusterFile(file)).aws).toMatchObject({ sshFrom: [], sessionManager: true })
  expect(await readFile(file, 'utf8')).not.toContain('CHANGE THIS')
})

test('the defaults that init writes are the real defaults', () => {
  for (const machines of [
    { kind: 'existing', nodes: [{ address: '10.0.0.1' }] },
    { kind: 'aws', region: 'eu-central-1', sshFrom: '203.0.113.0/24' },
  ] as const) {
    const text = clusterFileText({ name: 'demo', schema: './s.json', machines })
    const short =
      machines.kind === 'aws'
        ? 'nodes: [{ id: 1 }, { id: 2 }, { id: 3 }]\naws: { region: eu-central-1, sshFrom: [203.0.113.0/24], clientsFrom: [10.20.0.0/16] }'
        : 'nodes: [{ id: 1, address: 10.0.0.1 }]'
    expect(parseClusterFile(text, '/x/cluster.yaml')).toEqual(
      parseClusterFile(
        `name: demo\nrelease:\nssh: { identityFile: ~/.ssh/id_ed25519 }\n${short}\n`,
        '/x/cluster.yaml',
      ),
    )
  }
})

test('the sections that init writes as comments are valid', () => {
  const commented = (text: string, from: string): string =>
    text
      .split('\n')
      .filter((line) => line.startsWith(from))
      .map((line) => line.replace('# ', ''))
      .join('\n')
  const environments = commented(EXAMPLES['vms.yaml']!, '# environments').concat(
    '\n',
    commented(EXAMPLES['vms.yaml']!, '#   staging'),
    '\n',
    commented(EXAMPLES['vms.yaml']!, '#   production'),
  )
  const file = parseClusterFile(`${EXAMPLES['vms.yaml']!}${environments}\n`, '/x/cluster.yaml', 'staging')
  expect(file).toMatchObject({ name: 'demo-staging', broker: { memoryMiB: 2048 } })
  const state = commented(EXAMPLES['aws.yaml']!, '  # state').replace(/^/, '  ').trimStart()
  const aws = EXAMPLES['aws.yaml']!.replace(/^ {2}tags: .*$/m, `  tags: {}\n  ${state}`)
  expect(parseClusterFile(aws, '/x/cluster.yaml').aws?.state?.bucket).toBe('our-terraform-states')
})

test.each(Object.keys(EXAMPLES))(
  'examples/%s is what init writes, put there by `npm run docs`',
  async (name) => {
    expect(await readFile(`examples/${name}`, 'utf8')).toBe(EXAMPLES[name])
  },
)

describe('the schema for editors', () => {
  const schemaOf = async (of: string): Promise<string> => {
    const [, schema] = /^# yaml-language-server: \$schema=(\S+)\n/.exec(await readFile(of, 'utf8'))!
    return path.resolve(path.dirname(of), schema!)
  }

  test.each(Object.keys(EXAMPLES))(
    'of examples/%s is the schema that the kit validates with',
    async (name) => {
      expect(await schemaOf(path.resolve('examples', name))).toBe(
        path.resolve('provision/cluster-file.schema.json'),
      )
    },
  )

  test('of a file outside the checkout is copied to its folder', async () => {
    await write({ nodes: NODES })
    expect(await schemaOf(file)).toBe(path.join(folder, 'cluster-file.schema.json'))
    expect(await readFile(await schemaOf(file), 'utf8')).toBe(
      await readFile('provision/cluster-file.schema.json', 'utf8'),
    )
  })
})

test('init does not overwrite an existing file', async () => {
  await writeFile(file, 'mine')
  await expect(write({ nodes: NODES })).rejects.toThrow(/exists, and init overwrites nothing/)
  expect(await readFile(file, 'utf8')).toBe('mine')
})

test.each<[string, Answers, RegExp]>([
  [
    'two nodes',
    { nodes: '10.0.0.1,10.0.0.2' },
    /nothing was written:\n {2}nodes: there are 2; .* needs 3 or 5/,
  ],
  [
    'a space behind a comma, where the shell ends the list',
    { nodes: '10.0.0.1,' },
    /leave out the spaces, or put/,
  ],
  ['an address twice', { nodes: '10.0.0.1,10.0.0.1,10.0.0.2' }, /10\.0\.0\.1 is used twice/],
  ['a name that nobody knows', { nodes: 'nix.invalid' }, /nix\.invalid is not an IP address.*ENOTFOUND/],
  ['nothing between commas', { nodes: '10.0.0.1,,10.0.0.2' }, /an address is missing next to a comma/],
  ['a bad name', { name: 'My: shop', nodes: NODES }, /name: "My: shop" is not valid/],
  ['a bad region', { aws: 'frankfurt' }, /aws\.region: "frankfurt" is not valid/],
  [
    'the whole internet',
    { aws: 'eu-central-1', sshFrom: '0.0.0.0/0' },
    /0\.0\.0\.0\/0 is the whole internet/,
  ],
  ['both kinds of machines', { nodes: NODES, aws: 'eu-central-1' }, /choose one/],
  ['Session Manager for own machines', { nodes: NODES, sessionManager: true }, /is for machines on AWS/],
  ['no machines', {}, /choose the machines: --nodes, or --aws/],
  ['a range for machines that exist', { nodes: NODES, sshFrom: '10.0.0.0/8' }, /leave it out with --nodes/],
])('init refuses %s, and writes nothing', async (_, answers, message) => {
  await expect(write(answers)).rejects.toThrow(message)
  expect(existsSync(file)).toBe(false)
})

test('init asks nothing without a terminal, and needs no existing cluster.yaml', async () => {
  const run = (...words: string[]) =>
    execa(process.execPath, [MAIN, 'init', ...words], { cwd: folder, stdin: 'ignore', reject: false })
  const nobody = await run()
  expect([nobody.exitCode, nobody.stderr]).toEqual([64, expect.stringContaining('--nodes 10.0.1.11')])
  const written = await run('--name', 'shop', '--nodes', NODES, '--json')
  expect(written.exitCode).toBe(0)
  expect(JSON.parse(written.stdout)).toEqual({
    ok: true,
    file: 'cluster.yaml',
    name: 'shop',
    next: ['npm run provision -- plan', 'npm run provision'],
  })
  expect((await readClusterFile(file)).name).toBe('shop')
  // Another cluster.yaml in the folder does not matter, even an invalid one.
  await writeFile(file, 'nonsense')
  expect((await run('--nodes', NODES, '--cluster', 'other.yaml')).exitCode).toBe(0)
}, 180_000)
