/**
 * A private network for the run: three nodes, each a network namespace on a bridge, like machines on a switch. The
 * network lies in namespaces that hold only this process and its children (`enterOwnNamespaces`). So it cannot affect
 * the machine. Its interfaces, mounts and processes disappear with the last of these processes.
 */
import { spawn } from 'node:child_process'
import process from 'node:process'
import { execa } from 'execa'
import type { Place } from '../support/place.ts'
import type { Network } from './packet-loss.ts'

const INSIDE = 'BROKERKIT_CHAOS_INSIDE'
const SUBNET = '10.99.0'
const UNSHARE = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']

/** The address of the clients. */
const CLIENTS = `${SUBNET}.1`

/** Runs programs on the node, as on a separate machine. */
export function placeOfNode(id: number): Place {
  return {
    host: addressOfNode(id),
    command: (program, args) => ['ip', ['netns', 'exec', `node-${id}`, program, ...args]],
  }
}

function addressOfNode(id: number): string {
  return `${SUBNET}.${10 + id}`
}

/** Why this machine does not allow namespaces. Undefined if it does. */
export async function namespacesUnusable(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'network namespaces are Linux'
  if (process.getuid?.() !== 0) return 'network namespaces need root'
  const tried = await execa(
    'unshare',
    [...UNSHARE, 'sh', '-c', 'mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns && ip netns add probe'],
    { reject: false },
  )
  return tried.failed ? `network namespaces cannot be made: ${tried.stderr || tried.shortMessage}` : undefined
}

export function isInsideNamespaces(): boolean {
  return process.env[INSIDE] === 'yes'
}

/** Runs this program again, in its own namespaces. Resolves to the exit code. A signal ends that program and all its children. */
export function enterOwnNamespaces(): Promise<number> {
  const command = [...UNSHARE, process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const child = spawn('unshare', command, { stdio: 'inherit', env: { ...process.env, [INSIDE]: 'yes' } })
  const end = (): void => void child.kill('SIGKILL')
  for (const signal of ['SIGINT', 'SIGTERM', 'exit']) process.once(signal, end)
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('exit', (code) => resolve(code ?? 1))
  })
}

/** Makes the bridge and the nodes 1 to `count`. Call this only inside the run's own namespaces. */
export async function makeNodes(count: number): Promise<void> {
  await execa('mkdir', ['-p', '/run/netns'])
  await execa('mount', ['-t', 'tmpfs', 'tmpfs', '/run/netns'])
  await ip('link set lo up')
  await ip('link add hub type bridge')
  await ip(`address add ${CLIENTS}/24 dev hub`)
  await ip('link set hub up')
  for (let id = 1; id <= count; id += 1) {
    await ip(`netns add node-${id}`)
    await ip(`link add port-${id} type veth peer name eth0 netns node-${id}`)
    await ip(`link set port-${id} master hub up`)
    await ip(`-n node-${id} link set lo up`)
    await ip(`-n node-${id} address add ${addressOfNode(id)}/24 dev eth0`)
    await ip(`-n node-${id} link set eth0 up`)
  }
}

/** Pulls the network cable of the node, or plugs it in again. */
export async function setCable(id: number, state: 'up' | 'down'): Promise<void> {
  await ip(`link set port-${id} ${state}`)
}

/** The network of the nodes, for cuts. */
export const network: Network = {
  addressOf: (side) => (side === 'clients' ? CLIENTS : addressOfNode(side)),
  deviceOf: (side) => (side === 'clients' ? 'hub' : 'eth0'),
  ip: (side, words) => ip(side === 'clients' ? words : `-n node-${side} ${words}`),
}

async function ip(words: string): Promise<void> {
  await execa('ip', words.split(' '))
}
