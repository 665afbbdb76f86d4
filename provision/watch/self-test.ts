/**
 * Measures the disks of the nodes and the network between them with the programs in on-host/, and compares the results with
 * what brokers and quorum need (docs/design/provisioning.md). It takes the locks, so that no other command changes the hosts
 * meanwhile. Brokers and quorum keep running.
 */
import { randomBytes } from 'node:crypto'

import { parseProperties } from '../../common/properties/properties-file.ts'
import { logFoldersOf } from '../commands/data-disks.ts'
import { readFile } from '../commands/files.ts'
import { runProgram } from '../commands/on-host.ts'
import { programText } from '../hosts/program-text.ts'
import { whileLocked, type HostsTarget } from '../hosts/fleet.ts'
import type { Output } from '../ssh/host.ts'
import type { DiskTest } from '../on-host/disk-test.ts'
import type { NetworkTest, NetworkTestTask } from '../on-host/network-test.ts'
import { BROKER_UNIT, CONFIG_FILES, HOME, QUORUM_FOLDER, USER } from '../commands/host-layout.ts'
import type { HostsOptions } from '../apply/planned-hosts.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { Node } from '../hosts/node.ts'
import { withHosts } from '../apply/with-hosts.ts'
import { processesOf } from '../plan/plan.ts'
import { securityModeOf } from '../plan/security.ts'
import { startedSettings, unitState } from '../steps/unit-states.ts'
import { blockedExtraPorts } from './extra-ports.ts'
import {
  judge,
  type BlockedPorts,
  type DiskFigures,
  type NetworkFigures,
  type SelfTest,
} from './self-test-verdict.ts'

/** The stack's firewall opens this port between the nodes, and no listener may use it. */
export const SELF_TEST_PORT = 9093

const MIB = 2 ** 20
const DISK_BYTES = 256 * MIB
const DISK_MS = 4_000
/** A test must leave at least this much free space on any disk. */
const KEEP_FREE_BYTES = 2 * 1024 * MIB
const NETWORK_BYTES = 256 * MIB
const NETWORK_MS = 1_000
const TIMEOUT_MS = 60_000
const LISTENING = 'listening'

/** Throws ProvisionError if a host cannot be reached, or if it has no release to run the test with. */
export async function selfTest(target: HostsTarget, port: number, options: HostsOptions): Promise<SelfTest> {
  const { progress } = options
  return withHosts(target, options, (nodes) =>
    whileLocked(nodes, 'self-test', async () => {
      const disks = await progress.step('disks', async () =>
        (await Promise.all(nodes.map((node) => testDisks(node)))).flat(),
      )
      const network: NetworkFigures[] = []
      const blocked = await progress.step('network', async () => {
        // Test one pair after another, because two pairs at once might share a link.
        for (const [from, to] of pairsOf(nodes)) network.push(await testNetwork(from, to, port))
        return (await Promise.all(nodes.map((node) => testPorts(node, nodes)))).flat()
      })
      return { cluster: target.inventory.cluster, ...judge(disks, network, blocked) }
    }),
  )
}

/** Returns the ports of extra brokers that `from` cannot reach on each other node. */
async function testPorts(from: Node, nodes: readonly Node[]): Promise<BlockedPorts[]> {
  const settings = parseProperties((await from.host.attempt(readFile(CONFIG_FILES[BROKER_UNIT]))).stdout)
  const others = nodes.filter((node) => node !== from).map(({ inventory }) => inventory)
  // Only where brokers listen does a refused connection show a firewall.
  const states = await Promise.all(nodes.map((node) => unitState(node, BROKER_UNIT)))
  const mustListen = states.every(
    (state) =>
      state.active === 'active' && processesOf(startedSettings(state) ?? new Map()) >= processesOf(settings),
  )
  const blocked = await blockedExtraPorts(
    from,
    others.map(({ address }) => address),
    { mode: securityModeOf(settings), processes: processesOf(settings), mustListen },
  )
  return others.flatMap(({ id, address }) => {
    const ports = blocked.filter((one) => one.address === address).map(({ port }) => port)
    return ports.length === 0 ? [] : [{ from: from.inventory.id, to: id, ports }]
  })
}

function pairsOf(nodes: readonly Node[]): [Node, Node][] {
  return nodes.flatMap((from, index) => nodes.slice(index + 1).map((to): [Node, Node] => [from, to]))
}

/** Tests one folder after the other, because they may be on the same disk. */
async function testDisks(node: Node): Promise<DiskFigures[]> {
  const quorum = await runDiskTest(node, QUORUM_FOLDER, 0)
  const folders = logFoldersOf(node.inventory)
  const figures: DiskFigures[] = []
  for (const folder of folders) {
    const logs = await runDiskTest(node, folder, DISK_BYTES)
    figures.push({ node: node.inventory.id, ...(folders.length > 1 && { folder }), quorum, logs })
  }
  return figures
}

async function runDiskTest({ host }: Node, folder: string, bytes: number): Promise<DiskTest> {
  const values = [folder, bytes, DISK_MS, KEEP_FREE_BYTES].map(String)
  const stdin = programText('disk-test')
  const { stdout } = await host.run(runProgram(HOME, USER, ...values), { stdin, timeoutMs: TIMEOUT_MS })
  return JSON.parse(stdout) as DiskTest
}

/** If two nodes cannot connect, that is a finding, and the other pairs are still measured. */
async function testNetwork(from: Node, to: Node, port: number): Promise<NetworkFigures> {
  const pair = { from: from.inventory.id, to: to.inventory.id }
  const task = { address: to.inventory.address, port, token: randomBytes(32).toString('hex') }
  const { ended } = await listen(to, task)
  try {
    const { stdout } = await runNetworkTest(from, { ...task, role: 'connect' })
    return { ...pair, test: JSON.parse(stdout) as NetworkTest, failed: undefined }
  } catch (error) {
    const reason = error instanceof Error ? error.message.split('\n').at(-1)!.trim() : String(error)
    return { ...pair, test: undefined, failed: reason }
  } finally {
    // The listener ends soon by itself: after its one connection, or when its time is over.
    await ended.catch(() => {})
  }
}

type Task = Pick<NetworkTestTask, 'address' | 'port' | 'token'>

/** Resolves once the node listens. Rejects if it cannot. */
function listen(node: Node, task: Task): Promise<{ readonly ended: Promise<unknown> }> {
  return new Promise((resolve, reject) => {
    const ended = runNetworkTest(node, { ...task, role: 'listen' }, (text) => {
      if (text.includes(LISTENING)) resolve({ ended })
    })
    ended.then(
      () => reject(new ProvisionError(`${node.host.name}: the network test ended before it listened`)),
      (error: unknown) => reject(listenError(node, task, error)),
    )
  })
}

function listenError({ host }: Node, { address, port }: Task, error: unknown): unknown {
  if (!(error instanceof Error) || !error.message.includes('EADDRINUSE')) return error
  return new ProvisionError(`${host.name}: ${address}:${port} is in use: pass a free port with --port`)
}

async function runNetworkTest(
  { host }: Node,
  task: Task & Pick<NetworkTestTask, 'role'>,
  onOutput?: (text: string) => void,
): Promise<Output> {
  const whole: NetworkTestTask = { ...task, maxMs: NETWORK_MS, maxBytes: NETWORK_BYTES }
  const stdin = `globalThis.networkTest = ${JSON.stringify(whole)}\n${programText('network-test').toString()}`
  return host.run(runProgram(HOME, USER), {
    stdin,
    timeoutMs: TIMEOUT_MS,
    ...(onOutput === undefined ? {} : { onOutput }),
  })
}
