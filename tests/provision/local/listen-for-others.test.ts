/** Containers and other machines as clients of the cluster on this machine: the real command with real brokers. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import path from 'node:path'
import process from 'node:process'

import { jest } from '@jest/globals'
import { execa } from 'execa'

import { namespaces } from '../../setup/namespaces.ts'
import { kcat } from '../../setup/kcat.ts'
import { freePorts } from '../../support/free-ports.ts'
import { both, describeWith } from '../../support/requires.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { TestClient } from '../../support/test-client.ts'
import { toldAddresses } from '../../support/told-addresses.ts'

jest.setTimeout(600_000)

const MAIN = path.resolve(import.meta.dirname, '../../../provision/main.ts')
/** A second address that every Linux machine has. */
const ADDRESS = '127.0.0.2'
const newPath = tempFolder()

interface Ended {
  readonly exitCode?: number | undefined
  readonly stdout: string
  readonly stderr: string
}

const provision = (...args: string[]): Promise<Ended> =>
  execa(process.execPath, [MAIN, '--local', ...args], { reject: false, stdin: 'ignore' })

describe('a cluster that also listens on another address', () => {
  const folder = newPath('cluster')
  let port: number
  const here = (): string[] => [0, 1, 2].map((index) => `127.0.0.1:${port + index}`)
  const there = (): string[] => [0, 1, 2].map((index) => `${ADDRESS}:${port + 20_000 + index}`)

  beforeAll(async () => {
    port = await freePorts(3)
  })
  afterAll(() => provision('--folder', folder, 'destroy', '--yes'))

  test('gives clients the addresses of the listener that they connect to', async () => {
    const made = await provision('--folder', folder, '--port', String(port), '--listen', ADDRESS)
    expect(made.stderr).toBe('')
    expect(made.stdout).toContain(`connect to\n\n  ${there().join(',')}\n`)
    expect(await toldAddresses(here()[0]!, 3)).toEqual(new Set(here()))
    expect(await toldAddresses(there()[0]!, 3)).toEqual(new Set(there()))
  })

  test('keeps the other address in a second run, which changes nothing', async () => {
    const again = JSON.parse((await provision('--folder', folder, '--json')).stdout)
    expect(again).toMatchObject({ changed: 0, bootstrap: here(), bootstrapForOthers: there() })
    expect((await provision('--folder', folder, 'status')).stdout).toContain(there().join(','))
  })

  test('closes the other address with --listen localhost, as plan announces', async () => {
    expect((await provision('--folder', folder, 'plan')).exitCode).toBe(0)
    const planned = await provision('--folder', folder, '--listen', 'localhost', 'plan')
    expect(planned.exitCode).toBe(2)
    expect(planned.stdout).toContain('restart brokers 1, 2, 3, to listen for this machine alone')
    const alone = JSON.parse((await provision('--folder', folder, '--listen', 'localhost', '--json')).stdout)
    expect(alone).toMatchObject({
      changes: ['restarted brokers 1, 2, 3, to listen for this machine alone'],
      bootstrapForOthers: [],
    })
    await expect(TestClient.connect(there()[0]!)).rejects.toThrow('ECONNREFUSED')
    expect(await toldAddresses(here()[0]!, 3)).toEqual(new Set(here()))
  })
})

describe('--listen changes nothing and refuses', () => {
  const refusal = async (...args: string[]): Promise<string> => {
    const folder = newPath('refused')
    const refused = await provision('--folder', folder, '--port', String(await freePorts(3)), ...args)
    expect(refused.exitCode).toBe(1)
    expect(existsSync(folder)).toBe(false)
    return refused.stderr
  }

  test('an address of another machine', async () => {
    expect(await refusal('--listen', '198.51.100.1')).toContain(
      'this machine does not have the address 198.51.100.1',
    )
  })

  test.each(['0.0.0.0', 'example.com', ''])('%p, to which others could not connect', async (address) => {
    expect(await refusal('--listen', address)).toContain('one address of this machine')
  })

  test('an address whose port is taken', async () => {
    const port = await freePorts(3)
    const server = createServer().listen(port + 1, ADDRESS)
    await once(server, 'listening')
    try {
      expect(await refusal('--listen', `${ADDRESS}:${port}`)).toMatch(
        new RegExp(
          `port ${port + 1} of ${ADDRESS} is taken by process ${process.pid} .*--listen ${ADDRESS}:28092`,
          's',
        ),
      )
    } finally {
      server.close()
    }
  })
})

/** A machine with Docker's bridge and one container. Each has its own network namespace. */
const NETWORK = `set -e
mkdir -p /run/netns
mount -t tmpfs tmpfs /run/netns
mount --bind "$0" /etc/hosts
ip link set lo up
ip link add docker0 type bridge
ip address add 172.17.0.1/16 dev docker0
ip link set docker0 up
ip netns add container
ip link add port type veth peer name eth0 netns container
ip link set port master docker0 up
ip -n container address add 172.17.0.2/16 dev eth0
ip -n container link set eth0 up
echo ready
exec sleep infinity`

await describeWith(both(namespaces, kcat), 'a container of Docker', () => {
  const folder = newPath('docker')
  let machine: ChildProcess
  const onMachine = (...command: string[]): Promise<Ended> =>
    execa('nsenter', ['--target', String(machine.pid), '--net', '--mount', ...command], { reject: false })
  const provisionThere = (...args: string[]): Promise<Ended> =>
    onMachine(process.execPath, MAIN, '--local', '--folder', folder, ...args)
  const inContainer = (...command: string[]): Promise<Ended> =>
    onMachine('ip', 'netns', 'exec', 'container', ...command)

  beforeAll(async () => {
    const hosts = newPath('hosts')
    writeFileSync(hosts, '127.0.0.1 localhost\n172.17.0.1 host.docker.internal\n')
    const stdio = ['ignore', 'pipe', 'inherit'] as const
    machine = spawn('unshare', ['--net', '--mount', 'sh', '-c', NETWORK, hosts], { stdio: [...stdio] })
    await once(machine.stdout!, 'data')
  })
  afterAll(async () => {
    await provisionThere('destroy', '--yes')
    machine.kill('SIGKILL')
  })

  test('writes and reads through all brokers after --listen docker', async () => {
    expect((await provisionThere()).exitCode).toBe(0)
    expect((await inContainer('kcat', '-L', '-m', '2', '-b', '172.17.0.1:9092')).exitCode).not.toBe(0)
    const opened = await provisionThere('--listen', 'docker')
    expect(opened.stderr).toBe('')
    const bootstrap = /^ {2}(host\.docker\.internal:29092,\S+)$/m.exec(opened.stdout)![1]!
    for (const partition of ['0', '1', '2']) {
      const topic = ['-b', bootstrap, '-t', 'orders', '-p', partition]
      const written = await inContainer('sh', '-c', 'echo "record $0" | kcat -P "$@"', partition, ...topic)
      expect(written).toMatchObject({ exitCode: 0 })
      expect((await inContainer('kcat', '-C', '-e', '-q', ...topic)).stdout).toBe(`record ${partition}`)
    }
  })

  test('gets the address instead of the name if --listen has the address', async () => {
    expect(await provisionThere('--listen', '172.17.0.1')).toMatchObject({ stderr: '', exitCode: 0 })
    const told = await inContainer('kcat', '-L', '-b', '172.17.0.1:29092')
    expect(told.stdout.match(/172\.17\.0\.1:2909[234]/g)).toEqual(
      expect.arrayContaining(['172.17.0.1:29094']),
    )
    expect(told.stdout).not.toContain('host.docker.internal')
  })
})
