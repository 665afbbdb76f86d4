/**
 * The cluster as processes of this machine. Each node is a network namespace (`namespaces.ts`) if these are possible.
 * Otherwise all nodes share the loopback. The node's proxy stands in front of each broker and of each client port of
 * the quorum. A broker's logs lie on a small file system in memory, if one can be mounted.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { EtcdProgram } from '../setup/etcd.ts'
import { EtcdCluster, EtcdMember } from '../support/etcd.ts'
import { freePorts } from '../support/free-ports.ts'
import { LOOPBACK, type Place } from '../support/place.ts'
import { mountDisk, type SmallDisk } from '../support/small-disk.ts'
import { startBroker, type BrokerOptions, type BrokerProcess } from '../support/start-broker.ts'
import type { ChaosCluster, ChaosNode, Direction, Mend, NodeProcess, Reach } from './cluster.ts'
import { makeNodes, network, placeOfNode, setCable } from './namespaces.ts'
import { GOOD_WEATHER, type Link, type ProxyCommand, type Weather } from './weather.ts'
import { cutOff } from './packet-loss.ts'

const NODES = [1, 2, 3]
const PROXY = path.join(import.meta.dirname, 'node-proxy.ts')
const SKEWED_CLOCK = path.join(import.meta.dirname, 'skewed-clock.ts')

export interface ProcessClusterOptions {
  readonly etcd: EtcdProgram
  /** An existing folder for data and logs. */
  readonly folder: string
  readonly seed: number
  /** Whether nodes are network namespaces. Otherwise they share the loopback. */
  readonly namespaces: boolean
  /** The size of each broker's file system. Undefined if none can be mounted. */
  readonly diskMiB: number | undefined
  readonly overrides: Readonly<Record<string, string>>
}

/** Where the processes of a node run and listen, and the addresses that others use. */
interface Address {
  readonly place: Place
  readonly broker: Link
  readonly quorum: Link
  readonly quorumPorts: readonly [clients: number, members: number]
}

export async function startProcessCluster(options: ProcessClusterOptions): Promise<ChaosCluster> {
  if (options.namespaces) await makeNodes(NODES.length)
  const addresses = options.namespaces ? NODES.map(addressInNamespace) : await addressesOnLoopback()
  const quorumFolder = path.join(options.folder, 'quorum')
  mkdirSync(quorumFolder)
  const members = addresses.map(({ place, quorum, quorumPorts }, index) => {
    const { path: program } = options.etcd
    return new EtcdMember(`m${index + 1}`, program, quorumFolder, place, quorumPorts, {
      listen: quorum.target,
    })
  })
  const quorum = new EtcdCluster(members, quorumFolder)
  const nodes = await Promise.all(
    NODES.map((id, index) => ProcessNode.make(id, options, addresses[index]!, quorum, members[index]!)),
  )
  const cluster = new ProcessCluster(options, nodes, quorum)
  const names = members.map(({ name, peerAddress }) => `${name}=http://${peerAddress}`).join(',')
  try {
    for (const member of members) member.start(names)
    await quorum.leader()
    await Promise.all(nodes.map((node) => node.broker.start()))
    return cluster
  } catch (error) {
    await cluster.stop()
    throw error
  }
}

function addressInNamespace(id: number): Address {
  const place = placeOfNode(id)
  return {
    place,
    broker: { listen: `${place.host}:9092`, target: '127.0.0.1:9092' },
    quorum: { listen: `${place.host}:2379`, target: '127.0.0.1:2379' },
    quorumPorts: [2379, 2380],
  }
}

async function addressesOnLoopback(): Promise<Address[]> {
  const PORTS = 5
  const first = await freePorts(NODES.length * PORTS)
  return NODES.map((_id, index) => {
    const port = first + PORTS * index
    const address = (more: number): string => `${LOOPBACK.host}:${port + more}`
    return {
      place: LOOPBACK,
      broker: { listen: address(0), target: address(1) },
      quorum: { listen: address(2), target: address(3) },
      quorumPorts: [port + 2, port + 4],
    }
  })
}

class ProcessCluster implements ChaosCluster {
  readonly nodes: readonly ProcessNode[]
  readonly what: string
  readonly #quorum: EtcdCluster

  constructor(options: ProcessClusterOptions, nodes: readonly ProcessNode[], quorum: EtcdCluster) {
    this.nodes = nodes
    this.#quorum = quorum
    this.what = options.namespaces
      ? 'three nodes in network namespaces of their own'
      : 'three nodes on the loopback: they cannot be cut from one another, only behind their proxies from all'
  }

  get bootstrap(): string[] {
    return this.nodes.map(({ address }) => address)
  }

  async quorumLeader(): Promise<ChaosNode> {
    const leader = await this.#quorum.leader()
    return this.nodes[this.#quorum.members.indexOf(leader)]!
  }

  isQuorumWhole(): Promise<boolean> {
    return this.#quorum.isWhole()
  }

  keep(folder: string): Promise<void> {
    for (const node of this.nodes) node.keep(folder)
    return Promise.resolve()
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()))
    await this.#quorum.stop()
  }
}

class ProcessNode implements ChaosNode {
  readonly id: number
  readonly address: string
  readonly logDir: string
  readonly broker: NodeProcess
  readonly quorum: NodeProcess
  readonly reaches: readonly Reach[]
  readonly unplug?: () => Promise<Mend>
  readonly cut: (direction: Direction, reach: Reach) => Promise<Mend>
  readonly fillDisk?: (leaveBytes: number) => Promise<Mend>
  readonly #folder: string
  readonly #proxy: ChildProcess
  readonly #disk: SmallDisk | undefined
  /** Every process that this broker has had. */
  readonly #lives: BrokerProcess[] = []

