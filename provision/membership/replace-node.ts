/**
 * Replaces a lost machine with an empty one that gets the same node id. If only the data of a quorum member is lost or damaged,
 * replaces just that member. The quorum removes the old member and adds the new one as a learner, which gets a vote once it has
 * caught up. The new machine runs brokers with the same ids, and they copy their replicas from the other nodes.
 *
 * If a run is interrupted, the next one completes it. The members of the quorum show how far the earlier run came.
 */
import { nodeOfBroker, processesToRun } from '../../common/broker-ids.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { audited } from '../hosts/audit.ts'
import { backUpBefore } from '../cluster/backups.ts'
import { replicaCounts } from '../cluster/brokers-of-node.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { nodeCountProblem } from '../cluster-file/rules.ts'
import type { Node } from '../hosts/node.ts'
import { absentBrokers, viewCluster, type ClusterView } from '../cluster/cluster-view.ts'
import type { Difference } from '../plan/difference.ts'
import { nodesMeant, settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import { BROKER_UNIT, LOG_FOLDER, QUORUM_FOLDER, QUORUM_UNIT } from '../commands/host-layout.ts'
import { isRunning } from '../commands/units.ts'
import { tellNowAndThen } from '../operator/progress.ts'
import { uncleanElection } from '../cluster/disruption.ts'
import { NodeFailure, ProvisionError } from '../operator/provision-error.ts'
import type { RollOptions } from '../apply/roll.ts'
import { electPreferred } from '../cluster/broker-admin.ts'
import { awaitServices, hasAllLogs, hasMemberData, nodesOf, restart } from '../steps/services.ts'
import type { PlannedHost, ReleasedHost } from '../steps/services.ts'
import { refuseUntrusted } from '../steps/certificates.ts'
import { unitState } from '../steps/unit-states.ts'
import { refreshCompanions } from '../apply/companions.ts'
import { below, whileRecorded } from '../apply/recorded-run.ts'
import { withHosts, type Away, type ChangingOptions } from '../apply/with-hosts.ts'
import type { Move } from '../../common/replica-moves.ts'
import { firstLines } from '../../common/runtime/words.ts'
import { joinQuorum, learnerAt, prepareNode } from './join-quorum.ts'
import { peerUrlOf } from './join-settings.ts'
import { refuseSecondMachine, withoutOtherEmptyNodes } from './other-nodes.ts'
import { listMembers } from '../cluster/quorum-members.ts'
import { holdCopying, letCopy, warnOfOwnRates } from './hold-copying.ts'
import { keepTrying } from './keep-trying.ts'
import { throttleChanges } from './throttle.ts'

export interface ReplaceOptions extends ChangingOptions {
  /**
   * Go on although this node has the only in-sync replica of some partitions. These then have no leader until an unclean
   * election.
   */
  readonly acceptDataLoss?: boolean
  /** The limit for the new node and for each node that it copies from, in MiB/s. No limit if undefined. */
  readonly throttleMiB?: number
}

type Accepted = Pick<ReplaceOptions, 'acceptDataLoss' | 'throttleMiB'>

export interface ReplacedNode {
  readonly node: number
  readonly changes: readonly Difference[]
  /** The number of the node's replicas. All are in sync again. */
  readonly replicas: number
}

/** Enough for a disk of several TB, copied over the network. */
const REFILL_TIMEOUT_MS = 24 * 60 * 60_000
const LISTED = 20
/** etcd reads its data within seconds, and exits if it cannot use it. */
const SAID_WITHIN_MS = 20_000
const ASKED_EVERY_MS = 1000

/** Throws ProvisionError before any change if the node is not lost, or if records would be lost. */
export async function replaceNode(
  target: HostsTarget,
  options: ReplaceOptions,
  id: number,
): Promise<ReplacedNode> {
  nodesMeant(target, id)
  const replace = (nodes: readonly Node[], away: Away): Promise<ReplacedNode> => {
    if (away.has(id)) throw new ProvisionError(`${away.get(id)}\n${needsMachine(id, target)}`)
    return whileRecorded(nodes, target, options, 'replace-node', async (run, roll) => {
      run.applies(below(`nodes.${id}`))
      const hosts = await run.plannedHosts(nodes, target)
      const replaced = await takePlace(hosts, id, settingsOf(target), options, roll)
      run.hasChanged()
      // The disk of the lost machine may be in other hands.
      const ofCompanions = await refreshCompanions(nodes, target, roll, { installs: true, renewsKey: true })
      return { ...replaced, changes: [...replaced.changes, ...ofCompanions] }
    })
  }
  return withHosts(target, options, replace, (node) => node === id)
}

function needsMachine(id: number, { clusterFile, inventory }: HostsTarget): string {
  const make =
    clusterFile?.aws === undefined
      ? 'If it has another address, write that into cluster.yaml.'
      : 'To make it: npm run deploy.'
  const canShrink = nodeCountProblem(inventory.nodes.length - 1) === undefined
  return (
    `Nothing was changed. Node ${id} needs an empty machine that SSH reaches. ${make} Then run this again.` +
    (canShrink
      ? `\nTo continue without a machine in its place: npm run provision -- remove-node --node ${id}`
      : '')
  )
}

/** `all`: the hosts of all nodes. Other nodes may be lost, too. */
export async function takePlace(
  all: readonly ReleasedHost[],
  id: number,
  file: ClusterFile,
  options: Accepted,
  roll: RollOptions,
): Promise<ReplacedNode> {
  const hosts = await withoutOtherEmptyNodes(all, id)
  const host = hosts.find(({ inventory }) => inventory.id === id)!
  const others = hosts.filter((other) => other !== host)
  const changes: Difference[] = []
  const ids = all.map(({ inventory }) => inventory.id)
  const isThere = brokersOn(id, ids)
  const { image, hasJoined } = await refuseUnlessLost(host, others, hosts, isThere, options)
  refuseTooFewBrokers(host, isThere, image)
  await refuseUntrusted(host.authority, others)
  await refuseSecondMachine(host, others, roll)
  await backUpBefore(others, roll.progress)
  const made = (node: number): string[] =>
    changes.filter((change) => change.node === node).map(({ what }) => what)
  const meant = (node: number): string[] => (node === id ? ['replace a lost node'] : [])
  await audited(hosts, 'replace-node', systemClock, meant, made, async () => {
    await prepareNode(host, file, roll, changes)
    if (!hasJoined) await joinQuorum(host, others[0]!, hosts, roll)
    const { throttleMiB } = options
    if (throttleMiB !== undefined) {
      warnOfOwnRates(image, roll.progress)
      await holdCopying(others, copiesFor(isThere, image), throttleMiB, ids, roll)
    }
    if (changes.length > 0 || !isRunning(await unitState(host, BROKER_UNIT))) await restart(host, BROKER_UNIT)
    await refill(host, hosts, isThere, roll)
    roll.assertLocked()
    if (throttleMiB !== undefined) await letCopy(others, roll)
  })
  return { node: id, changes, replicas: replicasOf(image, isThere).length }
}

/** Says whether a broker belongs to one node. */
type IsThere = (broker: number) => boolean

/** `nodes`: the ids of all nodes. */
export function brokersOn(node: number, nodes: readonly number[]): IsThere {
  return (broker) => nodeOfBroker(broker, nodes) === node
}

/** The lost node may have run more brokers than cluster.yaml says, if somebody lowered the number there by hand. */
function refuseTooFewBrokers(host: PlannedHost, isThere: IsThere, image: MetadataImage): void {
  const { id, processes } = nodesOf([host])[0]!
  const last = Math.max(id, ...replicaCounts(image).keys().filter(isThere))
  const needed = processesToRun(id, last)
  if (needed <= processes) return
  throw new ProvisionError(
    `broker ${last} of node ${id} has replicas, but the new machine would not run it. Nothing was changed. Write broker: ` +
      `{ processes: ${needed} } in cluster.yaml, and run this again. Afterwards: npm run provision -- set-brokers ${processes}`,
  )
}

interface Lost {
  /** The metadata before any change. */
  readonly image: MetadataImage
  /** Whether the new quorum member already has a vote, because an earlier run got that far. */
  readonly hasJoined: boolean
}

async function refuseUnlessLost(
  host: PlannedHost,
  others: readonly PlannedHost[],
  hosts: readonly PlannedHost[],
  isThere: IsThere,
  { acceptDataLoss = false, throttleMiB }: Accepted,
): Promise<Lost> {
  const { id } = host.inventory
  if (others.length === 0) {
    throw new ProvisionError(
      `node ${id} is the only node of the cluster, so it cannot be replaced: no other node has its records`,
    )
  }
  const view = await viewCluster(others[0]!, nodesOf(hosts))
  const { image, members } = view
  if (image === undefined) {
    throw new NodeFailure(
      `the quorum does not answer without node ${id}. Start another quorum member first. If most members are lost for good, ` +
        'rebuild the quorum first: npm run provision -- recover-quorum',
    )
  }
  const member = members.find(({ node }) => node === id)
  const hasData = member?.healthy === true ? await hasMemberData(host) : await goesOnWithData(host)
  const url = peerUrlOf(host.plan.quorumConfig)
  const isLearning = hasData && learnerAt(url, await listMembers(others[0]!)) !== undefined
  const isHeld = throttleMiB !== undefined && throttleChanges(image, [], undefined) !== undefined
  const isUnfinished = absentBrokers(view, nodesOf([host])).length > 0 || isBehind(image, isThere) || isHeld
  const hasJoined = hasData && !isLearning && member?.healthy === true && isUnfinished
  if (hasData && !isLearning && !hasJoined) throw new ProvisionError(notEmpty(host, member?.healthy === true))
  // The new machine may have the disk with the node's records.
  const lost = (await hasAllLogs(host)) ? [] : onlyCopies(image, isThere)
  if (lost.length > 0 && !acceptDataLoss) throw new ProvisionError(wouldLose(id, lost))
  return { image, hasJoined }
}

/**
 * A member that cannot use its data exits, and systemd restarts it again and again. It reports that its data is unusable only
 * when it exits.
 */
async function goesOnWithData(host: PlannedHost): Promise<boolean> {
  const untilMs = systemClock.monotonicMs() + SAID_WITHIN_MS
  while (await hasMemberData(host)) {
    const { active } = await unitState(host, QUORUM_UNIT)
    if (active === 'inactive' || active === 'failed' || systemClock.monotonicMs() > untilMs) return true
    await systemClock.sleep(ASKED_EVERY_MS)
  }
  return false
}

function notEmpty({ host, inventory }: PlannedHost, isHealthy: boolean): string {
  const state = isHealthy ? 'is a healthy quorum member' : 'has the data of a quorum member'
  return (
    `${host.name} is not an empty machine: it ${state} (${QUORUM_FOLDER}). So node ${inventory.id} is not lost. Nothing was changed. ` +
    `To start what is down on it: npm run provision -- start --node ${inventory.id}`
  )
}

/** Returns partitions such as "orders-0" of which no other node has all acknowledged records. */
export function onlyCopies({ topics }: Pick<MetadataImage, 'topics'>, isThere: IsThere): string[] {
  return [...topics.values()].flatMap(({ name, partitions }) =>
    partitions
      .filter(({ isr }) => isr.length > 0 && isr.every(isThere))
      .map(({ index }) => `${name}-${index}`),
  )
}

function wouldLose(id: number, lost: readonly string[]): string {
  return [
    `only node ${id} had all acknowledged records of these partitions:`,
    ...firstLines(lost, LISTED).map((name) => `  ${name}`),
    `Nothing was changed. Put the disk with its records into the new machine (${LOG_FOLDER}), or give these records up: ` +
      `--accept-data-loss. Each of these partitions then has no leader until you choose one: ${uncleanElection('TOPIC', 'N')}`,
  ].join('\n')
}

/**
 * Waits until the node's replicas are in sync. Producers do not wait for them, because acks=all needs only in-sync replicas.
 */
async function refill(
  host: PlannedHost,
  hosts: readonly PlannedHost[],
  isThere: IsThere,
  roll: RollOptions,
): Promise<void> {
  const { progress, clock } = roll
  const { id } = host.inventory
  await progress.step('broker', async (result) => {
    const tell = tellNowAndThen(progress, clock)
    const problems = (view: ClusterView): readonly string[] => {
      const absent = absentBrokers(view, nodesOf([host]))
      if (absent.length > 0 || !isBehind(view.image!, isThere)) return absent
      const state = standing(view.image!, isThere)
      tell([state])
      return [`node ${id} has ${state}`]
    }
    const { image } = await awaitServices(hosts, BROKER_UNIT, problems, clock, [host], REFILL_TIMEOUT_MS)
    await keepTrying(() => electPreferred(host, hosts, preferredOf(image!, isThere)), roll)
    result(standing(image!, isThere))
  })
}

/** Returns the replicas that the node copies from the others, as moves. */
function copiesFor(isThere: IsThere, { topics }: Pick<MetadataImage, 'topics'>): Move[] {
  return [...topics.values()].flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas }) => replicas.some(isThere))
      .map(({ index, replicas }) => {
        return { topic: name, partition: index, from: replicas.filter((id) => !isThere(id)), to: replicas }
      }),
  )
}

