/**
 * Adds a new node of cluster.yaml to the cluster. The empty machine is installed and joins the quorum. Then the other nodes
 * learn of the node, and it gets its share of the replicas.
 *
 * If a run is interrupted, the next one completes it: each part looks at what is there and does what is missing.
 */
import { systemClock } from '../../common/runtime/clock.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { Done } from '../apply/apply.ts'
import { audited } from '../hosts/audit.ts'
import { backUpBefore } from '../cluster/backups.ts'
import type { ClusterFile } from '../cluster-file/cluster-file.ts'
import { isRunning } from '../commands/units.ts'
import { nodesMeant, settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import { BROKER_UNIT, QUORUM_FOLDER } from '../commands/host-layout.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { refuseLastCopies, type RollOptions } from '../apply/roll.ts'
import { hasMemberData, restart, type PlannedHost, type ReleasedHost } from '../steps/services.ts'
import { refuseUntrusted } from '../steps/certificates.ts'
import { unitState } from '../steps/unit-states.ts'
import { below, whileRecorded } from '../apply/recorded-run.ts'
import { withHosts } from '../apply/with-hosts.ts'
import { movesOnto } from '../../common/replica-moves.ts'
import { joinQuorum, prepareNode } from './join-quorum.ts'
import { moveReplicas, type Moved, type MovingOptions } from './move-replicas.ts'
import {
  awaitBroker,
  awaitWell,
  brokersOf,
  isMemberOf,
  membersBeside,
  refuseSecondMachine,
  refuseStrangers,
  tellNodes,
  withoutOtherEmptyNodes,
} from './other-nodes.ts'
import { listMembers } from '../cluster/quorum-members.ts'

export interface AddedNode extends Done {
  readonly node: number
  readonly moved: Moved
}

/** Throws ProvisionError before any change if the node cannot be added. */
export async function addNode(target: HostsTarget, options: MovingOptions, id: number): Promise<AddedNode> {
  refuseWithoutMachine(target, id)
  nodesMeant(target, id)
  return withHosts(target, options, (nodes) =>
    whileRecorded(nodes, target, options, 'add-node', async (run, roll) => {
      run.applies(below(`nodes.${id}`))
      const those = await withoutOtherEmptyNodes(nodes, id)
      const inventory = { ...target.inventory, nodes: those.map((node) => node.inventory) }
      const hosts = await run.plannedHosts(those, { ...target, inventory })
      return takeIn(hosts, id, settingsOf(target), options.throttleMiB, roll)
    }),
  )
}

function refuseWithoutMachine({ inventory, clusterFile }: HostsTarget, id: number): void {
  const isPlanned = clusterFile?.aws !== undefined && clusterFile.nodes.some((node) => node.id === id)
  if (!isPlanned || inventory.nodes.some((node) => node.id === id)) return
  throw new ProvisionError(`node ${id} has no machine yet. Nothing was changed. To create it: npm run deploy`)
}

/** `hosts`: the hosts of the cluster and the new node. */
export async function takeIn(
  hosts: readonly ReleasedHost[],
  id: number,
  file: ClusterFile,
  throttleMiB: number,
  roll: RollOptions,
): Promise<AddedNode> {
  const host = hosts.find(({ inventory }) => inventory.id === id)!
  const others = hosts.filter((other) => other !== host)
  const isMember = await refuseUnlessNew(host, others, roll)
  await refuseUntrusted(host.authority, others)
  await backUpBefore(others, roll.progress)
  const done: Done = { changes: [], deeds: [] }
  const meant = (node: number): string[] => (node === id ? ['join the cluster'] : [])
  const made = (node: number): string[] => [
    ...done.changes.filter((change) => change.node === node).map(({ what }) => what),
    ...done.deeds.filter((deed) => deed.node === node).map(({ unit, what }) => `${what} ${unit}`),
  ]
  const moved = await audited(hosts, 'add-node', systemClock, meant, made, async () => {
    await prepareNode(host, file, roll, done.changes)
    if (!isMember) await joinQuorum(host, others[0]!, hosts, roll)
    await startBroker(host, hosts, roll, done)
    await tellNodes(hosts, file, 'add-node', throttleMiB, roll, done)
    const share = (image: MetadataImage) => movesOnto(id, image, brokersOf(image, hosts))
    return moveReplicas(hosts, [], share, throttleMiB, roll)
  })
  return { node: id, ...done, moved }
}

/** Returns whether the node's quorum member already has a vote, because an earlier run got that far. */
async function refuseUnlessNew(
  host: PlannedHost,
  others: readonly PlannedHost[],
  roll: RollOptions,
): Promise<boolean> {
  const { id } = host.inventory
  if (others.length === 0) {
    throw new ProvisionError(
      `there is no cluster yet for node ${id} to join. To create one from all nodes: npm run provision`,
    )
  }
  const view = await awaitWell(others, `node ${id} can join`, roll)
  const [members, hasData] = [await listMembers(others[0]!), await hasMemberData(host)]
  refuseStrangers(membersBeside([...others, host], members))
  const member = members.find((one) => isMemberOf(host, one))
  if (member !== undefined && !member.isLearner && !hasData) {
    throw new ProvisionError(
      `node ${id} is not new: it was a member of the quorum, and ${host.host.name} has lost its data. Nothing was changed. ` +
        `To replace the lost node: npm run provision -- replace-node --node ${id}`,
    )
  }
  if (member === undefined && hasData) {
    throw new ProvisionError(
      `${host.host.name} is not an empty machine: ${QUORUM_FOLDER}/member has data of another quorum, or of a removed member. ` +
        'Nothing was changed. If you do not need that data, move it away and run this again.',
    )
  }
  refuseLastCopies(others, view, roll)
  await refuseSecondMachine(host, others, roll)
  return member !== undefined && !member.isLearner
}

async function startBroker(
  host: PlannedHost,
  hosts: readonly PlannedHost[],
  roll: RollOptions,
  { deeds }: Done,
): Promise<void> {
  const { id } = host.inventory
  await roll.progress.step('broker', async (result) => {
    if (!isRunning(await unitState(host, BROKER_UNIT))) {
      await restart(host, BROKER_UNIT)
      deeds.push({ node: id, unit: BROKER_UNIT, what: 'started' })
    }
    await awaitBroker(host, hosts, roll)
    result('registered')
  })
}