  static async make(
    id: number,
    options: ProcessClusterOptions,
    address: Address,
    quorum: EtcdCluster,
    member: EtcdMember,
  ): Promise<ProcessNode> {
    const folder = path.join(options.folder, `broker-${id}`)
    mkdirSync(folder)
    const { diskMiB } = options
    const disk =
      diskMiB === undefined ? undefined : await mountDisk({ kind: 'tmpfs', folder, sizeMiB: diskMiB })
    return new ProcessNode(id, options, address, folder, disk, quorum.connect, member)
  }

  private constructor(
    id: number,
    options: ProcessClusterOptions,
    address: Address,
    folder: string,
    disk: SmallDisk | undefined,
    quorumConnect: string,
    member: EtcdMember,
  ) {
    this.id = id
    this.address = address.broker.listen
    this.#folder = folder
    this.#disk = disk
    this.logDir = path.join(disk?.path ?? folder, 'logs')
    this.#proxy = startProxy(address.place, [address.broker, address.quorum], options.seed + id)
    const broker: BrokerOptions = {
      id,
      folder,
      quorum: `${quorumConnect}/kafka`,
      place: address.place,
      nodeOptions: ['--import', SKEWED_CLOCK],
      overrides: {
        listeners: `PLAINTEXT://${address.broker.target}`,
        'advertised.listeners': `PLAINTEXT://${address.broker.listen}`,
        'log.dirs': this.logDir,
        ...options.overrides,
      },
    }
    this.broker = new BrokerOfNode(broker, this.#lives)
    this.quorum = new MemberOfNode(member)
    this.reaches = options.namespaces ? ['all', 'nodes'] : ['all']
    this.cut = options.namespaces
      ? (direction, reach) => cutOff(network, id, NODES, direction, reach)
      : (direction) => this.#cutBytes(direction)
    if (options.namespaces) this.unplug = () => this.#unplug()
    if (disk !== undefined) this.fillDisk = (leaveBytes) => fill(disk, leaveBytes)
  }

  async losePower(): Promise<Mend> {
    await Promise.all([this.broker.kill(), this.quorum.kill()])
    return async () => {
      await this.quorum.start()
      await this.broker.start()
    }
  }

  setWeather(weather: Weather): void {
    tell(this.#proxy, { kind: 'weather', weather })
  }

  setClock(offsetMs: number): void {
    writeFileSync(path.join(this.#folder, 'clock-offset-ms'), String(offsetMs))
    this.#lives.at(-1)!.signal('SIGUSR2')
  }

  keep(folder: string): void {
    const kept = path.join(folder, `broker-${this.id}`)
    mkdirSync(kept, { recursive: true })
    for (const [index, life] of this.#lives.entries()) {
      const lines = life.logs.map((line) => JSON.stringify(line))
      writeFileSync(path.join(kept, `life-${index + 1}.log`), `${lines.join('\n')}\n${life.stderr}`)
    }
    cpSync(this.logDir, path.join(kept, 'logs'), { recursive: true })
  }

  async stop(): Promise<void> {
    await this.broker.kill()
    this.#proxy.kill('SIGKILL')
    await this.#disk?.unmount()
  }

  async #unplug(): Promise<Mend> {
    await setCable(this.id, 'down')
    return () => setCable(this.id, 'up')
  }

  /** Cuts with the proxy. It stops connections to this node, but not the node's own connections to others. */
  #cutBytes(direction: Direction): Promise<Mend> {
    const cut = { from: 'out', to: 'in', both: 'both' } as const
    this.setWeather({ ...GOOD_WEATHER, cut: cut[direction] })
    return Promise.resolve(() => Promise.resolve(this.setWeather(GOOD_WEATHER)))
  }
}

class BrokerOfNode implements NodeProcess {
  readonly #options: BrokerOptions
  readonly #lives: BrokerProcess[]

  constructor(options: BrokerOptions, lives: BrokerProcess[]) {
    this.#options = options
    this.#lives = lives
  }

  get #last(): BrokerProcess | undefined {
    return this.#lives.at(-1)
  }

  async kill(): Promise<void> {
    await this.#last?.end('SIGKILL')
  }

  async terminate(): Promise<void> {
    await this.#last?.end('SIGTERM')
  }

  async start(): Promise<void> {
    this.#lives.push(await startBroker(this.#options))
  }

  pause(): Promise<void> {
    this.#last?.pause()
    return Promise.resolve()
  }

  resume(): Promise<void> {
    this.#last?.resume()
    return Promise.resolve()
  }
}

class MemberOfNode implements NodeProcess {
  readonly #member: EtcdMember

  constructor(member: EtcdMember) {
    this.#member = member
  }

  kill(): Promise<void> {
    return this.#member.kill()
  }

  /** A member of the quorum keeps nothing that a kill would lose. */
  terminate(): Promise<void> {
    return this.#member.kill()
  }

  start(): Promise<void> {
    this.#member.start()
    return Promise.resolve()
  }

  pause(): Promise<void> {
    this.#member.pause()
    return Promise.resolve()
  }

  resume(): Promise<void> {
    this.#member.resume()
    return Promise.resolve()
  }
}

function startProxy(place: Place, links: readonly Link[], seed: number): ChildProcess {
  const [program, args] = place.command(process.execPath, [PROXY])
  const proxy = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  process.once('exit', () => proxy.kill('SIGKILL'))
  tell(proxy, { kind: 'open', links, seed })
  return proxy
}

function tell(proxy: ChildProcess, command: ProxyCommand): void {
  proxy.send(command)
}

async function fill(disk: SmallDisk, leaveBytes: number): Promise<Mend> {
  await disk.leaveFree(leaveBytes)
  return () => Promise.resolve(disk.giveBack())
}
