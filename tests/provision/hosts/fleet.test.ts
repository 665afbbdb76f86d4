/** Runs that cannot reach all of their hosts, or that reach the wrong hosts. */
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'

import { execa } from 'execa'
import type { ServerChannel } from 'ssh2'

import { parseClusterFile } from '../../../provision/cluster-file/cluster-file.ts'
import { connectForStreams, type HostsTarget } from '../../../provision/hosts/fleet.ts'
import type { InventoryNode } from '../../../provision/cluster-file/inventory.ts'
import { silentProgress } from '../../../provision/operator/progress.ts'
import { provisionHosts } from '../../../provision/apply/apply-hosts.ts'
import { withHosts, type Away } from '../../../provision/apply/with-hosts.ts'
import { gatherFacts } from '../../../provision/watch/gather.ts'
import { SshServer, newKey } from '../../support/ssh-server.ts'
import { tempFolder } from '../../support/temp-folder.ts'

const file = tempFolder()
const commands: string[] = []
let server: SshServer
/** The content of each file that a command reads. */
let found = ''

beforeEach(async () => {
  found = ''
  commands.length = 0
  server = await SshServer.start({
    onCommand(command, channel) {
      commands.push(command)
      void answer(channel)
    },
  })
})

afterEach(() => server.stop())

/**
 * Does not use an iterator, because an iterator destroys the channel at its end. The channel is still needed for the
 * answer.
 */
async function inputOf(channel: ServerChannel): Promise<string> {
  const pieces: Buffer[] = []
  channel.on('data', (piece: Buffer) => pieces.push(piece))
  await once(channel, 'end')
  return Buffer.concat(pieces).toString()
}

/** Several commands arrive as one script. The script says which mark to print after the output of each command. */
async function answer(channel: ServerChannel): Promise<void> {
  const marks = [...(await inputOf(channel)).matchAll(/echo "(\S+) \$code"/g)].map(([, mark]) => mark)
  for (const mark of marks) {
    channel.write(`${found}\n${mark} ${found === '' ? 1 : 0}\n`)
    channel.stderr.write(`\n${mark}\n`)
  }
  channel.exit(0)
  channel.end()
}

/** Returns two machines, and a third whose name cannot be resolved. */
function target(): HostsTarget {
  const identityFile = file('key')
  writeFileSync(identityFile, newKey().privateKey)
  const nodes = [1, 2, 3].map((id): InventoryNode => {
    const name = `demo-${id}`
    const ssh = {
      sshHost: id === 3 ? 'demo-3.invalid' : '127.0.0.1',
      sshPort: server.port,
      sshUser: 'ubuntu',
    }
    return { id, name, ...ssh, address: `10.0.1.1${id}`, hostKeys: [server.hostKey] }
  })
  const described = JSON.stringify({
    name: 'demo',
    nodes: nodes.map(({ id, address }) => ({ id, address })),
    ssh: { identityFile },
  })
  const clusterFile = parseClusterFile(described, file('cluster.yaml'))
  return { inventory: { cluster: 'demo', nodes }, clusterFile }
}

const options = { progress: silentProgress }
const reached = async (nodes: readonly { inventory: InventoryNode }[], away: Away): Promise<unknown> => ({
  nodes: nodes.map(({ inventory }) => inventory.id),
  away: [...away.keys()],
})

test('apply refuses a host name that cannot be resolved, and suggests --without', async () => {
  const run = provisionHosts(target(), { ...options, without: [] })
  await expect(run).rejects.toThrow(
    /^node 3 \(demo-3\): \S+: the name demo-3\.invalid cannot be resolved[^]*Nothing was changed[^]*-- start\. [^]*--without 3$/,
  )
  expect(commands).toEqual([])
})

test('a verb that needs an unreachable host refuses, unless --without names the host', async () => {
  expect(await withHosts(target(), options, reached, (id) => id === 3)).toEqual({ nodes: [1, 2], away: [3] })
  expect(await withHosts(target(), { ...options, without: [3] }, reached)).toEqual({
    nodes: [1, 2],
    away: [],
  })
  await expect(withHosts(target(), options, reached, (id) => id !== 3)).rejects.toThrow('this needs node 3')
})

