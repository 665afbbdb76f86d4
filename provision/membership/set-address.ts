/**
 * Moves a node to another address. The machine already has the new address; the old one is dead or will be. Only the addresses
 * in the hosts' settings change, and nothing else that cluster.yaml or this checkout would bring. Services that need a restart
 * get it one node at a time. If a run is interrupted, the next one or `apply` completes it, because each looks for all
 * differences.
 */
import { isIP } from 'node:net'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { systemClock } from '../../common/runtime/clock.ts'
import { carryOut, type Done } from '../apply/apply.ts'
import { refreshCompanions } from '../apply/companions.ts'
import { readYamlText } from '../cluster-file/yaml-source.ts'
import { backUpBefore } from '../cluster/backups.ts'
import type { Authority } from '../certificates/authority.ts'
import { authorityOf } from '../certificates/cluster-authority.ts'
import { withNodeFields } from '../cluster-file/nodes.ts'
import { whileWritten, type FileEdit } from '../apply/file-edit.ts'
import { parseClusterFile, type ClusterFile } from '../cluster-file/cluster-file.ts'
import type { Difference } from '../plan/difference.ts'
import { knownKeysOf, nodesMeant, settingsOf, type HostsTarget } from '../hosts/fleet.ts'
import { inventoryFromClusterFile, type InventoryNode } from '../cluster-file/inventory.ts'
import { sameKey, type HostKey } from '../ssh/known-hosts.ts'
import type { RollOptions } from '../apply/roll.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import type { ServiceStart } from '../steps/services.ts'
import type { Node } from '../hosts/node.ts'
import { below, whileRecorded } from '../apply/recorded-run.ts'
import { withHosts, type ChangingOptions } from '../apply/with-hosts.ts'
import { lookForAddress } from './address-look.ts'

export interface MovedNode {
  readonly node: number
  readonly address: string
  readonly changes: readonly Difference[]
  readonly deeds: readonly ServiceStart[]
}

/** The new address of a node. */
export interface Move {
  readonly id: number
  readonly address: string
  /** The target with the new address. */
  readonly target: HostsTarget
  /** The edit of cluster.yaml. Undefined if the file already has the new address. */
  readonly edit?: FileEdit
}

/**
 * Without `address`, uses the address in cluster.yaml or in the outputs of the stack. After a ProvisionError, cluster.yaml is
 * unchanged unless something has already changed on the hosts.
 */
export async function setAddress(
  target: HostsTarget,
  options: ChangingOptions,
  id: number,
  address?: string,
): Promise<MovedNode> {
  const move = await moveOf(target, id, address)
  return withHosts(move.target, options, (nodes) =>
    whileRecorded(nodes, target, options, 'set-address', async (run, roll) => {
      run.applies(below(`nodes.${id}.address`))
      const authority = await authorityOf(move.target, nodes, systemClock.now())
      const moved = await fulfil(move, nodes, authority, roll)
      return { ...moved, changes: [...moved.changes, ...(await refreshCompanions(nodes, move.target, roll))] }
    }),
  )
}

/** Checks the address before it connects to any host. Throws ProvisionError. */
export async function moveOf(target: HostsTarget, id: number, wanted?: string): Promise<Move> {
  const node = nodesMeant(target, id)[0]!
  const address = wanted ?? node.address
  if (address === node.address) return { id, address, target }
  if (isIP(address) === 0) {
    throw new ProvisionError(`${address} is not an IP address, and the quorum can listen only on one`)
  }
  const holder = target.inventory.nodes.find((other) => other.address === address)
  if (holder !== undefined) throw new ProvisionError(`${address} is the address of node ${holder.id}`)
  const file = fileOfNodes(target, node)
  const textBefore = readYamlText(file.path)
  const fields = { address, ...(await keysToKeep(node, address, file)) }
  const textAfter = withNodeFields(textBefore, id, fields, path.basename(file.path), file.environment)
  const clusterFile = parseClusterFile(textAfter, file.path, file.environment)
  const edit = { path: file.path, textBefore, textAfter }
  return { id, address, target: { clusterFile, inventory: inventoryFromClusterFile(clusterFile)! }, edit }
}

/** Returns the cluster.yaml that has the addresses of the nodes. */
function fileOfNodes({ clusterFile, inventory }: HostsTarget, { id, address }: InventoryNode): ClusterFile {
  if (clusterFile !== undefined && isDeepStrictEqual(inventoryFromClusterFile(clusterFile), inventory)) {
    return clusterFile
  }
  throw new ProvisionError(
    `node ${id} has its address (${address}) from the inventory, so change it there first. For a stack, update its outputs: ` +
      `npm run deploy. For an inventory file, edit that file. Then: npm run provision -- set-address ${id}`,
  )
}

/**
 * known_hosts lists a node's SSH key under its address. Returns the keys of the old address to be written into cluster.yaml, so
 * that everybody who has that file accepts them at the new address.
 */
async function keysToKeep(
  node: InventoryNode,
  address: string,
  file: ClusterFile,
): Promise<{ hostKeys?: readonly HostKey[] }> {
  if (node.hostKeys.length > 0 || node.sshHost !== node.address) return {}
  const { accepted, revoked } = await knownKeysOf(node, file)
  const keys = accepted.filter((key) => !revoked.some((other) => sameKey(key, other)))
  const there = (await knownKeysOf({ ...node, sshHost: address }, file)).accepted
  const isKnown = there.length > 0 && there.every((key) => keys.some((other) => sameKey(key, other)))
  if (keys.length === 0 || isKnown) return {}
  const [short] = keys.filter((key) => key.startsWith('ssh-ed25519 '))
  return { hostKeys: short === undefined ? keys : [short] }
}

/** Carries out the move. All hosts must be connected and locked. */
export async function fulfil(
  { id, address, target, edit }: Move,
  nodes: readonly Node[],
  authority: Authority,
  options: RollOptions,
): Promise<MovedNode> {
  const { progress, assertLocked } = options
  const { accept } = settingsOf(target)
  const lookAgain = (): ReturnType<typeof lookForAddress> =>
    progress.step('inspect', async (result) => {
      const found = await lookForAddress(nodes, id, authority, accept)
      result(`${found.look.changes.length} to change, ${found.look.services.length} to start or restart`)
      return found
    })
  const { hosts, look } = await lookAgain()
  const others = nodes.filter(({ inventory }) => inventory.id !== id)
  if (look.changes.length > 0 && others.length > 0) await backUpBefore(others, progress)
  const done: Done = { changes: [], deeds: [] }
  const work = async (): Promise<void> => {
    await carryOut(hosts, look, options, 'set-address', done)
    if (others.length > 0) return
    // A quorum of one member can change its member's URL only after that member has restarted.
    const rest = await lookAgain()
    await carryOut(rest.hosts, rest.look, options, 'set-address', done)
  }
  assertLocked()
  await (edit === undefined ? work() : whileWritten(edit, done, 'set-address', work))
  return { node: id, address, ...done }
}
