/**
 * A cluster in memory that nodes join and leave. It has four machines, of which three are provisioned first.
 * Its quorum has members, as etcd counts them. Its partitions move when brokers are asked to move them.
 */
import { brokerIdsOf, isBrokerOf } from '../../common/broker-ids.ts'
import { brokerOfFolder } from '../../broker/config/node-brokers.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import {
  brokerKey,
  encodePartitionState,
  encodeTopic,
  partitionStateKey,
  topicConfigKey,
  topicKey,
} from '../../broker/metadata/keys.ts'
import { encodeConfigs } from '../../broker/metadata/json-values.ts'
import { setQuorumAside } from '../../provision/commands/backups.ts'
import { lookAtBrokerFolders, removeBrokerFolder } from '../../provision/commands/broker-folders.ts'
import * as files from '../../provision/commands/files.ts'
import { restoreKernel } from '../../provision/commands/kernel.ts'
import * as removal from '../../provision/commands/removal.ts'
import type { Command } from '../../provision/commands/shell.ts'
import { restartUnit } from '../../provision/commands/units.ts'
import { leaveSudoGroup } from '../../provision/commands/users.ts'
import { HostError } from '../../provision/ssh/host-errors.ts'
import type { Output, RunOptions } from '../../provision/ssh/host.ts'
import { takeIn, type AddedNode } from '../../provision/membership/add-node.ts'
import { takeOut, type RemovedNode } from '../../provision/membership/remove-node.ts'
import { takePlace, type ReplacedNode } from '../../provision/membership/replace-node.ts'
import type { MembersOutcome } from '../../provision/on-host/quorum-members.ts'
import type { QuorumView } from '../../provision/on-host/quorum-view.ts'
import {
  BROKER_UNIT,
  CONFIG_FILES,
  HOME,
  LOG_ACCESS,
  LOG_FOLDER,
  QUORUM_FOLDER,
  QUORUM_UNIT,
  USER,
} from '../../provision/commands/host-layout.ts'
import { processesOf } from '../../provision/plan/plan.ts'
import type { DiskUse } from '../../provision/on-host/broker-admin.ts'
import type { SettingsToAlter } from '../../provision/on-host/admin-requests.ts'
import { encodedBroker } from './fake-brokers.ts'
import { MachineInMemory, same, valuesOf, type Fate } from './machine-in-memory.ts'
import { CLUSTER_FILE, ProvisioningTrial, type Wanted } from './provisioning-trial.ts'

const MEMBER = `${QUORUM_FOLDER}/member/wal`
export const REPLICA_BYTES = 2 ** 30
const THROTTLE_MIB = 50
/** The program that reads the quorum comes through stdin. */
const VIEW = '-'

interface Member {
  name: string
  isLearner: boolean
}

/** What all machines share. */
export class GrowingCluster {
  /** By the URL at which other members reach the member. */
  readonly members = new Map<string, Member>()
  /** The replicas of each partition, the preferred leader first. */
  readonly topics = new Map<string, number[][]>()
  readonly settings = new Map<string, Map<string, string>>()
  /** The requested replicas, by "topic-partition". They are in place after the next look at the topics. */
  readonly moving = new Map<string, number[]>()
  /** The leaders that are not the preferred ones, by "topic-partition". */
  readonly leaders = new Map<string, number>()
  /** The largest number of partitions that were moving at one time. */
  mostMoving = 0
  freeBytes = 100 * REPLICA_BYTES

  change(verb: string, value: string, runs: (url: string) => boolean): MembersOutcome {
    if (verb === 'add-learner') {
      if ([...this.members.values()].some(({ isLearner }) => isLearner))
        return { refused: 'too many learner members in cluster' }
      this.members.set(value, { name: '', isLearner: true })
    }
    if (verb === 'remove') this.members.delete(value)
    if (verb === 'promote') {
      if (!runs(value)) return { refused: 'can only promote a learner member which is in sync with leader' }
      this.members.get(value)!.isLearner = false
    }
    return { members: [...this.members].map(([url, member]) => ({ id: url, peerUrls: [url], ...member })) }
  }

