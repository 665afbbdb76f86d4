/** Provisions three machines in memory. Tests choose the input of a run, and examine what it leaves. */
import { carryOut, lookAtAll, type Applied } from '../../provision/apply/apply.ts'
import type { SettingChange } from '../../provision/cluster-file/edit.ts'
import type { Authority } from '../../provision/certificates/authority.ts'
import { parseClusterFile, type ClusterFile } from '../../provision/cluster-file/cluster-file.ts'
import { AUDIT_LOG } from '../../provision/commands/audit.ts'
import { GatheringHost } from '../../provision/ssh/gathering-host.ts'
import type { Host } from '../../provision/ssh/host.ts'
import { inventoryFromClusterFile, type Inventory } from '../../provision/cluster-file/inventory.ts'
import { withUsableEtcd } from '../../provision/steps/kept-etcd.ts'
import { lookAtCluster } from '../../provision/apply/look.ts'
import { fulfil as moveTo, moveOf, type MovedNode } from '../../provision/membership/set-address.ts'
import { planNode, type ClusterSettings } from '../../provision/plan/plan.ts'
import { unitTemplates } from '../../provision/release/unit-templates.ts'
import { oldNodesOf } from '../../provision/steps/old-release.ts'
import { silentProgress } from '../../provision/operator/progress.ts'
import { ProvisionError } from '../../provision/operator/provision-error.ts'
import type { BuiltRelease } from '../../provision/release/release.ts'
import type { RollOptions } from '../../provision/apply/roll.ts'
import { rollBack, type RollbackResult } from '../../provision/apply/rollback.ts'
import { desiredConsole } from '../../provision/plan/console.ts'
import type { WantedConsoles } from '../../provision/steps/console.ts'
import type { ReleasedHost } from '../../provision/steps/services.ts'
import { fulfil, requestOf, type SetResult } from '../../provision/apply/set.ts'
import { upgradeTo, withStop, type Keeping, type UpgradeResult } from '../../provision/apply/upgrade.ts'
import type { WantedWorkers } from '../../provision/steps/workers.ts'
import { ManualClock } from './manual-clock.ts'
import { issuingOnce } from './issuing-once.ts'
import { Fate, MachineInMemory } from './machine-in-memory.ts'
import { tempFolder } from './temp-folder.ts'
import type { Wanted as WantedCompanion } from '../../provision/steps/companions/installer.ts'

const TEMPLATES = unitTemplates()
export const NODES = [1, 2, 3].map(placeOf)
export const CLUSTER_FILE = parseClusterFile(
  JSON.stringify({ name: 'demo', nodes: NODES }),
  '/demo/cluster.yaml',
)
const ownAuthority = await issuingOnce(tempFolder()('demo'))
type Place = (typeof NODES)[number]

function placeOf(id: number): { id: number; address: string } {
  return { id, address: `10.0.1.1${id}` }
}

/** The inventory that runs get. */
function inventoryAt(places: readonly Place[]): Inventory {
  const nodes = places.map((node) => ({
    ...node,
    name: `b-${node.id}`,
    sshHost: node.address,
    sshPort: 22,
    sshUser: 'u',
    hostKeys: [],
  }))
  return { cluster: 'demo', nodes }
}

/** The consoles that a cluster.yaml with these further keys wants. */
export function consolesWith(keys: object = {}, places: readonly Place[] = NODES): WantedConsoles {
  const file = parseClusterFile(JSON.stringify({ name: 'demo', nodes: places, ...keys }), CLUSTER_FILE.path)
  return { ...inventoryAt(places), desired: desiredConsole(file), secrets: new Map() }
}

export interface Wanted extends Pick<ClusterSettings, 'security' | 'processes'> {
  readonly retentionHours?: string
  readonly releaseId?: string
  readonly memoryMiB?: number
  /** Further settings of the brokers. */
  readonly settings?: Readonly<Record<string, string>>
  /** The ids of the nodes in cluster.yaml. Default: 1, 2, 3. */
  readonly nodes?: readonly number[]
  /** Default: the run leaves the consoles alone. */
  readonly consoles?: WantedConsoles
  readonly workers?: WantedWorkers | null
  readonly schemas?: WantedCompanion | null
  readonly mirror?: WantedCompanion | null
}

