/**
 * Changes how many brokers each node runs (`broker.processes`), in cluster.yaml and on the hosts:
 *
 *   1. Replicas leave the brokers that go.
 *   2. cluster.yaml gets the number, and the nodes restart with it, one at a time.
 *   3. The replicas of each node spread over its brokers.
 *   4. The folders of the brokers that went are removed.
 *
 * If a run is interrupted, the next one completes it: each part looks at what is there and does what is missing.
 */
import path from 'node:path'

import { brokerIdsOf, nodeOfBroker } from '../../common/broker-ids.ts'
import { directoryOfBroker } from '../../broker/config/node-brokers.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { disuseOf } from '../../broker/storage/file-names.ts'
import { carryOut, inOrder, lookAtAll, type Done } from '../apply/apply.ts'
import { replaceFile, type FileEdit } from '../apply/file-edit.ts'
import type { ClusterLook, PlannedChange } from '../apply/look.ts'
import { refuseLastCopies, type RollOptions } from '../apply/roll.ts'
import { hostsInTurn } from '../apply/schedule.ts'
import { automaticOn, processesOn } from '../apply/wanted-processes.ts'
import { below, whileRecorded } from '../apply/recorded-run.ts'
import { withHosts } from '../apply/with-hosts.ts'
import { parseClusterFile, type ClusterFile } from '../cluster-file/cluster-file.ts'
import { withProcesses } from '../cluster-file/edit.ts'
import { processesProblem } from '../cluster-file/processes.ts'
import { readYamlText } from '../cluster-file/yaml-source.ts'
import { backUpBefore } from '../cluster/backups.ts'
import { replicaCounts } from '../cluster/brokers-of-node.ts'
import { quorumProblems, type ClusterView } from '../cluster/cluster-view.ts'
import { lookAtBrokerFolders, parseBrokerFolders, removeBrokerFolder } from '../commands/broker-folders.ts'
import { logFoldersOf } from '../commands/data-disks.ts'
import { BROKER_UNIT, LOG_FOLDER } from '../commands/host-layout.ts'
import { audited } from '../hosts/audit.ts'
import type { HostsTarget } from '../hosts/fleet.ts'
import type { Node } from '../hosts/node.ts'
import { isInterruption } from '../operator/outcome.ts'
import { NodeFailure, ProvisionError } from '../operator/provision-error.ts'
import type { Pending } from '../plan/difference.ts'
import { survey } from '../steps/preflight.ts'
import type { ReleasedHost, ServiceChange } from '../steps/services.ts'
import { unitState } from '../steps/unit-states.ts'
import type { Move } from '../../common/replica-moves.ts'
import { portsToReach, refuseUnreachable, type NeededPorts } from './broker-ports.ts'
import { imageOf, letCopy } from './hold-copying.ts'
import { diskRoomOf, moveReplicas, underWay, type Moved, type MovingOptions } from './move-replicas.ts'
import { movesWithinNodes } from './within-nodes.ts'
import { isCanaryFolder } from '../../common/canary.ts'

/** The number of brokers on each node, before and after. */
export interface BrokerCount {
  readonly before: number
  readonly processes: number
  readonly ports: readonly NeededPorts[]
}

export interface BrokersOptions extends MovingOptions {
  /** Is called before any change if the nodes get new ports. Throws ProvisionError unless the operator agrees. */
  readonly confirm: (count: BrokerCount) => Promise<void>
}

export interface BrokersSet extends BrokerCount, Done {
  readonly moved: Moved
  /** Folders of former brokers that stay, because they have logs that were set aside. */
  readonly kept: readonly { readonly node: number; readonly path: string }[]
}

export interface BrokersRequest extends BrokerCount {
  /** cluster.yaml as it will be. */
  readonly file: ClusterFile
}

/** New topics may get replicas on a broker that goes, as long as it runs. Its node then needs another round. */
const MAX_ROUNDS = 3

