/** Puts the brokers on their nodes. */
import { brokersByNode } from '../../client/broker-nodes.ts'
import { nodeOfBroker } from '../../common/broker-ids.ts'
import type { ExpectedNode } from '../settings.ts'
import type { Brokers } from './brokers.ts'
import type { Disks } from './disks.ts'
import type { NodeSnapshot } from './snapshot.ts'

/** `holders` are the brokers with a replica. The console may never have seen some of them. */
export function nodesOf(
  expected: readonly ExpectedNode[],
  brokers: Brokers,
  holders: ReadonlySet<number>,
  disks: Disks,
): NodeSnapshot[] {
  const nodeOf = new Map(expected.flatMap((node) => node.brokers.map(({ id }) => [id, node.id] as const)))
  for (const ids of brokersByNode([...brokers.known.values()]))
    for (const id of ids) if (!nodeOf.has(id)) nodeOf.set(id, nodeOf.get(ids[0]!) ?? ids[0]!)
  const expectedIds = expected.map(({ id }) => id)
  for (const id of holders) if (!nodeOf.has(id)) nodeOf.set(id, nodeOfBroker(id, expectedIds))
  const listed = new Set(brokers.listed)
  const byNode = Map.groupBy([...nodeOf.keys()].sort(ascending), (id) => nodeOf.get(id)!)
  return [...byNode.keys()].sort(ascending).map((node) => {
    const own = byNode.get(node)!.map((id) => ({
      id,
      port: brokers.known.get(id)?.port ?? 0,
      isListed: listed.has(id),
      silence: brokers.known.has(id)
        ? (brokers.linkOf(id)?.silence ?? null)
        : `The cluster does not list broker ${id}, so its address is not known.`,
      ...(brokers.known.has(id) && brokers.linkOf(id)?.isRefused && { isRefused: true }),
    }))
    const known = own.flatMap(({ id }) => brokers.known.get(id) ?? [])
    return {
      id: node,
      address: expected.find(({ id }) => id === node)?.address ?? known[0]?.host ?? '',
      rack: known.find(({ rack }) => rack !== null)?.rack ?? null,
      brokers: own,
      reserve: disks.reserveOf(own[0]!.id),
      disks: disks.ofNode(
        own.map(({ id, isListed, silence }) => ({ id, isUp: isListed && silence === null })),
      ),
    }
  })
}

function ascending(a: number, b: number): number {
  return a - b
}
