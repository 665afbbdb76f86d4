/** Settings of ~/.ssh/config, evaluated by the OpenSSH of this machine, and connections through other hosts. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { command } from '../../../provision/commands/shell.ts'
import { connect, type Host } from '../../../provision/ssh/host.ts'
import { newKeyPair } from '../../../provision/ssh/private-key.ts'
import { sshConfigOf } from '../../../provision/ssh/ssh-config.ts'
import { SshServer } from '../../support/ssh-server.ts'

let folder: string
let servers: SshServer[]

beforeEach(() => {
  folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-config-'))
  servers = []
})

afterEach(() => {
  for (const server of servers) server.stop()
  rmSync(folder, { recursive: true, force: true })
})

/** Returns the command of OpenSSH with this text as its configuration. */
function withConfig(text: string): string[] {
  return ['ssh', '-F', file('config', text)]
}

function file(name: string, text: string): string {
  const place = path.join(folder, name)
  writeFileSync(place, text, { mode: 0o600 })
  return place
}

test('host names, ports, users and keys come from the SSH configuration', () => {
  const ssh = withConfig(`
Host broker-*
  HostName %h.example.com
  User admin
  Port 2222
  IdentityFile ~/.ssh/%r
  IdentityAgent /run/agent
  HostKeyAlias the-broker
`)
  expect(sshConfigOf('broker-1', {}, ssh)).toMatchObject({
    hostName: 'broker-1.example.com',
    user: 'admin',
    port: 2222,
    identityFiles: [path.join(os.homedir(), '.ssh/admin')],
    agentSocket: '/run/agent',
    knownAs: { host: 'the-broker', port: 22 },
    proxy: undefined,
  })
  expect(sshConfigOf('10.0.1.11', {}, ssh)).toMatchObject({
    hostName: '10.0.1.11',
    user: undefined,
    port: 22,
    knownAs: { host: '10.0.1.11', port: 22 },
  })
})

test('cluster.yaml overrides the SSH configuration', () => {
  const ssh = withConfig('Host *\n  User admin\n  Port 2222\n')
  expect(sshConfigOf('broker-1', { user: 'ubuntu', port: 22 }, ssh)).toMatchObject({
    user: 'ubuntu',
    port: 22,
  })
})

test('an invalid SSH configuration is reported, and a machine without OpenSSH has none', () => {
  expect(() => sshConfigOf('h', {}, withConfig('Hots *\n'))).toThrow(
    /ssh cannot use its configuration.*Bad configuration option: hots/s,
  )
  expect(sshConfigOf('h', { port: 2222 }, ['/no/such/ssh'])).toMatchObject({ hostName: 'h', port: 2222 })
})

describe('a host behind a bastion', () => {
  const key = newKeyPair()

  /**
   * Connects to a node through a bastion that accepts `authorizedKey`. `way` returns the line that the configuration
   * has for the node.
   */
  async function reach(
    way: (bastion: SshServer, keyFile: string) => string,
    authorizedKey = key.publicKey,
  ): Promise<Host> {
    const node = await SshServer.start({
      onCommand: (text, channel) => {
        channel.write(text)
        channel.exit(0)
        channel.end()
      },
    })
    const bastion = await SshServer.start({ onCommand: () => {}, forwards: true, authorizedKey })
    servers.push(node, bastion)
    const identityFile = file('key', key.privateKey)
    const knownHosts = file('known_hosts', `[127.0.0.1]:${bastion.port} ${bastion.hostKey}\n`)
    const ssh = withConfig(`
Host node
  HostName 127.0.0.1
  Port ${node.port}
  ${way(bastion, identityFile)}
Host bastion
  HostName 127.0.0.1
  Port ${bastion.port}
Host *
  IdentityFile ${identityFile}
  IdentityAgent none
  UserKnownHostsFile ${knownHosts}
`)
    const { hostName, port, proxy, identityFiles } = sshConfigOf('node', {}, ssh)
    expect(proxy).toBeDefined()
    const address = { name: 'node 1', host: hostName, port, user: 'ubuntu', proxy }
    return connect(address, { otherFiles: identityFiles }, { accepted: [node.hostKey], revoked: [] })
  }

  test.each<[string, (bastion: SshServer) => string]>([
    ['ProxyJump', () => 'ProxyJump bastion'],
    ['ProxyJump over two hosts', () => `ProxyJump bastion,ann@bastion`],
    ['ProxyCommand', () => `ProxyCommand ssh -F ${path.join(folder, 'config')} -W %h:%p bastion`],
  ])('is reached by %s', async (_, way) => {
    const host = await reach(way)
    expect((await host.run(command('echo', 'hello'))).stdout).toBe('echo hello')
    host.close()
  })

  test('is not reached if the bastion refuses the key, and the error quotes OpenSSH', async () => {
    await expect(reach(() => 'ProxyJump bastion', newKeyPair().publicKey)).rejects.toThrow(
      /^node 1: .*The SSH proxy said: .*Permission denied/s,
    )
  })
})

test('the error quotes a proxy whose last words arrive after its exit', async () => {
  const proxy = ['sh', '-c', '(sleep 0.3; echo no way >&2) & exit 1']
  const address = { name: 'node 1', host: 'node', port: 22, user: 'ubuntu', proxy }
  const identityFile = file('key', newKeyPair().privateKey)
  await expect(connect(address, { identityFile }, { accepted: [], revoked: [] })).rejects.toThrow(
    'The SSH proxy said: no way',
  )
})