const noHost: Pick<Host, 'hold' | 'close'> = {
  hold: () => Promise.reject(new Error('locks are not kept in memory')),
  close: () => {},
}

/** A sleep ends at once, and its time has passed. */
class SkippingClock extends ManualClock {
  override sleep(delayMs: number): Promise<void> {
    this.advance(delayMs)
    return Promise.resolve()
  }
}

export class ProvisioningTrial {
  readonly fate = new Fate()
  readonly machines: MachineInMemory[] = []
  /** The authority that issues the hosts' certificates. */
  readonly authority: Authority
  /** The nodes and their addresses, as cluster.yaml has them. */
  places: readonly Place[]
  /** How many times a run finds that it still has the lock. */
  lockedFor = Infinity
  /** What runs get in the place of a machine. */
  wrap = (machine: MachineInMemory): Host => machine

  constructor(places: readonly Place[] = NODES, authority = ownAuthority) {
    this.places = places
    this.authority = authority
    for (const { id } of places) this.machines.push(new MachineInMemory(id, this.machines, this.fate))
  }

  /** Counts the round trips to each machine from now on, by the machine's id. */
  countTrips(): ReadonlyMap<number, number> {
    const trips = new Map<number, number>()
    const count = (id: number): void => void trips.set(id, (trips.get(id) ?? 0) + 1)
    this.wrap = (machine) => {
      const alone: Host = {
        ...noHost,
        name: machine.name,
        run: (command, options) => (count(machine.id), machine.run(command, options)),
        attempt: (command, options) => (count(machine.id), machine.attempt(command, options)),
      }
      return new GatheringHost(alone, (commands) => {
        count(machine.id)
        return Promise.all(commands.map((command) => machine.attempt(command)))
      })
    }
    return trips
  }

  machine(id: number): MachineInMemory {
    return this.machines[id - 1]!
  }

  get starts(): number {
    return this.machines.reduce((sum, { starts }) => sum + starts, 0)
  }

  hosts({
    retentionHours = '72',
    releaseId = 'r1',
    memoryMiB = 2048,
    settings: more = {},
    nodes: ids,
    security,
    processes = 1,
    consoles,
    workers,
    schemas,
    mirror,
  }: Wanted = {}): ReleasedHost[] {
    const release = {
      id: releaseId,
      etcdSha256: this.fate.etcds.get(releaseId) ?? 'e1',
      sizeBytes: 1,
      unpackedBytes: 1,
      sha256: 's',
      file: '/r',
    } as BuiltRelease
    const nodes = ids?.map(placeOf) ?? this.places
    const settings = {
      cluster: 'demo',
      nodes,
      brokerSettings: { 'log.retention.hours': retentionHours, ...more },
      memory: { brokerMiB: memoryMiB, quorumMiB: 512 },
      security,
      processes,
      trust: this.authority.trust,
    }
    const inventory = inventoryAt(nodes)
    return nodes.map((node, index) => ({
      host: this.wrap(this.machine(node.id)),
      inventory: inventory.nodes[index]!,
      release,
      authority: this.authority,
      companions: { console: consoles, connect: workers, schemas, mirror },
      plan: planNode(node, settings, release, TEMPLATES),
    }))
  }

  /** The hosts as verbs plan them, with an etcd that starts on the data there. */
  usable(wanted: Wanted = {}): Promise<readonly ReleasedHost[]> {
    return withUsableEtcd(this.hosts(wanted), ({ release }) => release, this.places, silentProgress)
  }

  /** `hosts`: may leave some hosts out. */
  async apply(
    wanted: Wanted = {},
    acceptUnavailable = false,
    hosts: readonly ReleasedHost[] = this.hosts(wanted),
  ): Promise<Applied> {
    const options = this.options(acceptUnavailable)
    return carryOut(hosts, await lookAtAll(hosts, CLUSTER_FILE, options), options, 'apply')
  }