/** Throws ProvisionError before any change if the nodes cannot run this many brokers. */
export async function setBrokers(
  target: HostsTarget,
  options: BrokersOptions,
  wanted: number | 'auto',
): Promise<BrokersSet> {
  const file = target.clusterFile
  if (file === undefined) {
    throw new ProvisionError(
      `set-brokers writes the number into the cluster.yaml of ${target.inventory.cluster}, but only an inventory was given. Put a ` +
        'cluster.yaml beside it, or pass one with --cluster',
    )
  }
  if (wanted !== 'auto') refuseNumber(wanted, file)
  return withHosts(target, options, (nodes) =>
    whileRecorded(nodes, target, options, 'set-brokers', async (run, roll) => {
      run.applies(below('broker.processes'))
      const request = await requestOf(nodes, file, wanted)
      const hosts = await run.plannedHosts(nodes, { ...target, clusterFile: request.file })
      return changeBrokers(hosts, request, options, roll)
    }),
  )
}

function refuseNumber(processes: number, file: ClusterFile): void {
  const problem = processesProblem(processes, file)
  if (problem !== undefined) throw new ProvisionError(`${problem}. Nothing was changed.`)
}

export async function requestOf(
  nodes: readonly Node[],
  former: ClusterFile,
  wanted: number | 'auto',
): Promise<BrokersRequest> {
  const before = await processesOn(nodes)
  if (before === undefined) {
    throw new ProvisionError(
      `there is no cluster on these hosts. For a new one, write broker: { processes: ${wanted} } in cluster.yaml, then: npm run provision`,
    )
  }
  const surveyed = (node: Node) => survey(node, { names: [] }).then((facts) => [node, facts] as const)
  const processes =
    wanted === 'auto' ? automaticOn(new Map(await Promise.all(nodes.map(surveyed))), former, before) : wanted
  const file = parseClusterFile((await editOf(former, processes)).textAfter, former.path, former.environment)
  return { before, processes, ports: portsToReach(file, processes), file }
}

async function editOf({ path: file, environment }: ClusterFile, processes: number): Promise<FileEdit> {
  const textBefore = readYamlText(file)
  return {
    path: file,
    textBefore,
    textAfter: withProcesses(textBefore, processes, path.basename(file), environment),
  }
}

/** `hosts` are planned with the wanted number. */
export async function changeBrokers(
  hosts: readonly ReleasedHost[],
  request: BrokersRequest,
  { confirm, throttleMiB }: Pick<BrokersOptions, 'confirm' | 'throttleMiB'>,
  roll: RollOptions,
): Promise<BrokersSet> {
  const { before, processes, ports } = request
  const change = new BrokerChange(hosts, request, throttleMiB, roll)
  const look = await change.look()
  await change.refuseUnready(look)
  if (processes > before) await confirm({ before, processes, ports })
  if (change.isDue(look)) await backUpBefore(hosts, roll.progress)
  const kept = await change.complete(look).catch((error: unknown) => {
    throw withWaysOn(error, before, processes)
  })
  return { before, processes, ports, ...change.done, moved: change.moved, kept }
}

function withWaysOn(error: unknown, before: number, processes: number): unknown {
  if (!(error instanceof ProvisionError) || isInterruption(error)) return error
  const back = before === processes ? '' : ` To go back: npm run provision -- set-brokers ${before}`
  return new ProvisionError(
    `${error.message}\nTo finish: npm run provision -- set-brokers ${processes}.${back}`,
    {
      cause: error,
    },
  )
}

type Look = ClusterLook & { readonly view: ClusterView & { readonly image: MetadataImage } }

/** One run, with what it has done so far. */
class BrokerChange {
  readonly done: Done = { changes: [], deeds: [] }
  readonly moved = { replicas: 0, bytes: 0 }
  readonly #hosts: readonly ReleasedHost[]
  readonly #ids: readonly number[]
  readonly #request: BrokersRequest
  readonly #throttleMiB: number
  readonly #roll: RollOptions

  constructor(
    hosts: readonly ReleasedHost[],
    request: BrokersRequest,
    throttleMiB: number,
    roll: RollOptions,
  ) {
    this.#hosts = hosts
    this.#ids = hosts.map(({ inventory }) => inventory.id)
    this.#request = request
    this.#throttleMiB = throttleMiB
    this.#roll = roll
  }

