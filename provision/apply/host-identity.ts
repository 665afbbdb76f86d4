/**
 * Checks, before any change, that the hosts belong to the cluster and nodes that cluster.yaml names. If that file was
 * copied, renumbered or shortened, it may describe other hosts than it reaches. Applying it would stop their brokers or
 * take them over.
 */
import path from 'node:path'

import { parseProperties } from '../../common/properties/properties-file.ts'
import { readFile } from '../commands/files.ts'
import type { HostsTarget } from '../hosts/fleet.ts'
import { CONFIG_FILES, LOG_FOLDER, QUORUM_UNIT } from '../commands/host-layout.ts'
import { parseQuorumSettings } from '../plan/plan.ts'
import { ProvisionError } from '../operator/provision-error.ts'
import { clusterOf } from '../plan/quorum-token.ts'
import type { Node } from '../hosts/node.ts'

interface Identity {
  /**
   * The node's id in its records and in its settings. Empty if the host has no records, because its id can then still
   * change.
   */
  readonly ids: readonly number[]
  /** The cluster's name. Undefined if the host is in no cluster. */
  readonly cluster: string | undefined
  /** The ids of all nodes of that cluster. */
  readonly nodes: readonly number[]
}

/**
 * Throws ProvisionError if the hosts do not match cluster.yaml. `meant` is the present cluster name on the hosts. With
 * it, an operator confirms that they shall become the cluster in cluster.yaml. Nothing confirms another node id,
 * because the broker would not start.
 */
export async function refuseOtherHosts(
  nodes: readonly Node[],
  { inventory: { cluster, nodes: named }, clusterFile }: HostsTarget,
  meant?: string,
): Promise<void> {
  const file = clusterFile === undefined ? 'the inventory' : path.basename(clusterFile.path)
  const found = await Promise.all(nodes.map(async (node) => ({ ...node, ...(await identityOf(node)) })))
  const renumbered = found.flatMap(({ inventory: { id, sshHost }, ids }) =>
    ids.length === 0 || ids.includes(id)
      ? []
      : [`the machine at ${sshHost} is node ${ids[0]}, but ${file} calls it node ${id}`],
  )
  const foreign = found.filter((host) => ![undefined, cluster, meant].includes(host.cluster))
  const renamed = foreign.map(
    ({ host, cluster: other }) =>
      `${host.name} belongs to the cluster ${other}, but ${file} describes ${cluster}`,
  )
  const known = found.filter((host) => host.cluster !== undefined && host.cluster !== meant)
  const gone = [...new Set(known.flatMap((host) => host.nodes))].filter(
    (id) => !named.some((node) => node.id === id),
  )
  const forgotten = gone.map((id) => `node ${id} is in the cluster, but not in ${file}`)
  const differences = [...renumbered, ...renamed, ...forgotten]
  if (differences.length === 0) return
  const there = (foreign[0] ?? known[0])?.cluster
  const fixes = [
    ...(renumbered.length === 0
      ? []
      : [
          `The id of a node cannot change. Correct the ids and addresses in ${file}. Only if that machine is a clone or has left its cluster: stop its broker, and move the contents of ${LOG_FOLDER} away. The broker then lacks these records.`,
        ]),
    ...(renamed.length === 0 ? [] : ['If you meant another cluster, pass its file: --cluster FILE']),
    ...(forgotten.length === 0
      ? []
      : [
          `Put the node back into ${file}. To remove it from the cluster: npm run provision -- remove-node --node ${gone[0]}`,
        ]),
    ...(renamed.length + forgotten.length === 0
      ? []
      : [`To turn the cluster ${there} into the one in ${file}: --cluster-name ${there}`]),
  ]
  throw new ProvisionError(
    [
      `the hosts do not match ${file}. Nothing was changed.`,
      ...differences.map((one) => `  ${one}`),
      ...fixes,
    ].join('\n'),
  )
}

async function identityOf({ host }: Node): Promise<Identity> {
  const [records, settings] = await Promise.all([
    host.attempt(readFile(`${LOG_FOLDER}/meta.properties`)),
    host.attempt(readFile(CONFIG_FILES[QUORUM_UNIT])),
  ])
  const member = settings.exitCode === 0 ? parseQuorumSettings(settings.stdout) : undefined
  const [token, name] = [member?.['initial-cluster-token'], member?.['name']]
  const properties = parseProperties(records.stdout)
  // One of the two may be damaged or edited, so it is enough if either matches.
  const ids = [properties.get('node.id') ?? properties.get('broker.id'), idsIn(`${String(name)}=`)[0]]
  return {
    ids: records.exitCode === 0 ? ids.filter((id) => /^\d+$/.test(String(id))).map(Number) : [],
    cluster: typeof token === 'string' ? clusterOf(token) : undefined,
    nodes: idsIn(String(member?.['initial-cluster'])),
  }
}

/** Returns the ids in "node-1=https://…,node-2=https://…". */
function idsIn(members: string): number[] {
  return [...members.matchAll(/(?:^|,)node-(\d+)=/g)].map(([, id]) => Number(id))
}