test('hosts of another cluster are refused before any work begins', async () => {
  found = '{ "initial-cluster-token": "production", "name": "node-1" }'
  const work = (): Promise<never> => Promise.reject(new Error('it was done'))
  await expect(withHosts(target(), { ...options, without: [3] }, work)).rejects.toThrow(
    /node 1 \(demo-1\) belongs to the cluster production, but \S+ describes demo/,
  )
})

test('an unexpected host key is refused, with the line of cluster.yaml to change', async () => {
  const { clusterFile, inventory } = target()
  const [stale, path] = [newKey().hostKey, file('cluster.yaml')]
  writeFileSync(path, `name: demo\nnodes:\n  - id: 1\n    hostKeys: ["${stale}"]\n`)
  const node = { ...inventory.nodes[0]!, hostKeys: [stale] }
  await expect(connectForStreams(node, { ...clusterFile!, path })).rejects.toThrow(
    `${path}:4:\n  sed -i.old `,
  )
})

test('a host key that known_hosts revokes is refused, even if cluster.yaml has it', async () => {
  const { clusterFile, inventory } = target()
  const node = inventory.nodes[0]!
  const knownHosts = file('known_hosts')
  writeFileSync(knownHosts, `@revoked * ${node.hostKeys[0]}\n`)
  const ssh = { ...clusterFile!.ssh, knownHosts }
  await expect(connectForStreams(node, { ...clusterFile!, ssh })).rejects.toThrow(
    'which known_hosts marks as revoked',
  )
})

test('ubuntu is tried after the host refuses the user of ~/.ssh/config', async () => {
  const { clusterFile, inventory } = target()
  const picky = await SshServer.start({ user: 'ubuntu', onCommand: () => {} })
  const node = { ...inventory.nodes[0]!, sshUser: 'ann', sshPort: picky.port, hostKeys: [picky.hostKey] }
  const host = await connectForStreams(node, clusterFile!)
  host.close()
  const named = { ...clusterFile!, ssh: { ...clusterFile!.ssh, user: 'ann' } }
  await expect(connectForStreams(node, named)).rejects.toThrow('ann')
  picky.stop()
})

test('a node on AWS whose host is the id of its instance is reached through Session Manager', async () => {
  const { clusterFile, inventory } = target()
  const bin = file('bin')
  mkdirSync(bin)
  const pipe = `process.stdin.pipe(net.connect(${server.port}, '127.0.0.1')).pipe(process.stdout)`
  const script = `#!/bin/sh\n[ "$4 $6" = 'eu-west-1 i-01234567' ] && exec ${process.execPath} -e "${pipe}"`
  writeFileSync(`${bin}/aws`, script, { mode: 0o755 })
  const text = 'name: demo\nnodes: [{ id: 1 }]\naws: { region: eu-west-1, sshFrom: [10.0.0.0/8] }'
  const onAws = { ...parseClusterFile(text, file('cluster.yaml')), ssh: clusterFile!.ssh }
  const node = { ...inventory.nodes[0]!, sshHost: 'i-01234567', sshPort: 22 }
  // Jest's process.env does not reach child processes, so another process connects.
  const program = `const { connectForStreams } = await import('./provision/hosts/fleet.ts')
const host = await connectForStreams(...${JSON.stringify([node, onAws])})
console.log(host.name)
host.close()`
  const env = { PATH: `${bin}:${process.env['PATH']}` }
  const { stdout } = await execa(process.execPath, ['--input-type=module', '-e', program], { env })
  expect(stdout).toBe('node 1 (demo-1)')
}, 60_000)

test("the ssh of doctor's advice logs in with the key of cluster.yaml", async () => {
  const { inventory, clusterFile } = target()
  const { nodes } = await gatherFacts({
    inventory: { ...inventory, nodes: inventory.nodes.slice(0, 1) },
    clusterFile: clusterFile!,
  })
  commands.length = 0
  const options =
    '-F none -o IdentityAgent=none -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null'
  const line = `ssh() { command ssh ${options} "$@"; }; ${nodes[0]!.ssh} -- true`
  await execa('sh', ['-c', `chmod 600 "$0"; ${line}`, clusterFile!.ssh.identityFile!], { input: '' })
  expect(commands).toEqual(['true'])
})
