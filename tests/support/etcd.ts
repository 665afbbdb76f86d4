/** Real etcd members with data in a temporary folder. Tests can kill, freeze and restart them. */
import { spawn, type ChildProcess } from 'node:child_process'
import { openSync, closeSync, readFileSync } from 'node:fs'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { EtcdTransport } from '../../broker/metadata/drivers/etcd-transport.ts'
import type { EtcdProgram } from '../setup/etcd.ts'
import { freeze } from './freeze.ts'
import { LOOPBACK, type Place } from './place.ts'
import { certificateFiles, type TlsPaths } from './tls-etcd.ts'

const READY_TIMEOUT_MS = 120_000
const ASK_AGAIN_MS = 50
/** Short, because a frozen member never answers. Other calls wait for running members. */
const STATUS_TIMEOUT_MS = 1_000
const CALL_TIMEOUT_MS = 60_000

interface Status {
  readonly leader?: string
  readonly header?: { readonly member_id: string; readonly revision: string }
}

export class EtcdMember {
  readonly name: string
  /** "host:port", where clients reach the member. */
  readonly address: string
  readonly peerAddress: string
  readonly #program: string
  readonly #folder: string
  readonly #place: Place
  readonly #listen: string
  readonly #tls: TlsPaths | undefined
  readonly #flags: Readonly<Record<string, string>>
  readonly #transport: EtcdTransport
  #cluster = ''
  #process: ChildProcess | undefined
  #exited: Promise<void> = Promise.resolve()

  /**
   * `ports`: one for clients, one for the other members. `listen`: the "host:port" where the member listens
   * for clients, if something else accepts their connections first. `tls`: clients and members must show
   * certificates. `flags`: further flags of etcd.
   */
  constructor(
    name: string,
    program: string,
    folder: string,
    place: Place,
    ports: readonly [number, number],
    {
      listen,
      tls,
      flags = {},
    }: { listen?: string; tls?: TlsPaths; flags?: Readonly<Record<string, string>> } = {},
  ) {
    this.name = name
    this.#program = program
    this.#folder = folder
    this.#place = place
    this.address = `${place.host}:${ports[0]}`
    this.#listen = listen ?? this.address
    this.peerAddress = `${place.host}:${ports[1]}`
    this.#tls = tls
    this.#flags = flags
    this.#transport = new EtcdTransport(tls && certificateFiles(tls))
  }

  /** "http" or "https". */
  get scheme(): string {
    return this.#tls === undefined ? 'http' : 'https'
  }

  /** The id of the member's process; undefined after the member was killed. */
  get pid(): number | undefined {
    return this.#process?.pid
  }