/** Returns whether the node still has to copy a replica that has a leader to copy from. */
function isBehind(image: Pick<MetadataImage, 'topics'>, isThere: IsThere): boolean {
  return replicasOf(image, isThere).some(({ leader, isr }) => leader >= 0 && !isr.some(isThere))
}

/** "12 of 40 replicas in sync". */
export function standing(image: Pick<MetadataImage, 'topics'>, isThere: IsThere): string {
  const replicas = replicasOf(image, isThere)
  return `${replicas.filter(({ isr }) => isr.some(isThere)).length} of ${replicas.length} replicas in sync`
}

function replicasOf({ topics }: Pick<MetadataImage, 'topics'>, isThere: IsThere) {
  return [...topics.values()].flatMap(({ partitions }) =>
    partitions.filter(({ replicas }) => replicas.some(isThere)),
  )
}

/** Returns the partitions whose preferred leader is on this node, by topic. */
function preferredOf({ topics }: Pick<MetadataImage, 'topics'>, isThere: IsThere): Map<string, number[]> {
  const all = [...topics.values()].map(({ name, partitions }): [string, number[]] => {
    return [name, partitions.filter(({ replicas }) => isThere(replicas[0]!)).map(({ index }) => index)]
  })
  return new Map(all.filter(([, indexes]) => indexes.length > 0))
}
