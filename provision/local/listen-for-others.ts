/**
 * Finds the address at which containers and other machines reach the brokers of this machine. The brokers have one more
 * listener there, beside the one on 127.0.0.1. The option --listen asks for it, and the cluster's marker file stores it.
 */
import { execFile } from 'node:child_process'
import { isIP } from 'node:net'
import os from 'node:os'
import process from 'node:process'
import { promisify } from 'node:util'

import { partsOf } from '../operator/host-and-port.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { brokerNames } from './local-cluster.ts'
import type { LocalBroker, LocalCluster, OthersPlace } from './local-cluster.ts'
import { listenError, portOwner } from './port-owner.ts'

/** The name by which Docker's containers reach the machine that they run on. On Linux, containers need it in `extra_hosts`. */
export const DOCKER_HOST = 'host.docker.internal'

/** The network interface with the address of host.docker.internal. */
const DOCKER_INTERFACE = 'docker0'
const NOBODY_ELSE = ['localhost', '127.0.0.1']
const EVERY_ADDRESS = ['0.0.0.0', '::']
/** The distance between a broker's two ports: 9092 and 29092, as in most compose files with Kafka. */
const PORTS_APART = 20_000
const MAX_PORT = 65_535

/** Returns the address and port that `--listen` means. Undefined if only this machine may connect. Throws ProvisionError. */
export async function placeForOthers(
  wanted: string,
  brokers: readonly LocalBroker[],
): Promise<OthersPlace | undefined> {
  const { host, port = portFor(brokers) } = partsOf(wanted)
  if (NOBODY_ELSE.includes(host)) return undefined
  if (port === 0 || port + brokers.length - 1 > MAX_PORT) {
    const last = MAX_PORT - brokers.length + 1
    throw new ProvisionError(`--listen ${wanted}: the first broker's port must be a number from 1 to ${last}`)
  }
  if (host === 'docker') return { address: await dockerAddress(), advertised: DOCKER_HOST, port }
  if (isIP(host) === 0 || EVERY_ADDRESS.includes(host)) {
    throw new ProvisionError(
      `--listen ${wanted}: pass docker, or one address of this machine that others connect to${ownAddresses()}`,
    )
  }
  return { address: host, advertised: host, port }
}

function portFor(brokers: readonly LocalBroker[]): number {
  const { port } = brokers[0]!
  return port + PORTS_APART + brokers.length - 1 > MAX_PORT ? port - PORTS_APART : port + PORTS_APART
}

/** Docker Desktop runs containers in a virtual machine, and forwards their connections to 127.0.0.1 of this machine. */
async function dockerAddress(): Promise<string> {
  if (process.platform !== 'linux') return '127.0.0.1'
  const args = ['-4', '-json', 'address', 'show', 'dev', DOCKER_INTERFACE]
  // Node's own os.networkInterfaces() leaves out an interface to which no container is connected.
  const found = await promisify(execFile)('ip', args).catch(() => undefined)
  const shown = JSON.parse(found?.stdout ?? '[]') as { addr_info?: { local: string }[] }[]
  const address = shown.flatMap(({ addr_info: addresses = [] }) => addresses)[0]?.local
  if (address !== undefined) return address
  throw new ProvisionError(
    `--listen docker: this machine has no network interface ${DOCKER_INTERFACE}, which containers need to reach it. Start Docker, or ` +
      `pass an address of this machine instead${ownAddresses()}`,
  )
}

/** Throws ProvisionError if one of these brokers cannot listen for other machines. */
export async function assertCanListen(cluster: LocalCluster, brokers: readonly LocalBroker[]): Promise<void> {
  const taken: string[] = []
  for (const broker of brokers) {
    const place = cluster.othersPlace(broker)
    if (place === undefined) return
    const { address, port } = place
    const isOwn = address === '127.0.0.1' && cluster.brokers.some((one) => one.port === port)
    const code = isOwn ? 'EADDRINUSE' : await listenError(port, address)
    if (code === undefined) continue
    if (code !== 'EADDRINUSE') throw new ProvisionError(whyNot(code, place, brokers))
    const { name, advice } = portOwner(port)
    taken.push(
      `port ${port} of ${address} is taken by ${isOwn ? 'a broker of this cluster' : `${name}: ${advice}`}`,
    )
  }
  if (taken.length === 0) return
  throw new ProvisionError(
    `${taken.join('\n')}\nTo choose other ports for containers and other machines: --listen ${wordFor(cluster.others!)}:28092`,
  )
}

/** Returns the value of `--listen` for this address, without the port. */
function wordFor({ address, advertised }: OthersPlace): string {
  if (advertised === DOCKER_HOST) return 'docker'
  return isIP(address) === 6 ? `[${address}]` : address
}

function whyNot(code: string, { address, advertised }: OthersPlace, brokers: readonly LocalBroker[]): string {
  if (code !== 'EADDRNOTAVAIL') return `${brokerNames(brokers)} cannot listen on ${address}: ${code}`
  const advice =
    advertised === DOCKER_HOST ? 'Start Docker' : `Pass its current address to --listen${ownAddresses()}`
  return (
    `this machine does not have the address ${address}, where brokers should listen for others. ${advice}. To let only this ` +
    'machine connect: --listen localhost'
  )
}

/** Formats the addresses of this machine as the end of a sentence. */
function ownAddresses(): string {
  const found = Object.entries(os.networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.flatMap(({ address, family, internal }) =>
      internal || family !== 'IPv4' ? [] : [`${address} (${name})`],
    ),
  )
  return found.length === 0 ? '' : `: ${found.join(', ')}`
}
