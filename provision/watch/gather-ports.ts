/** Tries the addresses that the brokers give to clients, from this machine and from each host, and the ports of the quorum. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import type { TryResult } from '../commands/addresses.ts'
import type { PlannedNode } from '../cluster-file/inventory.ts'
import { advertisedPorts, tryFrom, tryFromHere, type ClientPort } from '../cluster/ports.ts'
import { PORTS, QUORUM_UNIT } from '../commands/host-layout.ts'
import type { Node } from '../hosts/node.ts'
import type { BlockedPort } from './extra-ports.ts'

export interface TriedPort extends ClientPort {
  /** The result on this machine. Undefined if this machine is one of the nodes. */
  readonly here: TryResult | undefined
  /** The results on the hosts, by their node's id. */
  readonly fromNodes: ReadonlyMap<number, TryResult>
}

export async function tryClientPorts(
  image: Pick<MetadataImage, 'brokers'>,
  nodes: readonly Node[],
): Promise<TriedPort[]> {
  const ports = advertisedPorts(image)
  const [here, onHosts] = await Promise.all([
    Promise.all(ports.map((port) => tryFromHere(port))),
    Promise.all(nodes.map(async (node) => [node.inventory.id, await tryFrom(node, ports)] as const)),
  ])
  const isNode = here.some(({ isOwn }) => isOwn)
  return ports.map((port, index) => ({
    ...port,
    here: isNode ? undefined : here[index]!.result,
    fromNodes: new Map(onHosts.flatMap(([id, results]) => (results ? [[id, results[index]!] as const] : []))),
  }))
}

export async function unreachedMembers(node: Node, nodes: readonly PlannedNode[]): Promise<BlockedPort[]> {
  const ports = nodes.flatMap(({ address }) => PORTS[QUORUM_UNIT].map((port) => ({ host: address, port })))
  const results = await tryFrom(node, ports)
  return ports.flatMap(({ host, port }, index) =>
    (results?.[index] ?? 'open') === 'open'
      ? []
      : [{ address: host, port, isSilent: results![index] === 'no answer' }],
  )
}