  reassign(replicas: Readonly<Record<string, Readonly<Record<string, number[]>>>>): void {
    for (const [topic, partitions] of Object.entries(replicas)) {
      for (const [index, ids] of Object.entries(partitions)) this.moving.set(`${topic}-${index}`, ids)
    }
    this.mostMoving = Math.max(this.mostMoving, this.moving.size)
  }

  alter({ topics }: SettingsToAlter): void {
    for (const [topic, settings] of Object.entries(topics)) {
      const known = this.settings.get(topic) ?? new Map<string, string>()
      for (const [key, value] of Object.entries(settings)) {
        if (value === null) known.delete(key)
        else known.set(key, value)
      }
      if (known.size === 0) this.settings.delete(topic)
      else this.settings.set(topic, known)
    }
  }

  /** The topics' part of the metadata tree. Partitions that are moving have moved by the next call. */
  topicEntries(alive: ReadonlySet<number>): [string, string][] {
    const entries = [...this.topics].flatMap(([topic, assignment]): [string, string][] => {
      const now = assignment.map((from, index) => {
        const to = this.moving.get(`${topic}-${index}`) ?? from
        const removingReplicas = from.filter((id) => !to.includes(id))
        const addingReplicas = to.filter((id) => !from.includes(id))
        return { replicas: [...to, ...removingReplicas], addingReplicas, removingReplicas }
      })
      const states = assignment.map((from, index): [string, string] => {
        const inSync = from.filter((id) => alive.has(id))
        const leader = this.leaders.get(`${topic}-${index}`) ?? from[0]!
        const state =
          inSync.length === 0
            ? { leader: -1, isr: from.slice(0, 1) }
            : { leader: inSync.includes(leader) ? leader : inSync[0]!, isr: inSync }
        return [partitionStateKey(topic, index), encodePartitionState({ ...state, leaderEpoch: 0 }, 1)]
      })
      const value = encodeTopic({
        id: topic.padEnd(22, 'A'),
        assignment: now.map(({ replicas }) => replicas),
        reassignments: new Map(now.entries()),
      })
      return [
        [topicKey(topic), value],
        [topicConfigKey(topic), encodeConfigs(this.settings.get(topic) ?? new Map())],
        ...states,
      ]
    })
    for (const [place, to] of this.moving) {
      if (!to.every((id) => alive.has(id))) continue
      const at = place.lastIndexOf('-')
      const partitions = this.topics.get(place.slice(0, at))!
      const index = Number(place.slice(at + 1))
      const leader = this.leaders.get(place) ?? partitions[index]![0]!
      this.leaders.set(place, to.includes(leader) ? leader : to[0]!)
      partitions[index] = to
      this.moving.delete(place)
    }
    return entries
  }

  diskUse(id: number): DiskUse {
    const sizes = [...this.topics].map(([topic, partitions]): [string, Record<string, number>] => [
      topic,
      Object.fromEntries(
        partitions.flatMap((replicas, index) =>
          replicas.some((broker) => isBrokerOf(id, broker)) ? [[index, REPLICA_BYTES]] : [],
        ),
      ),
    ])
    return {
      freeBytes: this.freeBytes,
      totalBytes: 100 * REPLICA_BYTES,
      partitions: Object.fromEntries(sizes),
    }
  }
}

export class MemberInMemory extends MachineInMemory {
  hasMember = false
  /** The folders in the folder of each extra broker, besides those of its partitions. */
  readonly brokerFolders = new Map<number, string[]>()
  /** The brokers that the last start of broker.service has started. */
  #brokers: readonly number[] = []
  readonly #cluster: GrowingCluster
  readonly #fate: Fate

  constructor(id: number, peers: MachineInMemory[], fate: Fate, cluster: GrowingCluster) {
    super(id, peers, fate)
    this.#fate = fate
    this.#cluster = cluster
  }