  /** A node also needs a restart if it has the right settings, but still runs a broker beyond their number. */
  async look(): Promise<Look> {
    const look = await lookAtAll(this.#hosts, this.#request.file, this.#roll)
    const { view } = look
    if (view?.image === undefined) throw new NodeFailure('the quorum does not answer')
    const { image } = view
    const going = this.#going(image.brokers.keys())
    const restarts = this.#ids
      .filter((node) => going.some((broker) => nodeOfBroker(broker, this.#ids) === node))
      .filter((node) => !look.services.some((one) => one.node === node && one.unit === BROKER_UNIT))
      .map((node): ServiceChange => {
        return {
          node,
          unit: BROKER_UNIT,
          what: 'restart',
          because: 'it runs too many brokers',
          atOnce: false,
        }
      })
    return { ...look, services: [...look.services, ...restarts], view: { ...view, image } }
  }

  isDue({ changes, services, view }: Look): boolean {
    return changes.length + services.length + this.#moves(view.image).length + underWay(view.image).length > 0
  }

  async refuseUnready(look: Look): Promise<void> {
    const [hosts, { image }] = [this.#hosts, look.view]
    refuseOtherRelease(look)
    await refuseStopped(hosts, look)
    refuseLastCopies(hostsInTurn(hosts, look.services, BROKER_UNIT), look.view, this.#roll)
    const moves = this.#moves(image)
    refuseLeaderless(moves, image)
    if (moves.length > 0 && this.#ids.every((id) => image.brokers.has(id)))
      (await diskRoomOf(hosts, [], image)).refuseTooLittle(moves)
  }

  async complete(first: Look): Promise<BrokersSet['kept']> {
    let look = first
    for (let round = 1; ; round++) {
      await this.#restart((await this.#makeWay(look)) ? await this.look() : look)
      const image = await imageOf(this.#hosts, this.#roll)
      const left = this.#going([...image.brokers.keys(), ...replicaCounts(image).keys()])
      if (left.length === 0) {
        await this.#spread(image)
        return this.#removeFolders()
      }
      if (round === MAX_ROUNDS) {
        throw new NodeFailure(
          `broker ${left.join(', ')} still has partitions after ${MAX_ROUNDS} restarts. Clients may be creating topics all the time, ` +
            `or its folder in ${LOG_FOLDER} has partitions that the broker cannot delete.`,
        )
      }
      look = await this.look()
    }
  }

  /**
   * Empties the brokers that go. Also completes moves of an earlier run, because the rolling restart waits for them. Returns
   * false if there was nothing to move.
   */
  async #makeWay({ view: { image }, services }: Look): Promise<boolean> {
    const inUse = replicaCounts(image)
    const mustEmpty = this.#going(inUse.keys()).length > 0
    if (!mustEmpty && (services.length === 0 || underWay(image).length === 0)) return false
    // Brokers without replicas may not run yet, or may be behind a firewall.
    await this.#move((now) => (mustEmpty ? this.#moves(now, (broker) => inUse.has(broker)) : []))
    return true
  }

  async #restart(look: Look): Promise<void> {
    this.#roll.assertLocked()
    // The file is read again, because somebody may have edited it while replicas moved.
    const { path: file, textBefore, textAfter } = await editOf(this.#request.file, this.#request.processes)
    if (textAfter !== textBefore) await replaceFile(file, textAfter)
    await carryOut(this.#hosts, look, this.#roll, 'set-brokers', this.done)
  }

  async #spread(image: MetadataImage): Promise<void> {
    if (this.#moves(image).length + underWay(image).length === 0) return letCopy(this.#hosts, this.#roll)
    await refuseUnreachable(this.#hosts, this.#request.processes)
    await this.#move((now) => this.#moves(now))
  }

  async #move(movesOf: (image: MetadataImage) => Move[]): Promise<void> {
    const hosts = this.#hosts
    const made: string[] = []
    const meant = ['move replicas between its brokers']
    await audited(
      hosts,
      'set-brokers',
      this.#roll.clock,
      () => meant,
      () => made,
      async () => {
        const { replicas, bytes } = await moveReplicas(hosts, [], movesOf, this.#throttleMiB, this.#roll)
        this.moved.replicas += replicas
        this.moved.bytes += bytes
        made.push(`moved ${replicas} replicas in the cluster`)
      },
    )
  }

  /** A folder stays if it has anything but deleted logs, because a person must decide about a log that was set aside. */
  async #removeFolders(): Promise<BrokersSet['kept']> {
    const disks = this.#hosts.flatMap((host) =>
      logFoldersOf(host.inventory).map((logFolder) => ({ host, logFolder })),
    )
    const found = await Promise.all(
      disks.map(async ({ host, logFolder }) => {
        const folders = parseBrokerFolders((await host.host.run(lookAtBrokerFolders(logFolder))).stdout)
        const node = host.inventory.id
        return this.#going(folders.keys())
          .filter((broker) => nodeOfBroker(broker, this.#ids) === node)
          .map((broker) => {
            const isEmpty = folders
              .get(broker)!
              .every((name) => disuseOf(name) === 'delete' || isCanaryFolder(name))
            return { host, node, path: directoryOfBroker(logFolder, node, broker), isEmpty }
          })
      }),
    )
    const { empty = [], kept = [] } = Object.groupBy(found.flat(), ({ isEmpty }) =>
      isEmpty ? 'empty' : 'kept',
    )
    if (empty.length > 0) await this.#change(empty.map(({ host, path: folder }) => removal(host, folder)))
    return kept.map(({ node, path: folder }) => ({ node, path: folder }))
  }

  async #change(due: readonly PlannedChange[]): Promise<void> {
    const made: Done['changes'] = []
    const meantOn = (id: number): string[] =>
      due.filter(({ host }) => host.inventory.id === id).map(({ pending }) => pending.done)
    const madeOn = (id: number): string[] => made.filter(({ node }) => node === id).map(({ what }) => what)
    await audited(this.#hosts, 'set-brokers', this.#roll.clock, meantOn, madeOn, () =>
      this.#roll.progress.step('folders', async (result) => {
        await inOrder(due, this.#roll, made)
        result(`${made.length} of former brokers removed`)
      }),
    )
    this.done.changes.push(...made)
  }

  /** Returns the brokers that belong to a node, but are beyond the wanted number. */
  #going(brokers: Iterable<number>): number[] {
    return [...new Set(brokers)].filter((broker) => {
      const node = nodeOfBroker(broker, this.#ids)
      return this.#ids.includes(node) && !brokerIdsOf(node, this.#request.processes).includes(broker)
    })
  }

  /** The first broker of a node always counts as usable, because it stays in any case. */
  #moves(image: MetadataImage, isUsable: (broker: number) => boolean = () => true): Move[] {
    const nodes = this.#ids.map((id) => {
      return {
        id,
        brokers: brokerIdsOf(id, this.#request.processes).filter((one) => one === id || isUsable(one)),
      }
    })
    return movesWithinNodes(image, nodes)
  }
}

function removal(host: ReleasedHost, folder: string): PlannedChange {
  const carryOut = async (): Promise<void> => void (await host.host.run(removeBrokerFolder(folder)))
  const pending: Pending = {
    kind: 'folder',
    name: folder,
    before: 'empty',
    after: null,
    done: `removed ${folder}`,
    carryOut,
  }
  return { host, step: 'device', pending }
}

/** Brokers of an older release would put two replicas of a new partition on one node. So the release must change first. */
function refuseOtherRelease({ changes }: Look): void {
  if (!changes.some(({ step }) => step === 'release')) return
  throw new ProvisionError(
    'set-brokers needs the release of this checkout on all nodes. Nothing was changed. First run: npm run provision -- apply',
  )
}

/** Goes on if a broker has failed, because another number may be what it needs to start. */
async function refuseStopped(hosts: readonly ReleasedHost[], { view }: Look): Promise<void> {
  const states = await Promise.all(hosts.map((host) => unitState(host, BROKER_UNIT)))
  const stopped = hosts.filter((_, index) => states[index]!.active === 'inactive')
  const problems = [
    ...quorumProblems(view),
    ...stopped.map(({ inventory }) => `node ${inventory.id} is stopped`),
  ]
  if (problems.length === 0) return
  throw new NodeFailure(
    ['set-brokers needs all nodes. Nothing was changed.', ...problems].join('\n  '),
    stopped.map(({ inventory }) => inventory.id),
  )
}

function refuseLeaderless(moves: readonly Move[], { topics }: MetadataImage): void {
  const [first, ...others] = moves.filter(
    ({ topic, partition }) => topics.get(topic)!.partitions[partition]!.leader < 0,
  )
  if (first === undefined) return
  const more = others.length === 0 ? '' : ` (and ${others.length} more partitions)`
  throw new NodeFailure(
    `${first.topic}-${first.partition}${more} has no leader, so it cannot move to another broker. Nothing was changed.`,
  )
}