  /** Starts the member with the data that it has, without waiting for a leader. */
  start(cluster = this.#cluster, state: 'new' | 'existing' = 'new'): void {
    this.#cluster = cluster
    const log = openSync(this.#logFile, 'a')
    const { scheme } = this
    const client = `${scheme}://${this.address}`
    const peer = `${scheme}://${this.peerAddress}`
    const options: Readonly<Record<string, string>> = {
      name: this.name,
      'data-dir': this.data,
      'listen-client-urls': `${scheme}://${this.#listen}`,
      'advertise-client-urls': client,
      'listen-peer-urls': peer,
      'initial-advertise-peer-urls': peer,
      'initial-cluster': cluster,
      'initial-cluster-state': state,
      // The values that provision/plan/plan.ts has.
      'heartbeat-interval': '50',
      'election-timeout': '300',
      logger: 'zap',
      'log-level': 'warn',
      ...(this.#tls === undefined ? {} : securityOptions(this.#tls)),
      ...this.#flags,
    }
    const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`)
    const [program, args] = this.#place.command(this.#program, flags)
    const child = spawn(program, args, { stdio: ['ignore', log, log] })
    closeSync(log)
    this.#process = child
    this.#exited = new Promise((resolve) => {
      child.once('exit', () => resolve())
      child.once('error', () => resolve())
    })
  }

  /** Sends SIGKILL. Resolves once the process is gone. */
  kill(): Promise<void> {
    return this.#end('SIGKILL')
  }

  /** Sends SIGTERM, as systemd does. Resolves once the process has ended by itself. */
  terminate(): Promise<void> {
    return this.#end('SIGTERM')
  }

  async #end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.#process?.kill(signal)
    await this.#exited
    this.#process = undefined
  }

  /** Keeps a copy of the member's data under a name. The member must not be running. */
  saveData(name: string): Promise<void> {
    return cp(this.data, `${this.data}.${name}`, { recursive: true })
  }

  /**
   * Restores the data that were kept under a name, or removes the data if there is no name. The member must
   * not be running.
   */
  async loadData(name?: string): Promise<void> {
    await rm(this.data, { recursive: true, force: true })
    if (name !== undefined) await cp(`${this.data}.${name}`, this.data, { recursive: true })
  }

  /** The folder of the member's data. */
  get data(): string {
    return path.join(this.#folder, this.name)
  }

  /** Sends SIGSTOP: connections stay open, and the member answers nothing. */
  pause(): void {
    freeze(this.#process)
  }

  resume(): void {
    this.#process?.kill('SIGCONT')
  }

  /** Undefined when the member does not answer. */
  async status(): Promise<Status | undefined> {
    try {
      return (await this.post('/v3/maintenance/status', {}, STATUS_TIMEOUT_MS)) as Status
    } catch {
      return undefined
    }
  }

  async isLeader(): Promise<boolean> {
    const status = await this.status()
    return status?.header !== undefined && status.leader === status.header.member_id
  }

  /**
   * Calls the JSON gateway, for what the driver under test does not offer (compaction, reading behind its
   * back).
   */
  post(call: string, body: object, timeoutMs = CALL_TIMEOUT_MS): Promise<unknown> {
    return this.#transport.ask(this.address, call, body, timeoutMs)
  }

  log(): string {
    return readFileSync(this.#logFile, 'utf8').slice(-4_000)
  }

  get #logFile(): string {
    return path.join(this.#folder, `${this.name}.log`)
  }
}

export class EtcdCluster {
  readonly members: readonly EtcdMember[]
  readonly #folder: string
  readonly #onExit = (): void => this.members.forEach((member) => void member.kill())

  constructor(members: readonly EtcdMember[], folder: string) {
    this.members = members
    this.#folder = folder
    process.once('exit', this.#onExit)
  }

  /** The value of quorum.connect without a chroot: "127.0.0.1:p1,127.0.0.1:p2,127.0.0.1:p3". */
  get connect(): string {
    return this.members.map(({ address }) => address).join(',')
  }

  /** The leader, once all members that answer agree on one. */
  async leader(): Promise<EtcdMember> {
    const deadline = performance.now() + READY_TIMEOUT_MS
    while (performance.now() < deadline) {
      const statuses = await Promise.all(this.members.map((member) => member.status()))
      const named = new Set(
        statuses.flatMap((status) => (status === undefined ? [] : [status.leader ?? '0'])),
      )
      const at = statuses.findIndex((status) => status?.header && status.header.member_id === status.leader)
      if (named.size === 1 && at >= 0) return this.members[at]!
      await new Promise((resolve) => setTimeout(resolve, ASK_AGAIN_MS))
    }
    throw new Error(
      `no etcd leader within ${READY_TIMEOUT_MS} ms:\n${this.members.map((m) => m.log()).join('\n')}`,
    )
  }

  /** Whether all members answer, and agree on a leader. */
  async isWhole(): Promise<boolean> {
    const statuses = await Promise.all(this.members.map((member) => member.status()))
    const leaders = new Set(statuses.map((status) => status?.leader ?? '0'))
    return leaders.size === 1 && !leaders.has('0')
  }

  /** Kills all members, does `work` on each of them, and starts them again. */
  async whileDown(work: (member: EtcdMember) => Promise<void> = () => Promise.resolve()): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()))
    await Promise.all(this.members.map(work))
    for (const member of this.members) member.start()
    await this.leader()
  }

  /** Raises or clears etcd's alarm of a full database. While it is raised, etcd refuses every write. */
  async setFull(isFull: boolean): Promise<void> {
    const leader = await this.leader()
    const { header } = (await leader.post('/v3/maintenance/status', {})) as Status
    const action = isFull ? 'ACTIVATE' : 'DEACTIVATE'
    await leader.post('/v3/maintenance/alarm', { action, memberID: header?.member_id, alarm: 'NOSPACE' })
  }

  /** Starts one more member as a learner, which has no vote. */
  async addLearner({ path: program }: EtcdProgram): Promise<EtcdMember> {
    const [client, peer] = await freePorts(2)
    const learner = new EtcdMember('learner', program, this.#folder, LOOPBACK, [client!, peer!])
    const nameAndUrl = ({ name, peerAddress }: EtcdMember): string => `${name}=http://${peerAddress}`
    const request = { peerURLs: [`http://${learner.peerAddress}`], isLearner: true }
    await this.members[0]!.post('/v3/cluster/member/add', request)
    learner.start([...this.members, learner].map(nameAndUrl).join(','), 'existing')
    while ((await learner.status()) === undefined)
      await new Promise((resolve) => setTimeout(resolve, ASK_AGAIN_MS))
    return learner
  }

  /** Kills all members and removes their data. */
  async stop(): Promise<void> {
    process.removeListener('exit', this.#onExit)
    await Promise.all(this.members.map((member) => member.kill()))
    await rm(this.#folder, { recursive: true, force: true, maxRetries: 5 })
  }
}

function securityOptions({ trust, own }: TlsPaths): Readonly<Record<string, string>> {
  return {
    'trusted-ca-file': trust,
    'cert-file': own,
    'key-file': own,
    'client-cert-auth': 'true',
    'peer-trusted-ca-file': trust,
    'peer-cert-file': own,
    'peer-key-file': own,
    'peer-client-cert-auth': 'true',
  }
}

/** Starts a quorum and waits for its leader. */
export async function startEtcd(
  program: EtcdProgram,
  options: {
    members?: number
    places?: readonly Place[]
    tls?: TlsPaths
    flags?: Readonly<Record<string, string>>
    /** A folder for each member. Default: a temporary one for all. */
    folders?: readonly string[]
  } = {},
): Promise<EtcdCluster> {
  const folder = await mkdtemp(path.join(tmpdir(), 'brokerkit-etcd-'))
  const count = options.members ?? 3
  const ports = await freePorts(count * 2)
  const members = Array.from(
    { length: count },
    (_, i) =>
      new EtcdMember(
        `m${i + 1}`,
        program.path,
        options.folders?.[i] ?? folder,
        options.places?.[i] ?? LOOPBACK,
        [ports[2 * i]!, ports[2 * i + 1]!],
        options,
      ),
  )
  const cluster = new EtcdCluster(members, folder)
  const names = members.map(({ name, scheme, peerAddress }) => `${name}=${scheme}://${peerAddress}`).join(',')
  for (const member of members) member.start(names)
  try {
    await cluster.leader()
  } catch (error) {
    await cluster.stop()
    throw error
  }
  return cluster
}

/** Ports that were all free a moment ago. */
async function freePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(
    Array.from({ length: count }, async () => {
      const server = createServer()
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
      return server
    }),
  )
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))))
  return ports
}