  get #url(): string {
    return `https://10.0.1.1${this.id}:2380`
  }

  /** The ids of the brokers that run. */
  get brokers(): readonly number[] {
    return this.processes.has(BROKER_UNIT) ? this.#brokers : []
  }

  override async attempt(command: Command, options: RunOptions = {}): Promise<Output> {
    const input = typeof options.stdin === 'string' ? options.stdin : ''
    const look = this.#lookAtCluster(command)
    if (look !== undefined) return { stdout: look, stderr: '', exitCode: 0 }
    const change = this.#changeCluster(command, input)
    if (change !== undefined) {
      if (!this.#fate.sends()) throw new HostError(`${this.name}: the connection was lost`)
      return { stdout: JSON.stringify(change() ?? { ok: true }), stderr: '', exitCode: 0 }
    }
    const output = await super.attempt(command, options)
    if (programOf(command)[0] === VIEW && output.exitCode === 0)
      return {
        ...output,
        stdout: JSON.stringify(this.#view(command, JSON.parse(output.stdout) as QuorumView)),
      }
    if (same(command, restartUnit(''))) {
      if (valuesOf(command)[0] === QUORUM_UNIT) this.#join()
      else this.#startBrokers()
    }
    return output
  }

  /** Also starts brokers beyond the configured number if their folders have partitions. */
  #startBrokers(): void {
    this.entries.set(`${LOG_FOLDER}/meta.properties`, { kind: 'file', text: '', ...LOG_ACCESS })
    const processes = processesOf(parseProperties(this.entries.get(CONFIG_FILES[BROKER_UNIT])!.text))
    const filled = [...this.#cluster.topics.values()].flat(2).filter((id) => this.brokerFolders.has(id))
    this.#brokers = [...new Set([...brokerIdsOf(this.id, processes), ...filled])]
    for (const id of this.#brokers.slice(1)) this.brokerFolders.set(id, this.brokerFolders.get(id) ?? [])
  }

  #lookAtCluster(command: Command): string | undefined {
    if (command.argv.includes(scriptOf(lookAtBrokerFolders()))) {
      return [...this.brokerFolders]
        .flatMap(([id, names]) => [`broker.${id}`, ...names.map((name) => `broker.${id}/${name}`)])
        .join('\n')
    }
    const [first = '', ...others] = valuesOf(command)
    if (same(command, files.lookAt('')) && first === MEMBER)
      return this.hasMember ? 'folder kafka:kafka 0700 -' : 'absent'
    if (same(command, removal.lookForPaths([], []))) {
      const paths = others.slice(0, Number(first))
      const filled = others.slice(Number(first))
      return [
        ...paths.filter((path) => this.#has(path)),
        ...filled.filter((path) => this.#isFilled(path)),
      ].join('\n')
    }
    const [program, , verb, value = ''] = programOf(command)
    if (program === 'quorum-members.ts' && verb === 'list')
      return JSON.stringify(this.#cluster.change('list', '', () => true))
    if (program === 'broker-admin.ts' && value === 'disk-use') {
      const ids = verb!.split(',').map((address) => Number(/1(\d):9092$/.exec(address)![1]))
      return JSON.stringify({ ok: true, brokers: ids.map((id) => this.#cluster.diskUse(id)) })
    }
    return undefined
  }

  #changeCluster(command: Command, input: string): (() => object | void) | undefined {
    const [first = ''] = valuesOf(command)
    const [program, , verb = '', value = ''] = programOf(command)
    if (program === 'quorum-members.ts') return () => this.#changeMembers(verb, value)
    if (program === 'take-backup.ts') return () => ({ path: '/home/kafka/backups/one' })
    if (program === 'broker-admin.ts') {
      if (value === 'reassign') return () => this.#cluster.reassign(JSON.parse(input) as never)
      if (value === 'elect-preferred') return () => this.#cluster.leaders.clear()
      if (value === 'alter') return () => this.#alter(JSON.parse(input) as SettingsToAlter)
    }
    const [tool, verbOfTool, unit = ''] = command.argv
    if (tool === 'systemctl' && verbOfTool === 'stop') return () => void this.processes.delete(unit)
    if (command.argv.includes(scriptOf(removeBrokerFolder(''))))
      return () => void this.brokerFolders.delete(brokerOfFolder(command.argv.at(-1)!.split('/').at(-1)!)!)
    if (same(command, removal.removePath(''))) return () => this.#remove(first)
    if (same(command, removal.removeUnit('', ''))) {
      return () => {
        this.#remove(valuesOf(command)[1]!)
        this.enabled.delete(first)
        this.loaded.delete(first)
      }
    }
    if (same(command, restoreKernel([]))) return () => valuesOf(command).forEach((path) => this.#remove(path))
    if (same(command, leaveSudoGroup(USER)))
      return () => void (this.groups = this.groups!.filter((group) => group !== 'sudo'))
    if (same(command, setQuorumAside('', ''))) return () => void (this.hasMember = false)
    return undefined
  }

  #alter(settings: SettingsToAlter): void {
    for (const [key, value] of Object.entries(settings.brokers)) {
      if (value === null) this.#fate.overrides.delete(key)
      else this.#fate.overrides.set(key, value)
    }
    this.#cluster.alter(settings)
  }

  /** A member that is removed ends by itself. */
  #changeMembers(verb: string, value: string): object {
    const there = (this.peers as MemberInMemory[]).find((peer) => peer.#url === value)
    if (verb === 'remove') there?.processes.delete(QUORUM_UNIT)
    return this.#cluster.change(verb, value, () => there?.processes.has(QUORUM_UNIT) === true)
  }

  /**
   * Does what etcd does at its start: the settings of the initial cluster count only while it has no data.
   */
  #join(): void {
    const { members } = this.#cluster
    const settings = JSON.parse(this.entries.get(CONFIG_FILES[QUORUM_UNIT])!.text) as Record<string, string>
    const named = settings['initial-cluster']!.split(',').map((one) => one.split('=') as [string, string])
    if (!this.hasMember && settings['initial-cluster-state'] === 'new') {
      const isFormed = (this.peers as MemberInMemory[]).some((peer) => peer.processes.has(BROKER_UNIT))
      if (isFormed) throw new Error(`${this.name} begins a quorum of its own`)
      for (const [name, url] of named) members.set(url, { name, isLearner: false })
    } else if (!this.hasMember) {
      const known = [...members.keys()].toSorted().join()
      if (
        named
          .map(([, url]) => url)
          .toSorted()
          .join() !== known
      )
        throw new Error('member count is unequal')
      const member = members.get(this.#url)!
      if (member.name !== '') throw new Error(`${this.name}: tocommit is out of range: the raft log was lost`)
      member.name = settings['name']!
    }
    this.hasMember = true
    if (!members.has(this.#url)) this.processes.delete(QUORUM_UNIT)
  }

  /** The view of the requested members, with the topics of this cluster. */
  #view({ argv }: Command, { tree }: QuorumView): QuorumView {
    const peers = this.peers as MemberInMemory[]
    const members = argv
      .filter((word) => word.startsWith('https://'))
      .map((url) => {
        const peer = peers.find((one) => one.#url.replace('2380', '2379') === url)!
        return { url, healthy: peer.processes.has(QUORUM_UNIT), detail: '' }
      })
    if (tree === undefined) return { members }
    const registrations = peers.flatMap(({ id: node, brokers }) =>
      brokers.map((id): [string, string] => [
        brokerKey(id),
        encodedBroker(false, brokers.length > 1 ? node : undefined),
      ]),
    )
    const alive = new Set(peers.flatMap(({ brokers }) => brokers))
    const own = [...registrations, ...this.#cluster.topicEntries(alive)].map(([key, value]) => {
      return { key, value, createRevision: 50, modRevision: 50 }
    })
    const others = tree.entries.filter(({ key }) => !key.startsWith('/brokers/ids/'))
    return { members, tree: { ...tree, entries: [...others, ...own] } }
  }

  #has(path: string): boolean {
    if (path === HOME && this.current !== undefined) return true
    return [...this.entries.keys()].some((name) => name === path || name.startsWith(`${path}/`))
  }

  #isFilled(path: string): boolean {
    return path === QUORUM_FOLDER ? this.hasMember : path === LOG_FOLDER && this.#has(path)
  }

  #remove(path: string): void {
    for (const name of this.entries.keys()) {
      if (name === path || name.startsWith(`${path}/`)) this.entries.delete(name)
    }
    if (path !== HOME) return
    this.current = undefined
    this.releases.clear()
    this.history = []
  }
}

/** The text of a script that runs as another user. */
function scriptOf({ argv }: Command): string {
  return argv[argv.indexOf('-euc') + 1]!
}

/** The file name and the arguments of a program that the release's Node runs. */
function programOf({ argv }: Command): readonly string[] {
  const at = argv.findIndex((word) => word === VIEW || word.endsWith('.ts'))
  return at < 0 ? [] : [argv[at]!.split('/').at(-1)!, ...argv.slice(at + 1)]
}

export class GrowingTrial extends ProvisioningTrial {
  readonly cluster = new GrowingCluster()

  constructor() {
    super()
    const machines = [1, 2, 3, 4].map((id) => new MemberInMemory(id, this.machines, this.fate, this.cluster))
    this.machines.splice(0, Infinity, ...machines)
  }

  add(wanted: Wanted = {}): Promise<AddedNode> {
    return takeIn(
      this.hosts({ nodes: [1, 2, 3, 4], ...wanted }),
      4,
      CLUSTER_FILE,
      THROTTLE_MIB,
      this.options(),
    )
  }

  /** Adds node 4. Returns the numbers of the commands that were sent while its quorum member was a learner. */
  async commandsWhileLearning(): Promise<number[]> {
    const { cluster, fate } = this
    const found: number[] = []
    const sends = fate.sends.bind(fate)
    fate.sends = () => {
      if ([...cluster.members.values()].some(({ isLearner }) => isLearner)) found.push(fate.commands + 1)
      return sends()
    }
    fate.commands = 0
    await this.add()
    return found
  }

  /** Puts an empty machine in the place of another one, and returns the lost machine. */
  lose(id: number): MachineInMemory {
    const lost = this.machine(id)
    this.machines[id - 1] = new MemberInMemory(id, this.machines, this.fate, this.cluster)
    return lost
  }

  /** `nodes`: the ids of the nodes in cluster.yaml. */
  replace(
    id: number,
    nodes: readonly number[] = [1, 2, 3],
    options: Parameters<typeof takePlace>[3] = {},
    wanted: Wanted = {},
  ): Promise<ReplacedNode> {
    return takePlace(this.hosts({ nodes, ...wanted }), id, CLUSTER_FILE, options, this.options())
  }

  /** `isReached`: whether SSH reaches the node. */
  remove(id = 4, isReached = true, wanted: Wanted = {}): Promise<Omit<RemovedNode, 'isOutOfFile'>> {
    const names = [...this.cluster.members.values()].map(({ name }) => name)
    const hosts = this.hosts({
      ...wanted,
      nodes: [1, 2, 3, 4].filter((other) => other !== id && names.includes(`node-${other}`)),
    })
    const leaving = isReached ? this.hosts({ nodes: [id] })[0] : undefined
    return takeOut(hosts, id, leaving, CLUSTER_FILE, THROTTLE_MIB, this.options())
  }
}

/** Three provisioned nodes with these topics, and an empty fourth machine. */
export async function threeOfFour(
  topics: Readonly<Record<string, number[][]>> = {},
  wanted: Wanted = {},
): Promise<GrowingTrial> {
  const trial = new GrowingTrial()
  await trial.apply(wanted)
  for (const [topic, partitions] of Object.entries(topics)) trial.cluster.topics.set(topic, [...partitions])
  return trial
}