  /** `keeping`: an existing cluster.yaml that keeps hosts to a release. */
  async upgrade(wanted: Wanted, keeping?: Keeping, hosts = this.hosts(wanted)): Promise<UpgradeResult> {
    const options = this.options()
    const [old, look] = await Promise.all([oldNodesOf(hosts), lookAtAll(hosts, CLUSTER_FILE, options)])
    return upgradeTo(hosts, old.length > 0 ? withStop(hosts, look) : look, options, keeping)
  }

  /** Changes settings in an existing cluster.yaml, and on the hosts that were provisioned with it. */
  async set(clusterFile: ClusterFile, changes: readonly SettingChange[]): Promise<SetResult> {
    const request = await requestOf({ inventory: inventoryAt(this.places), clusterFile }, changes)
    return fulfil(request, this.reachable(), this.options(), this.missing)
  }

  /** Moves a node of an existing cluster.yaml to its present address. */
  async setAddress(clusterFile: ClusterFile, id: number, address?: string): Promise<MovedNode> {
    const move = await moveOf({ inventory: inventoryFromClusterFile(clusterFile)!, clusterFile }, id, address)
    const nodes = move.target.inventory.nodes.map((inventory, index) => {
      return { inventory, host: this.wrap(this.machines[index]!) }
    })
    return moveTo(move, nodes, this.authority, this.options())
  }

  rollBack(file?: ClusterFile): Promise<RollbackResult> {
    return rollBack(
      this.reachable(),
      this.options(),
      this.places,
      this.missing,
      file,
      async (_, releaseId) => this.hosts({ releaseId })[0]!.release,
    )
  }

  /** The hosts that are not switched off. */
  reachable(wanted: Wanted = {}): ReleasedHost[] {
    return this.hosts(wanted).filter(({ inventory }) => this.machine(inventory.id).reachableFor > 0)
  }

  /** The error of a verb that needs all hosts; undefined while all are reachable. */
  get missing(): ProvisionError | undefined {
    const isWhole = this.machines.every(({ reachableFor }) => reachableFor > 0)
    return isWhole ? undefined : new ProvisionError('a host is away')
  }

  options(acceptUnavailable = false): RollOptions {
    let asked = 0
    return {
      progress: silentProgress,
      clock: new SkippingClock(),
      acceptUnavailable,
      assertLocked: () => {
        asked += 1
        if (asked > this.lockedFor) throw new Error('the lock is lost')
      },
    }
  }

  /** Lets a run die before the command with this number. The machines live on. */
  async die(diesBefore: number, run: () => Promise<unknown>): Promise<void> {
    this.fate.commands = 0
    this.fate.diesBefore = diesBefore
    await expect(run()).rejects.toThrow('the connection was lost')
    this.fate.diesBefore = Infinity
  }

  look(wanted: Wanted = {}): ReturnType<typeof lookAtCluster> {
    return lookAtCluster(this.hosts(wanted), CLUSTER_FILE, { report: () => {} })
  }

  /** All that is visible from the outside, except the audit log. */
  state(): { readonly releases: object; readonly rest: object }[] {
    return this.machines.map((machine) => ({
      releases: {
        there: machine.releases.size,
        history: machine.history,
        backTo: machine.backTo,
      },
      rest: {
        entries: sorted(machine.entries).filter(([name]) => name !== AUDIT_LOG),
        processes: sorted(machine.processes),
        loaded: sorted(machine.loaded),
        kernel: sorted(machine.kernel),
        enabled: [...machine.enabled].toSorted(),
        groups: [...(machine.groups ?? [])],
        current: machine.current,
      },
    }))
  }

  /** The state without what is only kept for a rollback. */
  rest(): object[] {
    return this.state().map(({ rest }) => rest)
  }
}

function sorted<T>(values: ReadonlyMap<string, T>): [string, T][] {
  return [...values].toSorted(([a], [b]) => (a < b ? -1 : 1))
}

export async function provisioned(wanted: Wanted = {}, places = NODES): Promise<ProvisioningTrial> {
  const trial = new ProvisioningTrial(places)
  await trial.apply(wanted)
  return trial
}
